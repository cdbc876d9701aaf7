//! Recognises the output of `terraform show -json` and `tofu show -json`, and the files that people mistake for it.

use std::collections::BTreeMap;

use serde::Deserialize;
use serde::de::IgnoredAny;
use serde_json::{Value, json};

/// The subject of the output.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum ShownForm {
    State,
    Plan,
}

/// The reason that a file of Terraform cannot be read.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum TerraformRefusal {
    Log,
    RawState,
    Malformed,
    TrailingText,
    UnknownVersion,
    FailedPlan,
}

impl TerraformRefusal {
    pub(crate) const fn cause(self) -> &'static str {
        match self {
            Self::Log => "it is the log that `terraform plan -json` prints, which has no attributes",
            Self::RawState => "it is a raw state file, whose format is internal to Terraform",
            Self::Malformed => "it is cut off, or a field is missing or has the wrong form",
            Self::TrailingText => "more text follows Terraform's output",
            Self::UnknownVersion => "hagen does not know its `format_version`",
            Self::FailedPlan => "Terraform failed while it made this plan, so changes may be missing from it",
        }
    }

    pub(crate) const fn hint(self) -> &'static str {
        match self {
            Self::Log => "run `terraform plan -out=FILE`, and pass the output of `terraform show -json FILE`",
            Self::RawState => "pass the output of `terraform show -json` or `tofu show -json`, run in its root module",
            Self::Malformed => "pass the output of `terraform show -json` unchanged",
            Self::TrailingText => "write each state or plan to a file of its own",
            Self::UnknownVersion => "upgrade hagen; this version reads 0.x and 1.x",
            Self::FailedPlan => "fix the errors that `terraform plan` printed, and plan again",
        }
    }
}

#[derive(Deserialize)]
struct ShownHead {
    format_version: String,
    #[serde(default)]
    errored: bool,
}

/// Whether the first bytes of a source, in any encoding, have the key that Terraform writes first.
pub(crate) fn begins_output(head: &[u8]) -> bool {
    const START: &[u8] = b"{\"format_version\"";
    head.iter()
        .filter(|byte| byte.is_ascii_graphic())
        .take(START.len())
        .eq(START)
}

/// A mode of a later version counts as managed, so that its resources are not overlooked.
pub(crate) fn is_managed(mode: &str) -> bool {
    !matches!(mode, "data" | "ephemeral")
}

/// Tells a state from a plan; nothing if the text is another program's, or is not JSON.
pub(crate) fn recognise_output(text: &str) -> Result<Option<ShownForm>, TerraformRefusal> {
    let mut documents = serde_json::Deserializer::from_str(text).into_iter::<BTreeMap<String, IgnoredAny>>();
    let Some(Ok(keys)) = documents.next() else {
        return Ok(None);
    };
    let has = |key: &str| keys.contains_key(key);
    if has("@level") && has("@message") {
        return Err(TerraformRefusal::Log);
    }
    if has("encrypted_data") || has("lineage") || has("terraform_version") && has("resources") {
        return Err(TerraformRefusal::RawState);
    }
    let is_plan = ["resource_changes", "resource_drift", "planned_values", "errored"]
        .into_iter()
        .any(has);
    let is_empty = keys
        .keys()
        .all(|key| matches!(key.as_str(), "format_version" | "terraform_version" | "checks"));
    if !(has("format_version") && (is_plan || is_empty || has("values"))) {
        return Ok(None);
    }
    if documents.next().is_some() {
        return Err(TerraformRefusal::TrailingText);
    }
    let head: ShownHead = serde_json::from_str(text).map_err(|_| TerraformRefusal::Malformed)?;
    if !matches!(head.format_version.split('.').next(), Some("0" | "1")) {
        return Err(TerraformRefusal::UnknownVersion);
    }
    if head.errored {
        return Err(TerraformRefusal::FailedPlan);
    }
    Ok(Some(if is_plan { ShownForm::Plan } else { ShownForm::State }))
}

/// Rewrites a raw state of version 4 as `terraform show -json` prints it, without outputs. `None` for any other text.
pub(crate) fn show_raw_state(text: &str) -> Option<String> {
    if !text.contains("\"instances\"") && !text.contains("\"lineage\"")
        || recognise_output(text) != Err(TerraformRefusal::RawState)
    {
        return None;
    }
    let state = serde_json::from_str::<Value>(text)
        .ok()
        .filter(|state| state["version"] == 4)?;
    let mut shown = Vec::new();
    for resource in state["resources"].as_array()? {
        let kind = resource["type"].as_str()?;
        let name = resource["name"].as_str()?;
        let mode = resource["mode"].as_str().unwrap_or("managed");
        let module = resource["module"]
            .as_str()
            .map(|path| format!("{path}."))
            .unwrap_or_default();
        for instance in resource["instances"]
            .as_array()?
            .iter()
            .filter(|it| it["deposed"].is_null())
        {
            let key = instance
                .get("index_key")
                .map(|key| format!("[{key}]"))
                .unwrap_or_default();
            let mut marks = Value::Null;
            for path in instance["sensitive_attributes"].as_array().into_iter().flatten() {
                mark_sensitive(&mut marks, &instance["attributes"], path.as_array()?);
            }
            shown.push(json!({
                "address": format!("{module}{kind}.{name}{key}"), "mode": mode, "type": kind, "name": name,
                "values": instance["attributes"].as_object()?, "sensitive_values": marks,
            }));
        }
    }
    Some(json!({"format_version": "1.0", "values": {"root_module": {"resources": shown}}}).to_string())
}

/// Marks the value at the end of a path. A step that cannot be followed marks all that lies before it.
fn mark_sensitive(marks: &mut Value, value: &Value, path: &[Value]) {
    let Some((step, rest)) = path.split_first().filter(|_| *marks != true) else {
        *marks = true.into();
        return;
    };
    let key = step["value"].get("value").unwrap_or(&step["value"]);
    match (value, key.as_str(), key.as_u64()) {
        (Value::Object(_), Some(name), _) => mark_sensitive(&mut marks[name], &value[name], rest),
        (Value::Array(items), _, Some(at)) if at < items.len() as u64 => {
            if marks.is_null() {
                *marks = vec![Value::Null; items.len()].into();
            }
            mark_sensitive(&mut marks[at as usize], &items[at as usize], rest);
        }
        _ => *marks = true.into(),
    }
}
