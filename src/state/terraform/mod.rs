//! Reads the output of `terraform show -json` and `tofu show -json`: a state or a plan.
//!
//! Both hold secrets in clear. The reader skips variables, outputs and the configuration, drops data sources, and
//! replaces what Terraform marks as sensitive. Other attributes can be secret too, so no type here has `Debug`, and
//! callers may show only attributes that they know.

mod plan;
mod sensitive;
mod state;

use serde::de::DeserializeOwned;

use super::SourceError;
use crate::document::terraform::{ShownForm, TerraformRefusal, recognise_output};

pub(crate) use plan::{PlannedAction, ResourceChange, TerraformPlan};
pub(crate) use sensitive::is_withheld;
pub(crate) use state::{ResourceAddress, StateResource};

pub(super) const MAX_BYTES: u64 = 256 << 20;

/// The state or a plan of one root module.
pub struct TerraformSource {
    /// The source, as the user named it.
    pub source: String,
    /// The region or `global`, if the user specified one.
    pub name: Option<String>,
    pub(crate) content: TerraformContent,
}

/// The managed resources, including those of child modules.
pub(crate) enum TerraformContent {
    State(Vec<StateResource>),
    Plan(TerraformPlan),
}

impl TerraformSource {
    pub(crate) const fn is_plan(&self) -> bool {
        matches!(self.content, TerraformContent::Plan(_))
    }
}

/// A saved plan is a zip archive whose first entry is `tfplan`.
pub(super) fn refuse_saved_plan(source: &str, bytes: &[u8]) -> Result<(), SourceError> {
    const NAME_OFFSET: usize = 30;
    if bytes.starts_with(b"PK\x03\x04") && bytes.get(NAME_OFFSET..).is_some_and(|name| name.starts_with(b"tf")) {
        let hint = "pass the output of `terraform show -json FILE`, run in the plan's root module";
        return Err(SourceError::new(
            source,
            "it is a saved plan in Terraform's binary format",
            hint,
        ));
    }
    Ok(())
}

pub(super) fn size_error(source: &str) -> SourceError {
    SourceError::new(
        source,
        "it is larger than 256 MiB, the limit for Terraform's output",
        "split the root module, or shrink a plan with `jq -c 'del(.prior_state, .planned_values, .configuration)'`",
    )
}

/// Reads a state or a plan; nothing if the text is another program's.
pub(crate) fn parse_output(source: &str, text: &str) -> Result<Option<TerraformContent>, SourceError> {
    let form = recognise_output(text).map_err(|why| SourceError::new(source, why.cause(), why.hint()))?;
    Ok(Some(match form {
        None => return Ok(None),
        Some(_) if text.len() as u64 > MAX_BYTES => return Err(size_error(source)),
        Some(ShownForm::State) => {
            TerraformContent::State(deserialize::<state::WrittenState>(source, text)?.into_resources())
        }
        Some(ShownForm::Plan) => TerraformContent::Plan(deserialize::<plan::WrittenPlan>(source, text)?.into()),
    }))
}

fn deserialize<T: DeserializeOwned>(source: &str, text: &str) -> Result<T, SourceError> {
    serde_json::from_str(text).map_err(|error| {
        // serde's own message quotes the value.
        let why = format!(
            "line {}, column {}: a field is missing or has the wrong form",
            error.line(),
            error.column()
        );
        SourceError::new(source, why, TerraformRefusal::Malformed.hint())
    })
}
