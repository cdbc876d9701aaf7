//! The commands that only a cluster under the CloudNativePG operator has.
//!
//! Roles change by a merge patch. After a client-side apply, such as Argo CD's, a server-side apply of a few fields
//! would make kubectl take over all the others and remove them.

use serde_json::{Value, json};

use super::SiteDatabase;
use crate::assess::region::SILENCE;
use crate::blueprint::cloudnative::{CLUSTER_LABEL, EVERY_MEMBER, FENCED, PASSWORD, PLUGIN, POOL_LABEL};
use crate::procedure::call::{CommandCall, Expect, PATCH_FROM_INPUT, POD, StepCheck};

const API: &str = "postgresql.cnpg.io/v1";
/// The field manager of the roles during a recovery.
const MANAGER: &str = "hagen-recover";

/// A cluster under the operator, at a site.
#[derive(Clone, Copy)]
pub(crate) struct CnpgDatabase<'a>(pub SiteDatabase<'a>);

impl CnpgDatabase<'_> {
    pub(crate) fn resource(self) -> String {
        format!("clusters.postgresql.cnpg.io/{}", self.0.cluster.object())
    }

    pub(crate) fn get(self, output: &str) -> CommandCall {
        self.0
            .site
            .kubectl(&["get", &self.resource(), &format!("--output={output}")])
    }

    /// The flag that selects its members, without the pool and the jobs that create them.
    pub(crate) fn selector(self) -> String {
        format!(
            "--selector={CLUSTER_LABEL}={},cnpg.io/podRole=instance",
            self.0.cluster.object()
        )
    }

    pub(crate) fn volume_selector(self) -> String {
        format!("--selector={CLUSTER_LABEL}={}", self.0.cluster.object())
    }

    /// Runs a program in its members. The operator numbers them as it creates them, so the cluster is asked for their
    /// names.
    pub(crate) fn exec(self, flags: &[&str], words: &[&str]) -> CommandCall {
        let pods = self.0.site.kubectl(&["get", "pods", &self.selector(), "--output=name"]);
        let call = self
            .0
            .site
            .kubectl(&["exec", POD])
            .with_args(flags)
            .with_args(&["--container=postgres", "--"]);
        CommandCall {
            pods_of: Some(Box::new(pods)),
            ..call.with_args(words).with_timeout(20)
        }
    }

    /// Prints what the operator is doing.
    pub(crate) fn phase_command(self) -> CommandCall {
        self.get(r#"jsonpath={.status.phase} {.status.phaseReason}{"\n"}"#)
    }

    fn role_command(self, patch_flag: &str) -> CommandCall {
        let manager = format!("--field-manager={MANAGER}");
        self.0
            .site
            .kubectl(&["patch", &self.resource(), &manager, "--type=merge", patch_flag])
    }

    pub(crate) fn patch_replica(self, replica: &Value) -> CommandCall {
        self.role_command(&format!("--patch={}", json!({"spec": {"replica": replica}})))
    }

    /// Promotes it at once. The old primary must be copied again afterwards (F-CN-131).
    pub(crate) fn promote_command(self) -> CommandCall {
        self.patch_replica(&json!({"primary": self.0.site.region}))
    }

    /// Promotes it when it has replayed the last checkpoint of a demoted primary, which the token names (F-CN-131).
    pub(crate) fn promotion_after(self, old: Self) -> CommandCall {
        let replica = json!({"primary": self.0.site.region, "promotionToken": "{{.status.demotionToken}}"});
        let token = old.get(&format!("go-template={}", json!({"spec": {"replica": replica}})));
        self.role_command(PATCH_FROM_INPUT).piped_from(token)
    }

    /// The operator demotes no Cluster that has a promotion token.
    pub(crate) fn demote_command(self, primary: Self) -> CommandCall {
        let region = &primary.0.site.region;
        self.patch_replica(&json!({"primary": region, "source": region, "promotionToken": null}))
    }

    /// The operator writes the token while the members are stopped, and allows no change of role until the transition
    /// ends.
    pub(crate) fn has_token(self) -> StepCheck {
        let template = "go-template={{if and .status.demotionToken (not \
                        .status.switchReplicaClusterStatus.inProgress)}}ready{{end}}";
        let description = format!(
            "{} has its demotion token, and the command prints ready",
            self.0.title()
        );
        self.get(template)
            .into_check(Expect::Prints("ready".into()), description)
    }

    /// Stops PostgreSQL in every member, or lets it start again. The pods and their volumes stay.
    pub(crate) fn fence_command(self, is_set: bool) -> CommandCall {
        let patch = json!({"metadata": {"annotations": {FENCED: is_set.then_some(EVERY_MEMBER)}}});
        let patch = format!("--patch={patch}");
        let timeout = format!("--request-timeout={SILENCE}s");
        self.0
            .site
            .kubectl(&["patch", &self.resource(), "--type=merge", &patch, &timeout])
            .with_timeout(2 * SILENCE)
    }

    /// Prints how many members may run and how many do, in the words that [`Expect::Fenced`] reads.
    pub(crate) fn fence_state(self) -> CommandCall {
        let annotation = |key: &str| format!("(index .metadata.annotations {key:?} | printf \"%v\")");
        let template = format!(
            "go-template=wanted={{{{if eq {} {EVERY_MEMBER:?}}}}}0{{{{else}}}}{{{{.spec.instances}}}}{{{{end}}}} \
             running={{{{or .status.readyInstances 0}}}} epoch={{{{index .metadata.annotations \"hagen.dev/epoch\"}}}}",
            annotation(FENCED)
        );
        self.get(&template)
            .with_args(&["--ignore-not-found", &format!("--request-timeout={SILENCE}s")])
    }

    /// The host that the services of its region write to. A pool reaches only the Cluster beside it.
    pub(crate) fn writer_host(self, primary: &str) -> String {
        let cluster = self.0.cluster;
        match (self.0.site.region == primary, cluster.has_pool()) {
            (true, true) => cluster.pool_object(),
            (true, false) => cluster.writer_service(),
            (false, _) => cluster
                .pool_endpoint(primary)
                .or_else(|| cluster.endpoint(primary))
                .unwrap_or_default(),
        }
    }

    /// Runs psql as the services' role. No member has that password, so it comes through a pipe.
    pub(crate) fn as_client(self, host: &str, query: &str) -> CommandCall {
        let cluster = self.0.cluster;
        let template = format!("--output=go-template={{{{.data.{PASSWORD} | base64decode}}}}");
        let password = self.0.site.kubectl(&["get", &self.application_secret(), &template]);
        let psql =
            "PGPASSWORD=$(cat) PGCONNECT_TIMEOUT=3 exec timeout 5 psql -XAt -h \"$0\" -U \"$1\" -d \"$2\" -c \"$3\"";
        self.exec(
            &["--stdin"],
            &["sh", "-c", psql, host, &cluster.user, &cluster.database, query],
        )
        .piped_from(password)
    }

    pub(crate) fn application_secret(self) -> String {
        format!("secrets/{}", self.0.cluster.credentials.application.secret)
    }

    /// The operator's Deployment has none of hagen's labels.
    pub(crate) fn pool_is_available(self) -> StepCheck {
        let pool = self.0.cluster.pool_object();
        self.0
            .site
            .rolled_out(&format!("--selector={POOL_LABEL}={pool}"), &format!("{pool} has"))
    }

    pub(crate) fn check_archiving(self) -> Option<StepCheck> {
        let command = self.get(r#"jsonpath={.status.conditions[?(@.type=="ContinuousArchiving")].status}"#);
        let description = format!("{} archives its WAL, and the command prints True", self.0.title());
        self.0.cluster.spec.backup.as_ref().map(|_| {
            command
                .into_check(Expect::Prints("True".into()), description)
                .check_once()
                .overrulable()
        })
    }

    /// The Backup that a stage takes, and the command that starts it.
    pub(crate) fn backup_command(self, epoch: u32) -> Option<(String, CommandCall)> {
        let object = self.0.cluster.object();
        let _ = self.0.cluster.spec.backup.as_ref()?;
        let name = format!("{object}-e{epoch}");
        // A standby may still be on the old timeline.
        let spec = json!({
            "cluster": {"name": object},
            "target": "primary",
            "method": "plugin",
            "pluginConfiguration": {"name": PLUGIN}
        });
        let backup = json!({"apiVersion": API, "kind": "Backup", "metadata": {"name": name}, "spec": spec});
        let create = self
            .0
            .site
            .kubectl(&["create", "--filename=-"])
            .with_stdin(backup.to_string());
        Some((format!("backups.postgresql.cnpg.io/{name}"), create))
    }

    /// The advice and the command for discarding a returning region's old Cluster.
    pub(crate) fn start_over(self) -> (String, CommandCall) {
        let description = format!(
            "The old Cluster {} has the writes that were never replicated to another region. This command sets its \
             volumes to Retain, and only then deletes it:",
            self.0.cluster.object()
        );
        // Only a new ScheduledBackup backs up at once.
        let schedule = format!(
            "scheduledbackups.postgresql.cnpg.io/{}",
            self.0.merged().scheduled_backup()
        );
        let kubectl = |words: &[&str]| self.0.site.kubectl(words).shell_line();
        let list = kubectl(&[
            "get",
            "pvc",
            &self.volume_selector(),
            "--output=jsonpath={.items[*].spec.volumeName}",
        ]);
        let retain = kubectl(&[
            "patch",
            "pv",
            r#"--patch={"spec":{"persistentVolumeReclaimPolicy":"Retain"}}"#,
        ]);
        let delete = kubectl(&["delete", &self.resource(), &schedule, "--ignore-not-found"]);
        let script = format!("volumes=$({list}); for volume in $volumes; do {retain} $volume; done; {delete}");
        (description, CommandCall::new(&["sh", "-ec", &script]))
    }
}
