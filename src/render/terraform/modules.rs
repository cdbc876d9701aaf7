//! The calls of the team's own modules, in the root module of every region.

use super::Roots;
use crate::blueprint::modules::{self, InputSegment, PlaceholderValue};
use crate::blueprint::raw::RegionRole;
use crate::blueprint::{Blueprint, Region, storage};
use crate::path;
use crate::render::hcl::{Expr, HclBlock};

const TITLE: &str = "The calls of your own modules.";

pub(super) fn add_module_calls(blueprint: &Blueprint, roots: &mut Roots) {
    let reserves = storage::reserve_regions(&blueprint.spec);
    for region in blueprint.regions.iter().chain(&reserves) {
        for (name, module) in &blueprint.spec.platform.modules {
            let root = roots.root_mut(&region.name);
            let mut blocks = Vec::new();
            let mut call = HclBlock::labelled("module", &[name.as_str()]).set("source", &module.source);
            call = call.set_optional("version", module.version.as_ref());
            if region.spec.role == RegionRole::Reserve {
                let description = "Whether to build this reserve region. Once it is true, false destroys the region.";
                blocks.push(HclBlock::variable("build_region", "bool", description).set("default", false));
                call = call.set("count", Expr::code("var.build_region ? 1 : 0"));
                root.add_note("This region is in reserve, so the modules create nothing until you set `build_region`.");
            } else {
                call = call
                    .comment_next("A reserve region has 0 here, and its addresses must stay when it is built.")
                    .set("count", 1);
            }
            for (input, value) in &module.inputs {
                call = call.set(input, input_expr(blueprint, region, &value.0, &mut blocks));
            }
            blocks.push(call);
            root.add_blocks("modules", TITLE, &path!["platform", "modules", name], blocks);
            root.stores_secret("any secret that your own modules store");
            root.add_note(format!(
                "Your modules use the default providers, so set their region to `{}` in your own file. Each call has \
                 a `count`: refer to it as `module.NAME[0]`.",
                region.aws_region()
            ));
        }
    }
}

/// The value of an input. The variables that it needs are added to `blocks`.
fn input_expr(blueprint: &Blueprint, region: &Region, written: &str, blocks: &mut Vec<HclBlock>) -> Expr {
    // `007` must stay a text, because a number would lose its zeros.
    if matches!(written, "true" | "false") || written.parse::<u32>().is_ok_and(|number| number.to_string() == written) {
        return Expr::code(written);
    }
    let pieces = modules::split_placeholders(written);
    let is_alone = pieces.len() == 1;
    let mut part = |piece: InputSegment<'_>| match piece {
        InputSegment::Text(text) => Expr::from(text),
        InputSegment::Output(module, output) => Expr::code(format!("module.{module}[0].{output}")),
        InputSegment::Variable(name) => {
            let variable = HclBlock::variable(name, "any", "A value for your modules in this region.");
            blocks.push(variable.clone());
            variable.reference()
        }
        InputSegment::Value(name) => match modules::placeholder_value(&blueprint.spec, region, name) {
            Ok(PlaceholderValue::Text(text)) => text.into(),
            Ok(PlaceholderValue::Number(number)) if is_alone => number.into(),
            Ok(PlaceholderValue::Number(number)) => number.to_string().into(),
            Ok(PlaceholderValue::List(items)) => Expr::list(items),
            // `resolve` has refused this.
            Err(_) => Expr::code("null"),
        },
    };
    let mut parts: Vec<Expr> = pieces.into_iter().map(&mut part).collect();
    if is_alone { parts.remove(0) } else { Expr::Joined(parts) }
}
