//! The commands that keep a standby from waiting for an archive that does not answer.
//!
//! PostgreSQL runs `restore_command` several times before it takes writes, and each call retries for minutes. A time
//! limit on that command would also cut off a slow download, which PostgreSQL takes for the end of the WAL. So only a
//! probe has a limit, and every repository that answers it is still read to its end.

use serde_json::{Value, json};

use super::SiteDatabase;
use super::cnpg::CnpgDatabase;
use crate::assess::region::ARCHIVE_SILENCE;
use crate::blueprint::names;
use crate::procedure::call::{CommandCall, Expect, StepCheck};

const PROBE_PGBACKREST: &str = include_str!("probe-pgbackrest.sh");
const PROBE_BARMAN: &str = include_str!("probe-barman.sh");
const END_FETCHES: &str = include_str!("end-fetches.sh");
/// The seconds that `END_FETCHES` may take.
const ENDING: u64 = 90;
/// The operator owns `restore_command`, but an unknown flag makes it fail at once (F-RC-11).
const UNKNOWN_FLAG: &str = "--hagen-archive-does-not-answer";

/// Joins scripts to one line without comments, because a page prints a command in one line.
fn join_scripts(scripts: &[&str]) -> String {
    let lines = scripts
        .iter()
        .flat_map(|script| script.lines())
        .map(str::trim)
        .filter(|line| !line.starts_with('#'));
    let continues = |line: &str| {
        ["; do", "; then", "else", "{", "&&"]
            .iter()
            .any(|end| line.ends_with(end))
    };
    let terminated = lines.map(|line| match line.strip_suffix(" \\") {
        Some(start) => start.to_owned(),
        None if continues(line) => line.to_owned(),
        None => format!("{line};"),
    });
    terminated.collect::<Vec<_>>().join(" ")
}

/// The patch of an ObjectStore that sets the flags with which Barman fetches WAL.
fn store_patch(flags: &Value) -> String {
    json!({"spec": {"configuration": {"wal": {"restoreAdditionalCommandArgs": flags}}}}).to_string()
}

/// The WAL archives that a cluster reads at a site.
pub(crate) struct SiteArchives<'a> {
    database: SiteDatabase<'a>,
    /// The destinations, such as `backup.near`, in the order of their repositories.
    names: Vec<String>,
}

impl<'a> SiteArchives<'a> {
    /// `None` without backups.
    pub(crate) fn new(database: SiteDatabase<'a>) -> Option<Self> {
        let destinations = database.cluster.spec.backup.as_ref()?.to.iter();
        Some(Self {
            database,
            names: destinations.map(|to| format!("backup.{}", to.parts().1)).collect(),
        })
    }

    /// Runs scripts in the first member that can.
    fn run_scripts(&self, scripts: &[&str]) -> CommandCall {
        let cluster = self.database.cluster;
        let mut settings = format!("limit={ARCHIVE_SILENCE}");
        if !cluster.uses_cnpg() {
            settings += &format!(" stanza={}", names::stanza(&cluster.name));
        }
        let script = format!("{settings}; {}", join_scripts(scripts));
        let seconds = ARCHIVE_SILENCE * (self.names.len() as u64 + 3);
        self.database
            .exec(&["sh", "-c", &script, "sh"])
            .with_args(&self.names)
            .with_timeout(seconds)
    }

    pub(crate) fn object_store(&self) -> String {
        format!(
            "objectstores.barmancloud.cnpg.io/{}",
            self.database.merged().object_store()
        )
    }

    /// Puts back the flags of the blueprint, which usually has none.
    fn undoing_patch(&self) -> String {
        let written = &self.database.merged().block.object_store.spec;
        store_patch(written.at("configuration.wal.restoreAdditionalCommandArgs"))
    }

    fn patch_store(&self, patch: &str) -> CommandCall {
        // The template prints nothing, because output would count as a warning.
        let quiet = "--output=go-template={{\"\"}}";
        self.database
            .site
            .kubectl(&["patch", &self.object_store(), "--type=merge", patch, quiet])
    }

    /// Makes the members leave out the archives that do not answer.
    pub(crate) fn choose_command(&self) -> CommandCall {
        if !self.database.cluster.uses_cnpg() {
            return self.run_scripts(&[PROBE_PGBACKREST, include_str!("choose-pgbackrest.sh")]);
        }
        let choose = format!(
            "if [ \"$(probe)\" = Unavailable ]; then echo {:?}; else echo {{}}; fi",
            store_patch(&json!([UNKNOWN_FLAG]))
        );
        self.patch_store("--patch-file=/dev/stdin")
            .piped_from(self.run_scripts(&[PROBE_BARMAN, &choose]))
    }

    /// Ends the fetches that still wait for those archives, in every member.
    pub(crate) fn release_command(&self) -> CommandCall {
        let spec = &self.database.cluster.spec;
        let name = self.database.exec_in_all("end_fetches", &[]).name;
        if self.database.cluster.uses_cnpg() {
            let scripts = [PROBE_BARMAN, include_str!("await-barman.sh"), END_FETCHES];
            return CommandCall {
                name,
                ..self.run_scripts(&scripts).with_timeout(3 * ARCHIVE_SILENCE + ENDING)
            };
        }
        // Patroni restarts PostgreSQL 13 for a new restore_command.
        let limit = 2 * spec.failover.loop_wait.secs() + 30;
        let settings = format!("limit={limit} port={}", spec.ports.postgres);
        // A short probe costs a healthy member far less than a start of patronictl.
        let scripts = [
            "limit=3; {",
            PROBE_PGBACKREST,
            "} >/dev/null",
            &settings,
            include_str!("await-patroni.sh"),
            END_FETCHES,
        ];
        CommandCall {
            name,
            ..self
                .run_scripts(&scripts)
                .with_timeout(ARCHIVE_SILENCE + limit + ENDING)
        }
    }

    /// Makes the members read every archive again.
    pub(crate) fn undo_command(&self) -> CommandCall {
        match self.database.as_cnpg() {
            Some(_) => self.patch_store(&format!("--patch={}", self.undoing_patch())),
            None => self
                .database
                .edit_config(&["postgresql.parameters.restore_command=null".to_owned()]),
        }
    }

    /// Makes the members read the archives that answer again.
    pub(crate) fn resume_command(&self) -> CommandCall {
        let if_archiving = |cnpg: CnpgDatabase<'_>| {
            let template = format!(
                "go-template={{{{$patch := \"{{}}\"}}}}{{{{range .status.conditions}}}}{{{{if and (eq .type \
                 \"ContinuousArchiving\") (eq .status \"True\")}}}}{{{{$patch = {:?}}}}}{{{{end}}}}{{{{end}}}}\
                 {{{{$patch}}}}",
                self.undoing_patch()
            );
            self.patch_store("--patch-file=/dev/stdin")
                .piped_from(cnpg.get(&template))
        };
        self.database
            .as_cnpg()
            .map_or_else(|| self.choose_command(), if_archiving)
    }

    /// Checks that every archive answers, and that no earlier failover has left one out. It changes nothing.
    #[cfg_attr(not(feature = "live"), allow(dead_code, reason = "only `recover ready` asks"))]
    pub(crate) fn check_readable(&self) -> StepCheck {
        let scripts = match self.database.as_cnpg() {
            Some(_) => [
                PROBE_BARMAN,
                "probe | sed \"s/NotFound/asked/;s/InvalidArgument/remove restoreAdditionalCommandArgs from the \
                 ObjectStore/\"",
            ],
            None => [
                PROBE_PGBACKREST,
                "if patronictl show-config | grep -qF /in/%f; then echo \"An earlier failover switched an archive \
                 off. Run: patronictl edit-config --pg restore_command=null\"; else echo asked; fi",
            ],
        };
        let description = format!("{} can read its WAL archives", self.database.title());
        self.run_scripts(&scripts)
            .into_check(Expect::Prints("asked".into()), description)
    }
}
