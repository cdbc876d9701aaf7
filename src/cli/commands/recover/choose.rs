//! `hagen recover choose`: prints the choice of a backup for the script of a restore, as lines of `NAME=VALUE`.

use super::target::parse_moment;
use crate::cli::args::recover::ChooseBackup;
use crate::cli::output::Console;
use crate::cli::{ExitStatus, Failure};
use crate::recover::archive::choice::{BackupChoice, NoChoice, RestoreRequest, check_complete, choose_backup};
use crate::recover::archive::listing::ArchiveListing;
use crate::report::sanitize_message;

pub(crate) fn run(args: &ChooseBackup, output: &mut Console) -> Result<ExitStatus, Failure> {
    let bytes = std::fs::read(&args.listing).map_err(|error| Failure::from_io("read", &args.listing, &error))?;
    let listing = ArchiveListing::parse(&String::from_utf8_lossy(&bytes)).map_err(Failure::new)?;
    let at = (args.at != "latest").then(|| parse_moment(&args.at)).transpose()?;
    let request = RestoreRequest {
        at: at.as_ref(),
        archive: &args.archive,
        cluster: &args.cluster,
        version: args.major,
        chooses_timeline: args.timelines,
    };

    let answer = if args.check_wal {
        let last_wal = check_complete(&listing, &args.archive).map_err(NoChoice::Refused);
        last_wal.map(|file| vec![("lastWal", file.to_string())])
    } else {
        choose_backup(&listing, &request).map(list_values)
    };
    let (values, status) = match answer {
        Ok(values) => (values, ExitStatus::Ok),
        Err(NoChoice::NeedsCommit { archive, files }) => {
            let names: Vec<String> = files.iter().map(ToString::to_string).collect();
            (vec![("read", format!("{archive} {}", names.join(" ")))], ExitStatus::Ok)
        }
        Err(NoChoice::Refused(why)) => (vec![("refusal", why)], ExitStatus::DoesNotPass),
    };

    for (name, value) in values {
        output.print_result(&format!("{name}={}\n", sanitize_message(&value)));
    }
    Ok(status)
}

/// The names are those of the script's record. An empty value means "no".
fn list_values(choice: BackupChoice) -> Vec<(&'static str, String)> {
    let flag = |is_set: bool| if is_set { "yes" } else { "" }.to_owned();
    vec![
        ("source", choice.backup.archive),
        ("backup", choice.backup.id),
        ("system", choice.backup.system),
        (
            "timeline",
            choice.timeline.map(|number| number.to_string()).unwrap_or_default(),
        ),
        ("earliest", choice.earliest),
        ("current", choice.current_system),
        ("own", flag(choice.is_own_running)),
        (
            "lastWal",
            choice.last_wal.map(|file| file.to_string()).unwrap_or_default(),
        ),
        ("expiring", flag(choice.is_expiring)),
        ("unknownReach", flag(choice.is_reach_unknown)),
        ("diverted", choice.diverted.join(" ")),
    ]
}
