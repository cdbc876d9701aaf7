//! The check for free space that a host runs before a restore.

use std::process::Command;

use crate::support::RunResult;

const ROOM: &str = include_str!("../../templates/patroni/hosts/room.sh.tera");
const MIB: u64 = 1 << 20;
const GIB: u64 = 1 << 30;
/// Debian's awk is mawk, which prints large numbers with an exponent.
const STAND_INS: &str = r#"set -euo pipefail
if command -v mawk > /dev/null; then awk() { mawk "$@"; }; fi
fail() { echo "$*" >&2; exit 1; }
refuse() { echo "refused: $*" >&2; exit 3; }
info() { printf '%s' "$INFO"; }
df() { printf 'Avail\n%20s\n' "$FREE"; }
pgbackrest=(info)
from=("PGBACKREST_SET=$BACKUP")
"#;

/// The archive has a backup `small` of 1 KiB, and a backup `large`.
fn check_room(large: &str, free: &str, backup: &str) -> RunResult {
    let entry = |label: &str, size: &str| {
        format!(r#"{{"info":{{"delta":1,"repository":{{"delta":1,"size":1}},"size":{size}}},"label":"{label}"}}"#)
    };
    let info = format!(
        r#"[{{"backup":[{},{}]}}]"#,
        entry("small", "1024"),
        entry("large", large)
    );
    let output = Command::new("bash")
        .args(["-c", &format!("{STAND_INS}{ROOM}\nroom /data")])
        .envs([("INFO", info.as_str()), ("FREE", free), ("BACKUP", backup)])
        .output();
    RunResult::new("room", output.unwrap())
}

#[test]
fn a_backup_of_50_gib_does_not_fit_into_1_mib() {
    let large = (50 * GIB).to_string();
    for backup in ["", "large"] {
        check_room(&large, &MIB.to_string(), backup)
            .exits(3)
            .prints("has 1 MiB free, and the backup has 51200 MiB");
    }
    check_room(&large, &(50 * GIB - 1).to_string(), "").exits(3);
    check_room(&large, &large, "").exits(0);
    check_room(&large, &MIB.to_string(), "small").exits(0);
}

#[test]
fn a_size_that_is_not_a_number_is_refused() {
    check_room("null", "1024", "large").exits(3).prints("cannot be checked");
    check_room("5e10", "1024", "large").exits(3).prints("cannot be checked");
    check_room("2048", "-", "").exits(3).prints("not a number");
    // The restore itself reports a backup that does not exist.
    check_room("2048", "1", "missing").exits(0);
}
