//! Collects the files of a Kustomization.
//!
//! Kustomize has no offline mode and takes a URL for any path. It therefore never sees the repository's own
//! Kustomizations or transformers: it gets JSON written from the checked tree, in which each path names a copied file.

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};

use super::job::{BuildJob, CollectedJob, InnerJob};
use super::kustomization::{add_patch_targets, apply_edit, read_helm_chart};
use super::listing::find_kustomization;
use super::nodes::{items_mut, span_at, take_field, text_node};
use super::overlay_trace::OverlayTrace;
use super::printed::BuildTrace;
use super::program::BuildInput;
use super::record::BuildGap;
use super::repository::{BuildRepository, BuildResult, directory_of, failed, is_refusal, refused, start_of};
use super::secrets;
use crate::diagnostics::gap::GapReason;
use crate::document::node::Scalar;
use crate::document::url::repository_address;
use crate::document::{Node, NodeKind, ScalarType, Span, plain, text};
use crate::env::paths;
use crate::kubernetes::tree::ObjectTree;
use crate::scan::coverage::KUSTOMIZATION_NAMES;
use crate::scan::objects::{list_at, text_at};
use crate::scan::parse_inline_yaml;

const MAX_DEPTH: usize = 40;

/// The meaning of a path in a field.
#[derive(Clone, Copy, PartialEq, Eq)]
enum PathRole {
    /// A file of objects, or a directory with a Kustomization.
    Resource,
    /// The configuration of a generator or transformer: a file, a directory or the text itself.
    Plugin,
    /// A file, or the text itself.
    Patch,
    Data,
    /// `PATH` or `KEY=PATH`.
    KeyedData,
}

/// The fields that hold paths, in the order in which Kustomize applies them.
const PATH_FIELDS: [(&[&str], PathRole); 19] = [
    (&["resources"], PathRole::Resource),
    (&["bases"], PathRole::Resource),
    (&["components"], PathRole::Resource),
    (&["crds"], PathRole::Data),
    (&["configurations"], PathRole::Data),
    (&["openapi", "path"], PathRole::Data),
    (&["configMapGenerator", "files"], PathRole::KeyedData),
    (&["configMapGenerator", "envs"], PathRole::Data),
    (&["configMapGenerator", "env"], PathRole::Data),
    (&["secretGenerator", "files"], PathRole::KeyedData),
    (&["secretGenerator", "envs"], PathRole::Data),
    (&["secretGenerator", "env"], PathRole::Data),
    (&["generators"], PathRole::Plugin),
    (&["patchesStrategicMerge"], PathRole::Patch),
    (&["patches", "path"], PathRole::Patch),
    (&["patchesJson6902", "path"], PathRole::Patch),
    (&["replacements", "path"], PathRole::Data),
    (&["transformers"], PathRole::Plugin),
    (&["validators"], PathRole::Plugin),
];

/// The same in the configuration of a built-in generator or transformer.
const PLUGIN_PATH_FIELDS: [(&[&str], PathRole); 7] = [
    (&["path"], PathRole::Patch),
    (&["paths"], PathRole::Patch),
    (&["files"], PathRole::KeyedData),
    (&["envs"], PathRole::Data),
    (&["env"], PathRole::Data),
    (&["targetFilePath"], PathRole::Data),
    (&["replacements", "path"], PathRole::Data),
];

/// The fields that load nothing. Any other is refused, because a later Kustomize may load from it.
const PLAIN_FIELDS: &str = "apiVersion kind metadata namePrefix nameSuffix namespace commonLabels labels \
    commonAnnotations images imageTags replicas vars sortOptions generatorOptions buildMetadata";

const BUILT_IN_KINDS: &str = "AnnotationsTransformer ConfigMapGenerator HashTransformer IAMPolicyGenerator \
    ImageTagTransformer LabelTransformer NamespaceTransformer PatchJson6902Transformer PatchStrategicMergeTransformer \
    PatchTransformer PrefixSuffixTransformer PrefixTransformer ReplacementTransformer ReplicaCountTransformer \
    SecretGenerator SuffixTransformer ValueAddTransformer";

/// The Kustomizations among the checked files that no other one includes.
pub(crate) fn find_top_level(
    repository: &mut BuildRepository,
    is_excluded: impl Fn(&Path) -> bool,
) -> Vec<(PathBuf, u32)> {
    let mut all = Vec::new();
    for (path, file) in repository.files_named(&KUSTOMIZATION_NAMES) {
        // Flux has a kind of the same name, with a `spec`.
        let is_other = |root: &Node| text_at(root, &["kind"]) == Some("Component") || root.get("spec").is_some();
        if !is_excluded(&path) && !repository.documents(file).iter().any(is_other) {
            let collected = collect_overlay(repository, &path, file);
            all.push((path, file, collected.record.used));
        }
    }
    let included: BTreeSet<u32> = all
        .iter()
        .flat_map(|(_, file, used)| used.iter().copied().filter(move |other| other != file))
        .collect();
    let tops = all.iter().filter(|(_, file, _)| !included.contains(file));
    let reached: BTreeSet<u32> = tops.flat_map(|(.., used)| used).copied().collect();
    // No top reaches Kustomizations that include each other, and their build must fail.
    all.retain(|(_, file, _)| !included.contains(file) || !reached.contains(file));
    all.into_iter().map(|(path, file, _)| (path, file)).collect()
}

/// What becomes of the parts of a Kustomization that only add objects, and that need a network or a plugin.
#[derive(Clone, Copy, PartialEq, Eq)]
enum OutsideParts {
    /// The build is refused.
    Refuse,
    /// Charts are rendered if they are at hand. Each other part is a gap, and the rest is built.
    LeaveOut,
}

/// Collects the Kustomization in the file `path` as it is written.
pub(crate) fn collect_overlay(repository: &mut BuildRepository, path: &Path, file: u32) -> CollectedJob {
    let outside = if repository.may_leave_parts_out() {
        OutsideParts::LeaveOut
    } else {
        OutsideParts::Refuse
    };
    let at = start_of(file);
    collect_with(repository, directory_of(path), at, outside, |collector, directory| {
        collector.add_directory(directory, at)
    })
}

/// Collects the Kustomization of a directory after a deployer's edit, which is checked like the file itself.
pub(super) fn collect_edited(
    repository: &mut BuildRepository,
    directory: &Path,
    edit: &Node,
    at: Span,
) -> CollectedJob {
    collect_with(
        repository,
        directory,
        at,
        OutsideParts::LeaveOut,
        |collector, directory| {
            if find_kustomization(collector.repository, directory).is_none() {
                return collector.add_kustomization(
                    &directory.join(KUSTOMIZATION_NAMES[0]),
                    edit.clone(),
                    Vec::new(),
                    at,
                );
            }
            let (path, mut root) = collector.read_kustomization(directory, at)?;
            apply_edit(&mut root, edit);
            collector.add_kustomization(&path, root, Vec::new(), at)
        },
    )
}

/// Collects the Kustomization `root`, whose only resource is the output of another job.
pub(super) fn collect_post_renderer(repository: &mut BuildRepository, job: BuildJob, root: Node) -> CollectedJob {
    let at = job.anchor;
    let top = repository.top.clone();
    collect_with(repository, &top, at, OutsideParts::Refuse, |collector, directory| {
        if job.count_builds() > MAX_DEPTH {
            return Err(failed(
                at,
                format!("the release has more than {MAX_DEPTH} post-renderers"),
                "merge them",
            ));
        }
        collector.add_kustomization(&directory.join(KUSTOMIZATION_NAMES[0]), root, vec![job], at)
    })
}

/// `add_top` adds the topmost Kustomization, and gets its directory without links.
fn collect_with(
    repository: &mut BuildRepository,
    directory: &Path,
    at: Span,
    outside: OutsideParts,
    add_top: impl FnOnce(&mut OverlayCollector<'_>, &Path) -> BuildResult<()>,
) -> CollectedJob {
    let directory = match repository.confine(directory, at) {
        Ok(directory) => directory,
        Err(problem) => return CollectedJob::new(at, BuildInput::default(), Err(problem), Vec::new()),
    };
    let mut collector = OverlayCollector {
        repository,
        input: BuildInput::default(),
        trace: OverlayTrace::new(directory.clone()),
        outside,
        inner: Vec::new(),
        open: Vec::new(),
        generated: 0,
    };
    let outcome = add_top(&mut collector, &directory);
    // Like Flux, allow files above the Kustomization. The copy holds only checked ones.
    let copy = format!("./{}", paths::with_slashes(&collector.copy_path(&directory)));
    collector.input.arguments = vec![copy, "--load-restrictor=LoadRestrictionsNone".to_owned()];
    let trace = outcome.map(|()| BuildTrace::Overlay(collector.trace));
    CollectedJob::new(at, collector.input, trace, collector.inner)
}

struct OverlayCollector<'a> {
    repository: &'a mut BuildRepository,
    input: BuildInput,
    trace: OverlayTrace,
    outside: OutsideParts,
    inner: Vec<InnerJob>,
    /// The directories that lead to the current one.
    open: Vec<PathBuf>,
    generated: usize,
}

impl OverlayCollector<'_> {
    fn copy_path(&self, path: &Path) -> PathBuf {
        path.strip_prefix(&self.repository.top)
            .map(Path::to_path_buf)
            .unwrap_or_default()
    }

    fn read_file(&mut self, path: &Path, at: Span) -> BuildResult<(u32, Vec<u8>)> {
        self.input.count_entry(at)?;
        let (file, bytes) = self.repository.read(path, at)?;
        self.input.record.used.insert(file);
        self.input
            .record
            .secrets
            .extend(secrets::in_manifests(&self.repository.sources[file as usize].text));
        Ok((file, bytes))
    }

    fn read_kustomization(&mut self, directory: &Path, at: Span) -> BuildResult<(PathBuf, Node)> {
        if self.open.len() >= MAX_DEPTH || self.open.iter().any(|open| open == directory) {
            return Err(failed(
                at,
                "the Kustomizations include each other, or are nested too deeply",
                "remove this entry",
            ));
        }
        let mut files = KUSTOMIZATION_NAMES
            .iter()
            .map(|name| directory.join(name))
            .filter(|path| self.repository.is_file(path));
        let only_file = files.next().filter(|_| files.next().is_none());
        let Some(path) = only_file else {
            return Err(failed(
                at,
                "this directory needs exactly one Kustomization",
                "give it one kustomization.yaml",
            ));
        };
        let (file, _) = self.read_file(&path, at)?;
        self.input.record.replaced.insert(file);
        let root = self
            .repository
            .valid_documents(file)?
            .into_iter()
            .find(|root| root.map().is_some());
        let root = root.ok_or_else(|| failed(start_of(file), "the Kustomization is empty", "list its `resources`"))?;
        Ok((path, root))
    }

    fn add_directory(&mut self, directory: &Path, at: Span) -> BuildResult<()> {
        let (path, root) = self.read_kustomization(directory, at)?;
        self.add_kustomization(&path, root, Vec::new(), at)
    }

    /// The outputs of `jobs` become further resources.
    fn add_kustomization(&mut self, path: &Path, mut root: Node, mut jobs: Vec<BuildJob>, at: Span) -> BuildResult<()> {
        let directory = directory_of(path);
        if self.outside == OutsideParts::LeaveOut {
            self.leave_out_outside_parts(directory, &mut root);
            jobs.extend(self.take_helm_charts(directory, &mut root)?);
        }
        list_at(&root, &["secretGenerator"]).for_each(|generator| self.add_secrets(directory, generator));
        self.open.push(directory.to_path_buf());
        let outcome = self.add_fields(directory, &mut root, &PATH_FIELDS);
        self.open.pop();
        outcome?;
        check_fields(&root)?;
        for patch in list_at(&root, &["patches"]).chain(list_at(&root, &["patchesJson6902"])) {
            self.add_inline_patch(patch);
        }
        self.trace.add_kustomization(path, &root);
        // These two steps follow the check, because they name only files that hagen has written or checked.
        for job in jobs {
            let name = self.add_inner_job(directory, job);
            items_mut(&mut root, "resources").push(text_node(&name, at));
        }
        if !self.input.record.gaps.is_empty() {
            add_patch_targets(&mut root, |written| self.read_copy(directory, written));
        }
        let mut json = plain::json(&root);
        if self.open.is_empty() {
            let mut options = json["buildMetadata"].as_array().cloned().unwrap_or_default();
            options.push("originAnnotations".into());
            json["buildMetadata"] = options.into();
        }
        self.input
            .add_file(self.copy_path(path), json.to_string().into_bytes(), at)
    }

    fn leave_out_outside_parts(&mut self, directory: &Path, root: &mut Node) {
        for key in ["resources", "bases", "generators"] {
            if root.child(key).is_list() {
                items_mut(root, key).retain(|entry| {
                    let gap = self.find_outside_part(directory, entry, key == "generators");
                    let is_kept = gap.is_none();
                    self.input.record.gaps.extend(gap);
                    is_kept
                });
            }
        }
    }

    fn find_outside_part(&mut self, directory: &Path, entry: &Node, is_generator: bool) -> Option<BuildGap> {
        let gap = |reason: GapReason, cause: String| BuildGap::new(reason, entry.span, cause, reason.next_step());
        let written = entry.text("");
        if !is_inline(written) && self.repository.is_remote(directory, written) {
            let cause = format!("the remote resource `{}` was left out", repository_address(written));
            return Some(gap(GapReason::Remote, cause));
        }
        if !is_generator {
            return None;
        }
        let plugins = self.read_plugins(directory, entry).ok()?;
        let kind = plugins.iter().find(|plugin| !is_built_in(plugin))?.text("kind");
        Some(gap(
            GapReason::Generator,
            format!("the generator plugin `{kind}` was left out"),
        ))
    }

    /// Removes `helmCharts`, and returns a job for each chart that is at hand.
    fn take_helm_charts(&mut self, directory: &Path, root: &mut Node) -> BuildResult<Vec<BuildJob>> {
        let mut jobs = Vec::new();
        for item in take_field(root, "helmCharts").items() {
            let release = read_helm_chart(self.repository, directory, root, item)?;
            let collected = CollectedJob::from_release(self.repository, &release, span_at(item, "name"));
            let is_missing = !collected.record.missing_charts.is_empty();
            self.input.record.append(collected.record);
            match collected.job {
                Ok(job) => {
                    self.input.count_inner(&job.input, item.span)?;
                    jobs.push(job);
                }
                Err(problem) if is_missing => {
                    let gap = BuildGap::from_problem(GapReason::MissingChart, &problem);
                    let record = &mut self.input.record;
                    record.omitted_charts.push((item.text("name").to_owned(), gap.clone()));
                    record.gaps.push(gap);
                }
                Err(problem) => return Err(problem),
            }
        }
        take_field(root, "helmGlobals");
        Ok(jobs)
    }

    /// Returns the text that names the job's output.
    fn add_inner_job(&mut self, directory: &Path, job: BuildJob) -> String {
        let name = format!("chart-{}.hagen", self.inner.len() + 1);
        let path = directory.join(&name);
        let copy = self.copy_path(&path);
        self.inner.push(InnerJob { path, copy, job });
        format!("./{name}")
    }

    fn read_copy(&self, directory: &Path, written: &str) -> String {
        let copy = self.copy_path(&paths::normalize(&directory.join(written)));
        text::decode(self.input.file(&copy)).unwrap_or_default()
    }

    fn add_inline_patch(&mut self, entry: &Node) {
        if let Some(text) = entry.get("patch") {
            let documents = parse_inline_yaml(&self.repository.sources, text);
            self.input
                .record
                .secrets
                .extend(secrets::in_manifests(text_at(text, &[]).unwrap_or_default()));
            self.trace.add_patches(documents, entry.get("target"));
        }
    }

    fn add_secrets(&mut self, directory: &Path, generator: &Node) {
        let texts = |key: &str| list_at(generator, &[key]).filter_map(|item| text_at(item, &[]));
        self.input
            .record
            .secrets
            .extend(texts("literals").map(secrets::assigned_value));
        for written in texts("envs").chain(text_at(generator, &["env"])) {
            if let Ok((_, bytes)) = self.read_file(&paths::normalize(&directory.join(written)), generator.span) {
                self.input
                    .record
                    .secrets
                    .extend(String::from_utf8_lossy(&bytes).lines().map(secrets::assigned_value));
            }
        }
    }

    /// Goes on after an error, so that the bases of a refused overlay are not taken for top-level ones.
    fn add_fields(&mut self, directory: &Path, root: &mut Node, fields: &[(&[&str], PathRole)]) -> BuildResult<()> {
        let mut outcomes = Vec::new();
        for (keys, role) in fields {
            visit_texts(root, keys, None, &mut |node, target| {
                outcomes.push(self.add_path(directory, node, *role, target).map(|text| {
                    node.kind = NodeKind::Scalar(Scalar {
                        text: text.into(),
                        plain: false,
                    });
                }));
            })?;
        }
        // A refusal may be accepted as an old one, and must not hide a missing file.
        outcomes
            .into_iter()
            .filter_map(Result::err)
            .min_by_key(|problem| is_refusal(problem))
            .map_or(Ok(()), Err)
    }

    /// Copies the files behind an entry, and returns the text that names the copy.
    fn add_path(
        &mut self,
        directory: &Path,
        node: &Node,
        role: PathRole,
        target: Option<&Node>,
    ) -> BuildResult<String> {
        let text = text_at(node, &[]).unwrap_or_default();
        let at = node.span;
        if role == PathRole::Plugin {
            let plugins = self.read_plugins(directory, node)?.into_iter();
            let texts: Vec<String> = plugins
                .map(|plugin| self.add_plugin(directory, plugin))
                .collect::<Result<_, _>>()?;
            return self.add_generated(directory, texts.concat(), at);
        }
        if role == PathRole::Patch && is_inline(text) {
            self.trace
                .add_patches(parse_inline_yaml(&self.repository.sources, node), target);
            return self.add_generated(directory, text.to_owned(), at);
        }
        let (key, written) = text.split_at(
            text.find('=')
                .filter(|_| role == PathRole::KeyedData)
                .map_or(0, |at| at + 1),
        );
        let mut path = self.repository.resolve(directory, written, at)?;
        if role == PathRole::Resource && self.repository.is_directory(&path) {
            path = self.repository.confine(&path, at)?;
            self.add_directory(&path, at)?;
        } else {
            self.add_plain_file(&path, role, target, at)?;
        }
        let relative = paths::relative_to(directory, &path);
        // YAML folds unusual line breaks, and a generator splits at `=`. Either would name another file.
        let is_odd = |c: char| c.is_whitespace() && c != ' ' || c == '=' && role == PathRole::KeyedData;
        if relative.contains(is_odd) {
            return Err(refused(
                at,
                "this path has a character that Kustomize may misread",
                "rename the file",
            ));
        }
        Ok(format!("{key}./{relative}"))
    }

    fn add_plain_file(&mut self, path: &Path, role: PathRole, target: Option<&Node>, at: Span) -> BuildResult<()> {
        // The unchecked bytes would replace a checked file.
        let is_generated = path.extension().is_some_and(|end| end == "hagen");
        if is_generated || self.trace.has_kustomization(path) {
            return Err(refused(
                at,
                "the build uses this file both as data and as its configuration",
                "use a separate copy of the file as data",
            ));
        }
        let (file, bytes) = self.read_file(path, at)?;
        match role {
            PathRole::Resource => self.trace.add_resource(path, file),
            PathRole::Patch => self.trace.add_patches(self.repository.documents(file), target),
            PathRole::Data | PathRole::KeyedData | PathRole::Plugin => self.trace.add_data(file),
        }
        self.input
            .record
            .replaced
            .extend(matches!(role, PathRole::Resource | PathRole::Patch).then_some(file));
        self.input.add_file(self.copy_path(path), bytes, at)
    }

    /// Moves inline text into a file, because Kustomize retries text that it cannot parse as a path or URL.
    fn add_generated(&mut self, directory: &Path, text: String, at: Span) -> BuildResult<String> {
        self.generated += 1;
        let name = format!("inline-{}.hagen", self.generated);
        self.input
            .add_file(self.copy_path(directory).join(&name), text.into_bytes(), at)?;
        Ok(format!("./{name}"))
    }

    fn read_plugins(&mut self, directory: &Path, entry: &Node) -> BuildResult<Vec<Node>> {
        let text = text_at(entry, &[]).unwrap_or_default();
        let at = entry.span;
        if is_inline(text) {
            let plugins = Some(parse_inline_yaml(&self.repository.sources, entry)).filter(|all| !all.is_empty());
            return plugins.ok_or_else(|| failed(at, "this entry is not valid YAML", "correct its syntax"));
        }
        let path = self.repository.resolve(directory, text, at)?;
        if !self.repository.is_directory(&path) {
            let (file, _) = self.read_file(&path, at)?;
            self.input.record.replaced.insert(file);
            return Ok(self
                .repository
                .valid_documents(file)?
                .into_iter()
                .filter(|root| !root.is_null())
                .collect());
        }
        let (_, root) = self.read_kustomization(&path, at)?;
        let mut entries = root.map().unwrap_or_default().iter();
        if let Some(other) = entries.find(|entry| !matches!(&*entry.key, "apiVersion" | "kind" | "resources")) {
            let title = "this field could change the files that a transformer loads";
            return Err(refused(
                other.key_span,
                title,
                "keep only `resources` in a directory of transformers",
            ));
        }
        self.open.push(path.clone());
        let plugins: BuildResult<Vec<_>> = list_at(&root, &["resources"])
            .map(|entry| self.read_plugins(&path, entry))
            .collect();
        self.open.pop();
        Ok(plugins?.concat())
    }

    /// Returns the checked configuration as a YAML document.
    fn add_plugin(&mut self, directory: &Path, mut plugin: Node) -> BuildResult<String> {
        let kind = text_at(&plugin, &["kind"]).unwrap_or_default();
        if !is_built_in(&plugin) {
            let at = plugin.get("kind").unwrap_or(&plugin).span;
            return Err(refused(
                at,
                "the build would run a plugin",
                "use a built-in generator or transformer",
            ));
        }
        if kind == "SecretGenerator" {
            self.add_secrets(directory, &plugin);
        }
        self.add_fields(directory, &mut plugin, &PLUGIN_PATH_FIELDS)?;
        self.add_inline_patch(&plugin);
        Ok(format!("---\n{}\n", plain::json(&plugin)))
    }
}

fn is_built_in(plugin: &Node) -> bool {
    plugin.text("apiVersion") == "builtin"
        && BUILT_IN_KINDS.split(' ').any(|known| known == plugin.text("kind"))
        && plugin.get("items").is_none()
}

fn is_inline(text: &str) -> bool {
    text.contains('\n') || text.starts_with('{')
}

/// The fields of a Kustomization, except those for Helm.
pub(super) fn list_known_fields() -> impl Iterator<Item = &'static str> {
    let with_paths = PATH_FIELDS.iter().map(|(keys, _)| keys[0]);
    PLAIN_FIELDS.split(' ').chain(with_paths)
}

fn check_fields(root: &Node) -> BuildResult<()> {
    for entry in root.map().unwrap_or_default() {
        if entry.key.starts_with("helm") {
            let fix = "commit the chart and name it under `charts` in .hagen.yaml";
            return Err(refused(
                entry.key_span,
                "Kustomize would run Helm, which may download charts",
                fix,
            ));
        }
        if !list_known_fields().any(|key| key.eq_ignore_ascii_case(&entry.key)) {
            return Err(refused(
                entry.key_span,
                "hagen does not know this field of a Kustomization",
                "correct its name",
            ));
        }
    }
    Ok(())
}

/// Visits the texts under these keys, through lists, each with the `target` beside it. Go ignores the case of keys.
fn visit_texts(
    node: &mut Node,
    keys: &[&str],
    target: Option<&Node>,
    visit: &mut impl FnMut(&mut Node, Option<&Node>),
) -> BuildResult<()> {
    if keys.is_empty() && !node.is_null() && text_at(node, &[]).is_some_and(|text| !text.is_empty()) {
        visit(node, target);
    }
    let own_target = node.get("target").cloned();
    match (&mut node.kind, keys.split_first()) {
        (NodeKind::List(items), _) => items
            .iter_mut()
            .try_for_each(|item| visit_texts(item, keys, target, visit)),
        // Kustomize 4 also takes a list of plain paths under `patches`.
        (NodeKind::Scalar(scalar), Some(_)) if scalar.kind() == ScalarType::Text => Err(failed(
            node.span,
            "this entry must be a map",
            "set its fields, such as `path: FILE`",
        )),
        (NodeKind::Map(entries), Some((key, rest))) => entries.iter_mut().try_for_each(|entry| {
            // Go also folds some other letters to `s` and `k`, and `<<` may become a merge.
            if !entry.key.chars().all(|c| c.is_ascii_alphanumeric()) {
                Err(refused(
                    entry.key_span,
                    "hagen does not know this field of a Kustomization",
                    "correct its name",
                ))
            } else if entry.key.eq_ignore_ascii_case(key) {
                visit_texts(&mut entry.value, rest, own_target.as_ref(), visit)
            } else {
                Ok(())
            }
        }),
        (NodeKind::Scalar(_) | NodeKind::Map(_), _) => Ok(()),
    }
}
