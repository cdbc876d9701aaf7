//! Follows Flux Kustomizations, Applications and ApplicationSets to the files that they apply.

use std::collections::{BTreeMap, BTreeSet};
use std::rc::Rc;

use super::files::{
    ManifestFile, SideFiles, ancestors, below, has_extension, is_hidden, is_yaml_or_json, join, parent,
};
use super::model::{IncludedObject, ManifestId, RootContents, UnevaluatedReason};
use super::overlays::RootReader;
use super::transformers::{add_pairs, set_namespace};
use crate::build::application_set::generate_applications;
use crate::build::argo::{compile_glob, list_sources, read_glob, read_kustomize_edit};
use crate::build::deployer::FoundDeployer;
use crate::build::flux::read_kustomization_edit;
use crate::build::nodes::{given_text, is_true};
use crate::build::roots::{read_remotes, repository_address};
use crate::build::substitution::substitute_known;
use crate::cli::Failure;
use crate::document::Node;
use crate::kubernetes::deployers::DeployerType;
use crate::kubernetes::tree::ObjectTree;

/// The objects of a side that deployers refer to, wherever they are written.
pub(super) struct DeployerReferences {
    /// The git remotes that some deployer or source names. If there is one, any other URL is another repository.
    own_addresses: BTreeSet<String>,
    /// ConfigMaps and Flux's sources, by kind and name.
    objects: BTreeMap<(String, String), Vec<Rc<Node>>>,
}

impl DeployerReferences {
    pub(super) fn new(files: &SideFiles<'_>, manifests: &[Rc<ManifestFile>]) -> Self {
        let mut addresses = BTreeSet::new();
        let mut objects: BTreeMap<_, Vec<_>> = BTreeMap::new();
        for object in manifests.iter().flat_map(|file| file.objects()) {
            let kind = object.text("kind");
            if matches!(kind, "ConfigMap" | "GitRepository") {
                let key = (kind.to_owned(), object.text("metadata.name").to_owned());
                objects.entry(key).or_default().push(Rc::clone(object));
            }
            let urls = ["spec.url", "spec.source.repoURL"]
                .into_iter()
                .filter_map(|path| given_text(object, path));
            addresses.extend(urls.map(repository_address));
        }
        Self {
            own_addresses: &read_remotes(files.repository.top) & &addresses,
            objects,
        }
    }

    fn find_only(&self, reference: &Node) -> Option<&Rc<Node>> {
        let key = (reference.text("kind").to_owned(), reference.text("name").to_owned());
        self.objects.get(&key).filter(|found| found.len() == 1)?.first()
    }

    /// `None` if the files do not show whether the URL is this repository.
    fn is_own(&self, url: &str) -> Option<bool> {
        let is_known = !self.own_addresses.is_empty() && !url.is_empty() && !url.contains('{');
        is_known.then(|| self.own_addresses.contains(&repository_address(url)))
    }
}

pub(super) fn read_root<'a>(
    files: &'a SideFiles<'a>,
    references: &'a DeployerReferences,
    root: &str,
) -> Result<RootContents, Failure> {
    let mut walk = DeployerWalk {
        reader: RootReader::new(files, root),
        references,
        config_maps: BTreeMap::new(),
    };
    let mut objects = Vec::new();
    walk.reader.include(root, Node::null(), &mut objects)?;
    walk.add_objects(objects);

    // A deployer may apply its own file.
    let mut followed = BTreeSet::new();
    let mut index = 0;
    while let Some(object) = walk.reader.contents.objects.get(index) {
        if DeployerType::of(&*object.node).is_some()
            && followed.insert((ManifestId::of(&*object.node), object.cluster.clone()))
        {
            walk.follow(index)?;
        }
        index += 1;
    }
    Ok(walk.reader.contents)
}

struct DeployerWalk<'a> {
    reader: RootReader<'a>,
    references: &'a DeployerReferences,
    /// The ConfigMaps that the root has deployed so far, by namespace and name.
    config_maps: BTreeMap<[String; 2], Rc<Node>>,
}

impl DeployerWalk<'_> {
    fn add_objects(&mut self, objects: Vec<IncludedObject>) {
        for object in objects.iter().filter(|object| object.node.text("kind") == "ConfigMap") {
            let id = ManifestId::of(&*object.node);
            self.config_maps
                .insert([id.namespace, id.name], Rc::clone(&object.node));
        }
        self.reader.contents.objects.extend(objects);
    }

    fn follow(&mut self, index: usize) -> Result<(), Failure> {
        let included = self.reader.contents.objects[index].clone();
        let Some(deployer) = FoundDeployer::new((*included.node).clone(), included.cluster, 0) else {
            return Ok(());
        };
        let first_part = self.reader.contents.unevaluated.len();
        let first_kustomization = self.reader.contents.kustomizations.len();
        self.reader.unread_sources = 0;

        let mut objects = match deployer.kind {
            DeployerType::Kustomization => self.read_flux(&deployer.object)?,
            DeployerType::Application => self.read_application(&deployer.object)?,
            DeployerType::ApplicationSet => self.generate(&deployer.object),
            DeployerType::ResourceSet => self.skip_source(UnevaluatedReason::Generator, deployer.spec()),
            DeployerType::HelmRelease => return Ok(()),
        };
        let cluster = deployer.target_cluster();
        if cluster != deployer.cluster {
            for path in ["destination.server", "destination.name", "kubeConfig"] {
                self.reader
                    .skip_field(UnevaluatedReason::Destination, deployer.spec().at(path));
            }
        }

        let contents = &mut self.reader.contents;
        if self.reader.unread_sources > 0 {
            contents.opaque.insert(ManifestId::of(&deployer.object));
        }
        for part in &mut contents.unevaluated[first_part..] {
            part.changed_file = part.changed_file.take().or_else(|| included.changed_file.clone());
        }
        for applied in &mut contents.kustomizations[first_kustomization..] {
            applied.deployer = Some(index);
            applied.cluster.clone_from(&cluster);
            applied.namespace = applied
                .namespace
                .take()
                .or(deployer.target_namespace().map(str::to_owned));
        }
        for object in &mut objects {
            object.deployer = Some(index);
            object.cluster.clone_from(&cluster);
            object.changed_file = object.changed_file.take().or_else(|| included.changed_file.clone());
        }
        self.add_objects(objects);
        Ok(())
    }

    /// Records a source whose objects are unknown, and returns none.
    fn skip_source(&mut self, reason: UnevaluatedReason, source: &Node) -> Vec<IncludedObject> {
        self.reader.skip_field(reason, source);
        self.reader.unread_sources += 1;
        Vec::new()
    }

    /// Resolves the `path` of a source. An artifact may start at any directory above the deployer's file.
    fn find_directory(&mut self, source: &Node, is_own: Option<bool>) -> Option<String> {
        let files = self.reader.files;
        let written = source.text("path");
        // The top exists in every repository, so it is no evidence for this one.
        if !is_own.unwrap_or(!join("", written).is_empty()) {
            self.skip_source(UnevaluatedReason::Remote, source);
            return None;
        }

        let file = files.repository.path_of(source.span);
        let mut starts: Vec<&str> = ancestors(parent(&file)).collect();
        starts.reverse();
        let found = starts.into_iter().find_map(|start| files.resolve(start, written));
        if found.is_none() && written.contains(['$', '{']) {
            self.skip_source(UnevaluatedReason::Generator, source);
        } else if found.is_none() {
            self.reader.skip_field(UnevaluatedReason::Missing, source);
        }
        found.filter(|directory| !files.repository.is_excluded(directory))
    }

    fn include_all(&mut self, paths: BTreeSet<String>) -> Result<Vec<IncludedObject>, Failure> {
        let files = self.reader.files;
        let mut objects = Vec::new();
        for path in paths.into_iter().filter(|path| !files.repository.is_excluded(path)) {
            let mut included = Vec::new();
            if let Some(target) = files.resolve("", &path) {
                self.reader.include(&target, Node::null(), &mut included)?;
            }
            self.reader.contents.reached.insert(path);
            objects.extend(included);
        }
        Ok(objects)
    }

    fn read_flux(&mut self, deployer: &Node) -> Result<Vec<IncludedObject>, Failure> {
        let files = self.reader.files;
        let spec = deployer.child("spec");
        let is_own = if spec.text("sourceRef.name") == "flux-system" {
            Some(true)
        } else {
            let source = self.references.find_only(spec.child("sourceRef"));
            source.and_then(|source| self.references.is_own(source.text("spec.url")))
        };
        let mut objects = Vec::new();
        let Some(directory) = self.find_directory(spec, is_own) else {
            return Ok(objects);
        };

        let edit = read_kustomization_edit(spec);
        if let Some(file) = files.find_kustomization(&directory) {
            self.reader.include(&file, &edit, &mut objects)?;
        } else {
            objects = self.include_all(list_flux_resources(files, &directory))?;
            self.reader.apply_fields(&directory, &edit, &mut objects)?;
        }

        for object in &mut objects {
            add_pairs(object, "metadata.labels", spec.at("commonMetadata.labels"));
            add_pairs(object, "metadata.annotations", spec.at("commonMetadata.annotations"));
        }
        if spec.child("postBuild").is_set() {
            let nodes = objects.iter_mut().map(|object| &mut object.node);
            if substitute_known(nodes, &self.read_variables(deployer)).is_none() {
                self.reader.skip_field(UnevaluatedReason::Field("postBuild"), spec);
            }
        }
        Ok(objects)
    }

    /// No Secret is read, so that none can appear in the output.
    fn read_variables<'v>(&'v self, deployer: &'v Node) -> BTreeMap<&'v str, &'v Node> {
        let mut variables = BTreeMap::new();
        let references = deployer.at("spec.postBuild.substituteFrom").items().iter();
        for reference in references.filter(|reference| reference.text("kind") == "ConfigMap") {
            let key = [deployer.text("metadata.namespace"), reference.text("name")].map(str::to_owned);
            if let Some(map) = self.config_maps.get(&key).or(self.references.find_only(reference)) {
                variables.extend(map.child("data").entries());
            }
        }
        variables.extend(deployer.at("spec.postBuild.substitute").entries());
        variables
    }

    fn read_application(&mut self, deployer: &Node) -> Result<Vec<IncludedObject>, Failure> {
        let mut objects = Vec::new();
        for source in list_sources(deployer.child("spec")) {
            if given_text(source, "chart").is_some() {
                self.reader.unread_sources += 1;
            } else if given_text(source, "path").is_some()
                && let Some(directory) = self.find_directory(source, self.references.is_own(source.text("repoURL")))
            {
                objects.extend(self.read_argo_source(source, &directory)?);
            }
        }
        for object in &mut objects {
            if object.node.text("metadata.namespace").is_empty() && object.node.text("kind") != "Namespace" {
                set_namespace(object, deployer.at("spec.destination.namespace"));
            }
        }
        Ok(objects)
    }

    fn read_argo_source(&mut self, source: &Node, directory: &str) -> Result<Vec<IncludedObject>, Failure> {
        let files = self.reader.files;
        self.reader
            .skip_field(UnevaluatedReason::Program, source.child("plugin"));
        if let Some(file) = files.find_kustomization(directory) {
            let mut objects = Vec::new();
            let edit = read_kustomize_edit(source.child("kustomize"), source.span);
            self.reader.include(&file, &edit, &mut objects)?;
            return Ok(objects);
        }
        if files.is_chart(directory) {
            self.reader.unread_sources += 1;
            self.reader
                .skip_file(UnevaluatedReason::Chart, &join(directory, "Chart.yaml"));
            return Ok(Vec::new());
        }

        let [Ok(include), Ok(exclude)] =
            ["directory.include", "directory.exclude"].map(|path| read_glob(source.at(path)))
        else {
            return Ok(self.skip_source(UnevaluatedReason::Field("directory"), source));
        };
        let recurses = is_true(source, "directory.recurse");
        let mut paths = BTreeSet::new();
        for path in files.list(directory) {
            let rest = below(directory, path);
            if rest.contains('/') && !recurses
                || !include.is_empty() && !include.is_match(rest)
                || exclude.is_match(rest)
            {
                continue;
            }
            if is_yaml_or_json(path) && !is_hidden(rest) {
                paths.insert(path.to_owned());
            } else if has_extension(path, &["jsonnet"]) {
                self.skip_source(UnevaluatedReason::Program, source);
            }
        }
        self.include_all(paths)
    }

    fn generate(&mut self, set: &Node) -> Vec<IncludedObject> {
        self.reader
            .skip_field(UnevaluatedReason::Program, set.at("spec.templatePatch"));
        let mut objects = Vec::new();
        for generator in set.at("spec.generators").items() {
            let directories = self.match_directories(generator.child("git"));
            let applications = directories.and_then(|directories| generate_applications(set, generator, &directories));
            let Some(applications) = applications else {
                self.skip_source(UnevaluatedReason::Generator, set.child("spec"));
                continue;
            };
            objects.extend(
                applications
                    .into_iter()
                    .map(|node| IncludedObject::new(Rc::new(node), None)),
            );
        }
        objects
    }

    /// The directories that a git generator selects; `None` if they are unknown.
    fn match_directories(&mut self, git: &Node) -> Option<BTreeSet<String>> {
        if self.references.is_own(git.text("repoURL")) == Some(false) {
            return None;
        }
        let mut included = BTreeSet::new();
        let mut excluded = BTreeSet::new();
        for item in git.child("directories").items() {
            let parts: Vec<&str> = item.text("path").split('/').collect();
            let globs = parts.iter().map(|part| compile_glob(part, item.span).ok());
            let globs: Vec<_> = globs.collect::<Option<_>>()?;
            let fixed = parts
                .iter()
                .take_while(|part| !part.contains(['*', '?', '[', '{']))
                .count();

            let found = if is_true(item, "exclude") {
                &mut excluded
            } else {
                &mut included
            };
            for file in self.reader.files.list(&parts[..fixed].join("/")) {
                let steps: Vec<&str> = parent(file).split_terminator('/').take(globs.len()).collect();
                if steps.len() == globs.len()
                    && globs
                        .iter()
                        .zip(&steps)
                        .all(|(glob, step)| glob.is_match(step) && !is_hidden(step))
                {
                    found.insert(steps.join("/"));
                }
            }
        }
        let selected = &included - &excluded;
        self.reader.contents.excluded.extend(excluded);
        Some(selected)
    }
}

/// The resources of the Kustomization that Flux generates: YAML files, and the topmost Kustomizations.
fn list_flux_resources(files: &SideFiles<'_>, directory: &str) -> BTreeSet<String> {
    let mut resources = BTreeSet::new();
    for path in files
        .list(directory)
        .filter(|path| !is_hidden(below(directory, path)) && !files.is_chart_part(path))
    {
        let between = ancestors(parent(path)).take_while(|above| *above != directory);
        let topmost = between.filter_map(|above| files.find_kustomization(above)).last();
        resources.extend(topmost.or_else(|| has_extension(path, &["yaml", "yml"]).then(|| path.to_owned())));
    }
    resources
}
