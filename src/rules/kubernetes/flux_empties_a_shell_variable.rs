//! Flux replaces a variable of a container's script with nothing.
//!
//! # What it finds
//! A container's `command` or `args` has `${NAME}`, and the container's `env` or the script itself sets `NAME`. A Flux
//! Kustomization with `postBuild` applies the file, and none of its variables in the files has that name. The rule
//! skips objects for which substitution is disabled. It does not see a `postBuild` that a patch adds.
//!
//! # Why it matters
//! Flux substitutes every `${NAME}` before it applies an object, and an undefined variable becomes empty. The script
//! then runs without the value, so a backup or a check may never succeed.
//!
//! # Example
//! ```yaml
//! command: [sh, -c, 'day=$(date +%F); pg_dump --file "/backup/${day}.sql"']   # always writes /backup/.sql
//! ```
//!
//! # Fix
//! Use `$NAME` or `$${NAME}`. If the object needs no variable of Flux, add the annotation
//! `kustomize.toolkit.fluxcd.io/substitute: disabled` instead.
//!
//! # Source
//! F-K8-29: Flux, Kustomization, Post build variable substitution.

use std::cell::LazyCell;
use std::collections::BTreeSet;

use super::objects::{Object, list_at, objects_of_kind};
use super::workloads::container_label;
use crate::document::Node;
use crate::kubernetes::deployers::{SUBSTITUTION_SWITCH, is_exempt_from_substitution};
use crate::kubernetes::tree::ObjectTree;
use crate::rules::prelude::*;
use crate::scan::kustomize::{Kustomize, is_path_pattern};
use crate::scan::places::build_directory;

pub(crate) static RULE: Rule = Rule {
    id: "K8134",
    name: "flux-empties-a-shell-variable",
    group: Group::Kubernetes,
    level: Level::Warning,
    security: false,
    fields: &[],
    check: Check::Files(find_emptied_variables),
};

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
                "Flux empties a variable in the script of `{}`",
                container_label(pods.object, container)
            );
            findings.push(
                RULE.finding(Place::Span(script.span), title)
                    .label(format!("`${{{name}}}` is meant for the shell"))
                    .also(deployer.place(), "its `postBuild` substitutes variables")
                    .because(format!(
                        "Flux replaces an undefined variable with nothing, and the files define `{name}` only for the \
                         container (F-K8-29)"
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
