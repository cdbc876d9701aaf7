//! Flux fails on a variable that it has no value for, or replaces the variable with nothing.
//!
//! # What it finds
//! A Flux Kustomization with `postBuild` applies an object that has `${NAME}` without a default, and none of its
//! variables has that name. The rule skips objects for which substitution is disabled.
//!
//! The finding is an error if the repository shows all variables: each ConfigMap and Secret of `substituteFrom` is in
//! the files. The keys of a Secret that SOPS has encrypted count. A Kustomization that the built-in engine cannot apply
//! in full is checked only with `--build --entry`. Variables inside a Secret are not checked.
//!
//! Otherwise the rule only warns about a container's `command` or `args`, and only if the container's `env` or the
//! script itself sets `NAME`.
//!
//! # Why it matters
//! Flux substitutes every `${NAME}` before it applies an object. From kustomize-controller 1.9 on, an undefined
//! variable fails the whole Kustomization, so no further change reaches its objects. Before that version, or without
//! the feature gate `StrictPostBuildSubstitutions`, the variable becomes empty. A script then runs without the value,
//! so a backup or a check may never succeed.
//!
//! # Example
//! ```yaml
//! command: [sh, -c, 'day=$(date +%F); pg_dump --file "/backup/${day}.sql"']   # Flux has no variable `day`
//! ```
//!
//! # Fix
//! Define the variable in `postBuild`, or give it a default as in `${NAME:=value}`. If the variable is meant for a
//! shell or a dashboard, use `$NAME` or `$${NAME}`. If the object needs no variable of Flux, add the annotation
//! `kustomize.toolkit.fluxcd.io/substitute: disabled` instead.
//!
//! # Source
//! F-K8-29: Flux, Kustomization, Post build variable substitution.

use std::cell::LazyCell;
use std::collections::BTreeSet;

use super::objects::{Object, list_at, objects_of_kind};
use super::workloads::container_label;
use crate::document::{Node, Span};
use crate::kubernetes::deployers::{SUBSTITUTION_SWITCH, is_exempt_from_substitution};
use crate::kubernetes::tree::ObjectTree;
use crate::rules::prelude::*;
use crate::scan::build_membership::build_directory;
use crate::scan::kustomize::{Kustomize, is_path_pattern};

pub(crate) static RULE: Rule = Rule {
    id: "K8134",
    name: "flux-empties-a-shell-variable",
    group: Group::Kubernetes,
    level: Level::Warning,
    security: false,
    fields: &[],
    check: Check::Files(find_emptied_variables),
};

const CONSEQUENCE: &str = "An undefined variable fails the whole Kustomization from kustomize-controller 1.9 on, and \
    is empty in earlier versions (F-K8-29)";

/// The error for a variable that is certainly undefined. Only a reader of the whole repository can know that.
pub(crate) fn report_undefined_variable(name: &str, at: Span) -> Diagnostic {
    let title = format!("Flux has no value for the variable `{name}`");
    RULE.finding_as(Level::Error, Place::Span(at), title)
        .because(format!("no source of `postBuild` defines it. {CONSEQUENCE}"))
        .fix(format!(
            "define it in `postBuild`, or give it a default as in `${{{name}:=value}}`. If it is not meant for Flux, \
             escape it as `$${{{name}}}`, or annotate the object with `{SUBSTITUTION_SWITCH}: disabled`"
        ))
}

fn find_emptied_variables(files: &View<'_>, findings: &mut Vec<Diagnostic>) {
    let deployers = LazyCell::new(|| substituted_files(files));
    for pods in files.cluster().all_pods() {
        let file = pods.object.node.span.file;
        // In the output of a build, an escaped `$${NAME}` has already become `${NAME}`.
        if is_exempt_from_substitution(pods.object.node) || build_directory(files, file).is_some() {
            continue;
        }
        for container in pods.all_containers() {
            let emptied = own_variables(container).into_iter().find_map(|(script, name)| {
                let (deployer, _) = deployers.iter().find(|(_, applied)| applied.contains(&file))?;
                (!defines_variable(files, *deployer, name)).then_some((script, name, deployer))
            });
            let Some((script, name, deployer)) = emptied else {
                continue;
            };

            let title = format!(
                "Flux substitutes a variable in the script of `{}`",
                container_label(pods.object, container)
            );
            findings.push(
                RULE.finding(Place::Span(script.span), title)
                    .label(format!("`${{{name}}}` is meant for the shell"))
                    .also(deployer.place(), "its `postBuild` substitutes variables")
                    .because(format!(
                        "the files define `{name}` only for the container. {CONSEQUENCE}"
                    ))
                    .fix(format!(
                        "escape each variable of the shell as in `$${{{name}}}`, or annotate the object with \
                         `{SUBSTITUTION_SWITCH}: disabled`"
                    )),
            );
        }
    }
}

/// Each unescaped `${NAME}` that the container sets itself, with the script that uses it.
fn own_variables(container: &Node) -> Vec<(&Node, &str)> {
    let mut found = Vec::new();
    for script in list_at(container, &["command"]).chain(list_at(container, &["args"])) {
        let text = script.text("");
        for line in text.lines().filter(|line| !line.trim_start().starts_with('#')) {
            let starts = line.match_indices("${").filter(|(at, _)| !line[..*at].ends_with('$'));
            let names = starts.filter_map(|(at, _)| Some(line[at + 2..].split_once('}')?.0));
            found.extend(
                names
                    .filter(|name| sets_variable(container, text, name))
                    .map(|name| (script, name)),
            );
        }
    }
    found
}

fn sets_variable(container: &Node, script: &str, name: &str) -> bool {
    let declared = list_at(container, &["env"]).filter(|variable| variable.text("name") == name);
    let assigned = script
        .split([' ', '\t', '\n', ';'])
        .filter_map(|word| word.strip_prefix(name)?.strip_prefix('='));
    let first = declared.map(|variable| variable.text("value")).chain(assigned).next();
    // `NAME=${NAME}` passes on a variable of Flux.
    first.is_some_and(|value| !value.contains(&format!("${{{name}")))
}

/// The Flux Kustomizations that have variables, each with the files in which it substitutes them.
fn substituted_files(files: &FileSet) -> Vec<(Object<'_>, BTreeSet<u32>)> {
    let kustomize = Kustomize::from_files(files);
    // A patch or `commonAnnotations` may disable the substitution.
    let (disabling, others): (Vec<_>, Vec<_>) = objects_of_kind(files, "Kustomization")
        .partition(|list| files.span_text(list.node.span).contains(SUBSTITUTION_SWITCH));
    let exempt: BTreeSet<u32> = disabling
        .into_iter()
        .flat_map(|list| kustomize.included_files(list))
        .collect();

    let mut substituted = Vec::new();
    for deployer in others {
        let spec = deployer.node.child("spec");
        let has_variables = spec.at("postBuild.substitute").entries().next().is_some()
            || !spec.at("postBuild.substituteFrom").items().is_empty();
        // A path without any name may be the root of another repository.
        let path = spec.text("path");
        if has_variables
            && path
                .split('/')
                .any(|part| !matches!(part, "" | ".") && !is_path_pattern(part))
        {
            substituted.push((deployer, &kustomize.applied_files(path, true) - &exempt));
        }
    }
    substituted
}

fn defines_variable(files: &FileSet, deployer: Object<'_>, name: &str) -> bool {
    let post_build = deployer.node.at("spec.postBuild");
    let sources = objects_of_kind(files, "ConfigMap")
        .chain(objects_of_kind(files, "Secret"))
        .filter(|source| list_at(post_build, &["substituteFrom"]).any(|own| own.text("name") == source.name()));
    sources
        .flat_map(|source| [source.node.child("data"), source.node.child("stringData")])
        .chain([post_build.child("substitute")])
        .any(|variables| variables.get(name).is_some())
}
