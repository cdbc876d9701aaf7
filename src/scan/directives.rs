//! Parses line-based files into an ordered map of directives, keeping duplicates. Each value is the rest of its line,
//! which rules split as the program would.

use std::borrow::Cow;

use super::{Kind, quoting};
use crate::diagnostics::{Diagnostic, Level, Place, limit};
use crate::document::node::{Entry, Scalar};
use crate::document::{Node, NodeKind, Source, Span};

/// Reads a file of lines. Sections, where the kind has them, are maps of their own below the name in the header. The
/// tree holds what the author meant; the problems say where the program reads something else.
pub(super) fn parse(source: &Source, file: u32, kind: Kind) -> (Node, Vec<Diagnostic>) {
    let whole = Span {
        file,
        start: 0,
        end: source.text.len() as u32,
    };
    let mut problems = Vec::from_iter(check_line_ends(source, file, kind));
    if matches!(kind, Kind::Shell | Kind::Crontab) {
        problems.extend(check_crlf(source, file, kind));
        // `shell` parses commands on demand.
        return (
            Node {
                span: whole,
                kind: NodeKind::Map(Vec::new()),
            },
            problems,
        );
    }
    // TOML has the same sections, and needs its quotes.
    let is_toml = source.name.contains(".toml");
    let mut top: Vec<Entry> = Vec::new();
    let mut section: Option<Entry> = None;
    let mut start = 0;
    for line in source.text.split('\n') {
        let at = start;
        start += line.len() + 1;
        if line.trim_start().starts_with(['#', ';']) {
            continue;
        }
        let line = match kind {
            Kind::Redis | Kind::Sentinel | Kind::Haproxy => Cow::Owned(quoting::unquote_words(kind, line)),
            _ => Cow::Borrowed(line),
        };
        let content = line.trim();
        if content.is_empty() {
            continue;
        }
        let from = at + (line.len() - line.trim_start().len());
        let place = |from: usize, len: usize| Span {
            file,
            start: from as u32,
            end: (from + len) as u32,
        };
        if let Some(header) = section_header(kind, content) {
            top.extend(section.take());
            let value = Node {
                span: place(from, content.len()),
                kind: NodeKind::Map(Vec::new()),
            };
            section = Some(Entry {
                key: header.into(),
                key_span: place(from, content.len()),
                key_plain: true,
                value,
            });
            continue;
        }
        let (key, written) = split_directive(kind, content);
        let misquoted = quoting::misquoted_value(kind, key, written);
        if let Some(inside) = misquoted.filter(|_| !is_toml && !limit::is_exceeded(&problems)) {
            problems.push(quoting::misquoted_problem(kind, (key, inside), place(from, key.len())));
        }
        let value = misquoted.unwrap_or_else(|| strip_comment(kind, written));
        let offset = value.as_ptr() as usize - content.as_ptr() as usize;
        let scalar = Scalar {
            text: value.into(),
            plain: true,
        };
        let entry = Entry {
            key: key.into(),
            key_span: place(from, key.len()),
            key_plain: true,
            value: Node {
                span: place(from + offset, value.len()),
                kind: NodeKind::Scalar(scalar),
            },
        };
        match &mut section {
            Some(Entry {
                value:
                    Node {
                        span,
                        kind: NodeKind::Map(entries),
                    },
                ..
            }) => {
                span.end = (from + content.len()) as u32;
                entries.push(entry);
            }
            _ => top.push(entry),
        }
    }
    top.extend(section);
    limit::truncate(&mut problems);
    (
        Node {
            span: whole,
            kind: NodeKind::Map(top),
        },
        problems,
    )
}

/// None of these programs ends a line at a carriage return. A script may use a single one as data.
fn check_line_ends(source: &Source, file: u32, kind: Kind) -> Option<Diagnostic> {
    let hides_directive = |at: &usize| {
        let next = source.text[at + 1..].trim_start_matches([' ', '\t']).chars().next();
        !matches!(kind, Kind::Shell | Kind::Crontab) && next.is_some_and(|c| !c.is_whitespace() && !"#;".contains(c))
    };
    let (at, title) = match source.first_converted_return() {
        Some(at) if source.text[at as usize..].trim().is_empty() => return None,
        Some(at) => (at, "the lines of this file end in a carriage return (CR) alone"),
        None => (
            source.stray_returns().find(hides_directive)? as u32,
            "this line has a carriage return (CR) inside",
        ),
    };
    let problem = Diagnostic::error(
        "BP304",
        Place::Span(Span {
            file,
            start: at,
            end: at,
        }),
        title,
    )
    .because("the program ends a line only at a line feed, so it refuses or ignores the text behind the CR")
    .fix("save the file with line feeds (LF)");
    Some(problem)
}

/// CRLF line ends break a script or a crontab. It is a warning, because git may convert them on the way to the host.
fn check_crlf(source: &Source, file: u32, kind: Kind) -> Option<Diagnostic> {
    let end = source.text.split('\n').next()?.strip_suffix('\r')?.len() as u32;
    let (what, why) = match kind {
        Kind::Crontab => (
            "crontab",
            "cron passes the carriage return (CR) on as part of each command's last word",
        ),
        _ if source.text.starts_with("#!") => (
            "script",
            "Linux takes the carriage return (CR) as part of the interpreter's name, so the script does not start",
        ),
        _ => return None,
    };
    let place = Place::Span(Span { file, start: 0, end });
    let problem = Diagnostic::new(
        "BP304",
        Level::Warning,
        place,
        format!("the lines of this {what} end in CRLF"),
    )
    .because(why)
    .fix("save the file with line feeds (LF), and give it `text eol=lf` in `.gitattributes`");
    Some(problem)
}

/// The words that open a section of HAProxy.
const SECTIONS: [&str; 19] = [
    "acme",
    "backend",
    "cache",
    "crt-store",
    "defaults",
    "fcgi-app",
    "frontend",
    "global",
    "http-errors",
    "listen",
    "log-forward",
    "log-profile",
    "mailers",
    "peers",
    "program",
    "resolvers",
    "ring",
    "traces",
    "userlist",
];

/// The name of a section that a line opens.
fn section_header(kind: Kind, content: &str) -> Option<&str> {
    match kind {
        Kind::Pgbouncer | Kind::Pgbackrest => content.strip_prefix('[')?.strip_suffix(']'),
        // HAProxy goes by the first word, however far it is indented.
        Kind::Haproxy => {
            let first = content.split_whitespace().next().unwrap_or_default();
            SECTIONS.contains(&first).then_some(content)
        }
        _ => None,
    }
}

/// Splits a line into its key and the rest.
fn split_directive(kind: Kind, content: &str) -> (&str, &str) {
    let none = (content, &content[content.len()..]);
    let (key, rest) = match (kind, content.split_once('=')) {
        (Kind::Pgbouncer | Kind::Pgbackrest, assignment) => assignment.unwrap_or(none),
        // PostgreSQL needs no `=`, so the first one may be inside the value.
        (Kind::Postgres, Some((key, value))) if !key.contains('\'') => (key, value),
        // The whole line of pg_hba.conf is one rule; its type is the key.
        _ => content.split_once(char::is_whitespace).unwrap_or(none),
    };
    (key.trim_end(), rest.trim_start())
}

/// Strips an inline comment only if the program does. That of HAProxy is already gone.
fn strip_comment(kind: Kind, value: &str) -> &str {
    if matches!(kind, Kind::Postgres | Kind::PgHba) {
        quoting::unquote_postgres(value)
    } else {
        value
    }
}
