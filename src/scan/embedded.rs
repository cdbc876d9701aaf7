//! Reads the files embedded in ConfigMaps and Secrets.

use super::{File, Kind, directives, recognise};
use crate::diagnostics::{Diagnostic, Place};
use crate::document::node::Entry;
use crate::document::{Node, NodeKind, Source, Span, yaml};

/// The file in an entry, with its line ends and quotes that the program misreads.
pub(super) struct EmbeddedFile {
    pub file: File,
    pub misread: Vec<Diagnostic>,
}

impl EmbeddedFile {
    fn relocate(mut self, to: &impl Fn(&mut Span)) -> Self {
        self.file
            .documents
            .iter_mut()
            .for_each(|document| map_spans(document, to));
        for problem in &mut self.misread {
            if let Place::Span(span) = &mut problem.primary.place {
                to(span);
            }
        }
        self
    }
}

/// Ignores YAML errors in the entries, because their consumer is unknown.
pub(super) fn embedded_files(source: &Source, index: u32, object: &Node) -> Vec<EmbeddedFile> {
    let entries = |key: &str| object.get(key).and_then(Node::map).unwrap_or_default().iter();
    match object.get("kind").and_then(Node::scalar).map(|kind| &*kind.text) {
        Some("ConfigMap") => entries("data")
            .filter_map(|entry| parse_plain_entry(source, index, entry))
            .collect(),
        Some("Secret") => {
            let plain = entries("stringData").filter_map(|entry| parse_plain_entry(source, index, entry));
            plain
                .chain(entries("data").filter_map(|entry| parse_base64_entry(index, entry)))
                .collect()
        }
        _ => Vec::new(),
    }
}

/// Parses a plain entry. Values in a literal block keep their own spans.
fn parse_plain_entry(source: &Source, index: u32, entry: &Entry) -> Option<EmbeddedFile> {
    let value = &*entry.value.scalar()?.text;
    // One line is a variable, unless its name is that of a file.
    if value.lines().nth(1).is_none() && !entry.key.ends_with(".conf") {
        return None;
    }
    let Some((start, text)) = literal_block(source, entry.value.span, value) else {
        // Scripts are read from their place in the file.
        return parse_at_entry(index, entry, value.to_owned())
            .filter(|embedded| !matches!(embedded.file.kind, Kind::Shell | Kind::Crontab));
    };
    let embedded = parse_embedded(&entry.key, text.to_owned(), index)?;
    let moved = |span: &mut Span| {
        span.start += start;
        span.end += start;
    };
    Some(embedded.relocate(&moved))
}

fn parse_base64_entry(index: u32, entry: &Entry) -> Option<EmbeddedFile> {
    parse_at_entry(index, entry, decode_base64(&entry.value.scalar()?.text)?)
}

/// A file that is encoded or quoted: the place of everything in it is that of the entry.
fn parse_at_entry(index: u32, entry: &Entry, text: String) -> Option<EmbeddedFile> {
    Some(parse_embedded(&entry.key, text, index)?.relocate(&|span| *span = entry.value.span))
}

/// Reads a text for the program that it is for.
fn parse_embedded(name: &str, text: String, index: u32) -> Option<EmbeddedFile> {
    let inside = Source::new(name.to_owned(), text);
    let (kind, documents, misread) = match recognise::detect_syntax(&inside) {
        recognise::FileSyntax::Lines(kind) => {
            let (tree, misread) = directives::parse(&inside, index, kind);
            (kind, vec![tree], misread)
        }
        recognise::FileSyntax::Yaml => {
            let yaml::ParsedYaml { documents, .. } = yaml::parse_foreign(&inside, index);
            (
                documents.first().and_then(recognise::kind_from_tree)?,
                documents,
                Vec::new(),
            )
        }
        recognise::FileSyntax::Unknown => return None,
    };
    // Objects inside a ConfigMap are data for a controller and are not applied directly.
    (kind != Kind::Kubernetes).then_some(EmbeddedFile {
        file: File { index, kind, documents },
        misread,
    })
}

/// Returns `None` for invalid Base64 or UTF-8.
pub(crate) fn decode_base64(text: &str) -> Option<String> {
    let mut symbols: Vec<u8> = text
        .bytes()
        .filter(|c| !c.is_ascii_whitespace() && *c != b'=')
        .collect();
    // Hand-written values may be unpadded or cut short, so fill the last group with zero bits.
    let length = symbols.len() * 3 / 4;
    symbols.resize(symbols.len().next_multiple_of(4), b'A');
    let mut bytes = data_encoding::BASE64.decode(&symbols).ok()?;
    bytes.truncate(length);
    String::from_utf8(bytes).ok()
}

/// Returns the offset and raw, indented text of a literal block (`|`). `None` for other styles, whose offsets do not
/// map to the file.
fn literal_block<'a>(source: &'a Source, span: Span, value: &str) -> Option<(u32, &'a str)> {
    let text = source.text.as_str();
    let from = span.start as usize;
    let rest = text.get(from..)?;
    let begin = if rest.starts_with('|') {
        from + rest.find('\n')? + 1
    } else {
        text.get(..from)?.rfind('\n')? + 1
    };
    let lines = value.lines().count();
    let length: usize = text.get(begin..)?.split_inclusive('\n').take(lines).map(str::len).sum();
    let raw = text.get(begin..begin + length)?;
    let same = raw.lines().map(str::trim).eq(value.lines().map(str::trim));
    (lines > 0 && same).then_some((begin as u32, raw))
}

/// Parses the YAML in a scalar. Its nodes keep their own spans in a literal block, and otherwise get the scalar's.
pub(crate) fn parse_inline_yaml(sources: &[Source], scalar: &Node) -> Vec<Node> {
    let whole = scalar.span;
    let text = scalar.scalar().map_or("", |scalar| &scalar.text);
    let parse = |text: &str| yaml::parse_foreign(&Source::new("inline", text), whole.file);
    let block = sources
        .get(whole.file as usize)
        .and_then(|source| literal_block(source, whole, text));
    // An indented `---` separates no documents.
    let block = block.filter(|_| !text.lines().any(|line| line.starts_with("---")));
    let yaml::ParsedYaml {
        mut documents,
        problems,
    } = parse(block.map_or(text, |(_, raw)| raw));
    let moved = |span: &mut Span| {
        *span = block.map_or(whole, |(start, _)| Span {
            start: span.start + start,
            end: span.end + start,
            ..whole
        });
    };
    documents.iter_mut().for_each(|document| map_spans(document, &moved));
    if problems.is_empty() { documents } else { Vec::new() }
}

pub(crate) fn map_spans(node: &mut Node, to: &impl Fn(&mut Span)) {
    to(&mut node.span);
    match &mut node.kind {
        NodeKind::Scalar(_) => {}
        NodeKind::List(items) => items.iter_mut().for_each(|item| map_spans(item, to)),
        NodeKind::Map(entries) => {
            for entry in entries {
                to(&mut entry.key_span);
                map_spans(&mut entry.value, to);
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use crate::scan::{FileSet, Kind};

    #[test]
    fn config_map_entries_keep_spans() {
        let text = "apiVersion: v1\nkind: ConfigMap\nmetadata: {name: a}\ndata:\n  redis.conf: |\n    # first\n    \
                    port 6379\n\n    appendonly no\n  note: one line\n  patroni.yml: |-\n    scope: main\n    \
                    postgresql:\n      listen: all\n";
        let files = FileSet::read([("a.yaml".to_owned(), text.to_owned())]);
        let redis = files.of(Kind::Redis).next().unwrap();
        let span = redis.get("appendonly").unwrap().span;
        assert_eq!(&text[span.start as usize..span.end as usize], "no");
        let patroni = files.of(Kind::Patroni).next().unwrap();
        let span = patroni
            .get("postgresql")
            .and_then(|node| node.get("listen"))
            .unwrap()
            .span;
        assert_eq!(&text[span.start as usize..span.end as usize], "all");
        assert_eq!(files.files.len(), 3);
    }

    #[test]
    fn plain_and_encoded_secrets_are_read() {
        let text = "apiVersion: v1\nkind: Secret\nmetadata: {name: a}\nstringData:\n  redis.conf: |\n    \
                    port 6379\n    appendonly no\ndata:\n  alertmanager.yaml: \
                    cm91dGU6IHtyZWNlaXZlcjogYX0KcmVjZWl2ZXJzOgotIG5hbWU6IGEK\n  key: /+8=\n";
        let files = FileSet::read([("a.yaml".to_owned(), text.to_owned())]);
        assert!(files.of(Kind::Redis).next().unwrap().get("appendonly").is_some());
        let alertmanager = files.of(Kind::Alertmanager).next().unwrap();
        let span = alertmanager.get("receivers").unwrap().span;
        assert!(text[span.start as usize..span.end as usize].starts_with("cm91"));
    }
}
