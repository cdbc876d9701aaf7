//! The arguments of `hagen recover`.

use std::path::PathBuf;

use clap::{ArgGroup, Args, Subcommand, ValueEnum};

use super::{Blueprint, Configured, Endpoint, parse_endpoint};
use crate::diff::Risk;
use crate::procedure::step::Phase;

/// The subcommands of `recover`.
#[derive(Debug, Subcommand)]
#[allow(clippy::large_enum_variant, reason = "a run has one")]
pub enum Recover {
    /// Write the steps of a recovery and the files that they apply into a directory. This needs no network and no
    /// credentials.
    ///
    /// The plan has one output directory for each stage. A stage is the state of the system at one point of the recovery:
    /// `alone` (without the lost region), `joining` (the new region runs but gets no clients), `serving` (it has
    /// replaced the lost one), `moved` (after a planned move) or `settled` (after a restore or a migration).
    Plan(Plan),
    /// Check whether the plan would work right now. This changes nothing, and exits with 0 only if every check passes.
    Ready(Ready),
    /// Start the recovery, or continue where it stopped.
    Run(Run),
    /// Record a decision, confirm a manual step, or overrule a check that failed.
    Approve(Decide),
    /// Skip the commands of a step, because you did it another way. The checks of its result must still pass.
    Skip(Decide),
    /// End a recovery attempt, discard its approvals, and print the rollback commands. This is possible only before a
    /// database is promoted or replaced. In a migration, it also runs them, and is possible until the cutover. A plan
    /// that another recovery has overtaken is closed instead, without a rollback.
    Abort(Abort),
    /// Check whether the source of a migration can be removed. This lists its sessions, its changes since the cutover
    /// and the workloads that refer to it, and exits with 0 only if there are none.
    Leftovers(Leftovers),
    /// Apply only the differences between two rendered outputs to one cluster. The steps of a plan run this command.
    Apply(ApplyStage),
    /// Choose the backup and the timeline of a restore from a listing of its archive. The steps of a plan run this
    /// command.
    Choose(ChooseBackup),
    /// Write the result of a recovery into your blueprint, and print the change. This needs no cluster.
    ///
    /// hagen changes each field in the file that sets it, and keeps your comments and your edits since the plan. Where
    /// that cannot render the result, as after the loss of a region, it writes a new overlay and lists it in
    /// `.hagen.yaml`. It changes all files or none, and runs no git command.
    Commit(Commit),
    /// Show the progress of the recovery.
    Status(Status),
    /// Show the measured times beside the RTO and RPO. Several directories give a table of drills and incidents.
    Report(Report),
}

#[derive(Debug, Args)]
#[command(group = ArgGroup::new("what").required(true).args(["lost", "planned", "restore", "migrate", "again"]))]
pub struct Plan {
    #[command(flatten)]
    pub blueprint: Blueprint,
    /// The region that is lost.
    #[arg(long, value_name = "REGION")]
    pub lost: Option<String>,
    /// Move a healthy primary to the region of `--to`, without losing a write.
    #[arg(long, requires = "to")]
    pub planned: bool,
    /// Restore a database from its backups, such as 'postgres.main'. hagen first restores a copy, so that you can
    /// check the recovery target before you decide.
    #[arg(long, value_name = "STORE", requires = "at", conflicts_with_all = ["to", "new", "balancer", "with"])]
    pub restore: Option<String>,
    /// The point in time to restore to, with its time zone: '2026-03-02T14:05:00Z'. Or 'latest', for all archived WAL.
    #[arg(long, value_name = "TIME", conflicts_with_all = ["lost", "planned", "migrate", "again"])]
    pub at: Option<String>,
    /// Copy the data of a cluster's `migrateFrom` into that cluster, such as 'postgres.main', and move its clients.
    /// hagen first measures the outage in a rehearsal, and asks for your approval.
    #[arg(long, value_name = "STORE", conflicts_with_all = ["to", "new", "zones", "balancer", "with"])]
    pub migrate: Option<String>,
    /// With `--migrate`: return the clients to the source after the cutover. hagen first counts the rows that would
    /// stay behind, and asks for your approval.
    #[arg(long, requires = "migrate", conflicts_with_all = ["lost", "planned", "restore", "again"])]
    pub rollback: bool,
    /// With `--rollback`: the directory of the migration's plan. It names the source if `migrateFrom` is gone.
    #[arg(long, value_name = "DIR", requires = "rollback")]
    pub from: Option<PathBuf>,
    /// Make the plan in the output directory again, from its own copy of the blueprint.
    #[arg(long, conflicts_with_all = ["files", "environment", "to", "new", "templates", "with"])]
    pub again: bool,
    /// The region that becomes primary. Default: the surviving region that has the most databases.
    #[arg(long, value_name = "REGION")]
    pub to: Option<String>,
    /// Build this region in place of the lost one. Without it, the plan ends after the failover.
    #[arg(long = "as", value_name = "REGION", conflicts_with = "planned")]
    pub new: Option<String>,
    /// The zones of the new region. Default: guessed from those of the lost one.
    #[arg(long, value_name = "ZONES", value_delimiter = ',', requires = "new")]
    pub zones: Vec<String>,
    /// The DNS name of the new region's load balancer. Default: the run reads it from the cluster.
    #[arg(long, value_name = "NAME", conflicts_with = "planned")]
    pub balancer: Option<String>,
    /// An overlay that corrects what hagen guessed about the new region.
    #[arg(long, value_name = "FILE")]
    pub with: Vec<PathBuf>,
    /// A directory of templates. Each replaces the built-in template with the same path.
    #[arg(long, value_name = "DIR")]
    pub templates: Option<PathBuf>,
    /// The directory of the plan.
    #[arg(short, long, value_name = "DIR")]
    pub output: PathBuf,
}

#[derive(Debug, Args)]
pub struct ChooseBackup {
    /// The listing that the plan's script has made of the archive.
    #[arg(value_name = "FILE")]
    pub listing: PathBuf,
    /// The recovery target, or 'latest'.
    #[arg(long, value_name = "TIME")]
    pub at: String,
    /// The name of the archive's current generation.
    #[arg(long, value_name = "NAME")]
    pub archive: String,
    /// The key of the database in `postgres`.
    #[arg(long, value_name = "NAME")]
    pub cluster: String,
    /// The major version of PostgreSQL that will run the restored database.
    #[arg(long, value_name = "NUMBER")]
    pub major: u32,
    /// Also choose a timeline, because earlier restores have stayed in this archive.
    #[arg(long)]
    pub timelines: bool,
    /// Only check that no WAL file is missing between a backup and the end of the archive.
    #[arg(long)]
    pub check_wal: bool,
}

#[derive(Debug, Args)]
pub struct ApplyStage {
    /// The kubeconfig context of the cluster.
    #[arg(long, value_name = "NAME")]
    pub context: String,
    /// The namespace of the system.
    #[arg(long, value_name = "NAME")]
    pub namespace: String,
    /// The rendered `REGION/kubernetes` that the cluster runs. Without it, every object counts as new.
    #[arg(long, value_name = "DIR", required_unless_present_any = ["check", "missing"])]
    pub from: Option<PathBuf>,
    /// The rendered `REGION/kubernetes` to change the cluster to.
    #[arg(long, value_name = "DIR")]
    pub to: PathBuf,
    /// Only the objects with these labels: `KEY=VALUE`, `KEY in (A,B)` or `KEY notin (A,B)`, with commas between.
    #[arg(long, value_name = "LABELS")]
    pub selector: Option<String>,
    /// Leave out the objects of these kinds.
    #[arg(long, value_name = "KINDS", value_delimiter = ',')]
    pub skip_kind: Vec<String>,
    /// Only the objects of these kinds.
    #[arg(long, value_name = "KINDS", value_delimiter = ',')]
    pub kind: Vec<String>,
    /// Only create the objects that the cluster lacks, and give the Namespace its labels.
    #[arg(long, conflicts_with = "from")]
    pub missing: bool,
    /// The field manager that applies your rendered output, for objects that have several field managers or none. It
    /// becomes the owner of the changed fields.
    #[arg(long, value_name = "NAME", default_value = "hagen")]
    pub field_manager: String,
    /// Do not raise the epoch of the objects, so that the change can be undone. A cluster refuses a lower epoch.
    #[arg(long)]
    pub keep_epoch: bool,
    /// Only list the objects that lack the change, and exit with 1 if there is one.
    #[arg(long, group = "only")]
    pub check: bool,
    /// Only ask the API server whether it would accept the change.
    #[arg(long, group = "only")]
    pub dry_run: bool,
    /// Change no value. Only transfer the fields to your field manager, so that its own apply can remove them.
    #[arg(long, group = "only")]
    pub hand_over: bool,
}

#[derive(Debug, Args)]
pub struct Leftovers {
    /// The directory of the migration's plan.
    #[arg(value_name = "DIR")]
    pub directory: PathBuf,
}

#[derive(Debug, Args)]
pub struct Ready {
    /// The directory of the plan.
    #[arg(value_name = "DIR")]
    pub directory: PathBuf,
    /// The output format.
    #[arg(long, value_enum, default_value = "human")]
    pub format: ReadyFormat,
    /// Also write the metrics to a file, for example for node_exporter's textfile collector.
    #[arg(long, value_name = "FILE")]
    pub metrics: Option<PathBuf>,
    /// Also push the metrics to a Pushgateway: 'http://HOST:9091/metrics/job/hagen_ready/plan/NAME'.
    #[arg(long, value_name = "URL")]
    pub push: Option<String>,
    /// The address of a Prometheus or of Patroni on hosts, as for `diff`: 'prometheus/eu-west-1=URL'. The clusters are
    /// always those of the plan.
    #[arg(long = "endpoint", value_name = "KIND[/NAME]=ADDRESS", value_parser = parse_endpoint)]
    pub endpoints: Vec<Endpoint>,
    /// Accept differences between a surviving region and its rendered output up to this risk.
    #[arg(long, value_enum, value_name = "RISK", default_value = "rolling-restart")]
    pub max_risk: Risk,
    /// Accept the differences that hagen cannot rate in this object or field, as for `diff`.
    #[arg(long, value_name = "NAME")]
    pub accept_unrated: Vec<String>,
    /// Accept the unknown results of a topic, such as 'room', or those that mention a word: 'standby:stores.search'.
    /// They stay in the output. A problem is never accepted.
    #[arg(long, value_name = "TOPIC[:WORD]")]
    pub accept_unknown: Vec<String>,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, ValueEnum)]
pub enum ReadyFormat {
    /// Human-readable text.
    #[value(alias = "text")]
    Human,
    /// For programs: one JSON document.
    Json,
    /// Metrics in Prometheus's text format.
    Prometheus,
}

#[derive(Debug, Args)]
pub struct Run {
    /// The directory of the plan.
    #[arg(value_name = "DIR")]
    pub directory: PathBuf,
    /// Stop after this step.
    #[arg(long, value_name = "STEP")]
    pub until: Option<String>,
    /// Stop after this phase.
    #[arg(long, value_enum)]
    pub phase: Option<Phase>,
    /// Run every check and try every credential, and change nothing.
    #[arg(long, conflicts_with_all = ["take_over", "wait", "until", "phase"])]
    pub dry_run: bool,
    /// Run the plan as an exercise. A restore then ends without replacing production, and a migration only rehearses.
    /// A plan for a region really stops that region, so the blueprint must set `operations.recovery.allowDrills`.
    #[arg(long)]
    pub drill: bool,
    /// Take the recovery over from another engineer who is running it now.
    #[arg(long)]
    pub take_over: bool,
    /// Keep running while a step waits for approval, and keep watching the lost region. Approve from another terminal.
    #[arg(long)]
    pub wait: bool,
    /// How the rendered files reach the clusters.
    /// Default: `direct`, and after the failover `git` if the blueprint has `operations.gitops`.
    #[arg(long, value_enum, value_name = "HOW")]
    pub apply: Option<Apply>,
    /// Run the plan although the blueprint has changed since it was made.
    #[arg(long)]
    pub keep_plan: bool,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, ValueEnum)]
pub enum Apply {
    /// With kubectl.
    Direct,
    /// Push a branch, wait for its merge, and let the GitOps tool apply it.
    Git,
}

#[derive(Debug, Args)]
pub struct Decide {
    /// The directory of the plan.
    #[arg(value_name = "DIR")]
    pub directory: PathBuf,
    /// The id of the step.
    pub step: String,
    /// The reason, for the journal and the report.
    #[arg(long, value_name = "TEXT")]
    pub because: String,
    /// The name of the region that you fail over from, or of the database that you replace or migrate.
    /// Default: hagen asks for it.
    #[arg(long, value_name = "NAME")]
    pub confirm: Option<String>,
    /// The id in the command that the run printed. hagen refuses an approval if the evidence has changed since.
    #[arg(long, value_name = "ID")]
    pub evidence: Option<String>,
}

#[derive(Debug, Args)]
pub struct Abort {
    /// The directory of the plan.
    #[arg(value_name = "DIR")]
    pub directory: PathBuf,
}

#[derive(Debug, Args)]
pub struct Commit {
    /// The directory of the plan.
    #[arg(value_name = "DIR")]
    pub directory: PathBuf,
    /// Your blueprint, then its overlays. Default: the files that `.hagen.yaml` names, or else those that the plan was
    /// made from.
    #[arg(value_name = "FILE")]
    pub files: Vec<PathBuf>,
    /// Print the change, and write nothing.
    #[arg(long)]
    pub dry_run: bool,
    #[command(flatten)]
    pub config: Configured,
}

#[derive(Debug, Args)]
pub struct Status {
    /// The directory of the plan.
    #[arg(value_name = "DIR")]
    pub directory: PathBuf,
    /// Print again whenever something changes, until all steps are done.
    #[arg(long)]
    pub watch: bool,
    /// The output format.
    #[arg(long, default_value = "human", value_parser = ["human", "json"])]
    pub format: String,
}

#[derive(Debug, Args)]
pub struct Report {
    /// The directories of plans.
    #[arg(value_name = "DIR", required = true)]
    pub directories: Vec<PathBuf>,
    /// Show the table of drills and incidents, and when the next drills are due, also for one directory.
    #[arg(long)]
    pub history: bool,
    /// Add the restores and drills of the last 400 days that this Prometheus has recorded.
    #[arg(long, value_name = "URL")]
    pub prometheus: Option<String>,
    /// The output format.
    #[arg(long, default_value = "markdown", value_parser = ["markdown", "json"])]
    pub format: String,
}
