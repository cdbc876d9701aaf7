//! `hagen init`: a blueprint to start from.

use std::io::Write;
use std::path::Path;

use crate::blueprint::schema;
use crate::cli::args::Init;
use crate::cli::output::Console;
use crate::cli::starters::{BLUEPRINT_FILE, SHIPPED};
use crate::cli::{ExitStatus, Failure};
use crate::knowledge::shell::shell_path;

/// The schema that an editor finds beside the blueprint.
const SCHEMA: &str = "hagen.schema.json";

/// Writes `blueprint.yaml` and the schema of the language into a directory; never over a file that is there.
pub(crate) fn run(args: &Init, output: &mut Console) -> Result<ExitStatus, Failure> {
    // The names were checked with the arguments.
    let text = SHIPPED
        .iter()
        .find(|(name, _)| *name == args.from)
        .map_or("", |(_, text)| text);
    let path = args.directory.join(BLUEPRINT_FILE);
    let made = std::fs::create_dir_all(&args.directory);
    made.map_err(|error| Failure::from_io("create", &args.directory, &error))?;
    create_new(&path, &with_schema(text)).map_err(|error| Failure::from_io("write", &path, &error))?;
    let schema = args.directory.join(SCHEMA);
    let text =
        serde_json::to_string_pretty(&*schema::SCHEMA).map_err(|error| Failure::new(format!("the schema: {error}")))?;
    let written = match create_new(&schema, &format!("{text}\n")) {
        Ok(()) => format!(" and {} (for editors)", schema.display()),
        Err(error) if error.kind() == std::io::ErrorKind::AlreadyExists => {
            output.note(&format!(
                "{} already exists and is unchanged; `hagen schema` prints the schema of this version",
                schema.display()
            ));
            String::new()
        }
        Err(error) => {
            // A second attempt would refuse to replace it.
            let _ = std::fs::remove_file(&path);
            return Err(Failure::from_io("write", &schema, &error));
        }
    };
    let name = path.display().to_string();
    output.note(&format!(
        "{name}{written} written. Next: hagen check {}",
        shell_path(&name)
    ));
    Ok(ExitStatus::Ok)
}

/// Writes a file that is not there yet.
pub(super) fn create_new(path: &Path, text: &str) -> std::io::Result<()> {
    let written = std::fs::File::create_new(path)?.write_all(text.as_bytes());
    // A later run would take half a file for the user's own.
    written.inspect_err(|_| drop(std::fs::remove_file(path)))
}

/// A blueprint whose first line tells editors where the schema is: beside it.
fn with_schema(text: &str) -> String {
    let body = match text.split_once('\n') {
        Some((first, rest)) if first.contains("$schema=") => rest,
        _ => text,
    };
    format!("# yaml-language-server: $schema=./{SCHEMA}\n{body}")
}
