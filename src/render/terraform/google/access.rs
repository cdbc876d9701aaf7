//! Service accounts and their rights. A right to a bucket is granted on the project, with a condition: the root module
//! then never reads a bucket that may lie in a lost region.

use super::ProjectScope;
use crate::blueprint::google::with_digest;
use crate::render::hcl::{Expr, HclBlock};

/// The id of a service account. Each region has its own, so that no root module waits for another.
fn account_id(name: &str, region: &str) -> String {
    with_digest(&format!("{name}-{region}"), 30)
}

pub(crate) fn service_account(scope: ProjectScope<'_>, label: &str, name: &str, region: &str) -> HclBlock {
    scope
        .resource("google_service_account", label)
        .set("account_id", account_id(name, region))
        .set("display_name", format!("{name} in {region}"))
}

/// A role with exactly these permissions.
pub(crate) fn custom_role(scope: ProjectScope<'_>, label: &str, name: &str, permissions: &[&str]) -> HclBlock {
    scope
        .resource("google_project_iam_custom_role", label)
        .set("role_id", with_digest(name, 64).replace('-', "_"))
        .set("title", name)
        .set("permissions", Expr::list(permissions.iter().copied()))
}

pub(crate) fn grant_role(scope: ProjectScope<'_>, label: &str, role: Expr, member: Expr) -> HclBlock {
    scope
        .resource("google_project_iam_member", label)
        .set("role", role)
        .set("member", member)
}

/// The condition that limits a grant to a bucket's objects below a directory.
pub(crate) fn prefix_condition(bucket: &str, directory: &str) -> HclBlock {
    let name = format!("projects/_/buckets/{bucket}");
    HclBlock::new("condition").set("title", bucket).set(
        "expression",
        format!("resource.name == '{name}' || resource.name.startsWith('{name}/objects/{directory}')"),
    )
}
