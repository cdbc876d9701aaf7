//! The templates that a command renders with: the built-in ones, and those of a directory in their place.

use std::collections::BTreeMap;
use std::path::Path;

use crate::cli::Failure;
use crate::document::text;
use crate::render::{Engine, TemplateError, engine as known};
use crate::verify::VerifyProblem;

/// The engine with the templates of a directory, if one was given.
pub(super) fn load_engine(directory: Option<&Path>) -> Result<Engine, Failure> {
    Engine::new(&read_overrides(directory)?).map_err(|errors| render_failure(&errors))
}

/// The templates of a directory, by their path in it.
pub(super) fn read_overrides(directory: Option<&Path>) -> Result<BTreeMap<String, String>, Failure> {
    let mut found = BTreeMap::new();
    let Some(directory) = directory else { return Ok(found) };
    // A mounted directory may hold links to its files.
    let all = walkdir::WalkDir::new(directory)
        .follow_links(true)
        .sort_by_file_name()
        .into_iter();
    // Such a mount keeps the links' targets in hidden directories.
    let shown =
        |entry: &walkdir::DirEntry| entry.depth() == 0 || !entry.file_name().as_encoded_bytes().starts_with(b".");
    for entry in all.filter_entry(shown) {
        let entry = entry.map_err(|error| Failure::new(format!("templates: {error}")))?;
        let name = entry
            .path()
            .strip_prefix(directory)
            .unwrap_or(entry.path())
            .to_string_lossy()
            .replace('\\', "/");
        if !entry.file_type().is_file() {
            continue;
        }
        if entry.path().extension().is_none_or(|e| e != "tera") {
            let whole = format!("{name}.tera");
            if known::embedded_paths().any(|known| known == whole) {
                return Err(
                    Failure::new(format!("{}: hagen would not use this file", entry.path().display()))
                        .hint(format!("call it `{whole}`")),
                );
            }
            continue;
        }
        let bytes = std::fs::read(entry.path()).map_err(|error| Failure::from_io("read", entry.path(), &error))?;
        let text = text::decode(&bytes).map_err(|_| {
            Failure::new(format!("{}: it is not UTF-8 text", entry.path().display())).hint("save it as UTF-8")
        })?;
        found.insert(name, text);
    }
    if found.is_empty() {
        return Err(
            Failure::new(format!("{}: no *.tera in this directory", directory.display()))
                .hint("name the files like the built-in templates, such as `kubernetes/deployment.yaml.tera`"),
        );
    }
    Ok(found)
}

pub(super) fn render_failure(errors: &[TemplateError]) -> Failure {
    let lines: Vec<String> = errors.iter().map(ToString::to_string).collect();
    Failure::new(lines.join("\n")).hint("nothing was written")
}

/// Lists the first problems that the verifier found.
pub(super) fn verify_failure(problems: &[VerifyProblem]) -> Failure {
    const SHOWN: usize = 20;
    let mut lines: Vec<String> = problems.iter().take(SHOWN).map(ToString::to_string).collect();
    if problems.len() > SHOWN {
        lines.push(format!("and {} more", problems.len() - SHOWN));
    }
    Failure::new(format!("the rendered files are invalid\n{}", lines.join("\n"))).hint(
        "nothing was written; if you use --templates, fix the named template; otherwise report this as a bug and \
         attach the blueprint",
    )
}
