//! Collects the files of a chart, its dependencies and its values, from the repository and from `--charts`.

use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};

use serde_json::json;

use super::chart_dependencies::{CHART_LOCKS, CHART_MANIFESTS, list_dependencies, resolve_dependency};
use super::chart_files::ChartFiles;
use super::chart_trace::ChartTrace;
use super::program::BuildInput;
use super::record::BuildGap;
use super::release::{ChartLocation, ChartRelease, RemoteChart, ValuesLayer};
use super::repository::{BuildRepository, BuildResult, directory_of, failed, start_of};
use super::stable::freeze_clock;
use crate::diagnostics::Diagnostic;
use crate::diagnostics::gap::GapReason;
use crate::document::{Node, Span, plain};
use crate::env::paths;
use crate::scan::objects::text_at;
use crate::scan::parse_inline_yaml;

const MAX_DEPTH: usize = 40;
/// Larger templates are CRDs and dashboards, which would stay in memory once for each release.
const MAX_TRACED_BYTES: usize = 64 << 10;
/// The directory of the chart in the private copy.
const CHART_COPY: &str = "chart";

/// The charts among the checked files that can be installed and that no other one depends on.
pub(crate) fn find_top_level(repository: &BuildRepository) -> Vec<PathBuf> {
    let mut charts = Vec::new();
    let mut dependencies = BTreeSet::new();
    for (path, file) in repository.files_named(&["Chart.yaml"]) {
        let directory = directory_of(&path);
        let roots = repository.documents(file);
        let local = list_dependencies(&roots).filter_map(local_path);
        let local = local.map(|written| paths::normalize(&directory.join(written)));
        dependencies.extend(local.filter(|other| other != directory));
        let above = directory_of(directory);
        let is_vendored = above.ends_with("charts") && repository.is_file(&above.with_file_name("Chart.yaml"));
        if !is_vendored && !roots.iter().any(|root| text_at(root, &["type"]) == Some("library")) {
            charts.push(directory.to_path_buf());
        }
    }
    charts.retain(|chart| !dependencies.contains(chart));
    charts
}

fn local_path(dependency: &Node) -> Option<&str> {
    text_at(dependency, &["repository"])?.strip_prefix("file://")
}

/// The directory of a subchart in the names of templates that Helm prints.
fn printed_directory(scope: &[String]) -> String {
    scope.iter().map(|name| format!("charts/{name}/")).collect()
}

/// Names only the file, because a URL may have credentials before or after it.
fn describe_values_file(written: &str) -> String {
    let path = written.rsplit('@').next().and_then(|rest| rest.split('?').next());
    let name = path.and_then(|path| path.rsplit('/').next()).unwrap_or_default();
    format!("values file `{}`", name.escape_debug())
}

pub(super) fn collect_release(
    repository: &mut BuildRepository,
    release: &ChartRelease,
    at: Span,
) -> (BuildInput, BuildResult<ChartTrace>) {
    let mut collector = ChartCollector {
        repository,
        input: BuildInput::default(),
        trace: ChartTrace::default(),
        at,
    };
    let outcome = collector.add_release(release);
    (collector.input, outcome.map(|()| collector.trace))
}

struct ChartCollector<'a> {
    repository: &'a mut BuildRepository,
    input: BuildInput,
    trace: ChartTrace,
    /// The place of problems that have no line of their own.
    at: Span,
}

impl ChartCollector<'_> {
    fn add_release(&mut self, release: &ChartRelease) -> BuildResult<()> {
        match &release.chart {
            ChartLocation::Local(directory) => self.add_chart(directory, Path::new(CHART_COPY), &[])?,
            ChartLocation::Remote(wanted) => {
                let chart = self.find_remote(wanted, self.at)?;
                self.add_remote(chart, Path::new(CHART_COPY), &[], self.at)?;
            }
        }
        for layer in &release.values {
            match layer {
                ValuesLayer::File { directory, written } => self.add_values_file(directory, written)?,
                ValuesLayer::InChart { written, is_optional } => self.add_values_of_chart(written, *is_optional)?,
                ValuesLayer::Inline(values) => match text_at(values, &[]) {
                    Some(text) => self.add_values(parse_inline_yaml(&self.repository.sources, values), text.into())?,
                    None => self.add_values(vec![values.clone()], plain::json(values).to_string().into_bytes())?,
                },
            }
        }
        let parameters = release.parameters.iter().map(|root| (Vec::new(), root.clone()));
        self.trace.values.extend(parameters);
        // This follows the layers, because one of them may name the file.
        if release.replaces_defaults {
            self.input
                .add_file(Path::new(CHART_COPY).join("values.yaml"), Vec::new(), self.at)?;
        }

        let as_release_name = |name: &str| name.to_lowercase().replace('_', "-");
        let name = match (&release.name, &release.chart) {
            (Some(name), _) => name.clone(),
            (None, ChartLocation::Local(directory)) => as_release_name(&self.chart_name(directory)?),
            (None, ChartLocation::Remote(wanted)) => as_release_name(wanted.short_name()),
        };
        self.input.arguments.extend(release.options.iter().cloned());
        // Helm follows a schema's `$ref` to any URL or file, also from inside a packed dependency.
        let rest = [
            "--skip-schema-validation",
            "--skip-tests",
            "--",
            &name,
            &format!("./{CHART_COPY}"),
        ];
        self.input.arguments.extend(rest.map(str::to_owned));
        Ok(())
    }

    fn add_values_file(&mut self, directory: &Path, written: &str) -> BuildResult<()> {
        let path = self
            .repository
            .resolve(directory, written, self.at)
            .map_err(|mut problem| {
                problem.primary.text = describe_values_file(written);
                problem
            })?;
        let (file, bytes) = self.repository.read(&path, self.at)?;
        self.input.record.used.insert(file);
        self.input.record.replaced.insert(file);
        self.add_values(self.repository.documents(file), bytes)
    }

    /// The name is only looked up among the chart's files in memory. Helm would also follow a URL or `..`.
    fn add_values_of_chart(&mut self, written: &str, is_optional: bool) -> BuildResult<()> {
        let wanted = Path::new(CHART_COPY).join(written.trim_start_matches('/'));
        let file = self.input.files().find(|(path, _)| **path == wanted);
        match file.map(|(_, bytes)| bytes.clone()) {
            Some(bytes) => self.add_values(Vec::new(), bytes),
            // A file behind a URL may well exist, so its values must not be ignored.
            None if is_optional && !written.contains("://") => Ok(()),
            None => {
                let title = format!("the chart has no {}", describe_values_file(written));
                Err(failed(
                    self.at,
                    title,
                    "name a file of the chart, or move the values into the release",
                ))
            }
        }
    }

    fn add_values(&mut self, roots: Vec<Node>, bytes: Vec<u8>) -> BuildResult<()> {
        let name = format!("values-{}.yaml", self.input.arguments.len() + 1);
        self.input.arguments.push(format!("--values={name}"));
        self.trace
            .values
            .extend(roots.into_iter().map(|root| (Vec::new(), root)));
        self.input.add_file(name.into(), bytes, self.at)
    }

    fn read_documents(&mut self, path: &Path) -> BuildResult<Vec<Node>> {
        if !self.repository.is_file(path) {
            return Ok(Vec::new());
        }
        let (file, _) = self.repository.read(path, self.at)?;
        self.input.record.replaced.insert(file);
        Ok(self.repository.documents(file))
    }

    fn read_locks(&mut self, directory: &Path) -> BuildResult<Vec<Node>> {
        let mut locks = Vec::new();
        for name in CHART_LOCKS {
            locks.extend(self.read_documents(&directory.join(name))?);
        }
        Ok(locks)
    }

    fn chart_name(&mut self, directory: &Path) -> BuildResult<String> {
        let (file, _) = self.repository.read(&directory.join("Chart.yaml"), self.at)?;
        let name = self
            .repository
            .documents(file)
            .iter()
            .find_map(|root| text_at(root, &["name"]).map(str::to_owned));
        name.ok_or_else(|| failed(start_of(file), "the chart has no readable `name`", "correct this file"))
    }

    /// `scope` holds the names of the subcharts that lead to this one.
    fn add_chart(&mut self, directory: &Path, copy: &Path, scope: &[String]) -> BuildResult<()> {
        let printed = printed_directory(scope);
        self.repository.confine(directory, self.at)?;
        for name in self.repository.list(directory) {
            let is_hidden = name.to_string_lossy().starts_with('.') && directory.join(&name).is_dir() || name == ".git";
            if name != "charts" && !is_hidden {
                self.add_tree(
                    &directory.join(&name),
                    &copy.join(&name),
                    &format!("{printed}{}", name.display()),
                )?;
            }
        }
        self.add_dependencies(directory, copy, scope)?;
        let defaults = self.read_documents(&directory.join("values.yaml"))?;
        self.trace
            .values
            .extend(defaults.into_iter().map(|root| (scope.to_vec(), root)));
        Ok(())
    }

    fn add_dependencies(&mut self, directory: &Path, copy: &Path, scope: &[String]) -> BuildResult<()> {
        let mut roots = Vec::new();
        for name in CHART_MANIFESTS {
            roots.extend(self.read_documents(&directory.join(name))?);
        }
        let declared: Vec<&Node> = list_dependencies(&roots).collect();
        let vendored = directory.join("charts");
        let copy = copy.join("charts");
        self.repository.confine(&vendored, self.at)?;
        let mut unpacked = Vec::new();
        let mut archives = Vec::new();
        for name in self.repository.list(&vendored) {
            let path = vendored.join(&name);
            let text = name.to_string_lossy().into_owned();
            if self.repository.is_file(&path.join("Chart.yaml")) && !text.starts_with(['_', '.']) {
                unpacked.push((self.chart_name(&path)?, path));
            } else if text.ends_with(".tgz") {
                self.add_tree(&path, &copy.join(&name), &text)?;
                archives.push(text);
            }
        }
        let mut remote = Vec::new();
        for &dependency in &declared {
            let name = text_at(dependency, &["name"]).unwrap_or_default();
            if unpacked.iter().any(|(own, _)| own == name) || archives.iter().any(|file| file.starts_with(name)) {
                continue;
            }
            let at = dependency.get("name").unwrap_or(dependency).span;
            match local_path(dependency) {
                Some(written) => unpacked.push((name.to_owned(), self.repository.resolve(directory, written, at)?)),
                None => remote.push((dependency, at)),
            }
        }
        if !remote.is_empty() {
            let locks = self.read_locks(directory)?;
            let has_templates = self.repository.is_directory(&directory.join("templates"));
            let may_omit = self.repository.accepts_gaps && has_templates;
            self.add_remote_dependencies(&remote, &locks, &copy, scope, may_omit)?;
        }
        for (number, (name, path)) in unpacked.iter().enumerate() {
            let uses = declared
                .iter()
                .filter(|dependency| text_at(dependency, &["name"]) == Some(name));
            let aliases = uses.filter_map(|dependency| text_at(dependency, &["alias"]));
            for alias in aliases.chain([name.as_str()]) {
                self.add_chart(
                    path,
                    &copy.join(number.to_string()),
                    &[scope, &[alias.to_owned()]].concat(),
                )?;
            }
        }
        Ok(())
    }

    fn find_remote(&mut self, wanted: &RemoteChart, at: Span) -> BuildResult<ChartFiles> {
        let found = self.repository.charts.find(wanted).map_err(|missing| {
            self.input.record.missing_charts.insert(wanted.clone());
            failed(at, missing.cause, &missing.next_step)
        })?;
        if let Some(text) = found.assumption {
            self.input.record.assume(at, text);
        }
        Ok(found.chart)
    }

    fn add_remote(&mut self, chart: ChartFiles, copy: &Path, scope: &[String], at: Span) -> BuildResult<()> {
        self.check_depth(copy)?;
        self.trace.remote_scopes.push(scope.to_vec());

        // An archive contains its dependencies, but a directory with the sources of a chart may not.
        let manifests = chart.documents(CHART_MANIFESTS);
        let absent: Vec<_> = list_dependencies(&manifests)
            .filter(|dependency| !chart.has_subchart(text_at(dependency, &["name"]).unwrap_or_default()))
            .map(|dependency| (dependency, at))
            .collect();
        let locks = chart.documents(CHART_LOCKS);

        let printed = printed_directory(scope);
        for (name, mut bytes) in chart.files {
            if name.split('/').any(|part| part == "templates") {
                let text = freeze_clock(&String::from_utf8_lossy(&bytes));
                // Helm never names a file of helpers, which starts with `_`, as the source of an object.
                if !name.contains("/_") && text.len() <= MAX_TRACED_BYTES {
                    self.trace
                        .remote_templates
                        .insert(format!("{printed}{name}"), text.clone());
                }
                bytes = text.into_bytes();
            }
            self.input.add_file(copy.join(name), bytes, at)?;
        }
        self.add_remote_dependencies(&absent, &locks, &copy.join("charts"), scope, false)
    }

    /// Each dependency comes with the place at which to report it. With `may_omit`, a missing one is only a gap.
    fn add_remote_dependencies(
        &mut self,
        dependencies: &[(&Node, Span)],
        locks: &[Node],
        copy: &Path,
        scope: &[String],
        may_omit: bool,
    ) -> BuildResult<()> {
        let mut first_missing = None;
        let mut numbers = BTreeMap::new();
        for (position, &(dependency, at)) in dependencies.iter().enumerate() {
            self.input.count_entry(at)?;
            let wanted = resolve_dependency(dependency, locks);
            match self.find_remote(&wanted, at) {
                Ok(chart) => {
                    let alias = text_at(dependency, &["alias"]).unwrap_or(&wanted.name);
                    // All aliases of one version share a copy.
                    let number = numbers.entry(wanted.clone()).or_insert(position);
                    let copy = copy.join(format!("remote-{number}"));
                    self.add_remote(chart, &copy, &[scope, &[alias.to_owned()]].concat(), at)?;
                }
                Err(problem) if may_omit => {
                    self.add_empty_dependency(&wanted, &copy.join(format!("omitted-{position}")), &problem)?;
                }
                // The search goes on, so that `hagen charts` lists all dependencies at once.
                Err(problem) if self.repository.charts.is_given() => first_missing = first_missing.or(Some(problem)),
                Err(_) => {
                    // Baselines identify this finding by its title.
                    let title = format!(
                        "the chart's dependency `{}` is not in `charts/`",
                        wanted.name.escape_debug()
                    );
                    let fix = "run `helm dependency build` first, or pass `--charts DIR`, which `hagen charts` fills";
                    first_missing.get_or_insert_with(|| failed(at, title, fix));
                }
            }
        }
        first_missing.map_or(Ok(()), Err)
    }

    /// Helm refuses a chart that lacks a dependency, and accepts a dependency without templates.
    fn add_empty_dependency(&mut self, wanted: &RemoteChart, copy: &Path, problem: &Diagnostic) -> BuildResult<()> {
        let gap = BuildGap::from_problem(GapReason::MissingChart, problem);
        self.input
            .record
            .omitted_dependencies
            .push((wanted.name.clone(), gap.clone()));
        self.input.record.gaps.push(gap);
        let description = json!({"apiVersion": "v2", "name": wanted.name, "version": "0.0.0"});
        self.input
            .add_file(copy.join("Chart.yaml"), description.to_string().into_bytes(), self.at)
    }

    fn check_depth(&self, copy: &Path) -> BuildResult<()> {
        if copy.iter().count() > MAX_DEPTH {
            return Err(failed(
                self.at,
                "the chart contains itself",
                "remove the link or dependency that forms the loop",
            ));
        }
        Ok(())
    }

    fn add_tree(&mut self, path: &Path, copy: &Path, printed: &str) -> BuildResult<()> {
        self.repository.confine(path, self.at)?;
        self.check_depth(copy)?;
        if self.repository.is_file(path) {
            let (file, mut bytes) = self.repository.read(path, self.at)?;
            self.input.record.used.insert(file);
            if copy.iter().any(|part| part == "templates") {
                self.input.record.replaced.insert(file);
                self.trace.templates.insert(printed.to_owned(), file);
                bytes = freeze_clock(&String::from_utf8_lossy(&bytes)).into_bytes();
            }
            return self.input.add_file(copy.to_path_buf(), bytes, self.at);
        }
        self.input.count_entry(self.at)?;
        for name in self.repository.list(path) {
            self.add_tree(
                &path.join(&name),
                &copy.join(&name),
                &format!("{printed}/{}", name.display()),
            )?;
        }
        Ok(())
    }
}
