//! The projects at Supabase and Vercel. Neither root module reads the other, so one provider's outage does not stop
//! both.

mod supabase;
mod vercel;

use super::roots::Roots;
use crate::blueprint::Blueprint;
use crate::blueprint::raw::SecretRef;
use crate::plan::hosted::secret_variable;
use crate::render::hcl::{Expr, HclBlock};

pub(super) fn add_resources(blueprint: &Blueprint, roots: &mut Roots) {
    supabase::add_project(blueprint, roots);
    vercel::add_project(blueprint, roots);
}

/// The input variable for a secret of the blueprint.
fn declare_secret(declare: fn(&str, &str) -> HclBlock, reference: &SecretRef) -> HclBlock {
    let description = format!("The key {} of the secret {}.", reference.key, reference.secret);
    declare(&secret_variable(reference).to_ascii_lowercase(), &description)
}

fn import_block(resource: &HclBlock, id: impl Into<Expr>) -> HclBlock {
    HclBlock::new("import").set("to", resource.reference()).set("id", id)
}

/// Leaves these arguments as the dashboard has them.
fn ignore_changes(arguments: &[&str]) -> HclBlock {
    HclBlock::new("lifecycle").set(
        "ignore_changes",
        Expr::list(arguments.iter().map(|name| Expr::code(*name))),
    )
}
