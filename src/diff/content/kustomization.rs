//! Reads and rates the context into which a region is applied. A comment in its kustomization.yaml names it.

use serde_json::Value;

use super::settings::SettingEdit;
use super::syntax::parse_yaml;
use crate::diff::{Risk, RiskRating};

const CONTEXT: &str = "kubeContext";

/// The fields of the file, and its context as one more.
pub(super) fn parse_file(text: &str) -> Option<Value> {
    let mut file = parse_yaml(text)?;
    let prefix = format!("# {CONTEXT}: ");
    if let Some(context) = text.lines().find_map(|line| line.strip_prefix(&prefix)) {
        file.as_object_mut()?.insert(CONTEXT.to_owned(), context.into());
    }
    Some(file)
}

pub(super) fn rate_context(edit: &SettingEdit<'_>) -> Option<RiskRating> {
    if edit.path != [CONTEXT] {
        return None;
    }
    Some(if edit.is_added() {
        RiskRating::new(
            Risk::Metadata,
            "this comment names the context into which the region is applied",
        )
    } else {
        RiskRating::unrated(
            "the region gets another kubectl context; if that is another cluster, the apply starts there without the \
             region's data, and a recovery acts on that cluster",
        )
    })
}
