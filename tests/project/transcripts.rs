//! Follows a page of the manual as a reader would, and compares what it quotes with the real output.
//!
//! The reader starts in a directory that has only a copy of `examples/`.
//!
//! | fenced block | the reader |
//! |---|---|
//! | `console` | runs each line that starts with `$ ` in a shell |
//! | `shell-session` | skips it, because it needs other programs; `tests/conformance/lab/python/guide.py` runs it |
//! | `yaml` whose first line is `# FILE.yaml` | saves it under that name |
//! | `diff` | makes that change in `blueprint.yaml` |
//!
//! A line `[…]` omits a part of the output. The output ends with `[exit status N]` unless the command succeeds.

use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};

use regex_lite::{Captures, Regex};

use super::pages::root;
use crate::support::{RunResult, Shell, assert_snapshot};

const OMISSION: &str = "[…]";

/// A fixed date gives each commit the same hash in every run.
const COMMIT_DATE: &str = "2026-03-02T12:00:00Z";

/// Follows a page, and returns the directory as the reader leaves it.
pub(super) fn follow_page(page: &str) -> Shell {
    let path = root().join(page);
    let text = std::fs::read_to_string(&path).unwrap();
    let mut reader = PageReader {
        shell: Shell::empty(),
        directory: PathBuf::new(),
    };
    let mut copy = Command::new("cp");
    copy.arg("-R").arg(root().join("examples")).arg(reader.shell.path());
    assert!(copy.status().unwrap().success());

    let blocks = Regex::new(r"(?ms)^```([^\n]*)\n(.*?)^```$").unwrap();
    let actual = blocks.replace_all(&text, |block: &Captures<'_>| {
        format!("```{}\n{}```", &block[1], reader.follow_block(&block[1], &block[2]))
    });
    if actual != text {
        assert_snapshot(&path, &actual);
    }
    reader.shell
}

struct PageReader {
    shell: Shell,
    /// Where `cd` has led, relative to the shell's directory.
    directory: PathBuf,
}

impl PageReader {
    /// Does what one block says, and returns the block as it must read.
    fn follow_block(&mut self, language: &str, content: &str) -> String {
        match language {
            "console" => return self.follow_sessions(content),
            "diff" => self.apply_diff(content),
            "yaml" => self.save_file(content),
            _ => {}
        }
        content.to_owned()
    }

    fn path(&self, name: &str) -> String {
        self.directory.join(name).display().to_string()
    }

    fn save_file(&self, content: &str) {
        if let Some(name) = Regex::new(r"^# (\S+\.ya?ml)\n").unwrap().captures(content) {
            self.shell.write(&self.path(&name[1]), content);
        }
    }

    fn apply_diff(&self, diff: &str) {
        let before = lines_without_sign(diff, '+');
        let after = lines_without_sign(diff, '-');
        self.shell.edit(&self.path("blueprint.yaml"), &before, &after);
    }

    fn follow_sessions(&mut self, content: &str) -> String {
        let mut transcript = Vec::new();
        for session in format!("\n{content}").split("\n$ ").skip(1) {
            let lines: Vec<&str> = session.lines().collect();
            let continued = lines.iter().take_while(|line| line.ends_with('\\')).count();
            let (command, quoted) = lines.split_at(continued + 1);
            let command = command.join("\n");

            transcript.push(format!("$ {command}"));
            transcript.extend(self.run_and_quote(&command, quoted));
        }
        transcript.join("\n") + "\n"
    }

    /// Runs a command, and returns those parts of its output that `quoted` shows.
    fn run_and_quote(&mut self, command: &str, quoted: &[&str]) -> Vec<String> {
        let result = self.run(command);
        if let Some(directory) = command.strip_prefix("cd ").filter(|rest| !rest.contains(' ')) {
            self.directory.push(directory);
        }

        let mut quoted = quoted.to_vec();
        quoted.pop_if(|line| line.starts_with("[exit status "));
        let output: Vec<&str> = result.out.lines().map(str::trim_end).collect();
        let mut lines: Vec<String> = shorten(&output, &quoted).into_iter().map(str::to_owned).collect();
        if result.status != 0 {
            lines.push(format!("[exit status {}]", result.status));
        }
        lines
    }

    fn run(&self, command: &str) -> RunResult {
        let binaries = Path::new(env!("CARGO_BIN_EXE_hagen")).parent().unwrap();
        let search_path = format!("{}:{}", binaries.display(), std::env::var("PATH").unwrap());
        // No command of the manual may get the cluster or the credentials of whoever runs the tests.
        let output = Command::new("sh")
            .args(["-c", &format!("exec 2>&1; {command}")])
            .current_dir(self.shell.path().join(&self.directory))
            .stdin(Stdio::null())
            .env_clear()
            .env("PATH", search_path)
            .env("HOME", self.shell.path())
            .env("KUBECONFIG", "/dev/null")
            .env("NO_COLOR", "1")
            .env("GIT_CONFIG_NOSYSTEM", "1")
            .env("GIT_CONFIG_GLOBAL", root().join("tests/project/gitconfig"))
            .env("GIT_AUTHOR_DATE", COMMIT_DATE)
            .env("GIT_COMMITTER_DATE", COMMIT_DATE)
            .output();
        RunResult::new(command, output.unwrap())
    }
}

/// One side of a diff.
fn lines_without_sign(diff: &str, sign: char) -> String {
    diff.lines()
        .filter(|line| !line.starts_with(sign))
        .flat_map(|line| [line.get(1..).unwrap_or_default(), "\n"])
        .collect()
}

/// Omits the parts of the output that the page omits. The part after an omission is found by its first line.
///
/// If that line is missing, all the rest is returned, so that the difference shows what the command prints now.
fn shorten<'a>(output: &[&'a str], quoted: &[&str]) -> Vec<&'a str> {
    let omission = quoted.iter().position(|line| *line == OMISSION);
    let Some(count) = omission.filter(|count| *count < output.len()) else {
        return output.to_vec();
    };
    let (shown, rest) = output.split_at(count);
    let later = &quoted[count + 1..];
    let Some(first) = later.first() else {
        return [shown, &[OMISSION]].concat();
    };
    match rest.iter().position(|line| line == first) {
        Some(start) => [shown, &[OMISSION], &shorten(&rest[start..], later)].concat(),
        None => output.to_vec(),
    }
}

#[test]
fn an_omission_does_not_hide_a_changed_line() {
    let quoted = ["a", OMISSION, "c", "d"];
    assert_eq!(shorten(&["a", "b", "c", "d"], &quoted), quoted);
    for changed in ["x b c d", "a b x d", "a b c x", "a b c d e", "a b c"] {
        let output: Vec<&str> = changed.split(' ').collect();
        assert_ne!(shorten(&output, &quoted), quoted, "{changed}");
    }
}
