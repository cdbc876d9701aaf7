//! Text, blocks and data in the forms that HTML needs.

use serde_json::Value;
use sha2::{Digest, Sha256};

use crate::report::assess::blocks::{ReportBlock, ReportPoint};
use crate::report::assess::words::capitalize;
use crate::report::one_line;
use crate::verdict::model::Verdict;

/// A text as the content of an element.
pub(crate) fn escape_html(text: &str) -> String {
    one_line(text)
        .replace('&', "&amp;")
        .replace('<', "&lt;")
        .replace('>', "&gt;")
}

/// An element with a text, in which a pair of backticks marks code.
fn render_element(tag: &str, text: &str) -> String {
    let last = text.matches('`').count();
    let parts = text
        .split('`')
        .map(escape_html)
        .enumerate()
        .map(|(at, part)| match at % 2 {
            0 => part,
            _ if at < last => format!("<code>{part}</code>"),
            _ => format!("`{part}"),
        });
    format!("<{tag}>{}</{tag}>", parts.collect::<String>())
}

fn render_elements(tag: &str, texts: &[String]) -> String {
    texts.iter().map(|text| render_element(tag, text)).collect()
}

/// The class of the style sheet that gives a verdict its colour and sign.
pub(super) const fn verdict_class(verdict: Verdict) -> &'static str {
    match verdict {
        Verdict::NoTarget => "no-target",
        Verdict::Holds => "holds",
        Verdict::Unknown => "unknown",
        Verdict::Fails => "fails",
    }
}

fn render_point(point: &ReportPoint) -> String {
    let badge = format!(
        "<span class=\"badge {}\">{}</span>",
        verdict_class(point.tone),
        point.label.to_lowercase()
    );
    let link = format!(
        "<a href=\"#{}\">{}</a>",
        point.anchor,
        escape_html(&capitalize(&point.title))
    );
    let entry = |lines: &Vec<String>| match lines.as_slice() {
        [first, _, ..] => format!(
            "{}<ul>{}</ul>",
            render_element("p", first),
            render_elements("li", &lines[1..])
        ),
        _ => render_elements("p", lines),
    };
    let text = render_element("span", &point.text);
    let details = String::from_iter(point.details.iter().map(entry));
    format!("<div class=\"concern\">{badge}<div><p>{link} {text}</p><div class=\"note\">{details}</div></div></div>")
}

/// The HTML form of blocks.
pub(crate) fn render_blocks(blocks: &[ReportBlock]) -> String {
    let html = |block: &ReportBlock| match block {
        ReportBlock::Heading(text) => render_element("h2", text),
        ReportBlock::Text(text) => render_element("p", text),
        ReportBlock::List(items) => format!("<ul>{}</ul>", render_elements("li", items)),
        ReportBlock::Points(points) => {
            format!(
                "<div class=\"card\">{}</div>",
                points.iter().map(render_point).collect::<String>()
            )
        }
        ReportBlock::Yaml(lines) => {
            let lines: Vec<_> = lines.iter().map(|line| escape_html(line)).collect();
            format!("<pre class=\"card\"><code>{}</code></pre>", lines.join("\n"))
        }
        ReportBlock::Table(rows) => {
            let body: Vec<_> = rows[1..]
                .iter()
                .map(|row| format!("<tr>{}</tr>", render_elements("td", row)))
                .collect();
            let head = render_elements("th", &rows[0]);
            let body = body.join("\n");
            format!(
                "<div class=\"card scrolls\"><table><thead><tr>{head}</tr></thead><tbody>{body}</tbody></table></div>"
            )
        }
    };
    blocks
        .iter()
        .filter(|block| !block.is_empty())
        .map(html)
        .collect::<Vec<_>>()
        .join("\n")
}

fn show_control_characters(value: &mut Value) {
    match value {
        Value::String(text) => *text = one_line(text),
        Value::Array(all) => all.iter_mut().for_each(show_control_characters),
        Value::Object(all) => all.values_mut().for_each(show_control_characters),
        _ => {}
    }
}

/// JSON for a `script` element. It has no `<`, so no text can end the element.
pub(crate) fn script_json(mut value: Value) -> String {
    show_control_characters(&mut value);
    value.to_string().replace('<', "\\u003c")
}

/// The name by which a Content-Security-Policy allows one script or style sheet: its SHA-256 in Base64.
pub(crate) fn csp_hash(text: &str) -> String {
    format!(
        "sha256-{}",
        data_encoding::BASE64.encode(&Sha256::digest(text.as_bytes()))
    )
}
