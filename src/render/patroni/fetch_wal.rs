//! The script through which a standby reads the WAL archive.

use serde::Serialize;

/// How long a standby that has streamed waits for a file. A healthy object store answers in a fraction of that.
const WAIT_SECONDS: u32 = 2;

/// The context of the script.
#[derive(Serialize)]
pub(super) struct FetchWalScript {
    seconds: u32,
}

impl FetchWalScript {
    pub(super) const NAME: &str = "fetch-wal.sh";
    pub(super) const TEMPLATE: &str = "patroni/fetch-wal.sh.tera";

    pub(super) const fn new() -> Self {
        Self { seconds: WAIT_SECONDS }
    }
}

/// Fetches WAL that the primary no longer has. `directory` contains the script.
///
/// The command can take effect before the script arrives, and the status of a missing program would stop the server.
pub(super) fn restore_command(directory: &str, pgbackrest: &str) -> String {
    let script = format!("{directory}/{}", FetchWalScript::NAME);
    let fetch = format!("{pgbackrest} archive-get");
    format!("if test -x {script}; then {script} %f \"%p\" {fetch}; else {fetch} %f \"%p\"; fi")
}
