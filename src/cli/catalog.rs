//! Reads the files of `--catalog`.

use std::path::{Path, PathBuf};

use super::args::Command;
use super::{Failure, inputs};
use crate::knowledge::catalog::{Catalog, extend_catalog};

fn read_catalog(file: &Path) -> Result<Catalog, Failure> {
    let decoded = inputs::read_file(file, None).map_err(|failure| failure.hint("name a file after `--catalog`"))?;
    let name = &decoded.input.name;
    if decoded.fault.is_some() {
        return Err(
            Failure::new(format!("{name}: this catalog is too large, or is not text")).hint("save it as UTF-8"),
        );
    }
    Catalog::parse(decoded.input.text.trim_start_matches('\u{feff}')).map_err(|error| {
        let line = error.location().map_or(1, |place| place.line());
        Failure::new(crate::report::one_line(&format!("{name}:{line}: {error}")))
            .hint("correct this row; hagen's docs/catalog.md lists the fields")
    })
}

pub(super) fn load_catalogs(command: &Command) -> Result<(), Failure> {
    let files: &[PathBuf] = match command {
        Command::Assess(args) => &args.running.catalog,
        Command::Graph(args) => &args.running.catalog,
        Command::Check(args) => &args.catalog,
        Command::Diff(args) => &args.manifests.catalog,
        Command::Import(args) => &args.catalog,
        _ => &[],
    };
    extend_catalog(files.iter().map(|file| read_catalog(file)).collect::<Result<_, _>>()?);
    Ok(())
}
