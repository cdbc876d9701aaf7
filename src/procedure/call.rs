//! A command, and a check that judges what a command prints.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};
#[cfg(feature = "live")]
use sha2::{Digest, Sha256};

use crate::plan::address::markdown_word;

/// The word of a command that stands for each of its pods.
pub(crate) const POD: &str = "POD";
/// The flag that makes `kubectl patch` read its input.
pub(crate) const PATCH_FROM_INPUT: &str = "--patch-file=/dev/stdin";

/// A program with its arguments. No shell reads them. It runs in the plan's directory.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase", default)]
pub(crate) struct CommandCall {
    pub words: Vec<String>,
    /// After this time the program is stopped.
    pub seconds: u64,
    /// The pods to run it in. Any of them may be down.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub pods: Vec<String>,
    /// The command that lists those pods, where the plan cannot know them.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub pods_of: Option<Box<CommandCall>>,
    /// With a name, the command runs in every pod and runbooks define it once. Without, it stops at the first pod that
    /// succeeds.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub name: Option<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub input: Option<String>,
    /// The command whose output is its input. That may be a secret, so it is never kept.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub input_of: Option<Box<CommandCall>>,
    /// Whether it is the user's. It then runs in the directory of the blueprint, and its output may hold secrets.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub beside_blueprint: bool,
}

impl CommandCall {
    pub(crate) fn new(words: &[&str]) -> Self {
        Self {
            seconds: 30,
            ..Self::default()
        }
        .with_args(words)
    }

    /// A command from the blueprint.
    pub(crate) fn of_user(words: &[impl AsRef<str>]) -> Self {
        Self {
            beside_blueprint: true,
            ..Self::new(&[])
        }
        .with_args(words)
    }

    /// Makes a pipeline in `bash -c` fail if any of its programs does. jq 1.6 succeeds on the empty output of a failed one.
    pub(crate) fn with_strict_shell(mut self) -> Self {
        let is_bash = self
            .words
            .first()
            .is_some_and(|program| program.rsplit('/').next() == Some("bash"));
        let mut flags = self
            .words
            .iter()
            .enumerate()
            .skip(1)
            .take_while(|(_, word)| word.starts_with('-'));
        let line_flag = flags.find(|(_, flag)| !flag.starts_with("--") && flag.contains('c'));
        // A word that is no flag ends the search, so a second call adds nothing.
        if let Some((at, _)) = line_flag.filter(|_| is_bash) {
            self.words.splice(at..at, ["-o", "pipefail"].map(str::to_owned));
        }
        self
    }

    /// Adds arguments.
    pub(crate) fn with_args(mut self, words: &[impl AsRef<str>]) -> Self {
        self.words.extend(words.iter().map(|word| word.as_ref().to_owned()));
        self
    }

    pub(crate) fn with_timeout(self, seconds: u64) -> Self {
        Self { seconds, ..self }
    }

    pub(crate) fn with_stdin(self, input: impl Into<String>) -> Self {
        Self {
            input: Some(input.into()),
            ..self
        }
    }

    pub(crate) fn piped_from(self, other: Self) -> Self {
        Self {
            input_of: Some(Box::new(other)),
            ..self
        }
    }

    /// Whether it runs in pods.
    pub(crate) const fn has_pods(&self) -> bool {
        !self.pods.is_empty() || self.pods_of.is_some()
    }

    /// An HTTP request that fails on an error status.
    pub(crate) fn curl(seconds: u64, words: &[&str]) -> Self {
        let call = Self::new(&[
            "curl",
            "--silent",
            "--show-error",
            "--fail",
            "--max-time",
            &seconds.to_string(),
        ]);
        call.with_args(words).with_timeout(seconds + 5)
    }

    /// An instant query of Prometheus.
    pub(crate) fn prometheus_query(address: &str, query: &str) -> Self {
        let url = format!("{}/api/v1/query", address.trim_end_matches('/'));
        Self::curl(5, &["--get", "--data-urlencode", &format!("query={query}"), &url])
    }

    /// Whether hagen's own command queries Prometheus. The words decide, because saved plans have no other mark.
    #[cfg(feature = "live")]
    pub(crate) fn queries_prometheus(&self) -> bool {
        let [program, .., url] = &self.words[..] else {
            return false;
        };
        let is_query = url.ends_with("/api/v1/query") || url.ends_with("/api/v1/query_range");
        program == "curl" && is_query && !self.beside_blueprint
    }

    /// The command as a person types it into bash.
    pub(crate) fn shell_line(&self) -> String {
        let word = |word: &String| match word.as_str() {
            POD if self.has_pods() => "\"$pod\"".to_owned(),
            word => markdown_word(word),
        };
        let mut line = self.words.iter().map(word).collect::<Vec<_>>().join(" ");
        if let Some(input) = &self.input {
            line = format!("{line} <<< {}", word(input));
        } else if let Some(other) = &self.input_of {
            line = format!("{} | {line}", other.shell_line());
        }
        if self.beside_blueprint {
            return format!("{line} # in the directory of the blueprint");
        }
        if !self.has_pods() {
            return line;
        }
        let end = if self.name.is_some() { "" } else { " && break" };
        let pods = self
            .pods_of
            .as_ref()
            .map_or_else(|| self.pods.join(" "), |list| format!("$({})", list.shell_line()));
        format!("for pod in {pods}; do {line}{end}; done")
    }

    /// Builds a check of this command. `description` states the condition that must hold.
    pub(crate) fn into_check(self, expect: Expect, description: impl Into<String>) -> StepCheck {
        StepCheck {
            description: description.into(),
            ask: self.with_strict_shell(),
            other: None,
            expect,
            check_once: false,
            overrulable: false,
            writes: false,
            required_in_dry_run: false,
        }
    }
}

/// A command with its expected result.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub(crate) struct StepCheck {
    #[serde(rename = "says")]
    pub description: String,
    pub ask: CommandCall,
    /// The command to compare with. Runs first.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub other: Option<CommandCall>,
    pub expect: Expect,
    /// Not repeated once its step is done, because later steps or people may change the result.
    #[serde(rename = "fleeting")]
    pub check_once: bool,
    /// A person may go on although it failed.
    pub overrulable: bool,
    /// The command may write, so a dry run skips it.
    pub writes: bool,
    /// Must also hold in normal operation; otherwise a dry run fails.
    #[serde(rename = "standing")]
    pub required_in_dry_run: bool,
}

impl StepCheck {
    /// Identifies the check in an approval. It derives from what the check runs and expects, so that an approval
    /// outlasts a new wording, and never covers another question.
    #[cfg(feature = "live")]
    pub(crate) fn id(&self) -> String {
        let identity = serde_json::json!([
            self.ask.shell_line(),
            self.other.as_ref().map(CommandCall::shell_line),
            self.expect
        ]);
        let digest = Sha256::digest(identity.to_string());
        format!("check/{}", data_encoding::HEXLOWER.encode(&digest[..6]))
    }

    pub(crate) fn compared_with(self, other: CommandCall) -> Self {
        Self {
            other: Some(other),
            ..self
        }
    }

    pub(crate) fn check_once(self) -> Self {
        Self {
            check_once: true,
            ..self
        }
    }

    pub(crate) fn required_in_dry_run(self) -> Self {
        Self {
            required_in_dry_run: true,
            ..self
        }
    }

    pub(crate) fn overrulable(self) -> Self {
        Self {
            overrulable: true,
            ..self
        }
    }
}

/// The expected result of a command.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub(crate) enum Expect {
    /// Exits with 0.
    Succeeds,
    /// The same for a program of the user, whose output may hold secrets and is not kept.
    Passes,
    /// Nothing answers, or a server says that it is unavailable.
    #[serde(rename = "silent")]
    Unreachable,
    Prints(String),
    PrintsNot(String),
    PrintsOneOf(Vec<String>),
    PrintsSomething,
    /// Prints a number in this range.
    Number(u32, u32),
    /// Prints the same as the other command.
    Same,
    /// Prints each of these lines.
    Lists(Vec<String>),
    /// Lists the API of every object that the other command prints.
    ServesApis,
    /// Prints an epoch in this range. No output means 0.
    Epoch(u32, u32),
    /// Prints the conditions of a Job that has succeeded.
    Completed,
    /// Lists this annotation for the ApplicationSet that the other command names, if it names one.
    Preserves(String),
    /// `kubectl diff` or `hagen recover apply --check` finds nothing.
    Applied,
    /// `hagen diff` rates no change above `rolling-restart`, except in these databases, whose change is the purpose.
    LowRisk {
        databases: Vec<String>,
        demoted: bool,
    },
    /// Every Deployment has rolled out, with at least the minimum of its autoscaler.
    Available,
    /// Each of these workloads, written as `kind/name`, has so many available pods, or as many as it wants.
    Serving(BTreeMap<String, u32>),
    /// The nodes of these pods lie in so many zones. The other command lists the nodes with their zones.
    Spread(usize),
    /// The StatefulSet or Cluster is silent, gone or stopped. One of a later epoch belongs to another recovery.
    Fenced(u32),
    /// Prometheus returns a value below this.
    Below(f64),
    Members(Members),
}

/// The expected state of a PostgreSQL cluster's members.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub(crate) enum Members {
    /// Exactly one takes writes.
    OneWrites,
    /// At least so many answer, and none takes writes.
    StandBy(usize),
    /// None receives WAL from this host.
    CutOff(String),
    /// One receives WAL from this host, and all are copies of the other cluster.
    Follow(String),
    /// So many answer, and each has replayed what the other cluster had a moment before.
    CaughtUp(usize),
    /// None that answers takes writes or holds another database than the other cluster.
    #[serde(rename = "noStranger")]
    NoSecondDatabase,
}
