//! The Argo CD Applications that deploy a file, and whether they leave a workload's replica count alone.

use std::collections::BTreeSet;

use super::FileSet;
use super::build_membership::{build_directory, split_path};
use super::embedded::parse_inline_yaml;
use super::kustomize::{Kustomize, is_path_pattern};
use super::objects::{Object, list_at, objects_of_kind};
use super::placeholders::has_template_marker;
use crate::document::Node;
use crate::kubernetes::tree::ObjectTree;

/// Without this sync option, `ignoreDifferences` only hides the difference, and the next sync still applies the field.
pub(crate) const RESPECT_OPTION: &str = "RespectIgnoreDifferences=true";

/// An Application, or the template of an ApplicationSet.
pub(crate) struct ArgoApplication<'a> {
    spec: &'a Node,
    /// The files that its literal paths lead to.
    named: BTreeSet<u32>,
    /// The files that its patterns may lead to.
    matched: BTreeSet<u32>,
}

impl<'a> ArgoApplication<'a> {
    pub(crate) fn read_all(files: &'a FileSet) -> Vec<Self> {
        let kustomize = Kustomize::from_files(files);
        let objects = files.objects("Application").chain(files.objects("ApplicationSet"));
        objects.map(|object| Self::read(object, &kustomize)).collect()
    }

    fn read(object: &'a Node, kustomize: &Kustomize<'_>) -> Self {
        let spec = application_spec(object);
        let generated: Vec<&str> = list_at(object, &["spec", "generators"])
            .flat_map(|generator| list_at(generator, &["git", "directories"]))
            .filter(|directory| directory.text("exclude") != "true")
            .map(|directory| directory.text("path"))
            .collect();

        let mut named = BTreeSet::new();
        let mut matched = BTreeSet::new();
        for source in application_sources(spec).filter(|source| source.child("path").is_set()) {
            let applied = |path: &str| kustomize.applied_files(path, source.text("directory.recurse") == "true");
            let path = source.text("path");
            if is_path_pattern(path) && !path.contains('/') && !generated.is_empty() {
                matched.extend(generated.iter().copied().flat_map(applied));
            } else if is_path_pattern(path) || path.trim_matches(['.', '/']).is_empty() {
                matched.extend(applied(path));
            } else {
                named.extend(applied(path));
            }
        }
        Self { spec, named, matched }
    }

    /// Whether a workload may come from its remote chart, whose output lies beside the Application.
    fn may_install(&self, files: &FileSet, workload: Object<'_>) -> bool {
        let (directory, _) = split_path(&files.sources[self.spec.span.file as usize].name);
        let is_built = build_directory(files, self.spec.span.file).is_some();
        application_sources(self.spec).any(|source| source.child("chart").is_set())
            && build_directory(files, workload.node.span.file).is_some_and(|own| is_built || own == directory)
            && self.spec.text("destination.namespace") == self.namespace_of(workload)
    }

    fn namespace_of(&self, workload: Object<'a>) -> &'a str {
        let written = workload.node.at("metadata.namespace").string();
        written.unwrap_or(self.spec.text("destination.namespace"))
    }

    fn keeps_replicas(&self, files: &FileSet, workload: Object<'_>) -> bool {
        let mut entries = list_at(self.spec, &["ignoreDifferences"]).filter(|entry| self.selects(entry, workload));
        has_item(self.spec, "syncPolicy.syncOptions", RESPECT_OPTION)
            && (entries.any(ignores_replicas) || is_ignored_everywhere(files, workload))
    }

    /// An entry without `group` means the core API, so it selects no Deployment.
    fn selects(&self, entry: &Node, workload: Object<'_>) -> bool {
        let fits = |key, any, actual| [any, actual].contains(&entry.text(key)) || has_template_marker(entry.text(key));
        fits("group", "*", workload.api_group())
            && fits("kind", "*", workload.kind())
            && fits("name", "", workload.name())
            && fits("namespace", "", self.namespace_of(workload))
    }
}

/// Whether Argo CD keeps the live replica count of a workload, although `file` sets a count.
pub(crate) fn keeps_live_replicas(
    files: &FileSet,
    applications: &[ArgoApplication<'_>],
    workload: Object<'_>,
    file: u32,
) -> bool {
    // Environments may share a base, and one Application that resets the count is enough for the fault.
    for file in [file, workload.node.span.file] {
        let mut owners = applications.iter().filter(|own| own.named.contains(&file)).peekable();
        if owners.peek().is_some() {
            return owners.all(|own| own.keeps_replicas(files, workload));
        }
    }
    applications
        .iter()
        .filter(|own| own.matched.contains(&workload.node.span.file) || own.may_install(files, workload))
        .any(|own| own.keeps_replicas(files, workload))
}

/// The `spec` of an Application, or of the template of an ApplicationSet.
pub(super) fn application_spec(object: &Node) -> &Node {
    object.at("spec.template").get("spec").unwrap_or(object.child("spec"))
}

pub(super) fn application_sources(spec: &Node) -> impl Iterator<Item = &Node> {
    list_at(spec, &["sources"]).chain(spec.get("source"))
}

/// Whether Argo CD's own configuration ignores the count for all Applications.
fn is_ignored_everywhere(files: &FileSet, workload: Object<'_>) -> bool {
    let of_kind = format!("{}_{}", workload.api_group(), workload.kind());
    let keys = ["all", &of_kind].map(|scope| format!("resource.customizations.ignoreDifferences.{scope}"));
    objects_of_kind(files, "ConfigMap")
        .filter(|map| map.name() == "argocd-cm")
        .flat_map(|map| keys.iter().filter_map(move |key| map.node.child("data").get(key)))
        .flat_map(|text| parse_inline_yaml(&files.sources, text))
        .any(|entry| ignores_replicas(&entry))
}

fn ignores_replicas(entry: &Node) -> bool {
    has_item(entry, "jsonPointers", "/spec/replicas")
        || has_item(entry, "jqPathExpressions", ".spec.replicas")
        || has_item(entry, "managedFieldsManagers", "kube-controller-manager")
}

fn has_item(node: &Node, path: &str, wanted: &str) -> bool {
    node.at(path).items().iter().any(|item| item.text("").trim() == wanted)
}
