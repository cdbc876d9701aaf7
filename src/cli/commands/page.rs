//! `hagen assess --html`: writes the page, but never over an input.

use std::path::Path;

use crate::cli::args::assess::Assess;
use crate::cli::whole_file::write_whole;
use crate::cli::{Failure, config_name};
use crate::document::Document;
use crate::report::one_line;

/// Compares contents, because links and standard input give one file many names.
fn is_input(file: &Path, args: &Assess, document: &Document) -> bool {
    let read = |path: &Path| path.is_file().then(|| std::fs::read(path).ok()).flatten();
    let Some(old) = read(file) else { return false };
    let named = document.sources.iter().map(|source| Path::new(&source.name));
    named
        .chain(args.blueprint.config.config.as_deref())
        .any(|input| read(input).as_ref() == Some(&old))
        || document
            .sources
            .iter()
            .any(|source| !source.text.is_empty() && old.ends_with(source.text.as_bytes()))
        || config_name::matches(file)
        || file.canonicalize().is_ok_and(|real| config_name::matches(&real))
}

/// Writes the page, if the arguments ask for one. `render` gets the digest of the input.
pub(super) fn write_html(
    args: &Assess,
    document: &Document,
    render: impl FnOnce(&str) -> String,
) -> Result<(), Failure> {
    let Some(file) = &args.html else { return Ok(()) };
    let hint = "name a file for the HTML report, as in `--html assessment.html`";
    if file.as_os_str() == "-" {
        return Err(Failure::new("the HTML report cannot share standard output with the main report").hint(hint));
    }
    if is_input(file, args, document) {
        let shown = one_line(&file.display().to_string());
        return Err(Failure::new(format!("{shown}: the HTML report would overwrite an input")).hint(hint));
    }
    let texts: String = document.sources.iter().map(|source| source.text.as_str()).collect();
    let page = render(&crate::write::digest(texts.as_bytes()));
    write_whole(file, page)
}
