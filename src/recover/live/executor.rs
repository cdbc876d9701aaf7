//! Runs the commands and checks of a plan.

use std::path::PathBuf;
use std::sync::{Arc, Mutex, PoisonError};

pub(crate) use super::judge::CheckResult;
use anyhow::anyhow;

use super::host::Host;
use super::judge::{evaluate_output, failure_reason, is_silence};
use super::own_output::quote_output;
use crate::diff::Masks;
use crate::env::process::{ProcessExit, ProcessOutput};
use crate::procedure::call::{CommandCall, Expect, POD, StepCheck};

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

    pub(super) fn run(&self, call: &CommandCall) -> ProcessOutput {
        if let Some(other) = &call.input_of {
            let ran = self.run(other);
            if !ran.is_ok() {
                return ProcessOutput {
                    stdout: String::new(),
                    ..ran
                };
            }
            return self.run(
                &CommandCall {
                    input_of: None,
                    ..call.clone()
                }
                .with_stdin(ran.stdout),
            );
        }
        if let Some(list) = &call.pods_of {
            let ran = self.run(list);
            let pods: Vec<String> = ran.stdout.split_whitespace().map(str::to_owned).collect();
            return match (ran.is_ok(), pods.is_empty()) {
                (false, _) => ran,
                (true, true) => ProcessOutput {
                    exit: ProcessExit::Status(1),
                    stdout: String::new(),
                    stderr: "it has no pod".to_owned(),
                },
                (true, false) => self.run(&CommandCall {
                    pods,
                    pods_of: None,
                    ..call.clone()
                }),
            };
        }
        if call.pods.is_empty() {
            return self.run_once(call, POD);
        }
        let mut all = Vec::new();
        if call.name.is_some() {
            all = self.parallel_map(&call.pods, |pod| self.run_once(call, pod));
        } else {
            for pod in &call.pods {
                all.push(self.run_once(call, pod));
                if all.last().is_some_and(ProcessOutput::is_ok) {
                    break;
                }
            }
        }
        if !all.iter().any(ProcessOutput::is_ok) {
            return all.swap_remove(0);
        }
        let out = all
            .iter()
            .filter(|ran| ran.is_ok())
            .map(|ran| ran.stdout.as_str())
            .collect();
        ProcessOutput {
            exit: ProcessExit::Status(0),
            stdout: out,
            stderr: String::new(),
        }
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

    pub(crate) fn run_check(&self, check: &StepCheck) -> CheckResult {
        match check.other.as_ref().map(|other| self.output(other)).transpose() {
            Ok(other) => {
                let ran = self.run(&check.ask);
                if check.expect == Expect::Passes
                    && let ProcessExit::Status(status @ 1..) = ran.exit
                {
                    return CheckResult::No(format!("it ended with status {status}{}", quote_output(&ran)));
                }
                let counts_silence = matches!(check.expect, Expect::Silent | Expect::Fenced(_)) && is_silence(&ran);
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
