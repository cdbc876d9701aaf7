//! The output of a team's program that has failed. A mask can miss a secret, so it is printed and never stored.

use crate::blueprint::credential;
use crate::diff::Masks;
use crate::env::process::ProcessOutput;

/// Begins each line of such output in a message.
const MARK: &str = "| ";
const LINES: usize = 10;
const COLUMNS: usize = 300;
/// A shorter value would match ordinary words.
const SHORTEST_SECRET: usize = 4;

/// The last lines of both streams, each on a new line. Programs get their secrets as variables, so those are masked by
/// their value.
pub(super) fn quote_output(ran: &ProcessOutput) -> String {
    let mut secrets = Vec::new();
    for (name, value) in std::env::vars_os() {
        let Some(name) = name.to_str() else { continue };
        let Some(value) = value.to_str() else { continue };
        // Whoever knows the address of a webhook can use it.
        if name.contains("WEBHOOK")
            || credential::needs_mask(name, value)
            || credential::may_hold_credential_variable(name, value)
        {
            secrets.extend(
                value
                    .lines()
                    .filter(|line| line.len() >= SHORTEST_SECRET)
                    .map(str::to_owned),
            );
        }
    }
    // One secret may contain another.
    secrets.sort_by_key(|secret| std::cmp::Reverse(secret.len()));
    let mut quoted = String::new();
    for stream in [&ran.stdout, &ran.stderr] {
        let text = Masks::default().text(
            &secrets
                .iter()
                .fold(stream.clone(), |text, secret| text.replace(secret, "***")),
        );
        let lines: Vec<&str> = text.lines().filter(|line| !line.trim().is_empty()).collect();
        for line in &lines[lines.len().saturating_sub(LINES)..] {
            quoted.extend(["\n", MARK]);
            quoted.extend(line.chars().take(COLUMNS));
        }
    }
    quoted
}

/// A message as the journal and the Lease may keep it.
pub(super) fn without_output(message: &str) -> String {
    Vec::from_iter(message.lines().filter(|line| !line.starts_with(MARK))).join("\n")
}
