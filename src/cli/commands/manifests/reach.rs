//! Says what an edit that was not compared can reach. `diff::handwritten` then looks for data there.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use std::rc::Rc;

use globset::{Glob, GlobMatcher};
use serde_json::Value;

use super::entries::DeployedSide;
use super::files::{ChangedFiles, file_name, stem};
use super::objects::PlacedManifest;
use crate::diff::handwritten::sides::{ChartTexts, EditScope, EditTarget};
use crate::knowledge::engines::lists_word;
use crate::knowledge::keys::has_word;
use crate::kubernetes::id::ObjectId;
use crate::kubernetes::tree::ObjectTree;
use crate::manifest_build::listing::{has_extension, is_chart, is_chart_part, is_yaml_or_json};
use crate::manifest_build::repository::directory_of;
use crate::scan::is_template_name;
use crate::state::running::unread::UnreadPart;

/// The files of a chart that change nothing by themselves. The versions of its dependencies are in Chart.yaml too.
const INERT_CHART_FILES: &str = "Chart.lock requirements.lock values.schema.json";
/// How the names of the configuration files of datastores and backup tools begin.
const STORE_CONFIGS: [&str; 7] = [
    "my.cnf",
    "patroni.y",
    "pgbackrest.conf",
    "postgresql.conf",
    "redis.conf",
    "sentinel.conf",
    "valkey.conf",
];

/// The lines of an edit that matter, and what they can have an effect on.
pub(super) type EditReach = (EditScope, EditTarget);

pub(super) fn select_ids<'a>(objects: impl IntoIterator<Item = &'a PlacedManifest>) -> EditTarget {
    EditTarget::Objects(objects.into_iter().map(|placed| placed.id.clone()).collect())
}

/// The directories that the paths and patterns of an ApplicationSet have in common with all that they match.
pub(super) fn list_fixed_directories(top: &Path, settings: &Value) -> Vec<PathBuf> {
    let mut directories = Vec::new();
    for (key, value) in settings.entries() {
        if let Some(pattern) = value.as_str().filter(|_| has_word(key, "path dir directory")) {
            let parts = pattern.split('/').filter(|part| !matches!(*part, "" | "."));
            let fixed = PathBuf::from_iter(parts.take_while(|part| !part.contains(['*', '?', '[', '{'])));
            // A pattern such as `*/app` may match anywhere, but a parameter has its value elsewhere.
            let is_known = fixed != Path::new("") || !pattern.contains('{');
            directories.extend(is_known.then(|| top.join(fixed)));
        }
        for inner in value.items().iter().chain([value]) {
            directories.extend(list_fixed_directories(top, inner));
        }
    }
    directories
}

/// The patterns of the files from which ApplicationSets take their parameters.
fn list_parameter_patterns(settings: &Value) -> Vec<GlobMatcher> {
    let files = settings.at("git.files").items().iter();
    let globs = files.filter_map(|file| Glob::new(file.text("path")).ok());
    let mut patterns = Vec::from_iter(globs.map(|glob| glob.compile_matcher()));
    for inner in settings.entries().map(|(_, value)| value).chain(settings.items()) {
        patterns.extend(list_parameter_patterns(inner));
    }
    patterns
}

/// Finds the reach of the files that give no objects, or not all of their objects.
pub(super) struct FileReach<'a> {
    files: &'a ChangedFiles<'a>,
    sides: [&'a DeployedSide; 2],
    /// The file and the id of each object before the change.
    objects: Vec<(PathBuf, ObjectId)>,
    parameter_patterns: Vec<GlobMatcher>,
    /// By directory.
    charts: BTreeMap<PathBuf, Rc<ChartTexts>>,
}

impl<'a> FileReach<'a> {
    pub(super) fn new(files: &'a ChangedFiles<'a>, sides: [&'a DeployedSide; 2], old: &[PlacedManifest]) -> Self {
        let sets = old.iter().filter(|placed| placed.id.kind == "ApplicationSet");
        Self {
            files,
            sides,
            objects: old.iter().map(|it| (it.file.clone(), it.id.clone())).collect(),
            parameter_patterns: sets
                .flat_map(|it| list_parameter_patterns(&it.object.value["spec"]))
                .collect(),
            charts: BTreeMap::new(),
        }
    }

    fn list_below(&self, directory: &Path) -> Vec<ObjectId> {
        let below = self.objects.iter().filter(|(file, _)| file.starts_with(directory));
        below.map(|(_, id)| id.clone()).collect()
    }

    /// The objects whose files lie in these directories.
    pub(super) fn select_below(&self, directories: &[PathBuf]) -> EditTarget {
        EditTarget::Objects(directories.iter().flat_map(|it| self.list_below(it)).collect())
    }

    pub(super) fn find(&mut self, path: &Path) -> Vec<EditReach> {
        let [old, _] = self.sides;
        let name = file_name(path);
        let directory = directory_of(path);
        if name == ".sourceignore" || name.starts_with(".argocd-source") {
            return vec![(EditScope::AllLines, EditTarget::Objects(self.list_below(directory)))];
        }
        // Nothing that exists depends on a new file.
        if !old.repository.is_file(path) {
            return Vec::new();
        }
        let mut above = path.ancestors().take_while(|above| above.starts_with(self.files.top));
        let chart = above.find(|above| is_chart(&old.repository, above));
        let from_top = path.strip_prefix(self.files.top).unwrap_or(path);
        // The parameters of an ApplicationSet may lie in the directory of the chart that they deploy.
        let has_parameters = self.parameter_patterns.iter().any(|it| it.is_match(from_top));
        if let Some(chart) = chart.filter(|_| !has_parameters || name.starts_with("Chart.") || has_word(name, "values"))
        {
            return self.find_in_chart(chart, path);
        }

        let mut targets = Vec::from_iter(self.find_by_content(path));
        if has_parameters {
            let texts = chart.map(|chart| self.read_chart(chart));
            targets.extend(texts.map(|texts| EditTarget::Chart { texts, is_read: false }));
            targets.push(EditTarget::Objects(self.list_below(directory)));
            targets.push(EditTarget::Release(file_name(directory).to_owned()));
        }
        targets
            .into_iter()
            .map(|target| (EditScope::AllLines, target))
            .collect()
    }

    pub(super) fn find_in_submodule(&self, path: &Path) -> EditTarget {
        // Its earlier files are unknown, so they may have had data that the checkout no longer shows.
        if self.sides[0].repository.was_looked_up(path) {
            return EditTarget::Unknown("the data that is deployed from the submodule");
        }
        let contents = UnreadPart::from_files(path).into_iter().flat_map(|file| file.contents);
        EditTarget::Manifests(contents.map(|text| text.text("").to_owned()).collect())
    }

    fn find_by_content(&self, path: &Path) -> Option<EditTarget> {
        let [old, new] = self.sides;
        let name = file_name(path);
        if has_extension(path, &["tf", "tofu"]) {
            return Some(EditTarget::Resources);
        }
        if STORE_CONFIGS.iter().any(|start| name.starts_with(start)) {
            return Some(EditTarget::Unknown("the datastore that the file configures"));
        }
        if has_extension(path, &["jsonnet", "libsonnet", "cue"]) {
            let text = old.repository.peek_text(path)?.to_ascii_lowercase();
            let has_volume = text.contains("volumeclaim");
            return has_volume.then_some(EditTarget::Unknown("the volumes that the file defines"));
        }
        if !is_yaml_or_json(path) {
            return is_template_name(name).then_some(EditTarget::OwnObjects);
        }

        // Somebody may apply a manifest that no deployer lists.
        if old.survey.undeployed.contains(path) && new.survey.undeployed.contains(path) {
            return Some(EditTarget::OwnObjects);
        }
        // The objects of a deployed manifest were compared, and nothing prunes those of a manifest that nobody lists.
        let is_manifest = |side: &DeployedSide| {
            let is_known = side.survey.deployed.contains(path) || side.survey.undeployed.contains(path);
            is_known && side.repository.peek_manifest(path).fault.is_none()
        };
        if is_manifest(old) && (is_manifest(new) || !new.repository.is_file(path)) {
            return None;
        }
        let text = old.repository.peek_text(path)?;
        if text.lines().any(|line| line.starts_with("kind:")) {
            return Some(EditTarget::OwnObjects);
        }
        // The values of an encrypted file all change with each edit.
        let is_values = has_word(name, "values") || has_word(file_name(directory_of(path)), "values");
        (is_values && !text.contains("ENC[")).then(|| EditTarget::Release(guess_chart_name(path)))
    }

    fn find_in_chart(&mut self, chart: &Path, path: &Path) -> Vec<EditReach> {
        let [old, new] = self.sides;
        let name = file_name(path);
        let is_deleted = !new.repository.is_file(path);
        let is_declared = has_extension(path, &["tgz"]) && self.files.is_changed(&chart.join("Chart.yaml"));
        if lists_word(INERT_CHART_FILES, name) || is_declared {
            return Vec::new();
        }
        // A manifest may lie beside a chart.
        if !is_chart_part(&old.repository, path) && old.repository.peek_manifest(path).objects().next().is_some() {
            return Vec::from_iter(self.find_by_content(path).map(|it| (EditScope::AllLines, it)));
        }

        let ids = self.list_below(path);
        if is_deleted && old.survey.plain_templates.contains(path) {
            // The removal of an object has its own rating, which knows the guards against pruning.
            let text = old.repository.peek_text(path).unwrap_or_default();
            if text.lines().filter(|line| line.starts_with("kind:")).count() <= ids.len() {
                return Vec::new();
            }
        }
        if !is_chart(&new.repository, chart) {
            return vec![(EditScope::AllLines, EditTarget::OwnObjects)];
        }

        let texts = self.read_chart(chart);
        if !is_chart_part(&old.repository, path) && !name.starts_with("Chart.") && name != ".helmignore" {
            if has_extension(path, &["yaml", "yml"]) && !is_read_as_file(&texts, path) {
                return vec![(EditScope::AllLines, EditTarget::Release(texts.name.clone()))];
            }
            // Dashboards are the usual files of that format.
            if has_extension(path, &["json"]) || !is_read_as_file(&texts, path) {
                return Vec::new();
            }
        }
        let is_read = !ids.is_empty() && new.survey.plain_templates.contains(path);
        vec![
            (EditScope::AllLines, EditTarget::Chart { texts, is_read }),
            (EditScope::Actions, EditTarget::Objects(ids)),
        ]
    }

    /// Takes the directory of a chart.
    pub(super) fn read_chart(&mut self, chart: &Path) -> Rc<ChartTexts> {
        let repository = &self.sides[0].repository;
        let read = || {
            let is_template = |path: &&PathBuf| {
                path.starts_with(chart)
                    && is_chart_part(repository, path)
                    && has_extension(path, &["yaml", "yml", "tpl"])
            };
            let mut paths = Vec::from_iter(self.files.known.iter().filter(is_template));
            paths.sort();
            let description = repository.peek_manifest(&chart.join("Chart.yaml"));
            Rc::new(ChartTexts {
                name: description.first().text("name").to_owned(),
                templates: paths
                    .into_iter()
                    .filter_map(|path| repository.peek_text(path))
                    .collect(),
                default_values: repository.peek_text(&chart.join("values.yaml")).unwrap_or_default(),
            })
        };
        Rc::clone(self.charts.entry(chart.to_path_buf()).or_insert_with(read))
    }
}

/// Whether a template may print a file of its chart, by its name or by a pattern for its directory.
fn is_read_as_file(chart: &ChartTexts, path: &Path) -> bool {
    let directory = format!("{}/", file_name(directory_of(path)));
    let mut readers = chart.templates.iter().filter(|text| text.contains(".Files"));
    readers.any(|text| text.contains(file_name(path)) || text.contains(&directory))
}

/// Takes `postgresql/values.yaml`, `postgresql-values.yaml` or `values/postgresql.yaml`.
fn guess_chart_name(values_file: &Path) -> String {
    let own = stem(values_file)
        .trim_end_matches("values")
        .trim_end_matches(['-', '_']);
    let is_unnamed = own.is_empty() || own.starts_with("values");
    if is_unnamed {
        file_name(directory_of(values_file))
    } else {
        own
    }
    .to_owned()
}
