//! The values that hagen passes to the team's Terraform modules.

use super::{Region, raw};

/// The placeholders without a name of the user's in them.
pub(crate) const KNOWN: [&str; 9] = [
    "name",
    "namespace",
    "region",
    "context",
    "kubernetes",
    "zones",
    "nodes.count",
    "nodes.cpu",
    "nodes.memory",
];

/// A part of an input's value.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum InputSegment<'a> {
    Text(&'a str),
    /// `{region}`, without its braces.
    Value(&'a str),
    /// `{var.NAME}`.
    Variable(&'a str),
    /// `{module.NAME.OUTPUT}`.
    Output(&'a str, &'a str),
}

/// Whether Terraform takes a word as the name of a variable or an output.
pub(crate) fn is_identifier(word: &str) -> bool {
    word.starts_with(|c: char| c.is_ascii_alphabetic() || c == '_')
        && word
            .chars()
            .all(|c| c.is_ascii_alphanumeric() || matches!(c, '_' | '-'))
}

/// Splits a value at its placeholders. Braces around anything but dotted names stay text, so JSON passes unchanged.
pub(crate) fn split_placeholders(value: &str) -> Vec<InputSegment<'_>> {
    let mut all = Vec::new();
    let mut done = 0;
    for (at, _) in value.match_indices('{') {
        let rest = &value[at + 1..];
        let Some(inside) = rest
            .find(['{', '}'])
            .filter(|end| rest[*end..].starts_with('}'))
            .map(|end| &rest[..end])
        else {
            continue;
        };
        let words: Vec<&str> = inside.split('.').collect();
        if !words.iter().all(|word| is_identifier(word)) {
            continue;
        }
        all.extend((at > done).then(|| InputSegment::Text(&value[done..at])));
        all.push(match words[..] {
            ["var", name] => InputSegment::Variable(name),
            ["module", name, output] => InputSegment::Output(name, output),
            _ => InputSegment::Value(inside),
        });
        done = at + inside.len() + 2;
    }
    all.extend((done < value.len() || all.is_empty()).then(|| InputSegment::Text(&value[done..])));
    all
}

pub(crate) enum PlaceholderValue<'a> {
    Text(&'a str),
    Number(u64),
    List(&'a [String]),
}

/// The value of a known placeholder in a region, or the field of the region that is missing for it. A reserve region
/// without `nodes` needs as many as the primary one.
pub(crate) fn placeholder_value<'a>(
    spec: &'a raw::Blueprint,
    region: &'a Region,
    name: &str,
) -> Result<PlaceholderValue<'a>, &'static str> {
    let primary = spec
        .regions
        .values()
        .find(|other| other.role == raw::RegionRole::Primary);
    let inherited = primary
        .filter(|_| region.spec.role == raw::RegionRole::Reserve)
        .and_then(|other| other.nodes);
    let nodes = region.spec.nodes.or(inherited).ok_or("nodes");
    Ok(match name {
        "name" => PlaceholderValue::Text(spec.metadata.name.as_str()),
        "namespace" => PlaceholderValue::Text(spec.platform.namespace.as_ref().unwrap_or(&spec.metadata.name).as_str()),
        "region" => PlaceholderValue::Text(region.aws_region()),
        "context" => PlaceholderValue::Text(region.spec.kube_context.as_deref().ok_or("kubeContext")?),
        "kubernetes" => PlaceholderValue::Text(&spec.platform.kubernetes.version),
        "zones" if region.spec.zones.is_empty() => return Err("zones"),
        "zones" => PlaceholderValue::List(&region.spec.zones),
        "nodes.count" => PlaceholderValue::Number(nodes?.count.into()),
        "nodes.cpu" => PlaceholderValue::Number(nodes?.cpu.millis()),
        _ => PlaceholderValue::Number(nodes?.memory.mebibytes()),
    })
}

#[cfg(test)]
mod tests {
    use super::InputSegment::{Output, Text, Value, Variable};
    use super::split_placeholders;

    #[test]
    fn only_names_in_braces_are_placeholders() {
        assert_eq!(
            split_placeholders("{name}-{var.a}{module.b.c}"),
            [Value("name"), Text("-"), Variable("a"), Output("b", "c")]
        );
        assert_eq!(
            split_placeholders(r#"{"a": "{region}"}"#),
            [Text(r#"{"a": ""#), Value("region"), Text(r#""}"#)]
        );
        assert_eq!(split_placeholders(""), [Text("")]);
    }
}
