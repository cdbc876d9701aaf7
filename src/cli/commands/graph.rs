//! `hagen graph`: a picture of the system.

use super::rendering;
use crate::cli::args::graph::Graph;
use crate::cli::output::Console;
use crate::cli::whole_file::write_whole;
use crate::cli::{ExitStatus, Failure};
use crate::report::graph::{self, Format};

/// Draws a blueprint.
pub(crate) fn run(args: &Graph, output: &mut Console) -> Result<ExitStatus, Failure> {
    let (loaded, imported) =
        super::running::load_system(&args.blueprint, &args.running, args.output.as_deref(), output)?;
    if let Some(imported) = &imported {
        super::built::print_notes(&imported.build, output);
    }
    let Some(blueprint) = &loaded.blueprint else {
        rendering::show_problems(&loaded, output);
        return Ok(ExitStatus::DoesNotPass);
    };
    let suffix = args
        .output
        .as_ref()
        .and_then(|file| file.extension()?.to_str())
        .map(str::to_ascii_lowercase);
    let format = args.format.unwrap_or(match suffix.as_deref() {
        Some("svg") => Format::Svg,
        Some("dot" | "gv") => Format::Dot,
        _ => Format::Mermaid,
    });
    let mut text = graph::draw(blueprint, format);
    if format == Format::Mermaid && suffix.as_deref() == Some("md") {
        text = format!("```mermaid\n{text}```\n");
    }
    match &args.output {
        Some(file) => write_whole(file, text)?,
        None => output.print_result(&text),
    }
    Ok(ExitStatus::Ok)
}
