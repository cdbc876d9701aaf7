//! Generates the Applications of an ApplicationSet from a list or from the directories of the repository.

use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;

use globset::GlobSet;

use super::argo::{self, compile_glob, read_source, unsupported};
use super::deployer::FoundDeployer;
use super::listing::{WalkStep, is_hidden, walk};
use super::nodes::{field_mut, given_text, is_true, scalars, set_text, size_in_bytes, span_at};
use super::program::MAX_OUTPUT_MIB;
use super::record::{BuildGap, GapResult};
use super::request::{BuildRequest, DeployerContext};
use super::roots::SyncPath;
use crate::diagnostics::gap::GapReason;
use crate::document::expansion::{copy_tree, spend_on_text};
use crate::document::{Node, NodeKind, Span};
use crate::env::paths;
use crate::kubernetes::tree::ObjectTree;

/// The parameters of one Application by their dotted names.
type GeneratedParameters = BTreeMap<String, String>;

/// The paths that the generators and the template expect in their sources, up to the first pattern or parameter.
pub(super) fn list_sync_paths(spec: &Node) -> Vec<SyncPath> {
    let mut uses = argo::list_sync_paths(spec.at("template.spec"));
    for git in spec
        .child("generators")
        .items()
        .iter()
        .map(|generator| generator.child("git"))
    {
        uses.extend(git.child("directories").items().iter().map(|item| SyncPath {
            source: read_source(git),
            path: item.text("path").to_owned(),
        }));
    }
    for used in &mut uses {
        let fixed = used
            .path
            .split('/')
            .take_while(|part| !part.contains(['*', '?', '[', '{']));
        used.path = fixed.collect::<Vec<_>>().join("/");
    }
    uses
}

/// Returns one request for each generator, so that an unsupported generator does not hide the others.
pub(super) fn translate_set(
    context: &mut DeployerContext<'_>,
    deployer: &FoundDeployer,
) -> Vec<GapResult<BuildRequest>> {
    let spec = deployer.spec();
    if given_text(spec, "templatePatch").is_some()
        && let Err(gap) = context.go_on_after(unsupported(span_at(spec, "templatePatch"), "`templatePatch`"))
    {
        return vec![Err(gap)];
    }
    let mut renderer = ApplicationRenderer::new(spec);
    let generators = spec.child("generators").items().iter();
    generators
        .map(|generator| generate(context, deployer, generator, &mut renderer))
        .collect()
}

fn generate(
    context: &mut DeployerContext<'_>,
    deployer: &FoundDeployer,
    generator: &Node,
    renderer: &mut ApplicationRenderer,
) -> GapResult<BuildRequest> {
    check_generator(generator)?;
    let directories = generator.get("git").map(|git| list_directories(context, git));
    let directories = directories.transpose()?.unwrap_or_default();
    render_applications(&deployer.object, generator, &directories, renderer).map(BuildRequest::Objects)
}

fn render_applications(
    set: &Node,
    generator: &Node,
    directories: &BTreeSet<String>,
    renderer: &mut ApplicationRenderer,
) -> GapResult<Vec<Node>> {
    let mut all = Vec::new();
    for element in generator.at("list.elements").items() {
        let mut parameters = GeneratedParameters::new();
        add_parameters(&mut parameters, "", element);
        all.push(parameters);
    }
    if let Some(git) = generator.get("git") {
        for path in directories {
            let mut parameters = path_parameters(git, path);
            let mut values = copy_tree(git.child("values"));
            renderer.render(&mut values, &parameters)?;
            add_parameters(&mut parameters, "values.", &values);
            all.push(parameters);
        }
    }
    let template = set.at("spec.template");
    let mut applications = Vec::new();
    for parameters in &all {
        renderer.spend(size_in_bytes(template), span_at(set, "metadata.name"))?;
        let mut application = copy_tree(template);
        renderer.render(&mut application, parameters)?;
        set_text(&mut application, "apiVersion", "argoproj.io/v1alpha1");
        set_text(&mut application, "kind", "Application");
        set_text(
            field_mut(&mut application, "metadata"),
            "namespace",
            set.text("metadata.namespace"),
        );
        applications.push(application);
    }
    Ok(applications)
}

/// Refuses every field that could add, remove or change Applications in a way that is not evaluated.
fn check_generator(generator: &Node) -> GapResult<()> {
    for entry in generator.map().unwrap_or_default() {
        let known: &[&str] = match &*entry.key {
            "list" => &["elements"],
            "git" => &[
                "repoURL",
                "revision",
                "directories",
                "pathParamPrefix",
                "values",
                "requeueAfterSeconds",
            ],
            other => {
                return Err(unsupported(
                    entry.key_span,
                    &format!("`{other}` in the generators of an ApplicationSet"),
                ));
            }
        };
        for field in entry.value.map().unwrap_or_default() {
            let is_empty = scalars(&field.value).iter().all(|value| value.text("").is_empty());
            if !is_empty && !known.contains(&&*field.key) {
                let what = format!("`{}.{}` in the generators of an ApplicationSet", entry.key, field.key);
                return Err(unsupported(field.key_span, &what));
            }
        }
    }
    Ok(())
}

fn add_parameters(parameters: &mut GeneratedParameters, prefix: &str, map: &Node) {
    for (key, value) in map.entries() {
        if let Some(text) = value.string() {
            spend_on_text(prefix);
            parameters.insert(format!("{prefix}{key}"), text.to_owned());
        }
        add_parameters(parameters, &format!("{prefix}{key}."), value);
    }
}

/// The selected directories, relative to the root. An exclusion wins wherever it stands.
fn list_directories(context: &mut DeployerContext<'_>, git: &Node) -> GapResult<BTreeSet<String>> {
    let root = context.roots.require(&read_source(git), &mut context.record)?;
    let mut included = BTreeSet::new();
    let mut excluded = BTreeSet::new();
    for item in git.child("directories").items() {
        let at = span_at(item, "path");
        let parts = item.text("path").split('/').map(|part| compile_glob(part, at));
        let parts: Vec<GlobSet> = parts.collect::<Result<_, _>>()?;
        let found = walk(context.repository, &root, at, |path| {
            match match_directory(&root, path, &parts) {
                WalkStep::Skip => WalkStep::Skip,
                _ if !context.repository.is_directory(path) => WalkStep::Skip,
                step => step,
            }
        })?;
        let set = if is_true(item, "exclude") {
            &mut excluded
        } else {
            &mut included
        };
        set.extend(found.iter().map(|path| paths::relative_to(&root, path)));
    }
    let directories = excluded.iter().map(|directory| root.join(directory));
    context.record.excluded_directories.extend(directories);
    Ok(&included - &excluded)
}

/// Each of the `parts` matches one level below the root. The levels above the path have matched already.
fn match_directory(root: &Path, path: &Path, parts: &[GlobSet]) -> WalkStep {
    let level = path.components().count() - root.components().count();
    if is_hidden(path) || !parts[level - 1].is_match(path.file_name().unwrap_or_default()) {
        WalkStep::Skip
    } else if level == parts.len() {
        WalkStep::List
    } else {
        WalkStep::Enter
    }
}

/// The parameters of a directory, under the names of both syntaxes.
fn path_parameters(git: &Node, path: &str) -> GeneratedParameters {
    let name = given_text(git, "pathParamPrefix").map_or_else(|| "path".to_owned(), |prefix| format!("{prefix}.path"));
    let basename = path.rsplit('/').next().unwrap_or_default();
    let normalized = basename
        .to_lowercase()
        .replace(|c: char| !c.is_ascii_alphanumeric() && c != '.', "-");
    let mut parameters = GeneratedParameters::from([
        (name.clone(), path.to_owned()),
        (format!("{name}.path"), path.to_owned()),
        (format!("{name}.basename"), basename.to_owned()),
        (
            format!("{name}.basenameNormalized"),
            normalized.trim_matches(['-', '.']).to_owned(),
        ),
    ]);
    for (index, segment) in path.split('/').enumerate() {
        parameters.insert(format!("{name}[{index}]"), segment.to_owned());
        parameters.insert(format!("{name}.segments.{index}"), segment.to_owned());
    }
    parameters
}

struct ApplicationRenderer {
    is_go_template: bool,
    /// Parameters and repetition can multiply a small template without bound.
    remaining_bytes: usize,
}

impl ApplicationRenderer {
    fn new(spec: &Node) -> Self {
        Self {
            is_go_template: is_true(spec, "goTemplate"),
            remaining_bytes: (MAX_OUTPUT_MIB << 20) as usize,
        }
    }

    fn spend(&mut self, bytes: usize, at: Span) -> GapResult<()> {
        self.remaining_bytes = self.remaining_bytes.saturating_sub(bytes);
        if self.remaining_bytes == 0 {
            let cause = format!("the ApplicationSet generates more than {MAX_OUTPUT_MIB} MiB");
            return Err(BuildGap::new(GapReason::Limit, at, cause, "split the ApplicationSet").into());
        }
        Ok(())
    }

    fn render(&mut self, node: &mut Node, parameters: &GeneratedParameters) -> GapResult<()> {
        match &mut node.kind {
            NodeKind::Scalar(scalar) if scalar.text.contains("{{") => {
                scalar.text = self.render_text(&scalar.text, parameters, node.span)?.into();
                scalar.plain = false;
            }
            NodeKind::Scalar(_) => {}
            NodeKind::List(items) => items.iter_mut().try_for_each(|item| self.render(item, parameters))?,
            NodeKind::Map(entries) => {
                for entry in entries {
                    entry.key = self.render_text(&entry.key, parameters, entry.key_span)?.into();
                    self.render(&mut entry.value, parameters)?;
                }
            }
        }
        Ok(())
    }

    fn render_text(&mut self, mut text: &str, parameters: &GeneratedParameters, at: Span) -> GapResult<String> {
        let mut rendered = String::new();
        while let Some((before, rest)) = text.split_once("{{")
            && let Some((action, after)) = rest.split_once("}}")
        {
            let value = match self.parameter_name(action).and_then(|name| parameters.get(&name)) {
                Some(value) => value,
                None if self.is_go_template => {
                    return Err(unsupported(at, "template functions and missing parameters"));
                }
                // The default syntax keeps an unknown name, which may be meant for Helm.
                None => &text[before.len()..text.len() - after.len()],
            };
            self.spend(value.len(), at)?;
            spend_on_text(value);
            rendered.push_str(before);
            rendered.push_str(value);
            text = after;
        }
        Ok(rendered + text)
    }

    fn parameter_name(&self, action: &str) -> Option<String> {
        if !self.is_go_template {
            return Some(action.trim().to_owned());
        }
        match action.split_whitespace().collect::<Vec<_>>()[..] {
            [field] => field.strip_prefix('.').map(str::to_owned),
            ["index", ".", key] => Some(key.trim_matches('"').to_owned()),
            ["index", field, key] => Some(format!("{}.{}", field.strip_prefix('.')?, key.trim_matches('"'))),
            _ => None,
        }
    }
}
