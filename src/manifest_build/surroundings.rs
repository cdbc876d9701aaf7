//! What the other files of a repository say about the deployers of an entry that is only a part of a cluster.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use crate::document::Node;
use crate::document::url::repository_address;
use crate::kubernetes::tree::ObjectTree;

pub(crate) struct EntrySurroundings {
    /// Whether some deployer or source names a git remote of the checkout. Any other URL is then another repository.
    pub(super) names_remote: bool,
    /// The ConfigMaps and Flux's sources, by kind and name.
    objects: BTreeMap<[String; 2], Vec<Arc<Node>>>,
}

impl EntrySurroundings {
    pub(super) fn new<'a>(all: impl Iterator<Item = &'a Arc<Node>>, remotes: &BTreeSet<String>) -> Self {
        let mut names_remote = false;
        let mut objects: BTreeMap<_, Vec<_>> = BTreeMap::new();
        for object in all {
            let kind = object.text("kind");
            if matches!(
                kind,
                "ConfigMap" | "GitRepository" | "HelmChart" | "HelmRepository" | "OCIRepository"
            ) {
                let key = [kind, object.text("metadata.name")].map(str::to_owned);
                objects.entry(key).or_default().push(Arc::clone(object));
            }
            let url = object
                .at("spec.url")
                .string()
                .or(object.at("spec.source.repoURL").string());
            names_remote |= url.is_some_and(|url| remotes.contains(&repository_address(url)));
        }
        Self { names_remote, objects }
    }

    /// `None` if several files define the object, because they may belong to different clusters.
    pub(super) fn find_only(&self, kind: &str, name: &str) -> Option<&Node> {
        match &self.objects.get(&[kind, name].map(str::to_owned))?[..] {
            [only] => Some(only),
            [] | [_, _, ..] => None,
        }
    }
}
