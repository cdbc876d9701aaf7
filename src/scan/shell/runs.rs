//! Flattens a script into commands and determines how each one's failure is handled.

use super::{
    AndOrList, AndOrOperator, BlockKind, CommandList, CompoundCommand, Pipeline, PipelinePart, PipelinePartKind,
    Redirect, ScriptWord,
};

/// The switches of the shell that decide what a failure does.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub(crate) struct ShellOptions {
    /// `set -e`
    pub errexit: bool,
    /// `set -o pipefail`
    pub pipefail: bool,
}

impl ShellOptions {
    /// Applies the arguments of `set` or of a shell: `-euo pipefail`.
    pub(crate) fn apply_flags<'a>(&mut self, words: impl IntoIterator<Item = &'a str>) {
        let mut named = None;
        for word in words {
            if let Some(on) = named.take() {
                match word {
                    "errexit" => self.errexit = on,
                    "pipefail" => self.pipefail = on,
                    _ => {}
                }
                continue;
            }
            let on = word.starts_with('-');
            let letters = word.trim_start_matches(['-', '+']);
            if letters.len() == word.len() || word.starts_with("--") {
                return;
            }
            if letters.contains('e') {
                self.errexit = on;
            }
            if letters.ends_with('o') {
                named = Some(on);
            }
        }
    }
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum FailureHandling {
    /// The script exits with an error.
    Exits,
    /// A condition, `||`, `$?` or the caller sees the status.
    Checked,
    /// The script continues.
    Ignored,
    /// `|| true`
    Suppressed,
    /// A later command of the pipeline succeeds in its place.
    MaskedByPipe,
}

#[derive(Debug, Clone, Copy)]
pub(crate) struct ScriptCommand<'a> {
    /// Empty for a plain assignment.
    pub words: &'a [ScriptWord],
    /// The variables that it sets.
    pub assigned: &'a [ScriptWord],
    pub redirects: &'a [Redirect],
    /// The byte offset in the script.
    pub start: usize,
    pub end: usize,
    /// The parts of its pipeline that come behind it.
    pub downstream: &'a [PipelinePart],
    pub on_failure: FailureHandling,
    /// The switches in force.
    pub options: ShellOptions,
    /// A unique number for each `if` or `case` body and each right side of `&&` or `||`; 0 if unconditional.
    pub branch: usize,
    pub in_loop: bool,
    pub in_function: bool,
}

/// All commands of a script, those in substitutions included.
pub(crate) fn flatten_commands<'a>(
    text: &'a str,
    script: &'a CommandList,
    options: ShellOptions,
) -> Vec<ScriptCommand<'a>> {
    let mut walk = CommandVisitor {
        text,
        options,
        branch_count: 0,
        found: Vec::new(),
    };
    // The script's status is that of its last command.
    walk.visit_list(
        script,
        EnclosingScope {
            on_failure: FailureHandling::Checked,
            branch: 0,
            in_loop: false,
            in_function: false,
        },
    );
    walk.found.sort_by_key(|run| run.start);
    walk.found
}

#[derive(Clone, Copy)]
struct EnclosingScope {
    /// Applies to the last command of the list.
    on_failure: FailureHandling,
    branch: usize,
    in_loop: bool,
    in_function: bool,
}

struct CommandVisitor<'a> {
    text: &'a str,
    options: ShellOptions,
    branch_count: usize,
    found: Vec<ScriptCommand<'a>>,
}

impl<'a> CommandVisitor<'a> {
    fn visit_list(&mut self, list: &'a CommandList, scope: EnclosingScope) {
        for (at, step) in list.iter().enumerate() {
            let next = list.get(at + 1);
            let on_failure = match next {
                _ if step.background => FailureHandling::Checked,
                _ if self.options.errexit && scope.on_failure == FailureHandling::MaskedByPipe => {
                    FailureHandling::MaskedByPipe
                }
                _ if self.options.errexit => FailureHandling::Exits,
                None => scope.on_failure,
                Some(next) if self.step_contains(next, "$?") || self.step_contains(next, "PIPESTATUS") => {
                    FailureHandling::Checked
                }
                Some(_) => FailureHandling::Ignored,
            };
            self.visit_step(step, next, EnclosingScope { on_failure, ..scope });
        }
    }

    fn step_contains(&self, step: &AndOrList, needle: &str) -> bool {
        let parts = || step.pipelines.iter().flat_map(|(_, pipeline)| &pipeline.parts);
        let Some(first) = parts().next() else { return false };
        let Some(last) = parts().last() else { return false };
        self.text
            .get(first.start..last.end)
            .is_some_and(|text| text.contains(needle))
    }

    fn visit_step(&mut self, step: &'a AndOrList, next: Option<&'a AndOrList>, scope: EnclosingScope) {
        for (at, (joint, pipeline)) in step.pipelines.iter().enumerate() {
            let on_failure = match step.pipelines.get(at + 1) {
                _ if pipeline.negated => FailureHandling::Checked,
                Some((Some(AndOrOperator::Or), other)) if is_noop(other) => FailureHandling::Suppressed,
                Some(_) => FailureHandling::Checked,
                None => scope.on_failure,
            };
            let checks_pipestatus = next.is_some_and(|next| self.step_contains(next, "PIPESTATUS"));
            let branch = if joint.is_some() {
                self.next_branch()
            } else {
                scope.branch
            };
            self.visit_pipeline(
                pipeline,
                checks_pipestatus,
                EnclosingScope {
                    on_failure,
                    branch,
                    ..scope
                },
            );
        }
    }

    fn visit_pipeline(&mut self, pipeline: &'a Pipeline, checks_pipestatus: bool, scope: EnclosingScope) {
        for (at, part) in pipeline.parts.iter().enumerate() {
            let downstream = &pipeline.parts[at + 1..];
            let on_failure = match downstream {
                [] => scope.on_failure,
                _ if checks_pipestatus => FailureHandling::Checked,
                _ if self.options.pipefail => scope.on_failure,
                _ => FailureHandling::MaskedByPipe,
            };
            let scope = EnclosingScope { on_failure, ..scope };
            match &part.kind {
                PipelinePartKind::Block(block) => self.visit_block(block, scope),
                PipelinePartKind::Command { assigned, words } => {
                    self.visit_command(part, (assigned, words), downstream, scope);
                }
            }
        }
    }

    fn visit_block(&mut self, block: &'a CompoundCommand, scope: EnclosingScope) {
        for condition in &block.conditions {
            self.visit_list(
                condition,
                EnclosingScope {
                    on_failure: FailureHandling::Checked,
                    ..scope
                },
            );
        }
        let inside = match block.kind {
            // Only the last iteration's status is returned.
            BlockKind::Loop if scope.on_failure == FailureHandling::Checked => EnclosingScope {
                on_failure: FailureHandling::Ignored,
                in_loop: true,
                ..scope
            },
            BlockKind::Loop => EnclosingScope { in_loop: true, ..scope },
            BlockKind::Group | BlockKind::Choice => scope,
            BlockKind::Function => EnclosingScope {
                on_failure: FailureHandling::Checked,
                in_function: true,
                ..scope
            },
        };
        for body in &block.bodies {
            let branch = if block.kind == BlockKind::Choice {
                self.next_branch()
            } else {
                inside.branch
            };
            self.visit_list(body, EnclosingScope { branch, ..inside });
        }
    }

    /// The number of a new branch.
    const fn next_branch(&mut self) -> usize {
        self.branch_count += 1;
        self.branch_count
    }

    fn visit_command(
        &mut self,
        part: &'a PipelinePart,
        (assigned, words): (&'a [ScriptWord], &'a [ScriptWord]),
        downstream: &'a [PipelinePart],
        scope: EnclosingScope,
    ) {
        match words.first().map(|word| word.text.as_str()) {
            Some("set") => self
                .options
                .apply_flags(words[1..].iter().map(|word| word.text.as_str())),
            // An `ERR` trap fires wherever `set -e` would exit.
            Some("trap") if words.iter().any(|word| word.text == "ERR") => self.options.errexit = true,
            _ => {}
        }
        let targets = part.redirects.iter().map(|redirect| &redirect.target);
        for word in assigned.iter().chain(words).chain(targets) {
            for inner in &word.inner {
                self.visit_list(
                    inner,
                    EnclosingScope {
                        on_failure: FailureHandling::Checked,
                        ..scope
                    },
                );
            }
        }
        for (at, word) in words.iter().enumerate() {
            let Some(script) = &word.script else { continue };
            // Another shell: it has switches of its own.
            let first = words[..at]
                .iter()
                .rposition(|word| !word.text.starts_with(['-', '+']) && !is_option(&word.text));
            let mut own = ShellOptions::default();
            own.apply_flags(
                words[first.map_or(0, |first| first + 1)..at]
                    .iter()
                    .map(|word| word.text.as_str()),
            );
            let before = std::mem::replace(&mut self.options, own);
            self.visit_list(script, scope);
            self.options = before;
        }
        let EnclosingScope {
            on_failure,
            branch,
            in_loop,
            in_function,
        } = scope;
        let PipelinePart {
            redirects, start, end, ..
        } = part;
        let start = *start;
        let end = *end;
        let options = self.options;
        self.found.push(ScriptCommand {
            words,
            assigned,
            redirects,
            start,
            end,
            downstream,
            on_failure,
            options,
            branch,
            in_loop,
            in_function,
        });
    }
}

/// Whether a word is an argument of `-o`.
fn is_option(word: &str) -> bool {
    matches!(word, "pipefail" | "errexit" | "nounset" | "xtrace")
}

/// Whether a pipeline does nothing and succeeds.
fn is_noop(pipeline: &Pipeline) -> bool {
    let [
        PipelinePart {
            kind: PipelinePartKind::Command { words, .. },
            ..
        },
    ] = pipeline.parts.as_slice()
    else {
        return false;
    };
    words
        .first()
        .is_some_and(|word| matches!(word.text.as_str(), "true" | ":"))
}

#[cfg(test)]
mod tests {
    use super::super::parse_script;
    use super::{FailureHandling, ShellOptions, flatten_commands};

    fn dump_failure_handling(text: &str) -> FailureHandling {
        let script = parse_script(text).unwrap_or_else(|| panic!("not read: {text}"));
        let all = flatten_commands(text, &script, ShellOptions::default());
        all.iter()
            .find(|run| run.words.first().is_some_and(|word| word.text == "dump"))
            .map(|run| run.on_failure)
            .unwrap()
    }

    #[test]
    fn failure_handling_is_classified() {
        let cases = [
            ("dump >a\necho done", FailureHandling::Ignored),
            ("set -e\ndump >a\necho done", FailureHandling::Exits),
            ("set -e\nset +e\ndump >a\necho done", FailureHandling::Ignored),
            ("dump >a", FailureHandling::Checked),
            ("dump >a || exit 1\necho done", FailureHandling::Checked),
            ("dump >a || true\necho done", FailureHandling::Suppressed),
            ("if ! dump >a; then exit 1; fi\necho done", FailureHandling::Checked),
            ("dump >a\nif [ $? -ne 0 ]; then exit 1; fi", FailureHandling::Checked),
            ("set -e\ndump | gzip >a", FailureHandling::MaskedByPipe),
            ("trap 'exit 1' ERR\ndump >a\necho done", FailureHandling::Exits),
            ("dump | gzip >a || exit 1", FailureHandling::MaskedByPipe),
            ("set -euo pipefail\ndump | gzip >a", FailureHandling::Exits),
            ("set -o pipefail\ndump | gzip >a\necho done", FailureHandling::Ignored),
            (
                "dump | gzip >a\n[ ${PIPESTATUS[0]} = 0 ] || exit",
                FailureHandling::Checked,
            ),
            ("for i in a b; do dump $i >$i; done", FailureHandling::Ignored),
            ("set -e\n{ dump; echo; } | gzip >a", FailureHandling::MaskedByPipe),
            ("set -e\nsh -c 'dump | gzip >a'", FailureHandling::MaskedByPipe),
            ("set -e\nbash -eo pipefail -c 'dump | gzip >a'", FailureHandling::Exits),
            ("set -e\nsu postgres -c 'dump >a'", FailureHandling::Exits),
        ];
        for (text, expected) in cases {
            assert_eq!(dump_failure_handling(text), expected, "{text}");
        }
    }
}
