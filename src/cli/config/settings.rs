//! The fields of `.hagen.yaml` and their validation. The schema comes from the type.

use std::collections::BTreeMap;
use std::path::Path;

use schemars::JsonSchema;
use schemars::generate::SchemaSettings;
use serde::Deserialize;
use serde_json::Value;

use crate::blueprint::raw::PolicyLevel;
use crate::blueprint::{self, validate, version};
use crate::cli::args::parse_check_format;
use crate::cli::chart_settings::ChartSettings;
use crate::cli::excluded::{Excluded, ExcludedNames};
use crate::diagnostics::{Diagnostic, Place};
use crate::document::Node;
use crate::path;
use crate::render::omission::OptionalPart;
use crate::rules::policy;

/// The defaults for hagen in this repository. Flags override them. Paths are relative to the directory of this file.
#[derive(Debug, Default, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase", deny_unknown_fields, default)]
#[schemars(title = "hagen configuration")]
#[schemars(rename = "Settings")]
pub(crate) struct CliSettings {
    /// The version of hagen that this repository requires; other versions refuse to run. `0.2.0` means exactly that version, `"0.2"`
    /// any version with that prefix, and `">=0.2, <0.4"` a range.
    #[schemars(extend("type" = ["string", "number"]))]
    version: Option<String>,
    /// The default blueprint: a file or a directory.
    #[schemars(extend("examples" = ["blueprint.yaml"]))]
    pub blueprint: Option<String>,
    /// The overlays of that blueprint; a later one overrides an earlier one.
    #[schemars(extend("examples" = [["images.yaml"]]))]
    pub overlays: Vec<String>,
    /// The directory that `hagen render` writes for the blueprint without an environment.
    #[schemars(extend("examples" = ["out"]))]
    pub output: Option<String>,
    /// The directories that `hagen render` writes, by environment.
    #[schemars(extend("examples" = [{"staging": "out-staging"}]))]
    pub outputs: BTreeMap<String, String>,
    /// The parts that the output directories leave out, as `--skip` of `hagen render` and `hagen diff`.
    #[schemars(extend("examples" = [["alert-tests", "chaos"]]))]
    pub skip: Vec<OptionalPart>,
    /// Templates to use instead of the built-in ones, as `--templates`.
    #[schemars(extend("examples" = ["templates"]))]
    pub templates: Option<String>,
    /// The hand-written files and directories that `hagen check` and `hagen diff --files` read, as `--files`.
    #[schemars(extend("examples" = [["k8s"]]))]
    pub files: Vec<String>,
    /// The hand-written files to skip, as patterns in `.gitignore` syntax.
    #[schemars(extend("examples" = [["vendor/"]]))]
    pub exclude: Vec<String>,
    /// The whole names of the directories to skip, as `--exclude-directories`. Replaces the default list.
    #[schemars(extend("examples" = [["testdata", "vendor"]]))]
    pub exclude_directories: Option<Vec<String>>,
    /// Fail on objects, charts, releases and patches that were not checked, as `--require-coverage`.
    pub require_coverage: bool,
    /// The directories from which Flux or Argo CD syncs the clusters, as `--entry`. They apply only with `--build`.
    #[schemars(extend("examples" = [["clusters/prod"]]))]
    pub entries: Vec<String>,
    /// The values with which `--build` renders local Helm charts. Name a chart once for each set of values.
    #[schemars(extend("examples" = [[{"path": "charts/shop", "values": ["values/production.yaml"]}]]))]
    pub charts: Vec<ChartSettings>,
    /// Levels for the hand-written files in some paths. A later entry overrides an earlier one, and `levels`.
    #[schemars(extend("examples" = [[{"paths": ["k8s/dev/"], "maxLevel": "warning"}]]))]
    pub overrides: Vec<OverrideSettings>,
    /// Levels by rule or group, as `--level`.
    #[schemars(extend("examples" = [{"K8020": "info"}]))]
    pub levels: BTreeMap<String, PolicyLevel>,
    /// The lowest level that fails `hagen check`, as `--fail-on`.
    pub fail_on: Option<PolicyLevel>,
    /// The file of existing findings, as `--baseline`.
    #[schemars(extend("examples" = ["hagen-baseline.txt"]))]
    pub baseline: Option<String>,
    /// The reports of `hagen check`, as `--format`: FORMAT, or FORMAT=FILE.
    #[schemars(extend("examples" = [["human", "sarif=hagen.sarif"]]))]
    pub formats: Vec<String>,
    /// Your own rules in Rego, as `--policy`.
    #[schemars(extend("examples" = [["policy"]]))]
    pub policies: Vec<String>,
    /// The files that those rules read as `data`, as `--data`.
    #[schemars(extend("examples" = [["data"]]))]
    pub data: Vec<String>,
    /// The field manager that applies the objects, as `--field-manager` of `hagen diff`.
    #[schemars(extend("examples" = ["argocd-controller"]))]
    pub field_manager: Option<String>,
}

/// The levels of the findings in some paths.
#[derive(Debug, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub(crate) struct OverrideSettings {
    /// Patterns in `.gitignore` syntax.
    #[schemars(extend("examples" = [["k8s/dev/"]]))]
    pub paths: Vec<String>,
    /// Levels by rule or group.
    #[serde(default)]
    #[schemars(extend("examples" = [{"K8020": "info"}]))]
    pub levels: BTreeMap<String, PolicyLevel>,
    /// The highest level of the rules that `levels` of this entry does not name.
    pub max_level: Option<PolicyLevel>,
}

/// The JSON Schema of the file.
pub(crate) fn schema() -> Value {
    let settings = SchemaSettings::draft2020_12().with(|settings| settings.inline_subschemas = true);
    let mut schema = settings
        .into_generator()
        .into_root_schema_for::<CliSettings>()
        .to_value();
    blueprint::schema_form::normalize_schema(&mut schema);
    // An editor would offer `null`, which is not valid here.
    for field in schema["properties"]
        .as_object_mut()
        .into_iter()
        .flatten()
        .filter_map(|(_, field)| field.as_object_mut())
    {
        field.shift_remove("default");
    }
    schema
}

impl CliSettings {
    /// The settings of a tree, or all that is wrong with it.
    pub(crate) fn from_node(root: &Node) -> Result<Self, Vec<Diagnostic>> {
        // A file for another version may have fields that this one does not know; they are not the fault.
        let wanted = root.get("version").and_then(Node::scalar);
        if let Some(problem) = wanted.and_then(|wanted| version::problem(&wanted.text, Place::Value(path!["version"])))
        {
            return Err(vec![problem]);
        }
        let mut problems = validate::validate_against(root, &schema(), "the configuration");
        match Self::deserialize(root) {
            Ok(settings) => {
                problems.extend(settings.check_values());
                if problems.is_empty() {
                    Ok(settings)
                } else {
                    Err(problems)
                }
            }
            Err(error) if problems.is_empty() => Err(vec![Diagnostic::error(
                "BP099",
                Place::Span(error.span.unwrap_or_default()),
                error.message,
            )]),
            Err(_) => Err(problems),
        }
    }

    /// Finds errors that the schema cannot express.
    fn check_values(&self) -> Vec<Diagnostic> {
        let misnamed = |name: &String| policy::misnamed(Place::Key(path!["levels", name]), name);
        let mut problems: Vec<Diagnostic> = self.levels.keys().filter_map(misnamed).collect();
        let item = |list: &str, at: usize| Place::Value(path![list].index(at));
        for (at, format) in self.formats.iter().enumerate() {
            let problem = Diagnostic::error("BP303", item("formats", at), "this is not a report format");
            problems.extend(parse_check_format(format).err().map(|fix| problem.fix(fix)));
        }
        for (at, _) in self
            .formats
            .iter()
            .enumerate()
            .filter(|(_, format)| !format.contains('='))
            .skip(1)
        {
            let problem = Diagnostic::error("BP303", item("formats", at), "two reports cannot share the terminal");
            problems.push(problem.fix("give this one a file: `FORMAT=FILE`"));
        }
        problems.extend(check_patterns(&self.exclude, |at| item("exclude", at)));
        for (at, name) in self.exclude_directories.iter().flatten().enumerate() {
            let problem = Diagnostic::error("BP303", item("excludeDirectories", at), "this is not a directory name");
            problems.extend(ExcludedNames::parse_name(name).err().map(|fix| problem.fix(fix)));
        }
        for (at, entry) in self.overrides.iter().enumerate() {
            let path = path!["overrides"].index(at);
            problems.extend(check_patterns(&entry.paths, |at| {
                Place::Value(path.key("paths").index(at))
            }));
            let misnamed = |name: &String| policy::misnamed(Place::Key(path.key("levels").key(name)), name);
            problems.extend(entry.levels.keys().filter_map(misnamed));
            if entry.paths.is_empty() || entry.levels.is_empty() && entry.max_level.is_none() {
                let problem = Diagnostic::error("BP303", item("overrides", at), "this override changes nothing");
                problems.push(problem.fix("give it a pattern in `paths`, and `levels` or `maxLevel`"));
            }
        }
        problems
    }
}

fn check_patterns(patterns: &[String], place: impl Fn(usize) -> Place) -> Vec<Diagnostic> {
    let problem = |(at, pattern)| {
        let why = Excluded::new(Path::new("."), std::slice::from_ref(pattern)).err()?;
        Some(Diagnostic::error("BP303", place(at), why).fix(Excluded::FORM))
    };
    patterns.iter().enumerate().filter_map(problem).collect()
}
