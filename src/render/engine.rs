//! Templates: embedded in the program, overridable by a directory, one engine for each file syntax with its escaping.
//!
//! A template is called `TARGET/NAME.SYNTAX.tera`; the syntax before `.tera` decides the escaping, which applies to
//! every string that is interpolated. `| safe` does not exist here. A name that is not defined is an error with
//! template and line.

use std::collections::{BTreeMap, BTreeSet};
use std::io::Write;
use std::sync::OnceLock;

use serde::Serialize;
use tera::{Context, EscapeFn, Kwargs, State, Tera, Value};

use super::quote;
use crate::blueprint::units::humanize_duration;
use crate::diagnostics::nearest;
use crate::document::text::with_line_feeds;

/// The templates of the program, by path: `(path, text)`.
const EMBEDDED: &[(&str, &str)] = include!(concat!(env!("OUT_DIR"), "/templates.rs"));

/// A template that does not load or render: where, and why.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
#[error("template {template}: {message}")]
pub struct TemplateError {
    /// The template's path.
    pub template: String,
    /// The error, with line and column if known.
    pub message: String,
}

/// The syntax that a template writes.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Syntax {
    Yaml,
    Json,
    Ini,
    Redis,
    Haproxy,
    Systemd,
    Shell,
    Markdown,
    Text,
    Terraform,
}

impl Syntax {
    /// Derives the syntax from the extension before `.tera`.
    fn from_path(path: &str) -> Option<Self> {
        let name = path.strip_suffix(".tera")?;
        Some(match name.rsplit_once('.')?.1 {
            "yaml" | "yml" => Self::Yaml,
            "json" => Self::Json,
            "ini" | "conf" => Self::Ini,
            "redis" => Self::Redis,
            "cfg" => Self::Haproxy,
            "service" | "timer" | "slice" => Self::Systemd,
            // Scripts include the Python programs, and an included template must have the same syntax.
            "sh" | "py" => Self::Shell,
            "md" => Self::Markdown,
            "txt" => Self::Text,
            "tf" => Self::Terraform,
            _ => return None,
        })
    }

    const fn escape_fn(self) -> EscapeFn {
        match self {
            Self::Yaml => quote::yaml,
            Self::Json => quote::json,
            Self::Ini => quote::ini,
            Self::Redis => quote::redis,
            Self::Haproxy => quote::haproxy,
            Self::Systemd => quote::systemd,
            Self::Shell => quote::shell,
            Self::Markdown => quote::markdown,
            Self::Text => quote::text,
            Self::Terraform => quote::terraform,
        }
    }
}

/// All templates, ready to render.
pub struct Engine {
    /// The syntaxes that have an override. They are compiled at once, so that every mistake is reported.
    engines: BTreeMap<Syntax, Tera>,
    /// Every other template is compiled when it is first used, because most blueprints use few of them.
    on_demand: BTreeMap<&'static str, OnceLock<Result<Tera, String>>>,
}

impl Engine {
    /// The templates of the program, those of `overrides` (path, text) in their place.
    pub fn new(overrides: &BTreeMap<String, String>) -> Result<Self, Vec<TemplateError>> {
        let mut errors = Vec::new();
        for path in overrides.keys() {
            if EMBEDDED.iter().any(|(known, _)| known == path) {
                continue;
            }
            let quoted = [format!("\"{path}\""), format!("'{path}'")];
            let included = |text: &String| quoted.iter().any(|name| text.contains(name));
            let message = if Syntax::from_path(path).is_none() {
                "the name does not end in a known suffix, such as `.yaml.tera`".to_owned()
            } else if overrides.values().any(included) {
                continue;
            } else {
                let near = nearest(path, embedded_paths());
                let hint = near.map_or_else(String::new, |near| format!("; did you mean `{near}`?"));
                format!("hagen has no template of this name, and no override includes it, so it would be ignored{hint}")
            };
            errors.push(TemplateError {
                template: path.clone(),
                message,
            });
        }
        let own = overrides.iter().map(|(path, text)| (path.as_str(), text.as_str()));
        let mut engines = BTreeMap::new();
        for syntax in overrides
            .keys()
            .filter_map(|path| Syntax::from_path(path))
            .collect::<BTreeSet<_>>()
        {
            let all = EMBEDDED.iter().copied().chain(own.clone());
            let set: BTreeMap<&str, &str> = all
                .filter(|(path, _)| Syntax::from_path(path) == Some(syntax))
                .collect();
            errors.extend(set.iter().flat_map(|(path, text)| lint_template(syntax, path, text)));
            match compile_templates(syntax, set) {
                Ok(tera) => {
                    engines.insert(syntax, tera);
                }
                Err(message) => errors.push(TemplateError {
                    template: format!("{syntax:?}").to_lowercase(),
                    message,
                }),
            }
        }
        let on_demand = embedded_paths().map(|path| (path, OnceLock::new())).collect();
        if errors.is_empty() {
            Ok(Self { engines, on_demand })
        } else {
            Err(errors)
        }
    }

    /// The templates of the program alone.
    pub fn embedded() -> Result<Self, Vec<TemplateError>> {
        Self::new(&BTreeMap::new())
    }

    /// Renders a template with what `context` serialises to.
    pub fn render(&self, template: &str, context: &impl Serialize) -> Result<String, TemplateError> {
        let fail = |message: String| TemplateError {
            template: template.to_owned(),
            message,
        };
        let context = Context::from_serialize(context).map_err(|e| fail(error_chain(&e)))?;
        self.render_context(template, &context)
    }

    /// Renders a template with a ready context.
    pub(crate) fn render_context(&self, template: &str, context: &Context) -> Result<String, TemplateError> {
        let fail = |message: String| TemplateError {
            template: template.to_owned(),
            message,
        };
        let missing = || fail("does not exist".to_owned());
        let syntax = Syntax::from_path(template).ok_or_else(missing)?;
        let tera = match self.engines.get(&syntax) {
            Some(tera) => tera,
            None => {
                let cell = self.on_demand.get(template).ok_or_else(missing)?;
                let compiled = cell.get_or_init(|| compile_templates(syntax, with_includes(template)));
                compiled.as_ref().map_err(|message| fail(message.clone()))?
            }
        };
        let mut bounded = BoundedWriter(Vec::with_capacity(4096));
        tera.render_to(template, context, &mut bounded)
            .map_err(|e| fail(error_chain(&e)))?;
        String::from_utf8(bounded.0).map_err(|e| fail(e.to_string()))
    }
}

/// Compiles templates of one syntax, given as texts by path.
fn compile_templates(syntax: Syntax, set: BTreeMap<&str, &str>) -> Result<Tera, String> {
    let mut tera = Tera::default();
    tera.set_escape_fn(syntax.escape_fn());
    tera.autoescape_on([""]);
    register_filters(&mut tera);
    // The line ends of a checkout must not reach the output: the same input gives the same bytes on every system.
    let texts = set
        .into_iter()
        .map(|(path, text)| (path, with_line_feeds(text.to_owned())));
    tera.add_raw_templates(texts).map_err(|error| error_chain(&error))?;
    Ok(tera)
}

/// An embedded template and all that it includes.
fn with_includes(template: &str) -> BTreeMap<&'static str, &'static str> {
    let mut set = BTreeMap::new();
    let mut pending = vec![template];
    while let Some(next) = pending.pop() {
        if let Some((path, text)) = embedded_templates().find(|(path, _)| *path == next)
            && set.insert(path, text).is_none()
        {
            pending.extend(
                text.split(" include \"")
                    .skip(1)
                    .filter_map(|rest| rest.split('"').next()),
            );
        }
    }
    set
}

/// The paths of the templates of the program.
pub(crate) fn embedded_paths() -> impl Iterator<Item = &'static str> {
    EMBEDDED.iter().map(|(path, _)| *path)
}

/// The texts of the templates of the program.
pub fn embedded_templates() -> impl Iterator<Item = (&'static str, &'static str)> {
    EMBEDDED.iter().copied()
}

/// The most that one file may hold: a template that never ends is stopped here.
const MAX_FILE_BYTES: usize = 256 << 20;

struct BoundedWriter(Vec<u8>);

impl Write for BoundedWriter {
    fn write(&mut self, bytes: &[u8]) -> std::io::Result<usize> {
        if self.0.len() + bytes.len() > MAX_FILE_BYTES {
            return Err(std::io::Error::other("the file grows beyond 256 MiB"));
        }
        self.0.extend_from_slice(bytes);
        Ok(bytes.len())
    }
    fn flush(&mut self) -> std::io::Result<()> {
        Ok(())
    }
}

/// An error with all of its causes.
fn error_chain(error: &dyn std::error::Error) -> String {
    let mut text = error.to_string();
    let mut source = error.source();
    while let Some(cause) = source {
        text.push_str(": ");
        text.push_str(&cause.to_string());
        source = cause.source();
    }
    text
}

fn register_filters(tera: &mut Tera) {
    // `safe` would switch escaping off: here it is an error at every use.
    tera.register_filter("safe", |_: Value, _: Kwargs, _: &State| -> tera::TeraResult<Value> {
        Err(tera::Error::message("`safe` is not available: every value is escaped"))
    });
    tera.register_filter(
        "yaml",
        |value: Value, args: Kwargs, _: &State| -> tera::TeraResult<Value> {
            let indent: usize = args.get("indent")?.unwrap_or(0);
            Ok(Value::safe_string(
                &super::yaml::block(&value, indent).map_err(tera::Error::message)?,
            ))
        },
    );
    tera.register_filter(
        "flow",
        |value: Value, _: Kwargs, _: &State| -> tera::TeraResult<Value> {
            Ok(Value::safe_string(&super::yaml::flow_style(&to_json(&value)?)))
        },
    );
    tera.register_filter(
        "block",
        |value: Value, args: Kwargs, _: &State| -> tera::TeraResult<Value> {
            let indent: usize = args.get("indent")?.unwrap_or(0);
            let text = value
                .as_str()
                .ok_or_else(|| tera::Error::message("`block` requires a string"))?;
            Ok(Value::safe_string(&super::yaml::literal(text, indent)))
        },
    );
    tera.register_filter("duration", |value: &str, _: Kwargs, _: &State| humanize_duration(value));
    tera.register_filter(
        "json",
        |value: Value, _: Kwargs, _: &State| -> tera::TeraResult<Value> {
            Ok(Value::safe_string(&to_json(&value)?.to_string()))
        },
    );
    tera.register_filter("hcl", |value: Value, _: Kwargs, _: &State| -> tera::TeraResult<Value> {
        let block: super::hcl::HclBlock = serde_json::from_value(to_json(&value)?).map_err(tera::Error::message)?;
        Ok(Value::safe_string(&block.to_hcl(0)))
    });
    // A line inside of a code block of a page: nothing is escaped there, so nothing may end the block or the line.
    tera.register_filter(
        "code",
        |value: Value, _: Kwargs, _: &State| -> tera::TeraResult<Value> {
            let text = value
                .as_str()
                .ok_or_else(|| tera::Error::message("`code` requires a string"))?;
            if text.contains('`') || text.chars().any(char::is_control) {
                return Err(tera::Error::message(format!(
                    "{text:?} cannot be written into a code block"
                )));
            }
            Ok(Value::safe_string(text))
        },
    );
    tera.register_filter(
        "comment",
        |value: Value, _: Kwargs, _: &State| -> tera::TeraResult<Value> {
            let text = value
                .as_str()
                .ok_or_else(|| tera::Error::message("`comment` requires a string"))?;
            // A comment ends with its line, whatever the text holds.
            let clean: String = text
                .chars()
                .map(|c| {
                    if c.is_control() || matches!(c, '\u{85}' | '\u{2028}' | '\u{2029}') {
                        ' '
                    } else {
                        c
                    }
                })
                .collect();
            Ok(Value::safe_string(&clean))
        },
    );
}

fn to_json(value: &Value) -> tera::TeraResult<serde_json::Value> {
    serde_json::to_value(value).map_err(tera::Error::message)
}

/// Reports uses of `safe`, and YAML interpolations that are not one whole scalar or an escaped comment.
fn lint_template(syntax: Syntax, path: &str, text: &str) -> Vec<TemplateError> {
    let mut errors = Vec::new();
    let mut error = |line: usize, message: &str| {
        errors.push(TemplateError {
            template: path.to_owned(),
            message: format!("line {line}: {message}"),
        })
    };
    let mut is_raw = false;
    for (number, line) in text.lines().enumerate() {
        let number = number + 1;
        // Braces in a raw block belong to the file's own reader, such as Ansible.
        is_raw =
            (is_raw || line.contains(" raw ") && line.trim_start().starts_with("{%")) && !line.contains(" endraw ");
        if is_raw {
            continue;
        }
        if line.contains("| safe") || line.contains("|safe") {
            error(number, "`safe` is not available: every value is escaped");
        }
        if syntax != Syntax::Yaml {
            continue;
        }
        let Some(start) = line.find("{{") else {
            continue;
        };
        let before = without_tags(&line[..start]);
        let after = line.rfind("}}").map_or("", |end| &line[end + 2..]);
        let after = without_tags(after);
        let comment = before.trim_start().starts_with('#');
        // The `yaml` filter emits its own leading space or line break.
        let composite = line.contains("| yaml(") && (before.ends_with(':') || before.ends_with('-'));
        let whole = composite || before.trim().is_empty() || before.ends_with(": ") || before.ends_with("- ");
        let once = line.matches("{{").count() == 1 || line.matches("}}: {{").count() == 1;
        if !comment && (!whole || !once || !(after.trim().is_empty() || after.trim() == ":")) {
            error(
                number,
                "in YAML a `{{ … }}` must be one whole scalar; join strings inside it with `~`",
            );
        }
        if comment && !line.contains("| comment") {
            error(number, "in a comment, use `{{ … | comment }}`");
        }
    }
    errors
}

/// A piece of a line without its `{% … %}` tags.
fn without_tags(text: &str) -> String {
    let mut rest = text;
    let mut kept = String::new();
    while let Some(start) = rest.find("{%") {
        kept.push_str(&rest[..start]);
        rest = rest[start..].find("%}").map_or("", |end| &rest[start + end + 2..]);
    }
    kept.push_str(rest);
    kept
}
