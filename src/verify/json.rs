//! Reads JSON strictly: RFC 8259 and nothing more, no key twice.

use std::borrow::Cow;

use super::Fault;
use super::tree::{Key, Node, Value, find_duplicate_key};

const MAX_DEPTH: usize = 100;

/// The value of a JSON file.
pub(crate) fn parse(text: &str) -> Result<Node<'_>, Fault> {
    let mut reader = StrictJsonParser { text, at: 0, line: 1 };
    let node = reader.parse_value(0)?;
    reader.skip_whitespace();
    if reader.at < text.len() {
        reader.fault("unexpected text follows the value")
    } else {
        Ok(node)
    }
}

struct StrictJsonParser<'a> {
    text: &'a str,
    at: usize,
    line: u32,
}

impl<'a> StrictJsonParser<'a> {
    fn fault<T>(&self, message: &str) -> Result<T, Fault> {
        Err(Fault::at(self.line, format!("invalid JSON: {message}")))
    }

    fn rest(&self) -> &'a str {
        &self.text[self.at..]
    }

    fn skip_whitespace(&mut self) {
        for byte in self.rest().bytes() {
            match byte {
                b'\n' => self.line += 1,
                b' ' | b'\t' | b'\r' => {}
                _ => break,
            }
            self.at += 1;
        }
    }

    fn eat(&mut self, word: &str) -> bool {
        let found = self.rest().starts_with(word);
        if found {
            self.at += word.len();
        }
        found
    }

    fn parse_value(&mut self, depth: usize) -> Result<Node<'a>, Fault> {
        self.skip_whitespace();
        let line = self.line;
        if depth > MAX_DEPTH {
            return self.fault("values are nested too deeply");
        }
        let value = match self.rest().bytes().next() {
            Some(b'{') => self.parse_object(depth)?,
            Some(b'[') => self.parse_array(depth)?,
            Some(b'"') => Value::Text(self.parse_string()?),
            Some(b'-' | b'0'..=b'9') => self.parse_number()?,
            _ if self.eat("true") => Value::Bool(true),
            _ if self.eat("false") => Value::Bool(false),
            _ if self.eat("null") => Value::Null,
            _ => return self.fault("a value is missing"),
        };
        Ok(Node { line, value })
    }

    fn parse_array(&mut self, depth: usize) -> Result<Value<'a>, Fault> {
        self.at += 1;
        let mut items = Vec::new();
        self.skip_whitespace();
        if self.eat("]") {
            return Ok(Value::List(items));
        }
        loop {
            items.push(self.parse_value(depth + 1)?);
            self.skip_whitespace();
            if self.eat("]") {
                return Ok(Value::List(items));
            }
            if !self.eat(",") {
                return self.fault("`,` or `]` is missing");
            }
        }
    }

    fn parse_object(&mut self, depth: usize) -> Result<Value<'a>, Fault> {
        self.at += 1;
        let mut entries = Vec::new();
        self.skip_whitespace();
        if self.eat("}") {
            return Ok(Value::Map(entries));
        }
        loop {
            self.skip_whitespace();
            if !self.rest().starts_with('"') {
                return self.fault("a key is missing");
            }
            let key = Key {
                line: self.line,
                text: self.parse_string()?,
            };
            self.skip_whitespace();
            if !self.eat(":") {
                return self.fault("`:` is missing");
            }
            entries.push((key, self.parse_value(depth + 1)?));
            self.skip_whitespace();
            if self.eat("}") {
                break;
            }
            if !self.eat(",") {
                return self.fault("`,` or `}` is missing");
            }
        }
        find_duplicate_key(&entries).map_or(Ok(Value::Map(entries)), Err)
    }

    fn parse_string(&mut self) -> Result<Cow<'a, str>, Fault> {
        let rest = self.rest();
        let mut escape = false;
        for (at, byte) in rest.bytes().enumerate().skip(1) {
            match byte {
                _ if escape => escape = false,
                b'\\' => escape = true,
                b'"' => {
                    self.at += at + 1;
                    let whole = &rest[..=at];
                    if !whole.contains('\\') {
                        return Ok(Cow::Borrowed(&whole[1..at]));
                    }
                    return serde_json::from_str::<String>(whole)
                        .map(Cow::Owned)
                        .or_else(|e| self.fault(&e.to_string()));
                }
                0..=0x1f => return self.fault("a string contains a control character"),
                _ => {}
            }
        }
        self.fault("a string is not closed")
    }

    fn parse_number(&mut self) -> Result<Value<'a>, Fault> {
        let length = self
            .rest()
            .bytes()
            .take_while(|b| b.is_ascii_digit() || b"+-.eE".contains(b))
            .count();
        let text = &self.rest()[..length];
        self.at += length;
        let number: serde_json::Number = match serde_json::from_str(text) {
            Ok(number) => number,
            Err(error) => return self.fault(&error.to_string()),
        };
        Ok(match number.as_i64() {
            Some(int) => Value::Int(int),
            None => Value::Float(number.as_f64().unwrap_or(f64::NAN)),
        })
    }
}
