//! `hagen check --fix`: the values that rules know, written into the blueprint's own files.

use std::path::Path;

use similar::TextDiff;

use super::checked::BlueprintRun;
use crate::cli::Failure;
use crate::cli::output::Console;
use crate::cli::whole_file::{encode_like_file, write_whole};
use crate::document::edit::{self, Replacement};
use crate::document::{Document, Source};
use crate::report::one_line;

/// A file with the text that it shall have.
struct FixedFile<'a> {
    source: &'a Source,
    text: String,
}

/// The files that the findings' edits change. Every run has the same sources, so an index means the same file in all.
fn apply_edits(runs: &[BlueprintRun]) -> (Vec<FixedFile<'_>>, usize) {
    let mut replacements: Vec<Replacement> = Vec::new();
    let mut impossible = 0;
    for run in runs {
        for finding in run.findings.iter().filter(|finding| finding.waived.is_none()) {
            let Some(wanted) = &finding.edit else { continue };
            match edit::set(&run.loaded.document, &wanted.path, &wanted.value) {
                Some(replacement) => replacements.push(replacement),
                None => impossible += 1,
            }
        }
    }
    let Some(document) = runs.first().map(|run| &run.loaded.document) else {
        return (Vec::new(), impossible);
    };
    let of_file = |(file, source): (usize, &'_ Source)| {
        let text = edit::apply(document, file as u32, &replacements)?;
        (text != source.text).then_some((file, text))
    };
    let texts: Vec<(usize, String)> = document.sources.iter().enumerate().filter_map(of_file).collect();
    let files = texts
        .into_iter()
        .map(|(file, text)| FixedFile {
            source: source_at(document, file),
            text,
        })
        .collect();
    (files, impossible)
}

fn source_at(document: &Document, file: usize) -> &Source {
    &document.sources[file]
}

/// Writes what the findings' edits make of the files, or shows it as a diff.
pub(crate) fn run(runs: &[BlueprintRun], diff: bool, output: &mut Console) -> Result<(), Failure> {
    if !diff && let Some(run) = runs.first() {
        // Check before writing: a pipe can neither be edited nor read again for the remaining findings.
        check_editable(&run.loaded.document)?;
    }
    let (files, impossible) = apply_edits(runs);
    for FixedFile { source, text } in &files {
        if diff {
            let changes = TextDiff::from_lines(source.text.as_str(), text.as_str());
            let name = one_line(&source.name);
            output.print_result(&changes.unified_diff().header(&name, &name).to_string());
        } else {
            let path = Path::new(&source.name);
            write_whole(path, encode_like_file(path, text)?)?;
            output.note(&format!("{}: fixed", one_line(&source.name)));
        }
    }
    if files.is_empty() && impossible == 0 {
        output.note("there is nothing to fix automatically");
    }
    if impossible > 0 {
        output.note(&format!(
            "{impossible} not fixed: hagen cannot safely edit the text where the value belongs"
        ));
    }
    Ok(())
}

/// Rejects inputs that are not regular files, such as standard input and `<(…)`.
fn check_editable(document: &Document) -> Result<(), Failure> {
    for source in &document.sources {
        let shown = match source.name.as_str() {
            "-" => "standard input".to_owned(),
            name => match std::fs::metadata(name) {
                Ok(found) if found.is_file() => continue,
                Ok(_) => format!("{} is not a regular file and", one_line(name)),
                Err(error) => return Err(Failure::new(format!("{}: {error}", one_line(name)))),
            },
        };
        return Err(
            Failure::new(format!("{shown} cannot be edited in place")).hint("`--fix --diff` shows what would change")
        );
    }
    Ok(())
}
