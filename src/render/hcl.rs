//! Terraform's language as values, written in the layout of `terraform fmt`.
//!
//! Text always becomes a string literal, so it can never start an interpolation. Only [`Expr::code`] is evaluated.

use std::fmt::Write;

use serde::{Deserialize, Serialize};

/// A list that is longer than this gets a line for each item.
const WIDTH: usize = 100;

/// The value of an argument.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub(crate) enum Expr {
    /// A string literal.
    Text(String),
    /// A number, a keyword, a reference or another expression on one line.
    Code(String),
    /// A string made of texts and interpolated expressions.
    Joined(Vec<Expr>),
    /// A tuple.
    List(Vec<Expr>),
    /// An object or a map.
    Object(Vec<(String, Expr)>),
    /// A function with its arguments.
    Call(String, Vec<Expr>),
}

impl Expr {
    /// An expression that Terraform evaluates. It must hold no text from the blueprint, except through `to_identifier`.
    pub(crate) fn code(code: impl Into<String>) -> Self {
        Self::Code(code.into())
    }

    /// A tuple.
    pub(crate) fn list<T: Into<Self>>(items: impl IntoIterator<Item = T>) -> Self {
        Self::List(items.into_iter().map(Into::into).collect())
    }

    /// An object or a map.
    pub(crate) fn object<K: Into<String>, T: Into<Self>>(entries: impl IntoIterator<Item = (K, T)>) -> Self {
        Self::Object(
            entries
                .into_iter()
                .map(|(key, value)| (key.into(), value.into()))
                .collect(),
        )
    }

    /// A function with its arguments.
    pub(crate) fn call(function: &'static str, arguments: impl IntoIterator<Item = Self>) -> Self {
        Self::Call(function.to_owned(), arguments.into_iter().collect())
    }

    fn to_hcl(&self, indent: usize) -> String {
        let pad = " ".repeat(indent);
        match self {
            Self::Text(text) => quote_string(text),
            Self::Code(code) => code.clone(),
            Self::Joined(parts) => format_interpolated(parts),
            Self::List(items) => {
                let items: Vec<String> = items.iter().map(|item| item.to_hcl(indent + 2)).collect();
                let line = items.join(", ");
                if line.len() <= WIDTH && !line.contains('\n') {
                    return format!("[{line}]");
                }
                format!(
                    "[\n{}{pad}]",
                    items.iter().map(|item| format!("{pad}  {item},\n")).collect::<String>()
                )
            }
            Self::Object(entries) if entries.is_empty() => "{}".to_owned(),
            Self::Object(entries) => {
                let key = |key: &String| {
                    if is_bare_key(key) {
                        key.clone()
                    } else {
                        quote_string(key)
                    }
                };
                let lines = entries
                    .iter()
                    .map(|(name, value)| HclLine::argument(key(name), value, indent + 2));
                format!("{{\n{}{pad}}}", align_lines(&lines.collect::<Vec<_>>(), indent + 2))
            }
            Self::Call(function, arguments) => {
                let arguments: Vec<String> = arguments.iter().map(|argument| argument.to_hcl(indent)).collect();
                format!("{function}({})", arguments.join(", "))
            }
        }
    }
}

impl From<&str> for Expr {
    fn from(text: &str) -> Self {
        Self::Text(text.to_owned())
    }
}

impl From<String> for Expr {
    fn from(text: String) -> Self {
        Self::Text(text)
    }
}

impl From<&String> for Expr {
    fn from(text: &String) -> Self {
        Self::Text(text.clone())
    }
}

macro_rules! literals {
    ($($kind:ty),*) => {$(
        impl From<$kind> for Expr {
            fn from(value: $kind) -> Self {
                Self::Code(value.to_string())
            }
        }
    )*};
}
literals!(bool, u16, u32, u64, usize, i32, f64);

/// A block: a resource, a variable, an output, or a block inside one.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct HclBlock {
    /// The word that opens it, such as `resource`.
    pub kind: String,
    /// For a resource, its type and name.
    pub labels: Vec<String>,
    comments: Vec<String>,
    entries: Vec<HclEntry>,
}

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
enum HclEntry {
    Comment(String),
    Argument(String, Expr),
    Block(HclBlock),
}

impl HclBlock {
    /// A block without labels, for use inside another one.
    pub(crate) fn new(kind: &str) -> Self {
        Self::labelled(kind, &[])
    }

    /// A block with labels, which become identifiers.
    pub(crate) fn labelled(kind: &str, labels: &[&str]) -> Self {
        let labels = labels.iter().map(|label| to_identifier(label)).collect();
        Self {
            kind: kind.to_owned(),
            labels,
            comments: Vec::new(),
            entries: Vec::new(),
        }
    }

    /// A resource.
    pub(crate) fn resource(kind: &str, name: &str) -> Self {
        Self::labelled("resource", &[kind, name])
    }

    /// An input variable of a type such as `list(string)`.
    pub(crate) fn variable(name: &str, kind: &str, description: &str) -> Self {
        Self::labelled("variable", &[name])
            .set("description", description)
            .set("type", Expr::code(kind))
    }

    /// A secret input variable that no plan or state holds. Terraform accepts it only in write-only arguments.
    pub(crate) fn secret(name: &str, description: &str) -> Self {
        Self::stored_secret(name, description).set("ephemeral", true)
    }

    /// A secret input variable for an argument without a write-only form. Plans and the state hold its value.
    pub(crate) fn stored_secret(name: &str, description: &str) -> Self {
        Self::variable(name, "string", description).set("sensitive", true)
    }

    /// An output.
    pub(crate) fn output(name: &str, value: impl Into<Expr>, description: &str) -> Self {
        Self::labelled("output", &[name])
            .set("description", description)
            .set("value", value)
    }

    /// Adds a line to the comment above the block.
    pub(crate) fn with_comment(mut self, comment: impl Into<String>) -> Self {
        self.comments.push(comment.into());
        self
    }

    /// Adds a comment above the next argument.
    pub(crate) fn comment_next(mut self, comment: impl Into<String>) -> Self {
        self.entries.push(HclEntry::Comment(comment.into()));
        self
    }

    /// Adds an argument.
    pub(crate) fn set(mut self, name: &str, value: impl Into<Expr>) -> Self {
        self.entries.push(HclEntry::Argument(to_identifier(name), value.into()));
        self
    }

    /// Adds an argument if there is a value.
    pub(crate) fn set_optional(self, name: &str, value: Option<impl Into<Expr>>) -> Self {
        value.into_iter().fold(self, |block, value| block.set(name, value))
    }

    /// Adds a block inside this one.
    pub(crate) fn nest(self, block: Self) -> Self {
        self.nest_all([block])
    }

    /// Adds blocks inside this one.
    pub(crate) fn nest_all(mut self, blocks: impl IntoIterator<Item = Self>) -> Self {
        self.entries.extend(blocks.into_iter().map(HclEntry::Block));
        self
    }

    /// The value of an argument.
    pub(crate) fn argument(&self, name: &str) -> Option<&Expr> {
        self.entries.iter().find_map(|entry| match entry {
            HclEntry::Argument(key, value) if key == name => Some(value),
            _ => None,
        })
    }

    /// The address that other blocks use: `aws_s3_bucket.images`, `var.password`.
    pub(crate) fn address(&self) -> String {
        let labels = self.labels.join(".");
        match self.kind.as_str() {
            "resource" => labels,
            "variable" => format!("var.{labels}"),
            kind => format!("{kind}.{labels}"),
        }
    }

    /// A reference to it as a whole: the value of a variable, or an item of `depends_on`.
    pub(crate) fn reference(&self) -> Expr {
        Expr::Code(self.address())
    }

    /// A reference to one of its attributes.
    pub(crate) fn attribute(&self, name: &str) -> Expr {
        Expr::Code(format!("{}.{name}", self.address()))
    }

    /// The block as text, without the last line break.
    pub(crate) fn to_hcl(&self, indent: usize) -> String {
        let pad = " ".repeat(indent);
        let mut text: String = self
            .comments
            .iter()
            .map(|line| format!("{pad}{}\n", format_comment(line)))
            .collect();
        let labels: String = self
            .labels
            .iter()
            .map(|label| format!(" {}", quote_string(label)))
            .collect();
        let _ = write!(text, "{pad}{}{labels} {{", self.kind);
        if self.entries.is_empty() {
            return text + "}";
        }
        let mut lines = Vec::new();
        let mut previous = None;
        for entry in &self.entries {
            // An empty line sets off each inner block and each comment.
            let needs_blank_line = match previous {
                None | Some(&HclEntry::Comment(_)) => false,
                Some(HclEntry::Block(_)) => true,
                Some(HclEntry::Argument(..)) => !matches!(entry, HclEntry::Argument(..)),
            };
            lines.extend(needs_blank_line.then(|| HclLine::Other(String::new())));
            lines.push(match entry {
                HclEntry::Comment(line) => HclLine::Other(format!("{pad}  {}", format_comment(line))),
                HclEntry::Argument(name, value) => HclLine::argument(name.clone(), value, indent + 2),
                HclEntry::Block(block) => HclLine::Other(block.to_hcl(indent + 2)),
            });
            previous = Some(entry);
        }
        format!("{text}\n{}{pad}}}", align_lines(&lines, indent + 2))
    }
}

enum HclLine {
    /// An argument on one line. Its `=` lines up with those of its neighbours.
    Short(String, String),
    Other(String),
}

impl HclLine {
    fn argument(name: String, value: &Expr, indent: usize) -> Self {
        let value = value.to_hcl(indent);
        if value.contains('\n') {
            Self::Other(format!("{:indent$}{name} = {value}", ""))
        } else {
            Self::Short(name, value)
        }
    }

    fn name_width(&self) -> Option<usize> {
        if let Self::Short(name, _) = self {
            Some(name.chars().count())
        } else {
            None
        }
    }
}

fn align_lines(lines: &[HclLine], indent: usize) -> String {
    let mut text = String::new();
    for run in lines.chunk_by(|a, b| a.name_width().is_some() && b.name_width().is_some()) {
        let width = run.iter().filter_map(HclLine::name_width).max().unwrap_or(0);
        for line in run {
            let _ = match line {
                HclLine::Short(name, value) => writeln!(text, "{:indent$}{name:width$} = {value}", ""),
                HclLine::Other(line) => writeln!(text, "{line}"),
            };
        }
    }
    text
}

/// A name that Terraform accepts. Hyphens stay, so that `a-b` and `a_b` remain two names.
pub(crate) fn to_identifier(name: &str) -> String {
    let name: String = name
        .chars()
        .map(|c| if c.is_ascii_alphanumeric() || c == '-' { c } else { '_' })
        .collect();
    if name.starts_with(|c: char| c.is_ascii_alphabetic() || c == '_') {
        name
    } else {
        format!("_{name}")
    }
}

/// `for` would start a loop, and `null` is not a valid key.
fn is_bare_key(key: &str) -> bool {
    to_identifier(key) == key && !matches!(key, "for" | "null" | "true" | "false")
}

fn format_comment(line: &str) -> String {
    format!("# {}", line.replace(char::is_control, " "))
        .trim_end()
        .to_owned()
}

/// A string literal, with its quotes.
pub(crate) fn quote_string(text: &str) -> String {
    format!("\"{}\"", escape_string(text, false))
}

fn format_interpolated(parts: &[Expr]) -> String {
    let mut output = String::new();
    let mut text = String::new();
    for part in parts {
        if let Expr::Text(more) = part {
            text.push_str(more);
        } else {
            let _ = write!(
                output,
                "{}${{{}}}",
                escape_string(&std::mem::take(&mut text), true),
                part.to_hcl(0)
            );
        }
    }
    format!("\"{output}{}\"", escape_string(&text, false))
}

/// Doubling `$` and `%` before `{` fails where they come in a row or meet an interpolation. There they get their code
/// point.
fn escape_string(text: &str, before_code: bool) -> String {
    let mut out = String::with_capacity(text.len());
    for (at, c) in text.char_indices() {
        let rest = &text[at + c.len_utf8()..];
        let _ = match c {
            '"' | '\\' => write!(out, "\\{c}"),
            '\n' => out.write_str("\\n"),
            '$' | '%' if rest.starts_with('{') && !text[..at].ends_with(['$', '%']) => write!(out, "{c}{c}"),
            '$' | '%' if rest.starts_with(['{', '$', '%']) || (before_code && rest.is_empty()) => {
                write!(out, "\\u{:04x}", c as u32)
            }
            c if c.is_control() => write!(out, "\\u{:04x}", c as u32),
            c => out.write_char(c),
        };
    }
    out
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    #[test]
    fn a_block_has_the_layout_of_terraform_fmt() {
        let name = HclBlock::variable("name", "string", "The name.");
        let block = HclBlock::resource("a_b", "1.c")
            .with_comment("One\nline.")
            .set("id", Expr::Joined(vec!["x-".into(), name.reference()]))
            .set("count", 2)
            .set("tags", Expr::object([("for", "a"), ("b.c", "d")]))
            .nest(HclBlock::new("inner").comment_next("A reason.").set("on", true));
        let expected = "# One line.\nresource \"a_b\" \"_1_c\" {\n  id    = \"x-${var.name}\"\n  count = 2\n  \
                        tags = {\n    \"for\" = \"a\"\n    \"b.c\" = \"d\"\n  }\n\n  inner {\n    # A reason.\n    \
                        on = true\n  }\n}";
        assert_eq!(block.to_hcl(0), expected);
    }

    proptest! {
        #![
            proptest_config(
                ProptestConfig { rng_seed: proptest::test_runner::RngSeed::Fixed(1), ..ProptestConfig::default() }
            )
        ]
        #[test]
        fn text_stays_text(text in "[$%{}~\"\\\\\n\ta é]{0,12}") {
            let read: hcl_edit::expr::Expression = quote_string(&text).parse().unwrap();
            prop_assert_eq!(read.as_str(), Some(text.as_str()));
        }
    }
}
