//! Finds the resources of a state, or those that exist after a plan is applied.

use std::collections::BTreeSet;

use serde_json::Value;

use super::configuration::settle_unknown_values;
use super::resource::{ShownAttribute, ShownResource, ShownValue};
use super::types::{hosting_attributes, is_decisive, read_attributes};
use crate::document::json::{JsonMembers, JsonSlice};
use crate::document::terraform::{ShownForm, is_managed};

/// Each level of modules scans its text once more.
const MAX_MODULE_DEPTH: usize = 32;

/// Returns `None` if the output lacks a field that Terraform always writes.
pub(super) fn parse_resources(output: JsonSlice<'_>, form: ShownForm) -> Option<Vec<ShownResource>> {
    let top = output.members();
    let mut resources = Vec::new();
    let mut changed = BTreeSet::new();
    for written in top
        .get("resource_changes")
        .items()
        .map(JsonSlice::members)
        .filter(is_current)
    {
        let change = written.get("change").members();
        if change.get("after").is_object() {
            let marks = ["after_unknown", "after_sensitive"].map(|key| change.get(key));
            resources.push(parse_resource(&written, change.get("after"), marks, false)?);
        }
        // A forgotten resource stays in `planned_values`, without its values.
        changed.extend(written.get("address").scalar());
    }
    let is_plan = form == ShownForm::Plan;
    let mut modules = Vec::new();
    if let Some((_, values)) = top.entry(if is_plan { "planned_values" } else { "values" }) {
        modules.push((values.members().get("root_module"), 0));
    }
    while let Some((module, depth)) = modules.pop() {
        if !module.is_object() || depth > MAX_MODULE_DEPTH {
            return None;
        }
        let module = module.members();
        modules.extend(module.get("child_modules").items().map(|child| (child, depth + 1)));
        for written in module
            .get("resources")
            .items()
            .map(JsonSlice::members)
            .filter(is_current)
        {
            if !changed.contains(&written.get("address").scalar()?) {
                let marks = [JsonSlice::default(), written.get("sensitive_values")];
                resources.push(parse_resource(&written, written.get("values"), marks, is_plan)?);
            }
        }
    }
    resources.sort_by_key(|resource| resource.span);
    settle_unknown_values(&top, &mut resources);
    Some(resources)
}

/// Data sources belong to another root module, and the next apply destroys a deposed object.
fn is_current(written: &JsonMembers<'_>) -> bool {
    is_managed(&written.get("mode").scalar().unwrap_or_default())
        && ["deposed", "deposed_key"]
            .iter()
            .all(|key| written.get(key).scalar().is_none())
}

/// The marks have the form of the values, with `true` for each that is unknown or sensitive.
fn parse_resource(
    written: &JsonMembers<'_>,
    values: JsonSlice<'_>,
    marks: [JsonSlice<'_>; 2],
    omits_unknown: bool,
) -> Option<ShownResource> {
    let address = written.get("address");
    let kind = written.get("type").scalar()?;
    let mut resource = ShownResource {
        address: address.scalar()?,
        kind,
        span: address.span,
        attributes: Vec::new(),
    };
    for paths in [read_attributes(&resource.kind), hosting_attributes(&resource.kind)]
        .into_iter()
        .flatten()
    {
        let marks = marks.map(|marks| marks.parse::<Value>().unwrap_or_default());
        AttributeReader {
            paths,
            omits_unknown,
            resource: &mut resource,
        }
        .read_block("", values, marks.each_ref());
    }
    Some(resource)
}

struct AttributeReader<'a> {
    paths: &'static str,
    /// `planned_values` has no marks for unknown values, and leaves them out. No verdict may then rest on a default.
    omits_unknown: bool,
    resource: &'a mut ShownResource,
}

impl AttributeReader<'_> {
    fn read_block(&mut self, block: &str, values: JsonSlice<'_>, marks: [&Value; 2]) {
        let is_marked = |marks: [&Value; 2]| marks.contains(&&Value::Bool(true));
        let members = values.members();
        let is_hidden = is_marked(marks);
        for path in self.paths.split(' ') {
            let (parent, name) = path.rsplit_once('.').unwrap_or(("", path));
            if parent != block {
                continue;
            }
            let entry = members.entry(name);
            let marks = marks.map(|marks| &marks[name]);
            let key_span = entry.map_or(self.resource.span, |(key, _)| key.span);
            let attribute = |span, value| ShownAttribute {
                path,
                key_span,
                span,
                value,
            };
            if is_hidden || is_marked(marks) || entry.is_none() && self.omits_unknown && is_decisive(path) {
                self.resource.attributes.push(attribute(key_span, ShownValue::Unknown));
                continue;
            }
            let value = entry.unwrap_or_default().1;
            let items = value
                .items()
                .enumerate()
                .map(|(at, item)| (item, marks.map(|marks| &marks[at])));
            for (item, marks) in items.chain((!value.is_list()).then_some((value, marks))) {
                if is_marked(marks) {
                    self.resource.attributes.push(attribute(key_span, ShownValue::Unknown));
                } else if item.is_object() {
                    self.resource.attributes.push(attribute(key_span, ShownValue::Block));
                    self.read_block(path, item, marks);
                } else if let Some(text) = item.scalar().filter(|text| !text.is_empty()) {
                    self.resource
                        .attributes
                        .push(attribute(item.span, ShownValue::Known(text)));
                }
            }
        }
    }
}
