//! Terraform's resources, and the risk of changing them.
//!
//! Trees, states and plans all become [`TerraformResource`]s, and the tables in `rules/` rate them. So one edit gets
//! one rating from each source.

mod conditions;
mod creation;
mod evaluate;
mod expiry;
mod host_names;
mod paths;
mod rating;
mod resource;
mod roots;
mod rules;
mod trees;

pub(crate) use expiry::BucketHistory;
pub(crate) use rating::{
    TerraformBasis, compare_attributes, rate_creation, rate_deletion, rate_forgetting, rate_replacement,
};
pub(crate) use resource::{TerraformResource, TerraformValue};
pub(crate) use roots::{DeclaredResource, RootModule, read_roots, rendered_roots};
pub(crate) use trees::{compare_roots, is_compared_by_resource};
