//! A strict, fast parser for the subset of YAML that all parsers read alike. Anything else (anchors, folded scalars,
//! multi-line flow) falls back to a full parser.
//!
//! It shares no code with the YAML writer. Tests compare both parsers.

mod scalar;

use std::borrow::Cow;

use serde::Deserialize;

use super::Fault;
use super::tree::{Key, Node, Value, find_duplicate_key};

const MAX_DEPTH: usize = 100;

#[derive(Debug)]
enum StrictYamlError {
    /// The file is wrong.
    Fault(Fault),
    /// The input may be valid, but is outside the subset.
    Unsupported,
}

/// The documents of a file, those without content left out.
pub fn read(text: &str) -> Result<Vec<Node<'_>>, Fault> {
    match parse_strict(text) {
        Ok(documents) => Ok(documents),
        Err(StrictYamlError::Fault(fault)) => Err(fault),
        Err(StrictYamlError::Unsupported) => full(text),
    }
}

/// Whether the strict reader knows everything in a file: what hagen's own templates write it must know.
pub fn is_plain(text: &str) -> bool {
    !matches!(parse_strict(text), Err(StrictYamlError::Unsupported))
}

/// Reads a file with the full reader. It knows no lines.
pub fn full(text: &str) -> Result<Vec<Node<'static>>, Fault> {
    let mut documents = Vec::new();
    for document in serde_yaml::Deserializer::from_str(text) {
        let value = serde_yaml::Value::deserialize(document).map_err(|error| {
            let line = error
                .location()
                .map_or(0, |place| u32::try_from(place.line()).unwrap_or(0));
            Fault::at(line, format!("invalid YAML: {error}"))
        })?;
        if !value.is_null() {
            documents.push(convert_value(value, 0)?);
        }
    }
    Ok(documents)
}

fn convert_value(value: serde_yaml::Value, depth: usize) -> Result<Node<'static>, Fault> {
    use serde_yaml::Value as Yaml;
    if depth > MAX_DEPTH {
        return Err(Fault::at(0, "values are nested too deeply"));
    }
    let value = match value {
        Yaml::Null => Value::Null,
        Yaml::Bool(bool) => Value::Bool(bool),
        Yaml::Number(number) => match number.as_i64() {
            Some(int) => Value::Int(int),
            None => Value::Float(number.as_f64().unwrap_or(f64::NAN)),
        },
        Yaml::String(text) => Value::Text(Cow::Owned(text)),
        Yaml::Sequence(items) => Value::List(
            items
                .into_iter()
                .map(|item| convert_value(item, depth + 1))
                .collect::<Result<_, _>>()?,
        ),
        Yaml::Mapping(map) => {
            let mut entries = Vec::with_capacity(map.len());
            for (key, value) in map {
                let Yaml::String(key) = key else {
                    return Err(Fault::at(0, "a key is not a string"));
                };
                entries.push((
                    Key {
                        line: 0,
                        text: Cow::Owned(key),
                    },
                    convert_value(value, depth + 1)?,
                ));
            }
            Value::Map(entries)
        }
        Yaml::Tagged(tagged) => return Err(Fault::at(0, format!("the tag {} is not expected", tagged.tag))),
    };
    Ok(Node { line: 0, value })
}

/// A line that holds something.
#[derive(Debug, Clone, Copy)]
struct YamlLine<'a> {
    /// 1-based.
    number: u32,
    indent: usize,
    /// The text after the indentation; empty for a blank line or a comment.
    text: &'a str,
    /// The whole line.
    raw: &'a str,
}

struct StrictYamlParser<'l, 'a> {
    lines: &'l mut [YamlLine<'a>],
    at: usize,
}

fn parse_strict(text: &str) -> Result<Vec<Node<'_>>, StrictYamlError> {
    // Whether a block without a last line break ends in one is read differently.
    let whole = text.is_empty() || text.ends_with('\n');
    let odd = |text: &str| text.contains('\r') || text.contains('\0');
    // Most files are ASCII throughout, and have none of the others.
    let wide = |text: &str| !text.is_ascii() && ['\u{85}', '\u{2028}', '\u{2029}'].iter().any(|c| text.contains(*c));
    if !whole || text.starts_with('\u{feff}') || odd(text) || wide(text) {
        return Err(StrictYamlError::Unsupported);
    }
    let mut lines = Vec::new();
    let mut documents = Vec::new();
    for (number, raw) in text.split('\n').enumerate() {
        let mut rest = raw.as_bytes();
        while let [b' ', behind @ ..] = rest {
            rest = behind;
        }
        let content = &raw[raw.len() - rest.len()..];
        let line = YamlLine {
            number: number as u32 + 1,
            indent: raw.len() - content.len(),
            text: if content.starts_with('#') {
                ""
            } else {
                content.trim_end_matches(' ')
            },
            raw,
        };
        if raw == "---" {
            documents.extend(parse_document(&mut lines)?);
            lines.clear();
        } else if line.indent == 0 && (raw.starts_with("---") || raw.starts_with("...") || raw.starts_with('%')) {
            return Err(StrictYamlError::Unsupported);
        } else {
            lines.push(line);
        }
    }
    documents.extend(parse_document(&mut lines)?);
    Ok(documents)
}

fn parse_document<'a>(lines: &mut [YamlLine<'a>]) -> Result<Option<Node<'a>>, StrictYamlError> {
    let mut reader = StrictYamlParser { lines, at: 0 };
    if reader.peek().is_none() {
        return Ok(None);
    }
    let node = reader.parse_block(0, None)?;
    match reader.peek() {
        // Skip empty documents.
        None => Ok((node.value != Value::Null).then_some(node)),
        Some(_) => Err(StrictYamlError::Unsupported),
    }
}

impl<'a> StrictYamlParser<'_, 'a> {
    /// The next line that holds something.
    fn peek(&mut self) -> Option<YamlLine<'a>> {
        while self.lines.get(self.at).is_some_and(|line| line.text.is_empty()) {
            self.at += 1;
        }
        self.lines.get(self.at).copied()
    }

    /// A map, a list or a scalar that begins on the next line; `parent` is the indent of what holds it.
    fn parse_block(&mut self, depth: usize, parent: Option<usize>) -> Result<Node<'a>, StrictYamlError> {
        let Some(line) = self.peek() else {
            return Err(StrictYamlError::Unsupported);
        };
        if depth > MAX_DEPTH {
            return Err(StrictYamlError::Fault(Fault::at(
                line.number,
                "values are nested too deeply",
            )));
        }
        if line.text.starts_with('\t') {
            return Err(StrictYamlError::Unsupported);
        }
        if is_item(line.text) {
            self.parse_list(line.indent, depth)
        } else if split_key(line.text, line.number)?.is_some() {
            self.parse_map(line.indent, depth)
        } else {
            self.at += 1;
            let value = self.parse_inline(line.text, line.number, parent)?;
            Ok(Node {
                line: line.number,
                value,
            })
        }
    }

    fn parse_map(&mut self, indent: usize, depth: usize) -> Result<Node<'a>, StrictYamlError> {
        let mut entries: Vec<(Key<'a>, Node<'a>)> = Vec::new();
        let first = self.peek().map_or(0, |line| line.number);
        while let Some(line) = self.peek() {
            if line.indent < indent || (line.indent == indent && is_item(line.text)) {
                break;
            }
            if line.indent > indent || line.text.starts_with('\t') {
                return Err(StrictYamlError::Unsupported);
            }
            let Some((key, rest)) = split_key(line.text, line.number)? else {
                return Err(StrictYamlError::Unsupported);
            };
            self.at += 1;
            let node = if rest.is_empty() {
                match self.peek() {
                    Some(next) if next.indent > indent || (next.indent == indent && is_item(next.text)) => {
                        self.parse_block(depth + 1, Some(indent))?
                    }
                    _ => Node {
                        line: line.number,
                        value: Value::Null,
                    },
                }
            } else {
                let value = self.parse_inline(rest, line.number, Some(indent))?;
                Node {
                    line: line.number,
                    value,
                }
            };
            entries.push((
                Key {
                    line: line.number,
                    text: key,
                },
                node,
            ));
        }
        if let Some(fault) = find_duplicate_key(&entries) {
            return Err(StrictYamlError::Fault(fault));
        }
        Ok(Node {
            line: first,
            value: Value::Map(entries),
        })
    }

    fn parse_list(&mut self, indent: usize, depth: usize) -> Result<Node<'a>, StrictYamlError> {
        let mut items = Vec::new();
        let first = self.peek().map_or(0, |line| line.number);
        while let Some(line) = self.peek() {
            if line.indent < indent || (line.indent == indent && !is_item(line.text)) {
                break;
            }
            if line.indent > indent {
                return Err(StrictYamlError::Unsupported);
            }
            let rest = line.text[1..].trim_start_matches(' ');
            if rest.is_empty() || rest.starts_with('#') {
                self.at += 1;
                items.push(match self.peek() {
                    Some(next) if next.indent > indent => self.parse_block(depth + 1, Some(indent))?,
                    _ => Node {
                        line: line.number,
                        value: Value::Null,
                    },
                });
            } else if is_item(rest) || split_key(rest, line.number)?.is_some() {
                // Treat the text after the dash as its own line, indented to its column.
                let deeper = line.indent + line.text.len() - rest.len();
                self.lines[self.at] = YamlLine {
                    indent: deeper,
                    text: rest,
                    ..line
                };
                items.push(self.parse_block(depth + 1, Some(indent))?);
            } else {
                self.at += 1;
                let value = self.parse_inline(rest, line.number, Some(indent))?;
                items.push(Node {
                    line: line.number,
                    value,
                });
            }
        }
        Ok(Node {
            line: first,
            value: Value::List(items),
        })
    }

    /// A value that begins behind a key or a dash; `parent` is the indent of that.
    fn parse_inline(&mut self, text: &'a str, line: u32, parent: Option<usize>) -> Result<Value<'a>, StrictYamlError> {
        if let Some(header) = text.strip_prefix('|') {
            return self.parse_literal(header, parent);
        }
        let (value, rest) = scalar::parse_value(text, line, false, 0)?;
        if !rest.is_empty() && !rest.starts_with(" #") {
            return Err(StrictYamlError::Unsupported);
        }
        // A deeper line would continue the scalar.
        match self.peek() {
            Some(next) if parent.is_none_or(|indent| next.indent > indent) => Err(StrictYamlError::Unsupported),
            _ => Ok(value),
        }
    }

    /// A literal text: every line that is deeper than what holds it.
    fn parse_literal(&mut self, header: &str, parent: Option<usize>) -> Result<Value<'a>, StrictYamlError> {
        let header = if header.len() > 1 {
            header.split(" #").next().unwrap_or("").trim_end()
        } else {
            header
        };
        let (keep, strip) = match header {
            "" => (false, false),
            "-" => (false, true),
            "+" => (true, false),
            _ => return Err(StrictYamlError::Unsupported),
        };
        let outer = parent.map_or(0, |indent| indent + 1);
        let rest = &self.lines[self.at..];
        let blank = |line: &YamlLine<'_>| line.raw.trim_matches(' ').is_empty();
        let Some(first) = rest.iter().find(|line| !blank(line)) else {
            return Err(StrictYamlError::Unsupported);
        };
        let indent = first.indent;
        if indent < outer {
            return Err(StrictYamlError::Unsupported);
        }
        let length = rest
            .iter()
            .take_while(|line| blank(line) || line.indent >= indent)
            .count();
        let mut text = String::with_capacity(rest[..length].iter().map(|line| line.raw.len() + 1).sum());
        let mut trailing = 0;
        for (at, line) in rest[..length].iter().enumerate() {
            // The empty remainder after the file's final line break is not a line.
            let last = self.at + at + 1 == self.lines.len() && line.raw.is_empty();
            if blank(line) && line.raw.len() > indent {
                return Err(StrictYamlError::Unsupported);
            }
            if blank(line) {
                trailing += usize::from(!last);
                continue;
            }
            text.extend(std::iter::repeat_n('\n', trailing));
            trailing = 0;
            text.push_str(&line.raw[indent..]);
            text.push('\n');
        }
        self.at += length;
        if strip {
            text.pop();
        } else if keep {
            text.extend(std::iter::repeat_n('\n', trailing));
        }
        Ok(Value::Text(Cow::Owned(text)))
    }
}

/// Whether a line is an item of a list.
fn is_item(text: &str) -> bool {
    text == "-" || text.starts_with("- ")
}

/// Finds a colon that is followed by a space or the end of the line, before any comment.
fn find_key_colon(text: &str) -> Option<usize> {
    let bytes = text.as_bytes();
    let blank = |at: usize| bytes.get(at).is_none_or(|byte| *byte == b' ');
    let ends = |at: &usize| match bytes[*at] {
        b':' => blank(*at + 1),
        b'#' => *at > 0 && bytes[*at - 1] == b' ',
        _ => false,
    };
    memchr::memchr2_iter(b':', b'#', bytes)
        .find(ends)
        .filter(|at| bytes[*at] == b':')
}

/// Splits a line into its key and the text after the colon; `None` if it has no key.
fn split_key(text: &str, line: u32) -> Result<Option<(Cow<'_, str>, &str)>, StrictYamlError> {
    let (key, rest) = if matches!(text.as_bytes(), [b'"' | b'\'', ..]) {
        let (value, rest) = scalar::parse_value(text, line, false, 0)?;
        let Value::Text(key) = value else {
            return Err(StrictYamlError::Unsupported);
        };
        match rest.strip_prefix(':') {
            Some(rest) if rest.is_empty() || rest.starts_with(' ') => (key, rest),
            _ => return Ok(None),
        }
    } else {
        if matches!(text.as_bytes(), [b'[' | b'{' | b'|' | b'>', ..]) {
            return Ok(None);
        }
        let Some(at) = find_key_colon(text) else {
            return Ok(None);
        };
        if text.starts_with("? ") || text[..at].is_empty() {
            return Err(StrictYamlError::Unsupported);
        }
        match scalar::parse_plain(text[..at].trim_end_matches(' '), line)? {
            Value::Text(key) => (key, &text[at + 1..]),
            _ => {
                return Err(StrictYamlError::Fault(Fault::at(
                    line,
                    format!("the key `{}` is not a string; put it in quotes", &text[..at]),
                )));
            }
        }
    };
    let rest = rest.trim_start_matches(' ');
    Ok(Some((key, if rest.starts_with('#') { "" } else { rest })))
}
