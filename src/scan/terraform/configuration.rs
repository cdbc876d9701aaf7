//! Uses a plan's configuration to explain the values that are unknown until the apply.

use std::collections::{BTreeMap, BTreeSet};
use std::rc::Rc;

use serde::Deserialize;
use serde_json::Value;

use super::resource::{ShownResource, ShownValue};
use super::types::read_attributes;
use crate::document::json::JsonMembers;
use crate::kubernetes::tree::array_or_empty;

const RESTORE: &str = "restore_to_point_in_time";

#[derive(Default, Deserialize)]
#[serde(default)]
struct ConfiguredModule {
    resources: Vec<ConfiguredResource>,
    module_calls: BTreeMap<String, ConfiguredCall>,
    variables: BTreeMap<String, Value>,
}

#[derive(Default, Deserialize)]
#[serde(default)]
struct ConfiguredCall {
    module: ConfiguredModule,
    expressions: Value,
}

#[derive(Default, Deserialize)]
#[serde(default)]
struct ConfiguredResource {
    address: String,
    expressions: Value,
}

/// An expression at the time of the plan. One that combines several is the greatest of them.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum PlanTimeValue {
    Null,
    Known,
    /// Sensitive, or taken from a resource or a local value.
    Hidden,
}

type ModuleVariables = BTreeMap<String, PlanTimeValue>;

fn evaluate(expression: &Value, variables: &ModuleVariables) -> PlanTimeValue {
    let of_reference = |reference: &Value| {
        let name = reference
            .as_str()
            .and_then(|text| text.strip_prefix("var.")?.split(['.', '[']).next());
        name.and_then(|name| variables.get(name).copied())
            .unwrap_or(PlanTimeValue::Hidden)
    };
    match expression.get("constant_value") {
        Some(Value::Null) => PlanTimeValue::Null,
        Some(_) => PlanTimeValue::Known,
        None if expression.is_null() => PlanTimeValue::Null,
        None => array_or_empty(&expression["references"])
            .iter()
            .map(of_reference)
            .max()
            .unwrap_or(PlanTimeValue::Hidden),
    }
}

fn bind_variables(module: &ConfiguredModule, argument: impl Fn(&str) -> Option<PlanTimeValue>) -> Rc<ModuleVariables> {
    let bind = |name: &str, variable: &Value| match argument(name) {
        _ if variable["sensitive"] == true => PlanTimeValue::Hidden,
        Some(value) => value,
        None if variable["default"].is_null() => PlanTimeValue::Null,
        None => PlanTimeValue::Known,
    };
    Rc::new(
        module
            .variables
            .iter()
            .map(|(name, variable)| (name.clone(), bind(name, variable)))
            .collect(),
    )
}

/// Drops the unknown arguments that nobody wrote, so that their defaults apply, and follows references to resources.
pub(super) fn settle_unknown_values(plan: &JsonMembers<'_>, resources: &mut [ShownResource]) {
    let Some(root) = plan
        .get("configuration")
        .members()
        .get("root_module")
        .parse::<ConfiguredModule>()
    else {
        return;
    };
    let given = plan.get("variables").members();
    let variables = bind_variables(&root, |name| {
        let is_null = given.get(name).parse::<Value>()?["value"].is_null();
        Some(if is_null {
            PlanTimeValue::Null
        } else {
            PlanTimeValue::Known
        })
    });
    let mut modules = vec![(String::new(), root, variables)];
    let mut expressions = BTreeMap::new();
    while let Some((prefix, module, variables)) = modules.pop() {
        for resource in module.resources {
            expressions.insert(
                prefix.clone() + &resource.address,
                (resource.expressions, Rc::clone(&variables)),
            );
        }
        for (name, call) in module.module_calls {
            let bound = bind_variables(&call.module, |name| {
                Some(evaluate(call.expressions.get(name)?, &variables))
            });
            modules.push((format!("{prefix}module.{name}."), call.module, bound));
        }
    }
    let addresses: BTreeSet<String> = resources.iter().map(|resource| resource.address.clone()).collect();
    for ShownResource {
        address,
        kind,
        attributes,
        ..
    } in resources
    {
        let Some((paths, (written, variables))) = read_attributes(kind).zip(expressions.get(&strip_keys(address)))
        else {
            continue;
        };
        let (module, local) = address.split_at(address.rfind(&format!(".{kind}.")).map_or(0, |dot| dot + 1));
        let key = local.find('[').map_or("", |at| &local[at..]);
        // A copy takes the settings of its source instead of the defaults.
        let is_copy = evaluate(&written["snapshot_identifier"], variables) != PlanTimeValue::Null
            || written.get(RESTORE).is_some()
            || attributes.iter().any(|attribute| attribute.path == RESTORE);
        attributes.retain_mut(|attribute| {
            if attribute.value != ShownValue::Unknown {
                return true;
            }
            let expression = attribute
                .path
                .split('.')
                .fold(written, |block, name| &block.get(0).unwrap_or(block)[name]);
            if let Some(source) = referenced_address(expression, module, key, &addresses) {
                attribute.value = ShownValue::TakenFrom(source);
            }
            // The configuration omits dynamic blocks, so it proves nothing about a block.
            let is_of_block = attribute.path.contains('.') || paths.contains(&format!(" {}.", attribute.path));
            // The plan would show any known value but null.
            is_copy || is_of_block || evaluate(expression, variables) == PlanTimeValue::Hidden
        });
    }
}

/// The one resource instance that an expression refers to. `key` is that of the referring instance: `["eu"]`.
fn referenced_address(expression: &Value, module: &str, key: &str, addresses: &BTreeSet<String>) -> Option<String> {
    let references = expression["references"].as_array()?.iter().filter_map(Value::as_str);
    let (keys, references): (Vec<_>, Vec<_>) = references.partition(|name| matches!(*name, "each.key" | "count.index"));
    // A reference is followed by each of its prefixes.
    let longest = references.first()?;
    if !references.iter().all(|name| longest.starts_with(name)) {
        return None;
    }
    let key = if keys.is_empty() { "" } else { key };
    references
        .iter()
        .map(|name| format!("{module}{name}{key}"))
        .find(|address| addresses.contains(address))
}

/// An address without the keys of `count` and `for_each`.
fn strip_keys(address: &str) -> String {
    let mut parts = address.split('[');
    parts
        .next()
        .into_iter()
        .chain(parts.filter_map(|part| Some(part.rsplit_once(']')?.1)))
        .collect()
}
