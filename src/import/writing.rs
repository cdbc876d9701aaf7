//! Writes YAML with comments: a short value on one line, a longer one as a block.

use serde_json::Value;

use crate::document::quote::yaml_string;

const WIDTH: usize = 120;

#[derive(Default)]
pub(super) struct CommentedYaml(String);

fn flow_style(value: &Value) -> String {
    match value {
        Value::String(text) => yaml_string(text),
        Value::Array(items) => format!("[{}]", items.iter().map(flow_style).collect::<Vec<_>>().join(", ")),
        Value::Object(map) => {
            let entries = map
                .iter()
                .map(|(key, value)| format!("{}: {}", yaml_string(key), flow_style(value)));
            format!("{{{}}}", entries.collect::<Vec<_>>().join(", "))
        }
        other => other.to_string(),
    }
}

impl CommentedYaml {
    pub(super) fn into_text(self) -> String {
        self.0
    }

    pub(super) fn push_line(&mut self, text: &str) {
        self.0.extend([text, "\n"]);
    }

    /// Names in a comment come from the sources, so nothing in them may end the line.
    pub(super) fn push_comment(&mut self, indent: usize, text: &str) {
        let text = text.replace(
            |c: char| c.is_control() || matches!(c, '\u{2028}' | '\u{2029}' | '\u{feff}'),
            " ",
        );
        self.push_line(format!("{:indent$}# {text}", "").trim_end());
    }

    /// A comment that may need several lines.
    pub(super) fn push_paragraph(&mut self, indent: usize, text: &str) {
        let mut line = String::new();
        for word in text.split_inclusive(' ') {
            if indent + "# ".len() + line.len() + word.len() > WIDTH {
                self.push_comment(indent, &std::mem::take(&mut line));
            }
            line.push_str(word);
        }
        self.push_comment(indent, &line);
    }

    pub(super) fn push_entry(&mut self, indent: usize, key: &str, value: &Value) {
        self.push_value(format!("{:indent$}{}:", "", yaml_string(key)), indent, value);
    }

    fn push_value(&mut self, start: String, indent: usize, value: &Value) {
        let short = format!("{start} {}", flow_style(value));
        match value {
            Value::Object(map) if short.len() > WIDTH && !map.is_empty() => {
                self.push_line(&start);
                map.iter()
                    .for_each(|(key, value)| self.push_entry(indent + 2, key, value));
            }
            Value::Array(items) if short.len() > WIDTH && !items.is_empty() => {
                self.push_line(&start);
                items
                    .iter()
                    .for_each(|item| self.push_value(format!("{:indent$}  -", ""), indent + 2, item));
            }
            _ => self.push_line(&short),
        }
    }
}
