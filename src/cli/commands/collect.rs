//! Reads the hand-written files below the named paths, in their current state and at an earlier revision.

use std::collections::{BTreeMap, BTreeSet};
use std::io::Read;
use std::path::{Path, PathBuf};

use super::known_findings;
use super::since::InputHistory;
use crate::cli::args::Check;
use crate::cli::output::Console;
use crate::cli::{Failure, config_name, paths};
use crate::diagnostics::gap::GapReason;
use crate::document::text::{self, Encoding};
use crate::document::{Source, yaml};
use crate::scan::coverage::{KUSTOMIZATION_NAMES, is_configuration_name, listed_paths};

/// The largest file that is read: configuration is never that large, and a dump beside it often is.
pub(super) const MAX_FILE_BYTES: u64 = 16 << 20;

/// The chart whose templates a file is one of: `CHART/templates/…` beside `CHART/Chart.yaml`.
fn find_chart(file: &Path, known: &mut BTreeMap<PathBuf, bool>) -> Option<PathBuf> {
    let whole = std::path::absolute(file).unwrap_or_else(|_| file.to_path_buf());
    let above = whole
        .ancestors()
        .skip(1)
        .filter(|directory| directory.ends_with("templates"));
    let mut charts = above.filter_map(Path::parent);
    let chart = charts.find(|chart| {
        *known
            .entry(chart.to_path_buf())
            .or_insert_with(|| chart.join("Chart.yaml").is_file())
    })?;
    // Prefer the path as the user typed it.
    let steps = whole.strip_prefix(chart).map_or(0, |below| below.components().count());
    let named = file
        .ancestors()
        .nth(steps)
        .filter(|named| !named.as_os_str().is_empty());
    Some(named.map_or_else(|| chart.to_path_buf(), Path::to_path_buf))
}

/// The files read below the given paths.
#[derive(Default)]
pub(super) struct CollectedFiles {
    /// The texts, each with its name.
    pub texts: Vec<(String, String)>,
    /// Those of them that begin with a byte-order mark.
    pub with_bom: Vec<usize>,
    /// The Helm charts, each with how many of its templates were left out.
    pub charts: BTreeMap<PathBuf, usize>,
    /// The texts of the CI pipelines, by their paths.
    pub pipelines: BTreeMap<PathBuf, String>,
    /// The files and directories that were not read, by name, each with the reason and the cause.
    pub unread: BTreeMap<String, (GapReason, &'static str)>,
    /// Caches whether a directory is a chart.
    chart_cache: BTreeMap<PathBuf, bool>,
    /// The files that were met: one that is named twice would collide with itself.
    seen: BTreeSet<PathBuf>,
}

impl CollectedFiles {
    /// Records a file that cannot be read. It is a gap only if its name says that it holds configuration.
    fn skip_file(&mut self, name: String, cause: &'static str, output: &mut Console) {
        if is_configuration_name(&name) {
            self.unread.insert(name, (GapReason::Unreadable, cause));
        } else {
            output.detail(&format!("{name}: skipped, {cause}"));
        }
    }

    /// Puts the texts in directory order, however they were named: where two files conflict, the order decides.
    fn sort(&mut self) {
        let marked: BTreeSet<String> = self.with_bom.iter().map(|at| self.texts[*at].0.clone()).collect();
        self.texts
            .sort_by_cached_key(|(name, _)| paths::normalize(Path::new(name)));
        self.with_bom = (0..self.texts.len())
            .filter(|at| marked.contains(&self.texts[*at].0))
            .collect();
    }
}

/// Reads the named paths.
pub(super) fn collect_files(args: &Check, output: &mut Console) -> Result<CollectedFiles, Failure> {
    let mut collected = CollectedFiles::default();
    for path in &args.from {
        collect_path(path, args, &mut collected, output)?;
    }
    collect_listed(args, &mut collected, output)?;
    collected.sort();
    Ok(collected)
}

/// Reads the excluded files that a Kustomization lists. They are deployed, and its other objects refer to them.
fn collect_listed(args: &Check, collected: &mut CollectedFiles, output: &mut Console) -> Result<(), Failure> {
    let roots: BTreeMap<PathBuf, &PathBuf> = args.from.iter().map(|root| (paths::normalize(root), root)).collect();
    let as_named = |file: PathBuf| {
        let (above, root) = file.ancestors().find_map(|above| Some((above, roots.get(above)?)))?;
        Some(
            root.components()
                .chain(file.strip_prefix(above).ok()?.components())
                .collect::<PathBuf>(),
        )
    };
    let mut next = 0;
    while let Some((name, text)) = collected.texts.get(next) {
        next += 1;
        let list = PathBuf::from(name);
        if !KUSTOMIZATION_NAMES.iter().any(|own| list.ends_with(own)) {
            continue;
        }
        let yaml::ParsedYaml { documents, .. } = yaml::parse_foreign(&Source::new(name.clone(), text.clone()), 0);
        for entry in documents.iter().flat_map(listed_paths) {
            let path = paths::normalize(&list.with_file_name(entry));
            let mut candidates = KUSTOMIZATION_NAMES.map(|own| path.join(own)).into_iter().chain([path]);
            let Some(file) = candidates.find(|file| file.is_file()).and_then(as_named) else {
                continue;
            };
            if args.excluded.has(&file) || args.excluded_names.has(&file) {
                for above in file.ancestors().skip(1) {
                    let directory = collected.unread.entry(portable_name(above));
                    directory.and_modify(|(_, cause)| *cause = "except the files that a Kustomization lists");
                }
                collect_file(&file, args, collected, output)?;
            }
        }
    }
    Ok(())
}

/// Whether the check reports on a path. The context of a hook must not stop a commit.
fn is_reported(path: &Path, args: &Check) -> bool {
    !args.changed
        || args
            .touched
            .iter()
            .any(|file| paths::normalize(path).starts_with(paths::normalize(file)))
}

/// The name of a file, with `/` on every system: rules tell by it which files belong together.
pub(super) fn portable_name(path: &Path) -> String {
    path.display().to_string().replace(std::path::MAIN_SEPARATOR, "/")
}

/// Describes a dangling or looping symlink inside a directory. Any other error stops the check.
fn handle_walk_error(root: &Path, error: &walkdir::Error) -> Result<&'static str, Failure> {
    let at = error.path().unwrap_or(root);
    let is_below = error.depth() > 0;
    match error.io_error() {
        None if is_below => Ok("this symbolic link forms a loop"),
        None => Err(Failure::new(format!(
            "cannot read {}: its symbolic links form a loop",
            at.display()
        ))),
        // A link to itself, or to another one that leads back, is one that the system gives up on.
        Some(_) if is_below && at.is_symlink() && std::fs::metadata(at).is_err_and(|why| is_dangling(&why)) => {
            Ok("this symbolic link points to no file")
        }
        Some(why) => Err(Failure::from_io("read", at, why)),
    }
}

/// Whether the system finds nothing at the end of a link, rather than something that this user may not read.
fn is_dangling(why: &std::io::Error) -> bool {
    !matches!(
        why.kind(),
        std::io::ErrorKind::PermissionDenied | std::io::ErrorKind::TimedOut
    )
}

/// Whether a link lies in a git repository and leads out of it.
fn leaves_repository(link: &Path) -> bool {
    let directory = Path::new(".").join(link.parent().unwrap_or(link));
    let Ok(directory) = directory.canonicalize() else {
        return false;
    };
    let top = directory.ancestors().find(|part| paths::is_repository_root(part));
    top.zip(link.canonicalize().ok())
        .is_some_and(|(top, target)| !target.starts_with(top))
}

/// A file, or all files below a directory, in order. Links are followed within the repository. What is hidden is left
/// out, and so are the templates of a Helm chart.
fn collect_path(
    path: &Path,
    args: &Check,
    collected: &mut CollectedFiles,
    output: &mut Console,
) -> Result<(), Failure> {
    add_pipelines(path, args, collected);
    if path.as_os_str() == "-" {
        return collect_stdin(args, collected, output);
    }
    if args.excluded.has(path) {
        if is_reported(path, args) {
            output.note(&format!("{}: excluded, not checked", path.display()));
        }
        return Ok(());
    }
    if path.exists() && !path.is_file() && !path.is_dir() {
        let cause = "not a regular file; `--files -` reads a pipe";
        collected
            .unread
            .insert(portable_name(path), (GapReason::Unreadable, cause));
    }
    let visible = |entry: &walkdir::DirEntry| entry.depth() == 0 || !args.excluded.has(entry.path());
    let mut walk = walkdir::WalkDir::new(path)
        .follow_links(true)
        .sort_by_file_name()
        .into_iter()
        .filter_entry(visible);
    while let Some(entry) = walk.next() {
        match entry {
            Ok(entry) if entry.depth() > 0 && entry.file_name().to_string_lossy().starts_with('.') => {
                if entry.file_type().is_dir() {
                    walk.skip_current_dir();
                    if hides_manifests(entry.path(), args) {
                        collected
                            .unread
                            .insert(portable_name(entry.path()), (GapReason::Excluded, "hidden"));
                    }
                }
            }
            // A pull request could otherwise have a finding quote any file of the CI runner.
            Ok(entry) if entry.depth() > 0 && entry.path_is_symlink() && leaves_repository(entry.path()) => {
                let cause = "this symbolic link leads out of the repository; name its target to check it";
                if entry.file_type().is_dir() {
                    walk.skip_current_dir();
                    collected
                        .unread
                        .insert(portable_name(entry.path()), (GapReason::Unreadable, cause));
                } else {
                    collected.skip_file(portable_name(entry.path()), cause, output);
                }
            }
            Ok(entry) if entry.file_type().is_file() => collect_file(entry.path(), args, collected, output)?,
            Ok(entry) if entry.file_type().is_dir() && args.excluded_names.has(entry.path()) => {
                collected
                    .unread
                    .insert(portable_name(entry.path()), (GapReason::Excluded, ""));
                walk.skip_current_dir();
            }
            Ok(_) => {}
            Err(error) => {
                let at = error.path().unwrap_or(path);
                let is_missing = error.depth() == 0 && !path.exists();
                if is_missing || is_reported(at, args) && !args.excluded.has(at) {
                    collected.skip_file(portable_name(at), handle_walk_error(path, &error)?, output);
                }
            }
        }
    }
    Ok(())
}

/// Most hidden directories belong to tools and may be huge, so only their first entries are searched.
fn hides_manifests(directory: &Path, args: &Check) -> bool {
    let is_manifest = |entry: walkdir::DirEntry| {
        entry
            .path()
            .extension()
            .is_some_and(|end| end == "yaml" || end == "yml")
            && entry
                .metadata()
                .is_ok_and(|file| file.is_file() && file.len() <= MAX_FILE_BYTES)
            && std::fs::read_to_string(entry.path())
                .is_ok_and(|text| text.lines().any(|line| line.starts_with("apiVersion:")))
    };
    let entries = walkdir::WalkDir::new(directory)
        .max_depth(3)
        .sort_by_file_name()
        .into_iter();
    entries.take(500).flatten().any(is_manifest)
        && !args
            .from
            .iter()
            .any(|named| paths::normalize(named).starts_with(paths::normalize(directory)))
}

fn collect_file(
    path: &Path,
    args: &Check,
    collected: &mut CollectedFiles,
    output: &mut Console,
) -> Result<(), Failure> {
    if known_findings::is_baseline(args, path)
        || config_name::matches(path)
        || !collected.seen.insert(paths::normalize(path))
    {
        return Ok(());
    }
    if let Some(chart) = find_chart(path, &mut collected.chart_cache) {
        *collected.charts.entry(chart).or_default() += 1;
        return Ok(());
    }
    // A chart may have only dependencies, and no templates.
    if path.ends_with("Chart.yaml")
        && let Some(chart) = find_chart(&path.with_file_name("templates/any"), &mut collected.chart_cache)
    {
        collected.charts.entry(chart).or_default();
    }
    let name = portable_name(path);
    if std::fs::metadata(path).is_ok_and(|file| file.len() > MAX_FILE_BYTES) {
        // Skipping a configuration file would let it pass unnoticed.
        if is_configuration_name(&name) && is_reported(path, args) {
            return Err(Failure::new(format!("{name} is larger than 16 MiB"))
                .hint("split it, or name the files to read instead of the directory"));
        }
        output.note(&format!("{name}: skipped, larger than 16 MiB"));
        return Ok(());
    }
    match std::fs::read(path) {
        Ok(bytes) => add_text(name, bytes, collected, output),
        Err(error) if is_reported(path, args) => return Err(Failure::from_io("read", path, &error)),
        Err(_) => output.note(&format!("{name}: skipped, cannot be read")),
    }
    Ok(())
}

/// Reads what another program pipes in, such as `helm template`.
fn collect_stdin(args: &Check, collected: &mut CollectedFiles, output: &mut Console) -> Result<(), Failure> {
    if args.since.is_some() {
        return Err(
            Failure::new("standard input has no earlier revision").hint("use `--baseline` instead of `--since`")
        );
    }
    if !collected.seen.insert(PathBuf::from("-")) {
        return Ok(());
    }
    let mut bytes = Vec::new();
    let read = std::io::stdin().lock().take(MAX_FILE_BYTES + 1).read_to_end(&mut bytes);
    if read.map_err(|error| Failure::new(format!("standard input: {error}")))? as u64 > MAX_FILE_BYTES {
        return Err(
            Failure::new("standard input is larger than 16 MiB").hint("write it to several files, and name those")
        );
    }
    if bytes.trim_ascii().is_empty() {
        return Err(Failure::new("standard input is empty").hint("check whether the command before the pipe failed"));
    }
    add_text("-".to_owned(), bytes, collected, output);
    Ok(())
}

fn add_text(name: String, bytes: Vec<u8>, collected: &mut CollectedFiles, output: &mut Console) {
    if text::is_gzip(&bytes) && (name == "-" || is_configuration_name(name.trim_end_matches(".gz"))) {
        collected.unread.insert(
            name,
            (GapReason::Unreadable, "compressed with gzip; unpack it with `gzip -d`"),
        );
        return;
    }
    let encoding = Encoding::of(&bytes);
    let text = match text::decode(&bytes) {
        Ok(text) => text,
        Err(broken) if broken.text.contains('\0') => {
            collected.skip_file(name, "not a text file", output);
            return;
        }
        // Servers read comments in any encoding.
        Err(broken) => {
            let wanted = if encoding.is_wide() {
                "UTF-16 (which its first bytes indicate)"
            } else {
                "UTF-8"
            };
            output.note(&format!("{name}: not {wanted} in some places; hagen reads the rest"));
            broken.text
        }
    };
    if encoding != Encoding::Utf8 {
        collected.with_bom.push(collected.texts.len());
    }
    collected.texts.push((name, text));
}

/// Reads the pipelines of GitHub and GitLab at the top of a path's repository; without one, in the path and above it up
/// to the working directory. They only show what a deployment changes, so an unreadable one does not stop the check.
fn add_pipelines(path: &Path, args: &Check, collected: &mut CollectedFiles) {
    let path = paths::normalize(path);
    let here = paths::normalize(Path::new("."));
    let top = path.ancestors().find(|above| paths::is_repository_root(above));
    let is_read = |above: &&Path| top.map_or_else(|| *above == path || above.starts_with(&here), |top| top == *above);
    for directory in path.ancestors().filter(is_read) {
        let workflows = std::fs::read_dir(directory.join(".github/workflows"))
            .into_iter()
            .flatten()
            .flatten();
        for file in workflows
            .map(|entry| entry.path())
            .chain([directory.join(".gitlab-ci.yml")])
        {
            if !collected.pipelines.contains_key(&paths::normalize(&file))
                && !args.excluded.has(&file)
                && std::fs::metadata(&file).is_ok_and(|own| own.is_file() && own.len() <= MAX_FILE_BYTES)
                && let Ok(text) = std::fs::read_to_string(&file)
            {
                collected.pipelines.insert(paths::normalize(&file), text);
            }
        }
    }
}

/// The same files as they were; none where nothing was changed.
pub(super) fn collect_at_revision(since: &InputHistory, args: &Check, now: &CollectedFiles) -> Option<CollectedFiles> {
    let mut former = CollectedFiles {
        charts: now.charts.clone(),
        unread: now.unread.clone(),
        chart_cache: now.chart_cache.clone(),
        pipelines: now.pipelines.clone(),
        ..CollectedFiles::default()
    };
    former
        .charts
        .retain(|chart, _| since.old_contents(&portable_name(&chart.join("Chart.yaml"))) != Some(None));
    former.unread.retain(|name, _| since.old_contents(name).is_none());
    let mut is_same = former.charts.len() == now.charts.len() && former.unread.len() == now.unread.len();
    let mut texts: Vec<(String, String, bool)> = Vec::new();
    let mut add = |name: String, bytes: &[u8]| {
        if bytes.len() as u64 <= MAX_FILE_BYTES
            && let text = text::decode(bytes).unwrap_or_else(|broken| broken.text)
            && !text.contains('\0')
        {
            texts.push((name, text, Encoding::of(bytes) != Encoding::Utf8));
        }
    };
    let mut kept = Vec::new();
    for (at, (name, text)) in now.texts.iter().enumerate() {
        match since.old_contents(name) {
            None => kept.push((name.clone(), text.clone(), now.with_bom.contains(&at))),
            Some(before) => {
                is_same = false;
                before.into_iter().for_each(|bytes| add(name.clone(), bytes));
            }
        }
    }
    for directory in args.from.iter().filter(|path| path.is_dir()) {
        let is_hidden = |path: &Path| {
            let below = path.strip_prefix(directory).unwrap_or(path);
            below
                .components()
                .any(|part| part.as_os_str().to_string_lossy().starts_with('.'))
        };
        for (path, bytes) in since.deleted_files(directory) {
            let is_excluded = args.excluded.has(&path) || args.excluded_names.has(&path);
            if !is_hidden(&path) && !is_excluded && find_chart(&path, &mut former.chart_cache).is_none() {
                is_same = false;
                add(portable_name(&path), bytes);
            }
        }
    }
    // A build also reads templates and bases that were not collected.
    if is_same && !args.build {
        return None;
    }
    texts.extend(kept);
    for (name, text, is_marked) in texts {
        former.with_bom.extend(is_marked.then_some(former.texts.len()));
        former.texts.push((name, text));
    }
    former.sort();
    Some(former)
}
