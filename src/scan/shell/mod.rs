//! Shell scripts as trees: which commands run, in which order, what each one's output goes through, and who looks at
//! its status.
//!
//! Rules skip a script that the grammar cannot read. `verify` needs only its tokens.

mod cron;
pub(crate) mod expansion;
mod offsets;
mod parse;
mod runs;
mod status;
mod token_log;
mod tokens;
mod words;

pub(crate) use cron::{detect_kind, parse_crontab};
pub(crate) use offsets::Offsets;
pub(crate) use parse::parse_script;
pub(crate) use runs::{FailureHandling, ScriptCommand, ShellOptions, flatten_commands};
pub(crate) use status::hides_failure;
pub(crate) use tokens::{strip_comments, tokenize};

/// Commands, one after the other.
pub(crate) type CommandList = Vec<AndOrList>;

/// Pipelines that `&&` and `||` join.
#[derive(Debug)]
pub(crate) struct AndOrList {
    /// The pipelines, each with what joins it to the one before; nothing for the first.
    pub pipelines: Vec<(Option<AndOrOperator>, Pipeline)>,
    /// Whether it ends with `&`.
    pub background: bool,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum AndOrOperator {
    /// `&&`
    And,
    /// `||`
    Or,
}

/// Commands of which each reads what the one before writes.
#[derive(Debug)]
pub(crate) struct Pipeline {
    /// Whether it starts with `!`.
    pub negated: bool,
    /// The commands.
    pub parts: Vec<PipelinePart>,
}

/// A command, or a construct that holds others.
#[derive(Debug)]
pub(crate) struct PipelinePart {
    pub kind: PipelinePartKind,
    pub redirects: Vec<Redirect>,
    /// The byte offset in the script.
    pub start: usize,
    pub end: usize,
}

#[derive(Debug)]
pub(crate) enum PipelinePartKind {
    /// A simple command, with its leading variable assignments.
    Command {
        assigned: Vec<ScriptWord>,
        words: Vec<ScriptWord>,
    },
    /// `if`, `while`, `{ … }` and the like.
    Block(CompoundCommand),
}

/// A construct that holds commands.
#[derive(Debug)]
pub(crate) struct CompoundCommand {
    pub kind: BlockKind,
    pub conditions: Vec<CommandList>,
    pub bodies: Vec<CommandList>,
}

/// The constructs that hold commands.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum BlockKind {
    /// `if` and `case`: a body may run or not.
    Choice,
    /// `for`, `while`, `until`.
    Loop,
    /// `{ … }` and `( … )`.
    Group,
    /// A function: its body runs where it is called.
    Function,
}

/// A word without its quotes; expansions are kept verbatim.
#[derive(Debug, Default)]
pub(crate) struct ScriptWord {
    pub text: String,
    /// The byte offset in the script.
    pub start: usize,
    pub end: usize,
    /// The commands in its `$( … )`.
    pub inner: Vec<CommandList>,
    /// The script that it is, behind the `-c` of a shell.
    pub script: Option<CommandList>,
}

/// `> file`
#[derive(Debug)]
pub(crate) struct Redirect {
    /// `>`, `>>`, `<`, …
    pub operator: &'static str,
    /// The explicit file descriptor, such as 2 for stderr.
    pub stream: Option<u8>,
    /// The file, or `1` in `2>&1`.
    pub target: ScriptWord,
}
