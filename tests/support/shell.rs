//! Runs the program in a temporary directory.

use std::path::Path;
use std::process::{Command, Output, Stdio};

use tempfile::TempDir;

/// A day on which the waivers of the shipped blueprints hold.
const TODAY: &str = "2027-01-01";

/// Builds a call of hagen. Waivers expire, so `check` gets a fixed date unless the arguments have one.
pub fn hagen_command<'a>(arguments: impl IntoIterator<Item = &'a str>) -> Command {
    let mut arguments: Vec<&str> = arguments.into_iter().collect();
    let subcommand = (0..arguments.len())
        .find(|&index| !arguments[index].starts_with('-') && !arguments[..index].ends_with(&["--color"]));
    if let Some(index) = subcommand
        && arguments[index] == "check"
        && !arguments.iter().any(|argument| argument.starts_with("--now"))
    {
        arguments.splice(index..=index, ["check", "--now", TODAY]);
    }
    let mut command = Command::new(env!("CARGO_BIN_EXE_hagen"));
    // With RUST_BACKTRACE set, the policy engine records a backtrace for each error that it handles.
    command
        .args(arguments)
        .env_remove("NO_COLOR")
        .env("RUST_LIB_BACKTRACE", "0");
    // The tests use every core already, so more threads would only spin. CI and full sweeps keep them, to find races.
    if ["HAGEN_SWEEP", "HAGEN_SWEEP_LIST"].map(std::env::var_os) == [None, None] {
        command.env("RAYON_NUM_THREADS", "1");
    }
    command
}

/// A directory with blueprints in every state, and a way to run the program in it.
pub struct Shell {
    directory: TempDir,
}

impl Shell {
    pub fn empty() -> Self {
        Self {
            directory: TempDir::new().unwrap(),
        }
    }

    pub fn new() -> Self {
        let shell = Self::empty();
        let minimal = include_str!("../conformance/blueprints/patroni-minimal.yaml");
        shell.write("good.yaml", minimal);
        shell.write("warns.yaml", include_str!("../cli/warns.yaml"));
        shell.write("bad.yaml", &minimal.replace("rto: 30m", "rto: 30"));
        shell.write("broken.yaml", "metadata: [\n");
        shell.write("bytes.yaml", "x");
        std::fs::write(shell.directory.path().join("bytes.yaml"), b"\xff\xfe").unwrap();
        shell
    }

    /// Adds the blueprint `b.yaml`.
    pub fn with_blueprint(blueprint: &str) -> Self {
        let shell = Self::new();
        shell.write("b.yaml", blueprint);
        shell
    }

    /// Adds the blueprint `b.yaml`, and `o.yaml` with the given fields of an overlay.
    pub fn with_overlay(blueprint: &str, overlay: &str) -> Self {
        let shell = Self::with_blueprint(blueprint);
        shell.write(
            "o.yaml",
            &format!("apiVersion: hagen.dev/v1\nkind: Overlay\n{overlay}\n"),
        );
        shell
    }

    /// Renders `b.yaml` into `out`, with `o.yaml` if it exists.
    #[track_caller]
    pub fn render(self) -> Self {
        self.run(if self.exists("o.yaml") {
            "render b.yaml o.yaml -o out"
        } else {
            "render b.yaml -o out"
        })
        .exits(0);
        self
    }

    pub fn write(&self, name: &str, text: &str) {
        let path = self.directory.path().join(name);
        std::fs::create_dir_all(path.parent().unwrap()).unwrap();
        std::fs::write(path, text).unwrap();
    }

    pub fn read(&self, name: &str) -> String {
        std::fs::read_to_string(self.directory.path().join(name)).unwrap()
    }

    /// Asserts that a file has these texts, and lacks those that begin with `!`. Runs of white space count as one.
    pub fn assert_contains(&self, file: &str, texts: &[&str]) {
        let all = self.read(file).split_whitespace().collect::<Vec<_>>().join(" ");
        for text in texts {
            let (wanted, text) = text.strip_prefix('!').map_or((true, *text), |text| (false, text));
            assert_eq!(all.contains(text), wanted, "{text} in {file}:\n{}", self.read(file));
        }
    }

    pub fn path(&self) -> &Path {
        self.directory.path()
    }

    /// All files below a directory, in order.
    pub fn files(&self, below: &str) -> Vec<String> {
        let walk = walkdir::WalkDir::new(self.path().join(below))
            .sort_by_file_name()
            .into_iter();
        let files = walk
            .map(|entry| entry.unwrap())
            .filter(|entry| entry.file_type().is_file());
        files
            .map(|entry| entry.path().strip_prefix(self.path()).unwrap().display().to_string())
            .collect()
    }

    /// The line of `bad.yaml` that is wrong.
    pub fn line(&self) -> usize {
        self.read("bad.yaml")
            .lines()
            .position(|line| line.contains("rto: 30,"))
            .unwrap()
            + 1
    }

    pub fn exists(&self, name: &str) -> bool {
        self.directory.path().join(name).exists()
    }

    pub fn command(&self, line: &str) -> Command {
        let mut command = hagen_command(line.split_whitespace());
        command.current_dir(self.path());
        command
    }

    /// Runs the program in a directory below this one.
    pub fn run_in(&self, directory: &str, line: &str) -> RunResult {
        RunResult::new(
            line,
            self.command(line)
                .current_dir(self.path().join(directory))
                .stdin(Stdio::null())
                .output()
                .unwrap(),
        )
    }

    /// Runs git, without the settings of whoever runs the tests.
    pub fn git(&self, line: &str) -> RunResult {
        let mut command = Command::new("git");
        command
            .env("GIT_CONFIG_GLOBAL", "/dev/null")
            .env("GIT_CONFIG_NOSYSTEM", "1")
            .current_dir(self.path());
        command.args([
            "-c",
            "user.name=t",
            "-c",
            "user.email=t@example.org",
            "-c",
            "init.defaultBranch=main",
            // In the background, it would create and delete files while a test copies the repository.
            "-c",
            "maintenance.auto=false",
        ]);
        RunResult::new(line, command.args(line.split(' ')).output().unwrap())
    }

    /// Replaces the first such text in a file, which must have one.
    #[track_caller]
    pub fn edit(&self, name: &str, old: &str, new: &str) {
        let text = self.read(name);
        assert!(text.contains(old), "{name} has no {old:?}:\n{text}");
        self.write(name, &text.replacen(old, new, 1));
    }

    pub fn run(&self, line: &str) -> RunResult {
        RunResult::new(line, self.command(line).stdin(Stdio::null()).output().unwrap())
    }
}

/// The exit status and output of a command.
pub struct RunResult {
    line: String,
    pub status: i32,
    pub out: String,
    pub err: String,
}

impl RunResult {
    pub fn new(line: &str, output: Output) -> Self {
        let text = |bytes: Vec<u8>| String::from_utf8(bytes).unwrap();
        let status = output.status.code().unwrap_or(-1);
        Self {
            line: line.to_owned(),
            status,
            out: text(output.stdout),
            err: text(output.stderr),
        }
    }

    /// `assess` wraps its sentences, so there a text may also span lines.
    fn contains(&self, text: &str) -> bool {
        let unwrap_lines = |stream: &str| stream.lines().map(str::trim_start).collect::<Vec<_>>().join(" ");
        let wraps = self.line.starts_with("assess");
        [&self.out, &self.err]
            .into_iter()
            .any(|it| it.contains(text) || (wraps && unwrap_lines(it).contains(text)))
    }

    /// Asserts that stdout or stderr contains the text.
    #[track_caller]
    pub fn prints(self, text: &str) -> Self {
        assert!(
            self.contains(text),
            "`{}` lacks {text:?}\n{}{}",
            self.line,
            self.out,
            self.err
        );
        self
    }

    /// Asserts that neither stream contains the text.
    #[track_caller]
    pub fn lacks(self, text: &str) -> Self {
        assert!(
            !self.contains(text),
            "`{}` says {text:?}\n{}{}",
            self.line,
            self.out,
            self.err
        );
        self
    }

    #[track_caller]
    pub fn exits(self, status: i32) -> Self {
        assert_eq!(
            self.status, status,
            "`{}`\nstdout: {}\nstderr: {}",
            self.line, self.out, self.err
        );
        assert!(!self.err.contains("panicked"), "{}", self.err);
        self
    }
}
