//! Runs the commands and checks of a plan.

use std::path::PathBuf;
use std::sync::{Arc, Mutex, PoisonError};

pub(crate) use super::judge::CheckResult;
use anyhow::anyhow;

use super::host::Host;
use super::judge::{NO_POD, evaluate_output, failure_reason, is_silence, join_answers, shows_no_server};
use super::own_output::quote_output;
use crate::diff::Masks;
use crate::env::process::{ProcessExit, ProcessOutput};
use crate::knowledge::prometheus_login::PROMETHEUS_HEADERS;
use crate::procedure::call::{CommandCall, Expect, POD, StepCheck};

/// In characters. The journal keeps the message, and must fit into a ConfigMap.
const MAX_SCRIPT_MESSAGE: usize = 8000;

/// curl reads the headers from its input, so the login appears in no plan, journal or list of processes.
fn with_prometheus_login(call: &CommandCall) -> CommandCall {
    let mut headers = Vec::new();
    for (variable, header) in PROMETHEUS_HEADERS {
        let value = std::env::var(variable).unwrap_or_default();
        // A second line would become another header.
        headers.extend(value.trim().lines().next().map(|value| format!("{header}: {value}\n")));
    }
    if headers.is_empty() {
        return call.clone();
    }
    call.clone().with_args(&["--header", "@-"]).with_stdin(headers.concat())
}

/// Runs commands in the plan's or the blueprint's directory.
pub(crate) struct CommandExecutor {
    /// The absolute path of the plan's directory.
    pub directory: PathBuf,
    /// The directory of the blueprint.
    pub home: PathBuf,
    pub host: Arc<dyn Host>,
}

impl CommandExecutor {
    /// Maps the items side by side.
    pub(crate) fn parallel_map<T: Sync, R: Send>(&self, items: &[T], map: impl Fn(&T) -> R + Sync) -> Vec<R> {
        let results: Vec<Mutex<Option<R>>> = items.iter().map(|_| Mutex::new(None)).collect();
        self.host.run_parallel(items.len(), &|index| {
            let result = map(&items[index]);
            *results[index].lock().unwrap_or_else(PoisonError::into_inner) = Some(result);
        });
        results
            .into_iter()
            .filter_map(|slot| slot.into_inner().unwrap_or_else(PoisonError::into_inner))
            .collect()
    }

    /// Runs a command, after the commands that it depends on.
    ///
    /// The command that supplies its input runs first, and then the command that lists its pods. Each of them runs
    /// once, however many pods there are. If either fails, that failure is the result and the command itself does not
    /// run, because it would act on incomplete input or on an incomplete list of pods.
    pub(super) fn run(&self, call: &CommandCall) -> ProcessOutput {
        if let Some(producer) = &call.input_of {
            return self.run_with_input_from(call, producer);
        }
        if let Some(pod_query) = &call.pods_of {
            return self.run_in_listed_pods(call, pod_query);
        }
        if call.queries_prometheus() {
            return self.run_once(&with_prometheus_login(call), POD);
        }
        if call.pods.is_empty() {
            // The placeholder is replaced with itself, so the arguments stay as they are.
            return self.run_once(call, POD);
        }
        self.run_in_pods(call)
    }

    fn run_with_input_from(&self, call: &CommandCall, producer: &CommandCall) -> ProcessOutput {
        let produced = self.run(producer);
        if !produced.is_ok() {
            // The output may be a secret, and an error message would quote it if stderr is empty.
            return ProcessOutput {
                stdout: String::new(),
                ..produced
            };
        }

        let consumer = CommandCall {
            input_of: None,
            ..call.clone()
        };
        self.run(&consumer.with_stdin(produced.stdout))
    }

    fn run_in_listed_pods(&self, call: &CommandCall, pod_query: &CommandCall) -> ProcessOutput {
        let listing = self.run(pod_query);
        if !listing.is_ok() {
            return listing;
        }

        let pods: Vec<String> = listing.stdout.split_whitespace().map(str::to_owned).collect();
        if pods.is_empty() {
            return ProcessOutput {
                exit: ProcessExit::Status(1),
                stdout: String::new(),
                stderr: NO_POD.to_owned(),
            };
        }

        self.run(&CommandCall {
            pods,
            pods_of: None,
            ..call.clone()
        })
    }

    /// Runs a command in `call.pods`, which must not be empty.
    ///
    /// Any pod may be down, so one success is enough. The result joins the output of the pods that succeeded, and names
    /// those that could not be asked. If all pods fail, it is the failure of the first pod that may run a server.
    fn run_in_pods(&self, call: &CommandCall) -> ProcessOutput {
        let runs_in_every_pod = call.name.is_some();
        let mut outputs = if runs_in_every_pod {
            self.parallel_map(&call.pods, |pod| self.run_once(call, pod))
        } else {
            self.run_until_success(call)
        };
        if !outputs.iter().any(ProcessOutput::is_ok) {
            let telling = outputs.iter().position(|output| !shows_no_server(output));
            return outputs.swap_remove(telling.unwrap_or(0));
        }
        join_answers(&call.pods, &outputs)
    }

    /// Tries the pods in order until one succeeds, and returns the output of each attempt.
    fn run_until_success(&self, call: &CommandCall) -> Vec<ProcessOutput> {
        let mut outputs = Vec::new();
        for pod in &call.pods {
            outputs.push(self.run_once(call, pod));
            if outputs.last().is_some_and(ProcessOutput::is_ok) {
                break;
            }
        }
        outputs
    }

    fn run_once(&self, call: &CommandCall, pod: &str) -> ProcessOutput {
        let words: Vec<String> = call
            .words
            .iter()
            .map(|word| if word == POD { pod } else { word }.to_owned())
            .collect();
        let directory = if call.beside_blueprint {
            &self.home
        } else {
            &self.directory
        };
        self.host.run_program(
            &words,
            directory,
            call.input.as_deref().unwrap_or_default(),
            call.seconds,
        )
    }

    /// The trimmed stdout, or the reason for the failure. A user's command shows output only if it fails.
    pub(crate) fn output(&self, call: &CommandCall) -> anyhow::Result<String> {
        let ran = self.run(call);
        if call.beside_blueprint
            && let ProcessExit::Status(status) = ran.exit
        {
            return if ran.is_ok() {
                Ok(String::new())
            } else {
                Err(anyhow!("your command ended with status {status}{}", quote_output(&ran)))
            };
        }
        if ran.is_ok() {
            Ok(ran.stdout.trim().to_owned())
        } else {
            Err(anyhow!(failure_reason(&ran)))
        }
    }

    /// Like `output`, but a failure keeps its whole message, in which a script may list several problems.
    pub(super) fn script_output(&self, call: &CommandCall) -> anyhow::Result<String> {
        let ran = self.run(call);
        if ran.is_ok() {
            return Ok(Masks::default().text(ran.stdout.trim()));
        }

        let message = Masks::default().text(ran.stderr.trim());
        if message.is_empty() {
            return Err(anyhow!(failure_reason(&ran)));
        }
        match message.char_indices().nth(MAX_SCRIPT_MESSAGE) {
            Some((end, _)) => Err(anyhow!("{}\nFor the rest, run: {}", &message[..end], call.shell_line())),
            None => Err(anyhow!(message)),
        }
    }

    pub(crate) fn run_check(&self, check: &StepCheck) -> CheckResult {
        match check.other.as_ref().map(|other| self.output(other)).transpose() {
            Ok(other) => {
                let ran = self.run(&check.ask);
                if check.expect == Expect::Passes
                    && let ProcessExit::Status(status @ 1..) = ran.exit
                {
                    return CheckResult::No(format!("it ended with status {status}{}", quote_output(&ran)));
                }
                let counts_silence =
                    matches!(check.expect, Expect::Unreachable | Expect::Fenced(_)) && is_silence(&ran);
                match counts_silence
                    .then(|| self.host.find_obstacle(&check.ask.words, &ran))
                    .flatten()
                {
                    Some(why) => CheckResult::Unknown(why),
                    None => evaluate_output(&check.expect, &ran, &other.unwrap_or_default()),
                }
            }
            Err(why) => CheckResult::Unknown(why.to_string()),
        }
    }

    /// The last lines of each of these commands.
    pub(crate) fn progress_lines(&self, calls: &[CommandCall]) -> Vec<String> {
        let outputs = self.parallel_map(calls, |call| {
            Masks::default().text(&self.output(&call.clone().with_timeout(10)).unwrap_or_default())
        });
        outputs
            .iter()
            .flat_map(|text| text.lines().rev().take(4).map(|line| line.chars().take(300).collect()))
            .collect()
    }
}
