//! Runs another program with a time limit.

use std::io::{Read, Write};
use std::path::Path;
use std::process::{Command, Stdio};
use std::sync::mpsc;
use std::time::{Duration, Instant};

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum ProcessExit {
    Status(i32),
    TimedOut,
    NotStarted,
}

/// The exit status and output of a program.
#[derive(Debug, Clone)]
pub(crate) struct ProcessOutput {
    pub exit: ProcessExit,
    pub stdout: String,
    pub stderr: String,
}

impl ProcessOutput {
    pub(crate) fn is_ok(&self) -> bool {
        self.exit == ProcessExit::Status(0)
    }
}

/// The most bytes that are read from one stream.
const MAX_OUTPUT_BYTES: u64 = 256 << 20;

/// Runs a program in a directory. It reads `input` and never the terminal.
pub(crate) fn run(
    argv: &[String],
    directory: &Path,
    variables: &[(&str, &Path)],
    input: &str,
    seconds: u64,
) -> ProcessOutput {
    let program = argv.first().map_or("", String::as_str);
    let failed = |end, error: String| ProcessOutput {
        exit: end,
        stdout: String::new(),
        stderr: error,
    };
    let mut command = Command::new(if program.contains('/') {
        directory.join(program)
    } else {
        program.into()
    });
    command
        .args(argv.iter().skip(1))
        .current_dir(directory)
        .envs(variables.iter().copied());
    // A relative KUBECONFIG means a file beside the caller.
    let configs = std::env::var_os("KUBECONFIG");
    let whole =
        configs.and_then(|all| std::env::join_paths(std::env::split_paths(&all).flat_map(std::path::absolute)).ok());
    command.envs(whole.map(|all| ("KUBECONFIG", all)));
    let mut child = match command
        .stdin(Stdio::piped())
        .stdout(Stdio::piped())
        .stderr(Stdio::piped())
        .spawn()
    {
        Ok(child) => child,
        Err(error) => return failed(ProcessExit::NotStarted, format!("cannot start {program}: {error}")),
    };
    let stdin = child.stdin.take();
    let input = input.to_owned();
    std::thread::spawn(move || stdin.map(|mut pipe| pipe.write_all(input.as_bytes())));
    let out = spawn_reader(child.stdout.take());
    let error = spawn_reader(child.stderr.take());
    let began = Instant::now();
    while began.elapsed().as_secs() < seconds {
        if let Ok(Some(status)) = child.try_wait() {
            // A process that the program left behind may hold the pipes open.
            let text = |stream: mpsc::Receiver<String>| stream.recv_timeout(Duration::from_secs(5)).unwrap_or_default();
            return ProcessOutput {
                exit: ProcessExit::Status(status.code().unwrap_or(-1)),
                stdout: text(out),
                stderr: text(error),
            };
        }
        std::thread::sleep(Duration::from_millis(10));
    }
    let _ = child.kill().and_then(|()| child.wait());
    failed(
        ProcessExit::TimedOut,
        format!("{program} got no answer within {seconds} s"),
    )
}

fn spawn_reader(pipe: Option<impl Read + Send + 'static>) -> mpsc::Receiver<String> {
    let (sender, receiver) = mpsc::channel();
    std::thread::spawn(move || {
        let mut bytes = Vec::new();
        let _ = pipe.map(|pipe| pipe.take(MAX_OUTPUT_BYTES).read_to_end(&mut bytes));
        sender.send(String::from_utf8_lossy(&bytes).into_owned())
    });
    receiver
}
