//! Recognises the plugins of Argo CD that only run Kustomize, which is a usual way to enable `helmCharts`.
//!
//! No plugin ever runs. Its definition is read from the raw files, because it often deploys Argo CD itself.

use std::collections::BTreeMap;
use std::path::Path;

use super::listing::{WalkStep, has_extension, is_hidden, walk};
use super::nodes::given_texts;
use super::repository::BuildRepository;
use crate::document::{Node, Source, Span};
use crate::env::paths;
use crate::kubernetes::tree::ObjectTree;
use crate::scan::parse_inline_yaml;

const PLUGIN_KIND: &str = "ConfigManagementPlugin";

/// The options of `kustomize build` whose effect hagen's own build has too.
const KNOWN_OPTIONS: [&str; 4] = [".", "--enable-helm", "--load-restrictor", "LoadRestrictionsNone"];

/// The place of each plugin by its name; `None` if any of its definitions does more than run Kustomize.
type PluginPlaces = BTreeMap<String, Option<Span>>;

/// The definition of a plugin, if the repository shows that it only runs Kustomize.
pub(super) fn find_kustomize_plugin(repository: &mut BuildRepository, name: &str) -> Option<Span> {
    if repository.plugins.is_none() {
        repository.plugins = Some(read_plugins(repository));
    }
    *repository.plugins.as_ref()?.get(name)?
}

fn read_plugins(repository: &mut BuildRepository) -> PluginPlaces {
    let files = walk(repository, &repository.top, Span::default(), |path| {
        choose_file(repository, path)
    });
    let mut plugins = PluginPlaces::new();
    for path in files.unwrap_or_default() {
        let file = repository.source_index(&path);
        if repository.sources[file as usize].text.contains("generate:") {
            for document in repository.documents(file) {
                add_definitions(&document, &repository.sources, &mut plugins);
            }
        }
    }
    plugins
}

fn choose_file(repository: &BuildRepository, path: &Path) -> WalkStep {
    if is_hidden(path) || path.is_symlink() {
        WalkStep::Skip
    } else if !repository.is_file(path) {
        WalkStep::Enter
    } else if has_extension(path, &["yaml", "yml"]) && paths::relative_to(&repository.top, path).contains("argo") {
        WalkStep::List
    } else {
        WalkStep::Skip
    }
}

/// A plugin is defined in the values of Argo CD's chart, in a file of its own, or in such a file inside a ConfigMap.
fn add_definitions(node: &Node, sources: &[Source], plugins: &mut PluginPlaces) {
    let own = (node.text("kind") == PLUGIN_KIND).then(|| (node.text("metadata.name"), node.child("spec")));
    for (name, spec) in node.at("cmp.plugins").entries().chain(own) {
        let place = plugins.entry(name.to_owned()).or_insert(Some(spec.span));
        place.take_if(|_| !runs_only_kustomize(spec));
    }
    for (_, value) in node.entries() {
        add_definitions(value, sources, plugins);
    }
    if node.text("").contains(PLUGIN_KIND) {
        for document in parse_inline_yaml(sources, node)
            .iter()
            .filter(|document| document.map().is_some())
        {
            add_definitions(document, sources, plugins);
        }
    }
}

fn runs_only_kustomize(spec: &Node) -> bool {
    let command = given_texts(spec, "generate.command").chain(given_texts(spec, "generate.args"));
    let words: Vec<&str> = command
        .flat_map(str::split_whitespace)
        .flat_map(|word| word.split('='))
        .collect();
    match &words[..] {
        [
            "sh" | "bash" | "/bin/sh" | "/bin/bash",
            "-c",
            "kustomize",
            "build",
            options @ ..,
        ]
        | ["kustomize", "build", options @ ..] => {
            !spec.child("init").is_set() && options.iter().all(|option| KNOWN_OPTIONS.contains(option))
        }
        _ => false,
    }
}
