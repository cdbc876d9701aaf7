//! `hagen schema`: the JSON Schema of the language, and of reports.

use crate::blueprint::schema;
use crate::cli::args::Schema;
use crate::cli::output::Console;
use crate::cli::{ExitStatus, Failure, config};
use crate::report;

/// Prints the schema.
pub(crate) fn run(args: &Schema, output: &mut Console) -> Result<ExitStatus, Failure> {
    let text = if args.diff {
        serde_json::to_string_pretty(&report::diff::schema())
    } else if args.assessment {
        serde_json::to_string_pretty(&report::assess::schema())
    } else if args.config {
        serde_json::to_string_pretty(&config::schema())
    } else if args.report {
        serde_json::to_string_pretty(&report::schema())
    } else if args.overlay {
        serde_json::to_string_pretty(&schema::overlay())
    } else {
        serde_json::to_string_pretty(&schema::derived())
    };
    let text = text.map_err(|error| Failure::new(format!("the schema: {error}")))?;
    output.print_result(&text);
    output.print_result("\n");
    Ok(ExitStatus::Ok)
}
