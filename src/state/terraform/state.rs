//! The resources of a state.

use serde::Deserialize;
use serde_json::Value;

use super::sensitive::withhold;
use crate::document::terraform::is_managed;

/// The address of a resource instance.
pub(crate) struct ResourceAddress {
    /// The type, such as `aws_db_instance`.
    pub kind: String,
    /// Such as `module.data.`, with its last dot; empty in the root module.
    pub module: String,
    /// Such as `aws_db_instance.main[0]`.
    pub local: String,
    /// The key of a former object that an interrupted replacement has left behind.
    pub deposed: Option<String>,
}

impl ResourceAddress {
    pub(super) fn new(kind: String, address: &str, deposed: Option<String>) -> Self {
        let start = address
            .rfind(&format!(".{kind}."))
            .filter(|_| address.starts_with("module."));
        let (module, local) = address.split_at(start.map_or(0, |dot| dot + 1));
        Self {
            kind,
            module: module.to_owned(),
            local: local.to_owned(),
            deposed,
        }
    }
}

impl std::fmt::Display for ResourceAddress {
    fn fmt(&self, out: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(out, "{}{}", self.module, self.local)?;
        self.deposed.iter().try_for_each(|key| write!(out, " (deposed {key})"))
    }
}

/// One resource instance, as of the state's last refresh.
#[derive(Deserialize)]
#[serde(from = "WrittenResource")]
pub(crate) struct StateResource {
    pub address: ResourceAddress,
    pub values: Value,
    /// Whether the next apply replaces it.
    pub is_tainted: bool,
    is_managed: bool,
}

#[derive(Deserialize)]
struct WrittenResource {
    address: String,
    #[serde(default)]
    mode: String,
    #[serde(rename = "type")]
    kind: String,
    #[serde(default)]
    values: Value,
    #[serde(default)]
    sensitive_values: Value,
    #[serde(default)]
    tainted: bool,
    deposed_key: Option<String>,
}

impl From<WrittenResource> for StateResource {
    fn from(mut written: WrittenResource) -> Self {
        withhold(Some(&mut written.values), None, &written.sensitive_values);
        Self {
            address: ResourceAddress::new(written.kind, &written.address, written.deposed_key),
            values: written.values,
            is_tainted: written.tainted,
            is_managed: is_managed(&written.mode),
        }
    }
}

#[derive(Deserialize)]
pub(super) struct WrittenState {
    values: Option<WrittenValues>,
}

#[derive(Deserialize)]
struct WrittenValues {
    root_module: WrittenModule,
}

#[derive(Default, Deserialize)]
#[serde(default)]
struct WrittenModule {
    resources: Vec<StateResource>,
    child_modules: Vec<Self>,
}

impl WrittenState {
    pub(super) fn into_resources(self) -> Vec<StateResource> {
        let mut modules = Vec::from_iter(self.values.map(|values| values.root_module));
        let mut all = Vec::new();
        while let Some(module) = modules.pop() {
            all.extend(module.resources.into_iter().filter(|resource| resource.is_managed));
            modules.extend(module.child_modules);
        }
        all
    }
}
