//! The command-line arguments.

pub(crate) mod assess;
pub(crate) mod build;
pub(crate) mod charts;
mod check;
mod examples;
pub(crate) mod graph;
pub(crate) mod import;
pub(crate) mod manifests;
pub(crate) mod preflight;
pub(crate) mod recover;
pub(crate) mod running;
pub(crate) mod skip;

use std::path::PathBuf;

use clap::builder::{NonEmptyStringValueParser, PossibleValuesParser};
use clap::{Args, CommandFactory, Parser, Subcommand, ValueEnum};

use super::starters::SHIPPED;
use crate::blueprint::units::{Duration, UnitError};
use crate::diff::Risk;
use crate::document::url::UrlParts;
use crate::render::Family;
use crate::report::{DiffFormat, LIMIT};
use crate::state::{HAGEN, LiveKind};

pub(crate) use check::BasePolicy;
pub(crate) use check::{Check, Own, parse_check_format};

/// hagen turns one YAML file into the configuration that your recovery objectives need.
#[derive(Debug, Parser)]
#[command(name = "hagen", version, propagate_version = true, max_term_width = 100)]
#[command(
    after_help = "Exit status: 0 success; 1 the blueprint does not pass (or differs); 2 an error, such as a \
                  wrong argument."
)]
pub struct Cli {
    /// The command to run.
    #[command(subcommand)]
    pub command: Command,
    /// Options of every command.
    #[command(flatten)]
    pub global: Global,
}

/// The whole command line, with the examples of its help.
pub(crate) fn described_command() -> clap::Command {
    examples::add_examples(Cli::command(), "hagen")
}

/// Options of every command.
#[derive(Debug, Args)]
#[command(next_help_heading = "Output")]
pub struct Global {
    /// Colour the output; `NO_COLOR` is respected.
    #[arg(long, global = true, value_enum, default_value_t, value_name = "WHEN")]
    pub color: Color,
    /// Print only results and the reasons for a failure.
    #[arg(short, long, global = true)]
    pub quiet: bool,
    /// Print more detail.
    #[arg(short, long, global = true, conflicts_with = "quiet")]
    pub verbose: bool,
}

/// Selects the configuration file.
#[derive(Debug, Clone, Args)]
pub struct Configured {
    /// Use this configuration file instead of the nearest `.hagen.yaml`. Flags override it.
    #[arg(long, value_name = "FILE", help_heading = "Configuration")]
    pub config: Option<PathBuf>,
    /// Do not read `.hagen.yaml`.
    #[arg(long, conflicts_with = "config", help_heading = "Configuration")]
    pub no_config: bool,
}

/// The colour mode.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, ValueEnum)]
pub enum Color {
    /// On a terminal.
    #[default]
    Auto,
    /// Always.
    Always,
    /// Never.
    Never,
}

/// The commands.
#[derive(Debug, Subcommand)]
#[allow(clippy::large_enum_variant, reason = "a run has one")]
pub enum Command {
    /// Write a starter blueprint.
    Init(Init),
    /// Write a blueprint from an existing system: dumps of a cluster, manifests or a Kustomization.
    Import(import::Import),
    /// Check syntax, fields, units and references, and report all problems in one run.
    ///
    /// hagen also checks every environment, unless you name one. You can name several blueprints, each with `kind: Blueprint`. hagen
    /// checks them one by one, and applies every overlay among the files to each of them.
    Validate(Validate),
    /// Write the values that earlier releases assumed into a blueprint and its overlays.
    ///
    /// Use this command for a system that hagen 0.6 or earlier has deployed. It adds each field that is now required,
    /// with the value that runs, and says which of those values are unsafe. It keeps comments, covers all environments,
    /// and changes all files or none. Name the blueprint together with the overlays that you render it with.
    ///
    /// Exit status: 0 the files are up to date; 1 the blueprint has other errors; 2 an error, such as a wrong argument.
    Upgrade(Upgrade),
    /// Check a blueprint for reliability risks.
    Check(Check),
    /// Derive the outage and the data loss of each failure, and compare them with your objectives.
    ///
    /// Exit status: 0 all objectives are met; 1 an objective is missed or cannot be evaluated, or the blueprint is invalid;
    /// 2 an error, such as a wrong argument.
    Assess(assess::Assess),
    /// List or download the remote Helm charts that `--build` needs for a Flux or Argo CD repository.
    ///
    /// hagen prints a `helm pull` for each chart that the directory lacks, and uses the network only with `--pull`.
    ///
    /// Exit status: 0 success; 1 a chart is still missing after `--pull`; 2 an error, such as a wrong argument.
    Charts(charts::ChartsArgs),
    /// List the rules of `check`.
    Rules(Rules),
    /// Test your own rules (Rego policies).
    #[command(subcommand)]
    Policy(Policy),
    /// Render the configuration files from a blueprint.
    Render(Render),
    /// Check that a cluster has the operators, zones, StorageClasses and Secrets that the rendered files need.
    ///
    /// Run it before the first apply. hagen only reads, and never prints the value of a Secret.
    ///
    /// Exit status: 0 ready; 1 something is missing or unknown, or the blueprint is invalid; 2 an error, such as a
    /// wrong argument.
    Preflight(preflight::Preflight),
    /// Compare the rendered files with what is deployed, and rate the risk of each change.
    ///
    /// With `--files`, hagen needs no blueprint: it compares hand-written manifests with an earlier git revision.
    ///
    /// Exit status: 0 no difference (with --max-risk: none above it), 1 differences, 2 a source that cannot be read or an invalid blueprint.
    Diff(Diff),
    /// Plan and run a regional failover, the rebuild of a region, or a database restore.
    ///
    /// Exit status: 0 done; 1 a step waits for manual action, or a check fails; 2 an error, such as a wrong argument.
    #[command(subcommand)]
    Recover(recover::Recover),
    /// Draw the services, the datastores and their dependencies.
    Graph(graph::Graph),
    /// Explain a blueprint field, or the id of a check, fact, formula or rule.
    Explain(Explain),
    /// Print the JSON Schema of blueprints, for editors.
    Schema(Schema),
    /// Print a completion script for a shell.
    Completions(Completions),
    /// Print the manual page of hagen or of one command.
    Man(Man),
}

/// The blueprint to work on.
#[derive(Debug, Clone, Args)]
pub struct Blueprint {
    /// The blueprint, then its overlays; a later overlay overrides an earlier one. A directory means its `*.yaml` and `*.yml` files.
    /// These have no order, so it is an error if two overlays in it disagree on a field. `-` means standard input. Default: the files
    /// that `.hagen.yaml` names.
    #[arg(value_name = "FILE")]
    pub files: Vec<PathBuf>,
    /// The environment of the blueprint.
    #[arg(short, long, value_name = "ENV")]
    pub environment: Option<String>,
    /// The configuration file.
    #[command(flatten)]
    pub config: Configured,
}

/// Selects the parts to render and the templates.
#[derive(Debug, Clone, Args)]
pub(crate) struct Rendering {
    /// Only this region.
    #[arg(long, value_name = "REGION")]
    pub region: Vec<String>,
    /// Only this part of the output.
    #[arg(long, value_enum, value_name = "FAMILY", value_delimiter = ',')]
    pub only: Vec<Family>,
    /// Skip this part of the output. The existing files of a family stay as they are, but `render` removes those of
    /// `alert-tests`, `rule-files`, `chaos` and `runbooks`.
    #[arg(long, value_enum, value_name = "FAMILY", value_delimiter = ',')]
    pub(crate) skip: Vec<skip::SkipValue>,
    /// A directory of templates. Each replaces the built-in template with the same path.
    #[arg(long, value_name = "DIR")]
    pub templates: Option<PathBuf>,
}

/// Arguments of `init`.
#[derive(Debug, Args)]
pub struct Init {
    /// The built-in blueprint to start from.
    #[arg(
        long,
        value_name = "NAME",
        default_value = "minimal",
        value_parser = PossibleValuesParser::new(SHIPPED.map(|(name, _)| name))
    )]
    pub from: String,
    /// The directory for `blueprint.yaml`.
    #[arg(default_value = ".", value_name = "DIR")]
    pub directory: PathBuf,
}

/// Arguments of `validate`.
#[derive(Debug, Args)]
pub struct Validate {
    /// The blueprint.
    #[command(flatten)]
    pub blueprint: Blueprint,
    /// Print the blueprint with all defaults and their origins.
    #[arg(long)]
    pub resolved: bool,
    /// The output format of findings.
    #[arg(long, value_enum, default_value_t, value_name = "FORMAT")]
    pub format: FindingsFormat,
}

/// Arguments of `upgrade`.
#[derive(Debug, Args)]
pub struct Upgrade {
    /// The blueprint, then its overlays. A directory means its `*.yaml` and `*.yml` files. Default: the files that
    /// `.hagen.yaml` names.
    #[arg(value_name = "FILE")]
    pub files: Vec<PathBuf>,
    /// Show the changes, and write nothing.
    #[arg(long)]
    pub dry_run: bool,
    /// The configuration file.
    #[command(flatten)]
    pub config: Configured,
}

/// The format of the findings of `validate` and `render`.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, ValueEnum)]
pub enum FindingsFormat {
    /// Human-readable, with source excerpts.
    #[default]
    Human,
    /// For programs: one JSON document, with a versioned schema.
    Json,
    /// Annotations for GitHub Actions, in addition to the human format.
    Github,
}

/// The subcommands of `policy`.
#[derive(Debug, Subcommand)]
pub enum Policy {
    /// Run the tests of policies: every rule called `test_…`, as `conftest verify` does.
    Test(PolicyTest),
}

/// Arguments of `policy test`.
#[derive(Debug, Args)]
pub struct PolicyTest {
    /// Rego policies with their tests: a file, or a directory with all `*.rego` below it.
    #[arg(required_unless_present = "named", value_name = "DIR")]
    pub policies: Vec<PathBuf>,
    /// The same as DIR, in the form that `check` uses.
    #[arg(long = "policy", id = "named", value_name = "DIR")]
    pub named: Vec<PathBuf>,
    /// JSON or YAML files that policies read as `data`, or directories of such files. Directory names become keys.
    #[arg(long, value_name = "PATH")]
    pub data: Vec<PathBuf>,
    /// The output format.
    #[arg(long, value_enum, default_value_t, value_name = "FORMAT")]
    pub format: TestFormat,
}

/// The format of test results.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, ValueEnum)]
pub enum TestFormat {
    /// The failed tests and a summary line.
    #[default]
    Human,
    /// One JSON document.
    Json,
    /// JUnit XML.
    Junit,
}

fn parse_limit(text: &str) -> Result<usize, String> {
    let bytes = text.parse().ok().filter(|bytes| *bytes >= 1000);
    bytes.ok_or_else(|| "use a number of bytes, at least 1000: the shortest table needs that much".to_owned())
}

/// Arguments of `rules`.
#[derive(Debug, Args)]
pub struct Rules {
    /// The output format.
    #[arg(long, value_enum, default_value_t, value_name = "FORMAT")]
    pub format: RulesFormat,
}

/// The format of the rule list.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, ValueEnum)]
pub enum RulesFormat {
    /// A table.
    #[default]
    Human,
    /// Every rule with its description, on one page.
    Markdown,
    /// One JSON document.
    Json,
}

/// Arguments of `render`.
#[derive(Debug, Clone, Args)]
pub struct Render {
    /// The blueprint.
    #[command(flatten)]
    pub blueprint: Blueprint,
    /// The output directory. Default: every output directory that `.hagen.yaml` names, or the directory for `--environment`.
    #[arg(short, long, value_name = "DIR", conflicts_with = "stdout")]
    pub output: Option<PathBuf>,
    /// Write nothing; list the stale files and exit with 1 if there are any.
    #[arg(long, conflicts_with_all = ["stdout", "force"])]
    pub check: bool,
    /// With --check: print a unified diff of each stale file.
    #[arg(long, requires = "check")]
    pub diff: bool,
    /// Print the Kubernetes objects instead of writing files.
    #[arg(long)]
    pub stdout: bool,
    /// Overwrite files that were edited by hand, and output that has a higher epoch than the blueprint.
    #[arg(long)]
    pub force: bool,
    /// Replace existing output even if `hagen diff` rates the change `data-loss`.
    #[arg(long, visible_alias = "move-nodes", conflicts_with_all = ["stdout", "check"])]
    pub accept_data_loss: bool,
    /// Selects the parts to render and the templates.
    #[command(flatten)]
    pub(crate) rendering: Rendering,
    /// The output format of findings.
    #[arg(long, value_enum, default_value_t, value_name = "FORMAT")]
    pub format: FindingsFormat,
    /// The trees of the environments that the configuration names, where the command names no single tree.
    #[arg(skip)]
    pub others: Vec<(String, PathBuf)>,
}

/// Arguments of `diff`.
#[derive(Debug, Clone, Args)]
#[command(override_usage = "hagen diff [OPTIONS] [FILE]...\n       \
                            hagen diff [OPTIONS] --files [PATH]... --against git:REVISION")]
pub struct Diff {
    /// The blueprint.
    #[command(flatten)]
    pub blueprint: Blueprint,
    /// The deployed state to compare with. hagen reads the output of `kubectl get … -o yaml` (or json; best with
    /// --show-managed-fields), `aws route53 list-resource-record-sets` and `list-health-checks`, `patronictl show-config`,
    /// `redis-cli CONFIG GET '*'`, `CLUSTER NODES` and `SENTINEL REPLICAS`. It also reads `/api/v1/rules` of Prometheus, rule files,
    /// `terraform show -json` of a state or a plan, `-` for standard input,
    /// a directory of any such files, rendered output, and `git:REVISION[:DIRECTORY]`. Use `NAME=PATH` to name the region or cluster
    /// of a file: `us-east-1=dump.yaml`, `us-east-1/patroni-main=config.json`.
    #[arg(long, num_args = 1.., value_name = "PATH")]
    pub against: Vec<String>,
    /// Print the names of the blueprint's environments, one on each line, and compare nothing.
    #[arg(long, conflicts_with = "paths")]
    pub list_environments: bool,
    /// Query the running systems of these kinds. Default: all that have an address in the blueprint or in `--endpoint`. hagen changes
    /// nothing: it sends each apply to Kubernetes as a dry run.
    #[arg(long, value_enum, num_args = 0.., value_delimiter = ',', value_name = "KIND")]
    pub live: Option<Vec<LiveKind>>,
    /// The address of a live source: 'prometheus/us-east-1=https://prometheus.example.com',
    /// 'patroni/us-east-1/patroni-main=http://10.0.1.11:8008', 'kubernetes/us-east-1=CONTEXT', 'route53=HOSTED-ZONE-ID'. Without
    /// NAME, it applies to all sources of that kind.
    #[arg(long = "endpoint", value_name = "KIND[/NAME]=ADDRESS", value_parser = parse_endpoint, requires = "live")]
    pub endpoints: Vec<Endpoint>,
    /// The timeout of each request to a live source, and of each login.
    #[arg(long, value_name = "DURATION", value_parser = parse_duration, default_value = "15s")]
    pub timeout: std::time::Duration,
    /// Write the result to a file as Prometheus metrics, for example for node_exporter's textfile collector.
    #[arg(long, value_name = "FILE")]
    pub metrics: Option<PathBuf>,
    /// Push the same metrics to a Pushgateway: 'http://HOST:9091/metrics/job/hagen_diff'.
    #[arg(long, value_name = "URL", value_parser = parse_url)]
    pub push: Option<String>,
    /// The previous rendered output: a directory or `git:REVISION[:DIRECTORY]`. Objects in it that are no longer rendered count
    /// as left over by hagen.
    #[arg(long, value_name = "DIR|git:REV")]
    pub previous: Option<String>,
    /// The field manager that applies the objects, if it is not `hagen`: `argocd-controller` for Argo CD, `kustomize-controller` for
    /// Flux. Its next sync removes whatever it owns that is not rendered.
    #[arg(long, value_name = "NAME", value_parser = NonEmptyStringValueParser::new())]
    pub field_manager: Option<String>,
    /// Accept differences up to this risk: they are shown, but do not cause exit status 1.
    #[arg(long, value_enum, value_name = "RISK")]
    pub max_risk: Option<Risk>,
    /// Exit with 1 if an objective that the previous rendered output met is now missed or cannot be evaluated, or if an objective
    /// is loosened or removed. With `--files`: if a datastore or volume can no longer be recovered, or now misses
    /// `--rto` or `--rpo`. Differences then count only above `--max-risk`.
    #[arg(long)]
    pub fail_on_regression: bool,
    /// Accept the changes that hagen cannot rate in this object, file or field, as the report names it: 'Cluster shop/main',
    /// 'backup.sh', 'spec.plugins' or 'Cluster shop/main:spec.plugins'. Rated changes still count. Repeat the flag for more names.
    #[arg(long, value_name = "NAME", requires = "max_risk", value_parser = NonEmptyStringValueParser::new())]
    pub accept_unrated: Vec<String>,
    /// The percentage of a zone's records that may change at once, if it has 10 records or more. A larger change causes exit status
    /// 1, regardless of `--max-risk`.
    #[arg(long, value_name = "PERCENT", default_value = "30%", value_parser = parse_percent)]
    pub change_budget: u8,
    /// Gate a deployment: exit with 1 while a standby, a quorum or a fresh backup of a datastore is missing, or the sources do not
    /// show it. Differences then count only above `--max-risk`.
    #[arg(long, conflicts_with = "exit_zero")]
    pub ready: bool,
    /// Exit with 0 even if there are differences.
    #[arg(long)]
    pub exit_zero: bool,
    /// Also show labels, annotations and fields that others wrote and that affect nothing that runs.
    #[arg(long)]
    pub show_unmanaged: bool,
    /// Show the values of variables that are deployed but not rendered, unless they look like credentials. Not for shared logs.
    /// With `--files`, this applies to the variables of both revisions.
    #[arg(long)]
    pub show_variables: bool,
    /// Show the values that differ line by line, as a unified diff.
    #[arg(long)]
    pub unified: bool,
    /// Do not use a pager (HAGEN_PAGER, PAGER or less).
    #[arg(long)]
    pub no_pager: bool,
    /// Selects the parts to render and the templates.
    #[command(flatten)]
    pub(crate) rendering: Rendering,
    /// The output format.
    #[arg(long, value_enum, default_value_t, value_name = "FORMAT")]
    pub format: DiffFormat,
    /// The maximum size of `--format markdown`. The table comes first, then as many details as fit. GitHub accepts 65536.
    #[arg(long, value_name = "BYTES", default_value_t = LIMIT, value_parser = parse_limit)]
    pub limit: usize,
    /// The hand-written manifests that take the place of a blueprint.
    #[command(flatten)]
    pub(crate) manifests: manifests::ManifestArgs,
    /// The output directory that the configuration names for the environment.
    #[arg(skip)]
    pub(crate) output: Option<PathBuf>,
    /// The arguments before a configuration completed them.
    #[arg(skip)]
    pub(crate) typed: Option<Box<Self>>,
}

impl Diff {
    /// The sources of `--against` that are revisions.
    pub(crate) fn git_sources(&self) -> impl Iterator<Item = &String> {
        self.against.iter().filter(|source| source.starts_with("git:"))
    }

    /// The field manager that applies the objects.
    pub(crate) fn manager(&self) -> &str {
        self.field_manager.as_deref().unwrap_or(HAGEN)
    }
}

/// The address of a live source.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Endpoint {
    /// The kind of source.
    pub kind: LiveKind,
    /// A region or `REGION/SCOPE`; `None` means all sources of the kind.
    pub name: Option<String>,
    /// A URL, `HOST:PORT`, a context, the id of a hosted zone.
    pub address: String,
}

fn parse_endpoint(text: &str) -> Result<Endpoint, String> {
    let (source, address) = text.split_once('=').ok_or("use the form KIND/NAME=ADDRESS")?;
    let (kind, name) = source
        .split_once('/')
        .map_or((source, None), |(kind, name)| (kind, Some(name.to_owned())));
    let kind = LiveKind::from_str(kind, false)
        .ok()
        .filter(|kind| *kind != LiveKind::Redis)
        .ok_or(
            "the kind is one of kubernetes, route53, prometheus, patroni; the addresses of Redis nodes come from the \
             blueprint",
        )?;
    if address.is_empty() {
        return Err("the address is empty".to_owned());
    }
    let address = if address.contains("://") {
        parse_url(address)?
    } else {
        address.to_owned()
    };
    Ok(Endpoint { kind, name, address })
}

/// Rejects credentials, which would appear in messages, shell history and the process list.
fn parse_url(text: &str) -> Result<String, String> {
    const FORM: &str = "use the form http://HOST/PATH or https://HOST/PATH";
    let url = UrlParts::split(text);
    if !matches!(url.scheme, Some("http" | "https")) {
        return Err(FORM.to_owned());
    }
    if url.authority().contains('@') {
        return Err(
            "the address contains credentials; put the value of the Authorization header into \
             HAGEN_PROMETHEUS_AUTHORIZATION, HAGEN_PATRONI_AUTHORIZATION or HAGEN_PUSH_AUTHORIZATION"
                .to_owned(),
        );
    }
    Ok(text.to_owned())
}

fn parse_percent(text: &str) -> Result<u8, String> {
    let number = text
        .strip_suffix('%')
        .unwrap_or(text)
        .trim()
        .parse::<u8>()
        .ok()
        .filter(|percent| *percent <= 100);
    number.ok_or_else(|| "use a percentage from 0% to 100%".to_owned())
}

fn parse_duration(text: &str) -> Result<std::time::Duration, String> {
    let duration: Duration = text.parse().map_err(|error: UnitError| error.to_string())?;
    let duration = std::time::Duration::from_millis(duration.millis());
    if duration.is_zero() {
        Err("the duration must be greater than zero".to_owned())
    } else {
        Ok(duration)
    }
}

/// A number of seconds, or a duration.
fn parse_seconds(text: &str) -> Result<u64, String> {
    let unit = if text.bytes().all(|b| b.is_ascii_digit()) {
        "s"
    } else {
        ""
    };
    parse_duration(&format!("{text}{unit}")).map(|time| time.as_secs().max(1))
}

/// Arguments of `explain`.
#[derive(Debug, Args)]
pub struct Explain {
    /// A field path, in which `*` matches any name: 'services.*.replicas.min'. Or an id from a message, a comment or the
    /// documentation: BP048, F-PT-02, X-PG-6, R-PG-32. Without it, hagen lists the sections of a blueprint.
    #[arg(value_name = "PATH|ID", default_value = ".", hide_default_value = true)]
    pub path: String,
    /// A blueprint and its overlays. With `postgres.NAME.pool`, hagen adds up the connections and shows the field behind each number.
    #[arg(value_name = "FILE")]
    pub files: Vec<PathBuf>,
    /// The environment of the blueprint.
    #[arg(short, long, value_name = "ENV", requires = "files")]
    pub environment: Option<String>,
}

/// Arguments of `schema`.
#[derive(Debug, Args)]
pub struct Schema {
    /// Print the schema of overlays: no field is required, and `null` deletes a field.
    #[arg(long)]
    pub overlay: bool,
    /// Print the schema of `--format json` reports.
    #[arg(long, conflicts_with = "overlay")]
    pub report: bool,
    /// Print the schema of `diff --format json` reports.
    #[arg(long, conflicts_with_all = ["overlay", "report"])]
    pub diff: bool,
    /// Print the schema of `.hagen.yaml`.
    #[arg(long, conflicts_with_all = ["overlay", "report", "diff"])]
    pub config: bool,
    /// Print the schema of `assess --format json`.
    #[arg(long, conflicts_with_all = ["overlay", "report", "diff", "config"])]
    pub assessment: bool,
}

/// Arguments of `completions`.
#[derive(Debug, Args)]
pub struct Completions {
    /// The shell.
    #[arg(value_enum)]
    pub shell: clap_complete::Shell,
}

/// Arguments of `man`.
#[derive(Debug, Args)]
pub struct Man {
    /// The command to describe: `hagen man render`. Default: hagen itself.
    #[arg(value_name = "COMMAND")]
    pub command: Option<String>,
}
