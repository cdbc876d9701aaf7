//! Runs another program with a time limit.

use std::io::{Read, Write};
use std::path::Path;
use std::process::{Command, Stdio};
use std::sync::mpsc;
use std::time::{Duration, Instant};

/// How a program ended.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum End {
    Status(i32),
    TimedOut,
    NotStarted,
}

/// What a program printed.
#[derive(Debug, Clone)]
pub struct Ran {
    pub end: End,
    pub out: String,
    pub error: String,
}

impl Ran {
    pub fn is_ok(&self) -> bool {
        self.end == End::Status(0)
    }
}

/// The most bytes that are read from one stream.
const MOST: u64 = 256 << 20;

/// Runs a program in a directory. It reads `input` and never the terminal.
pub fn run(words: &[String], directory: &Path, variables: &[(&str, &Path)], input: &str, seconds: u64) -> Ran {
    let program = words.first().map_or("", String::as_str);
    let failed = |end, error: String| Ran { end, out: String::new(), error };
    let mut command = Command::new(if program.contains('/') { directory.join(program) } else { program.into() });
    command.args(words.iter().skip(1)).current_dir(directory).envs(variables.iter().copied());
    // A relative KUBECONFIG means a file beside the caller.
    let configs = std::env::var_os("KUBECONFIG");
    let whole =
        configs.and_then(|all| std::env::join_paths(std::env::split_paths(&all).flat_map(std::path::absolute)).ok());
    command.envs(whole.map(|all| ("KUBECONFIG", all)));
    let mut child = match command.stdin(Stdio::piped()).stdout(Stdio::piped()).stderr(Stdio::piped()).spawn() {
        Ok(child) => child,
        Err(error) => return failed(End::NotStarted, format!("cannot start {program}: {error}")),
    };
    let (stdin, input) = (child.stdin.take(), input.to_owned());
    std::thread::spawn(move || stdin.map(|mut pipe| pipe.write_all(input.as_bytes())));
    let (out, error) = (collect(child.stdout.take()), collect(child.stderr.take()));
    let began = Instant::now();
    while began.elapsed().as_secs() < seconds {
        if let Ok(Some(status)) = child.try_wait() {
            // A process that the program left behind may hold the pipes open.
            let text = |stream: mpsc::Receiver<String>| stream.recv_timeout(Duration::from_secs(5)).unwrap_or_default();
            return Ran { end: End::Status(status.code().unwrap_or(-1)), out: text(out), error: text(error) };
        }
        std::thread::sleep(Duration::from_millis(10));
    }
    let _ = child.kill().and_then(|()| child.wait());
    failed(End::TimedOut, format!("{program} got no answer within {seconds} s"))
}

fn collect(pipe: Option<impl Read + Send + 'static>) -> mpsc::Receiver<String> {
    let (sender, receiver) = mpsc::channel();
    std::thread::spawn(move || {
        let mut bytes = Vec::new();
        let _ = pipe.map(|pipe| pipe.take(MOST).read_to_end(&mut bytes));
        sender.send(String::from_utf8_lossy(&bytes).into_owned())
    });
    receiver
}
