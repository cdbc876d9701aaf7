//! The commands for a PostgreSQL cluster in the pods of one region.

pub(crate) mod archive;
pub(crate) mod cnpg;

use self::cnpg::CnpgDatabase;
use super::call::{CommandCall, Expect, Members, POD, StepCheck};
use super::site::RecoverySite;
use super::step_id::{StepId, StepKind};
use crate::assess::region::{SILENCE, UNHEARD};
use crate::blueprint::merged_cluster::MergedCluster;
use crate::blueprint::{Blueprint, Postgres, PostgresRuntime, names};

/// A cluster at a site.
#[derive(Clone, Copy)]
pub(crate) struct SiteDatabase<'a> {
    pub blueprint: &'a Blueprint,
    pub cluster: &'a Postgres,
    pub site: &'a RecoverySite,
}

impl<'a> SiteDatabase<'a> {
    pub(crate) fn merged(self) -> MergedCluster<'a> {
        self.blueprint.merged_cluster(self.cluster)
    }

    /// The CloudNativePG commands, or `None` under Patroni.
    pub(crate) fn as_cnpg(self) -> Option<CnpgDatabase<'a>> {
        match self.cluster.runtime() {
            PostgresRuntime::Cnpg => Some(CnpgDatabase(self)),
            PostgresRuntime::Patroni | PostgresRuntime::External => None,
        }
    }

    /// The id of one of its steps. It names the cluster only where there are several.
    pub(crate) fn step_id(self, kind: StepKind) -> StepId {
        if self.blueprint.postgres.len() > 1 {
            kind.qualified(&self.cluster.name)
        } else {
            kind.into()
        }
    }

    pub(crate) fn title(self) -> String {
        format!("PostgreSQL {} in {}", self.cluster.name, self.site.region)
    }

    /// On Kubernetes every region has the same number of members.
    pub(crate) fn member_count(self) -> usize {
        self.cluster.member_count(self.blueprint.primary())
    }

    pub(crate) fn endpoint(self) -> String {
        self.cluster.endpoint(&self.site.region).unwrap_or_default()
    }

    /// The flag that selects the members.
    pub(crate) fn selector(self) -> String {
        if let Some(cnpg) = self.as_cnpg() {
            return cnpg.selector();
        }
        self.site.selector(&format!(
            "{}={},{}=database",
            names::INSTANCE,
            self.cluster.object(),
            names::COMPONENT
        ))
    }

    /// The flag that selects their volumes.
    pub(crate) fn volume_selector(self) -> String {
        self.as_cnpg()
            .map_or_else(|| self.selector(), CnpgDatabase::volume_selector)
    }

    /// The command that prints the members' last log lines.
    pub(crate) fn logs_command(self) -> CommandCall {
        let container = match self.cluster.runtime() {
            PostgresRuntime::Cnpg => "--container=postgres",
            PostgresRuntime::Patroni | PostgresRuntime::External => "--container=patroni",
        };
        self.site
            .kubectl(&["logs", &self.selector(), container, "--tail=20", "--prefix"])
    }

    fn exec(self, words: &[&str]) -> CommandCall {
        if let Some(cnpg) = self.as_cnpg() {
            return cnpg.exec(&[], words);
        }
        let pods = self.cluster.pods(self.blueprint.primary()).collect();
        CommandCall {
            pods,
            ..self
                .site
                .kubectl(&["exec", POD, "--container=patroni", "--"])
                .with_args(words)
                .with_timeout(20)
        }
    }

    /// Queries every member. The password stays inside the pod.
    pub(crate) fn sql_command(self, name: &str, query: &str) -> CommandCall {
        match self.cluster.runtime() {
            PostgresRuntime::Cnpg => self.exec_in_all(name, &["psql", "-XAt", "-U", "postgres", "-c", query]),
            PostgresRuntime::Patroni | PostgresRuntime::External => {
                let port = self.cluster.spec.ports.postgres;
                let psql = format!(
                    "PGPASSWORD=$PATRONI_SUPERUSER_PASSWORD exec psql -XAt -h /run/postgresql -p {port} -U postgres \
                     -c \"$0\""
                );
                self.exec_in_all(name, &["sh", "-c", &psql, query])
            }
        }
    }

    fn exec_in_all(self, name: &str, words: &[&str]) -> CommandCall {
        let name = format!("{name}_{}_{}", self.cluster.name, self.site.region).replace('-', "_");
        CommandCall {
            name: Some(name),
            ..self.exec(words)
        }
    }

    /// Prints one line of JSON for each member. PostgreSQL itself answers, so the answer does not depend on the
    /// consensus store.
    pub(crate) fn member_status(self) -> CommandCall {
        // The operator puts the host in quotes.
        let host = match self.cluster.runtime() {
            PostgresRuntime::Cnpg => r"host=\W?([-.:\w]+)",
            PostgresRuntime::Patroni | PostgresRuntime::External => "host=([^ ]+)",
        };
        let query = format!(
            "SELECT row_to_json(m) FROM (SELECT NOT pg_is_in_recovery() AS writes, system_identifier::text AS system, \
             (SELECT timeline_id FROM pg_control_checkpoint()) AS timeline, CASE WHEN pg_is_in_recovery() THEN \
             pg_last_wal_replay_lsn() ELSE pg_current_wal_flush_lsn() END - $$0/0$$::pg_lsn AS position, (SELECT \
             sender_host FROM pg_stat_wal_receiver WHERE status = $$streaming$$ AND last_msg_receipt_time > now() - \
             interval $${UNHEARD}s$$) AS source, substring(current_setting($$primary_conninfo$$) FROM $${host}$$) AS \
             upstream, extract(epoch FROM pg_last_xact_replay_timestamp()) AS committed, extract(epoch FROM now()) AS \
             clock, CASE WHEN pg_is_in_recovery() THEN pg_is_wal_replay_paused() END AS paused FROM \
             pg_control_system()) m"
        );
        self.sql_command("members", &query)
    }

    fn check_members(self, members: Members, statement: &str) -> StepCheck {
        self.member_status()
            .into_check(Expect::Members(members), format!("{} {statement}", self.title()))
    }

    pub(crate) fn check_writer(self) -> StepCheck {
        self.check_members(Members::OneWrites, "has exactly one writable instance")
    }

    pub(crate) fn check_standby(self, answers: usize) -> StepCheck {
        self.check_members(Members::StandBy(answers), "runs, and no instance is writable")
    }

    pub(crate) fn is_cut_off(self, from: Self) -> StepCheck {
        self.check_members(
            Members::CutOff(from.endpoint()),
            &format!("has no instance that streams from {}", from.endpoint()),
        )
    }

    pub(crate) fn check_follows(self, primary: Self) -> StepCheck {
        let statement = format!(
            "streams from {}, and has the same system identifier as the database there",
            primary.endpoint()
        );
        self.check_members(Members::Follow(primary.endpoint()), &statement)
            .compared_with(primary.member_status())
    }

    pub(crate) fn has_caught_up(self, with: Self) -> StepCheck {
        let statement = format!("has reached the position of {} on every instance", with.site.region);
        self.check_members(Members::CaughtUp(self.member_count()), &statement)
            .compared_with(with.member_status())
            .check_once()
    }

    pub(crate) fn check_no_divergence(self, to: Self) -> StepCheck {
        let statement = format!(
            "has no instance that is writable or whose system identifier differs from that in {}",
            to.site.region
        );
        self.check_members(Members::NoSecondDatabase, &statement)
            .compared_with(to.member_status())
    }

    /// Changes named keys of Patroni's dynamic configuration.
    pub(crate) fn edit_config(self, settings: &[String]) -> CommandCall {
        let flags: Vec<String> = settings.iter().map(|setting| format!("--set={setting}")).collect();
        self.exec(&["patronictl", "edit-config", "--force"]).with_args(&flags)
    }

    /// Makes a standby take writes.
    pub(crate) fn promote_command(self) -> CommandCall {
        self.as_cnpg().map_or_else(
            || self.edit_config(&["standby_cluster=null".to_owned()]),
            CnpgDatabase::promote_command,
        )
    }

    /// Makes it a standby of another region.
    pub(crate) fn demote_command(self, primary: Self) -> CommandCall {
        self.as_cnpg().map_or_else(
            || self.edit_config(&self.standby_settings(primary)),
            |cnpg| cnpg.demote_command(CnpgDatabase(primary)),
        )
    }

    fn standby_settings(self, primary: Self) -> Vec<String> {
        vec![
            format!("standby_cluster.host={}", primary.endpoint()),
            format!("standby_cluster.port={}", self.cluster.spec.ports.postgres),
            format!(
                "standby_cluster.primary_slot_name={}",
                names::standby_slot(&self.site.region)
            ),
            "standby_cluster.create_replica_methods=[basebackup]".to_owned(),
        ]
    }

    /// No member archives to the path from before the recovery. The kubelet updates the file some time after an apply.
    pub(crate) fn has_left_archive(self) -> Option<StepCheck> {
        let first = self
            .blueprint
            .spec
            .backup
            .get(self.cluster.spec.backup.as_ref()?.to.first()?.parts().1)?;
        let old = format!(
            "repo1-path={}",
            self.cluster
                .repository(&self.site.system, self.blueprint.primary(), first)
        );
        let command = self.exec_in_all("archive", &["sh", "-c", "grep ^repo1-path= \"$PGBACKREST_CONFIG\""]);
        Some(
            command
                .into_check(Expect::PrintsNot(old.clone()), format!("no member has {old} any more"))
                .check_once()
                // A member on a lost node never answers, and the first backup must not wait for it for ever.
                .overrulable(),
        )
    }

    /// Creates the repositories of the next generation, so that archiving works as soon as a member has the new path.
    pub(crate) fn prepare_archive(self) -> Option<CommandCall> {
        let paths = self
            .cluster
            .repository_options(self.blueprint, self.cluster.spec.backup.as_ref()?.generation + 1);
        let stanza = format!("--stanza={}", names::stanza(&self.cluster.name));
        Some(
            self.exec(&["pgbackrest", &stanza, "--no-online", "stanza-create"])
                .with_args(&paths),
        )
    }

    /// Writes dirty pages now, so that a shutdown has little left to write.
    pub(crate) fn checkpoint_command(self) -> CommandCall {
        self.sql_command("checkpoint", "CHECKPOINT").with_timeout(600)
    }

    pub(crate) fn list_slots(self) -> CommandCall {
        self.sql_command("slots", "SELECT slot_name FROM pg_replication_slots")
    }

    /// Prints how old the copy is.
    pub(crate) fn last_commit(self) -> CommandCall {
        let query = format!(
            "SELECT concat($$The last commit in {} is from $$, coalesce(pg_last_xact_replay_timestamp()::text, $$an \
             unknown time$$))",
            self.title()
        );
        CommandCall {
            name: None,
            ..self.sql_command("", &query)
        }
    }

    /// Prints how far the running copies of this database are.
    pub(crate) fn copy_progress(self) -> CommandCall {
        let query = "SELECT format($$%s of %s copied$$, pg_size_pretty(backup_streamed), \
                     pg_size_pretty(backup_total)) FROM pg_stat_progress_basebackup";
        self.sql_command("copies", query)
    }

    /// Commits a transaction on the way of the services. It takes a transaction id, which a standby refuses, and
    /// changes no row. `primary` is the region that writes.
    pub(crate) fn accepts_clients(self, primary: &str) -> StepCheck {
        let (host, command) = match self.as_cnpg() {
            Some(cnpg) => {
                let host = cnpg.writer_host(primary);
                (host.clone(), cnpg.as_client(&host, "SELECT txid_current() > 0"))
            }
            None => self.write_as_client(),
        };
        let description = format!(
            "{host} in {} commits a write, and the command prints t",
            self.site.region
        );
        StepCheck {
            writes: true,
            ..command
                .into_check(Expect::Prints("t".into()), description)
                .overrulable()
        }
    }

    /// The address of the services under Patroni, and the command that writes there.
    fn write_as_client(self) -> (String, CommandCall) {
        let cluster = self.cluster;
        let spec = &self.cluster.spec;
        let (host, port) = if cluster.has_pool() {
            (cluster.pool_object(), spec.pool.port)
        } else {
            (cluster.object(), spec.ports.postgres)
        };
        let psql = format!(
            "PGPASSWORD=$APPLICATION_PASSWORD PGCONNECT_TIMEOUT=3 exec timeout 5 psql -XAt -h {host} -p {port} -U \
             \"$APPLICATION_USER\" -d \"$APPLICATION_DATABASE\" -c \"SELECT txid_current() > 0\""
        );
        (host, self.exec(&["sh", "-c", &psql]))
    }

    /// Checks that the pool, if any, has rolled out.
    pub(crate) fn pool_is_available(self) -> Option<StepCheck> {
        let check = || self.site.check_available("pool", "every pool has");
        self.cluster
            .has_pool()
            .then(|| self.as_cnpg().map_or_else(check, CnpgDatabase::pool_is_available))
    }

    /// The old members cannot write, as far as their cluster can be asked.
    pub(crate) fn is_fenced(self) -> StepCheck {
        let output = concat!(
            r"--output=jsonpath=wanted={.spec.replicas} running={.status.replicas}",
            r" epoch={.metadata.annotations.hagen\.dev/epoch}"
        );
        let set = format!("statefulset/{}", self.cluster.object());
        let timeout = format!("--request-timeout={SILENCE}s");
        let (command, state) = match self.as_cnpg() {
            Some(cnpg) => (cnpg.fence_state(), "is fenced and has no ready instance"),
            None => (
                self.site
                    .kubectl(&["get", &set, "--ignore-not-found", &timeout, output]),
                "has no pod",
            ),
        };
        let description = format!("{} {state}, or its cluster does not answer", self.title());
        command
            .with_timeout(SILENCE + 1)
            .into_check(Expect::Fenced(self.blueprint.spec.metadata.epoch), description)
            .overrulable()
    }

    /// Stops every member, or lets them start again.
    pub(crate) fn fence_command(self, is_set: bool) -> CommandCall {
        if let Some(cnpg) = self.as_cnpg() {
            return cnpg.fence_command(is_set);
        }
        let members = if is_set { 0 } else { self.member_count() };
        let set = format!("statefulset/{}", self.cluster.object());
        let replicas = format!("--replicas={members}");
        self.site
            .kubectl(&["scale", &set, &replicas, &format!("--request-timeout={SILENCE}s")])
            .with_timeout(2 * SILENCE)
    }
}
