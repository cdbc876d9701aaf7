//! Keeps the reports of `hagen check` from overwriting its inputs or each other.

use std::ffi::OsStr;
use std::path::{Path, PathBuf};

use crate::cli::args::Check;
use crate::cli::excluded::ExcludedNames;
use crate::cli::{Failure, config_name};
use crate::report::{Section, one_line};
use crate::scan::FileSet;

/// Refuses a report whose file was read in this run, or that has the file of another one.
pub(super) fn check_report_paths(args: &Check, sections: &[Section<'_>]) -> Result<(), Failure> {
    let mut reports: Vec<PathBuf> = Vec::new();
    for file in args.formats.iter().filter_map(|(_, file)| file.as_deref()) {
        let Some(path) = canonical_target(file) else { continue };
        let shown = one_line(&file.display().to_string());
        if reports.contains(&path) {
            return Err(
                Failure::new(format!("{shown}: two reports cannot share a file")).hint("give each report its own file")
            );
        }
        if path.is_file() && is_input(args, sections, &path) {
            return Err(
                Failure::new(format!("{shown}: the report would overwrite an input of the check"))
                    .hint("name another file after `=`"),
            );
        }
        reports.push(path);
    }
    Ok(())
}

/// The canonical path of a file that need not exist; `None` if its directory does not.
fn canonical_target(file: &Path) -> Option<PathBuf> {
    file.canonicalize().ok().or_else(|| {
        let directory = file
            .parent()
            .filter(|directory| !directory.as_os_str().is_empty())
            .unwrap_or(Path::new("."));
        Some(directory.canonicalize().ok()?.join(file.file_name()?))
    })
}

fn is_input(args: &Check, sections: &[Section<'_>], report: &Path) -> bool {
    let is = |path: &Path| path.canonicalize().is_ok_and(|path| path == report);
    // A scanned directory may also hold earlier reports, which are of no supported kind.
    let is_known = |name: &str, text: &str| {
        args.from.is_empty() && !args.changed
            || FileSet::read(vec![(name.to_owned(), text.to_owned())])
                .unknown
                .is_empty()
    };
    let sources = sections.iter().flat_map(|section| &section.document.sources);
    let named = args
        .blueprint
        .iter()
        .chain(&args.from)
        .chain(&args.own.policies)
        .chain(&args.own.data);
    let named = named
        .chain(&args.baseline)
        .chain(&args.config.config)
        .chain(&args.touched);
    let below = |directories: &[PathBuf], kinds: &[&str]| {
        let kind = report.extension().and_then(OsStr::to_str).unwrap_or_default();
        let inside = |directory: &PathBuf| directory.canonicalize().is_ok_and(|path| report.starts_with(path));
        kinds.contains(&kind) && directories.iter().any(inside)
    };
    named.into_iter().any(|path| is(path))
        || sources
            .into_iter()
            .any(|source| is(Path::new(&source.name)) && is_known(&source.name, &source.text))
        || config_name::matches(report)
        || (args.excluded.has(report)
            || ExcludedNames::new(args.exclude_directories.as_deref(), &args.from).has(report))
            && std::fs::read_to_string(report)
                .is_ok_and(|text| !args.from.is_empty() && is_known(&report.to_string_lossy(), &text))
        || !args.from.is_empty() && below(&args.blueprint, &["yaml", "yml"])
        || below(&args.own.policies, &["rego"])
        || below(&args.own.data, &["json", "yaml", "yml"])
        || args
            .templates
            .iter()
            .any(|directory| below(std::slice::from_ref(directory), &["tera"]))
}
