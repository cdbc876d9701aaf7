//! Collects the files of a local chart, its dependencies and its values.

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};

use super::chart_trace::ChartTrace;
use super::program::BuildInput;
use super::releases::ChartRelease;
use super::repository::{BuildRepository, BuildResult, directory_of, failed, start_of};
use super::stable::freeze_clock;
use crate::cli::paths;
use crate::document::{Node, Span, plain};
use crate::scan::objects::{list_at, text_at};
use crate::scan::parse_inline_yaml;

const MAX_DEPTH: usize = 40;

/// The charts among the checked files that can be installed and that no other one depends on.
pub(super) fn find_top_level(repository: &BuildRepository) -> Vec<PathBuf> {
    let mut charts = Vec::new();
    let mut dependencies = BTreeSet::new();
    for (path, file) in repository.files_named(&["Chart.yaml"]) {
        let directory = directory_of(&path);
        let roots = repository.documents(file);
        let local = roots
            .iter()
            .flat_map(|root| list_at(root, &["dependencies"]))
            .filter_map(local_path);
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
        self.add_chart(&release.directory, Path::new("chart"), &[])?;
        for (directory, written) in &release.files {
            let path = self
                .repository
                .resolve(directory, written, self.at)
                .map_err(|mut problem| {
                    problem.primary.text = format!(
                        "values file `{}`",
                        written.rsplit(['/', '@']).next().unwrap_or_default()
                    );
                    problem
                })?;
            let (file, bytes) = self.repository.read(&path, self.at)?;
            self.input.used.insert(file);
            self.input.replaced.insert(file);
            self.add_values(self.repository.documents(file), bytes)?;
        }
        if let Some(values) = &release.values {
            match text_at(values, &[]) {
                Some(text) => self.add_values(parse_inline_yaml(&self.repository.sources, values), text.into())?,
                None => self.add_values(vec![values.clone()], plain::json(values).to_string().into_bytes())?,
            }
        }
        let name = match &release.name {
            Some(name) => name.clone(),
            None => self.chart_name(&release.directory)?.to_lowercase().replace('_', "-"),
        };
        self.input.arguments.extend(release.options.iter().cloned());
        // Helm follows a schema's `$ref` to any URL or file, also from inside a packed dependency.
        let rest = ["--skip-schema-validation", "--skip-tests", "--", &name, "./chart"];
        self.input.arguments.extend(rest.map(str::to_owned));
        Ok(())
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
        self.input.replaced.insert(file);
        Ok(self.repository.documents(file))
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
        let printed: String = scope.iter().map(|name| format!("charts/{name}/")).collect();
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
        let mut roots = self.read_documents(&directory.join("Chart.yaml"))?;
        roots.extend(self.read_documents(&directory.join("requirements.yaml"))?);
        let declared: Vec<&Node> = roots.iter().flat_map(|root| list_at(root, &["dependencies"])).collect();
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
        for dependency in &declared {
            let name = text_at(dependency, &["name"]).unwrap_or_default();
            if unpacked.iter().any(|(own, _)| own == name) || archives.iter().any(|file| file.starts_with(name)) {
                continue;
            }
            let at = dependency.get("name").unwrap_or(dependency).span;
            let Some(written) = local_path(dependency) else {
                let title = format!("the chart's dependency `{}` is not in `charts/`", name.escape_debug());
                return Err(failed(
                    at,
                    title,
                    "run `helm dependency build` before the check; hagen downloads nothing",
                ));
            };
            unpacked.push((name.to_owned(), self.repository.resolve(directory, written, at)?));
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

    fn add_tree(&mut self, path: &Path, copy: &Path, printed: &str) -> BuildResult<()> {
        self.repository.confine(path, self.at)?;
        if copy.iter().count() > MAX_DEPTH {
            return Err(failed(
                self.at,
                "the chart contains itself",
                "remove the link or dependency that forms the loop",
            ));
        }
        if self.repository.is_file(path) {
            let (file, mut bytes) = self.repository.read(path, self.at)?;
            self.input.used.insert(file);
            if copy.iter().any(|part| part == "templates") {
                self.input.replaced.insert(file);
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
