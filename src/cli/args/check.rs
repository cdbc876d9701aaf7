//! The arguments of `check`.

use std::path::PathBuf;

use clap::{Args, ValueEnum};

use super::{Configured, parse_limit};
use crate::blueprint::raw::PolicyLevel;
use crate::cli::chart_settings::ChartSettings;
use crate::cli::excluded::{Excluded, ExcludedNames};
use crate::cli::path_levels::PathLevels;
use crate::report::{CheckFormat, LIMIT};
use crate::rules::waiver::is_date;

/// Arguments of `check`.
#[derive(Debug, Clone, Args)]
#[command(override_usage = "hagen check [OPTIONS] [FILE]...\n       hagen check [OPTIONS] --files [PATH]...")]
pub struct Check {
    /// The blueprint, then its overlays; a later overlay overrides an earlier one. A directory means its `*.yaml` files, and `-`
    /// means standard input. Default without `--files`: the blueprint and the files that `.hagen.yaml` names.
    #[arg(value_name = "FILE")]
    pub blueprint: Vec<PathBuf>,
    /// The environment of the blueprint.
    #[arg(short, long, value_name = "ENV", conflicts_with = "from")]
    pub environment: Option<String>,
    /// Check hand-written files or whole directories instead of a blueprint. hagen reads Kubernetes manifests; the configuration of
    /// Patroni, PostgreSQL, etcd, PgBouncer, pgBackRest, Redis, HAProxy and Alertmanager; Prometheus rules; Route 53 batches
    /// and health checks; the output of `terraform show -json`; and
    /// backup scripts and crontabs. You can name several: `--files a.yaml b.yaml`. `-` is standard input.
    /// Default: the paths in `.hagen.yaml`.
    #[arg(long = "files", id = "from", value_name = "PATH", num_args = 0.., conflicts_with_all = ["blueprint", "fix"])]
    pub files: Option<Vec<PathBuf>>,
    /// Add or replace rows of the catalog of operators, backup tools, storage drivers and engines. Repeatable.
    #[arg(long, value_name = "FILE")]
    pub catalog: Vec<PathBuf>,
    /// Treat the paths of `--files` as the changed files that a commit hook passes. hagen checks them together with the files around
    /// them, but reports only on them. The check passes if none is of a supported kind.
    #[arg(long, requires = "from", conflicts_with_all = ["blueprint", "write_baseline"])]
    pub changed: bool,
    /// Skip the hand-written files that match this pattern (`.gitignore` syntax).
    #[arg(long, value_name = "PATTERN", conflicts_with = "blueprint")]
    pub exclude: Vec<String>,
    /// Skip the directories of these names below the checked paths; `--exclude-directories=` skips none. Default:
    /// `examples,fixtures,node_modules,samples,testdata,third_party,vendor`.
    #[arg(long, value_name = "NAMES", value_delimiter = ',', conflicts_with = "blueprint")]
    #[arg(value_parser = ExcludedNames::parse_name)]
    pub exclude_directories: Option<Vec<String>>,
    /// Report an error for each object, chart, release, patch, template or Terraform file that was not checked.
    #[arg(long, conflicts_with = "blueprint")]
    pub require_coverage: bool,
    /// Run `kustomize` (or `kubectl kustomize`) and `helm` on the Kustomizations and local charts among the files, and
    /// check their output. A build gets no downloads, plugins, credentials or files outside the repository.
    #[arg(long, conflicts_with_all = ["blueprint", "environment"])]
    pub build: bool,
    /// The directory from which Flux or Argo CD syncs a cluster. hagen builds everything that it deploys, and checks those objects
    /// together. Repeat the flag for each cluster. Default: `entries` in `.hagen.yaml`. See docs/gitops.md.
    #[arg(long = "entry", value_name = "DIR", requires = "build", conflicts_with_all = ["blueprint", "environment"])]
    pub(crate) entries: Vec<PathBuf>,
    /// The directory with local copies of remote Helm charts. `hagen charts` fills it.
    #[arg(long = "charts", value_name = "DIR", requires = "build", conflicts_with_all = ["blueprint", "environment"])]
    pub(crate) chart_directory: Option<PathBuf>,
    /// The time limit of each run of Kustomize or Helm: seconds, or a duration such as `2m`.
    #[arg(long, value_name = "SECONDS", default_value_t = super::build::DEFAULT_BUILD_SECONDS, requires = "build")]
    #[arg(value_parser = super::parse_seconds)]
    pub build_timeout: u64,
    /// The charts and values that the configuration names.
    #[arg(skip)]
    pub(crate) charts: Vec<ChartSettings>,
    /// The lowest level that fails the check. Default: the blueprint's `policy.failOn`, or `error`.
    #[arg(long, value_name = "LEVEL", value_parser = parse_level)]
    pub fail_on: Option<PolicyLevel>,
    /// Set the level of a rule or group: `K8012=error`, `backup=off`. Overrides the blueprint's `policy.levels`.
    #[arg(long = "level", value_name = "RULE=LEVEL", value_parser = parse_rule_level)]
    pub levels: Vec<(String, PolicyLevel)>,
    /// The output format of findings: FORMAT, or FORMAT=FILE to write a file. Can be repeated.
    ///
    /// Formats: human, concise, json, sarif, junit, github, gitlab, markdown. Without FILE, human goes to stderr and every other
    /// format to stdout. Only one format can omit FILE. Notes and the summary line always go to stderr.
    #[arg(long = "format", value_name = "FORMAT[=FILE]", value_parser = parse_check_format)]
    pub formats: Vec<(CheckFormat, Option<PathBuf>)>,
    /// The maximum size of `--format markdown`. The table comes first, then as many details as fit. GitHub accepts 65536.
    #[arg(long, value_name = "BYTES", default_value_t = LIMIT, value_parser = parse_limit)]
    pub limit: usize,
    /// Fail only on findings that are not in this file. Create it with `--write-baseline`; see docs/pull-requests.md.
    #[arg(long, value_name = "FILE", help_heading = "Existing findings")]
    pub baseline: Option<PathBuf>,
    /// Write all findings without a waiver to the `--baseline` file. Lines about inputs that this run does not check are kept.
    #[arg(long, conflicts_with_all = ["since", "environment"], help_heading = "Existing findings")]
    pub write_baseline: bool,
    /// Fail only on findings that are new or worse since the merge base of `HEAD` and this git revision. Uncommitted changes count
    /// too.
    #[arg(long, value_name = "REVISION", help_heading = "Existing findings")]
    pub since: Option<String>,
    /// With `--since`: let the change hide its own findings with new waivers, levels, exclusions and lines of the baseline.
    #[arg(long, requires = "since", help_heading = "Existing findings")]
    pub accept_waivers: bool,
    /// Fix the blueprint where a rule knows the right value. Comments and layout are kept.
    #[arg(long)]
    pub fix: bool,
    /// With `--fix`: show what would change, and write nothing.
    #[arg(long, requires = "fix")]
    pub diff: bool,
    /// Templates to use instead of the built-in ones. The rules check their output too.
    #[arg(long, value_name = "DIR", conflicts_with = "from")]
    pub templates: Option<PathBuf>,
    /// Check the expiry of waivers against this date instead of today: `2027-06-30`.
    #[arg(long, value_name = "DATE", value_parser = parse_date)]
    pub now: Option<String>,
    /// The configuration file.
    #[command(flatten)]
    pub config: Configured,
    /// Your own rules, in Rego.
    #[command(flatten)]
    pub own: Own,
    /// The hand-written files and directories that are read, by the flags or by the configuration.
    #[arg(skip)]
    pub from: Vec<PathBuf>,
    /// With `--changed`: the files that are reported on.
    #[arg(skip)]
    pub touched: Vec<PathBuf>,
    /// The excluded paths.
    #[arg(skip)]
    pub excluded: Excluded,
    /// The directories that are excluded by their names.
    #[arg(skip)]
    pub(crate) excluded_names: ExcludedNames,
    /// The levels by path.
    #[arg(skip)]
    pub(crate) path_levels: PathLevels,
    /// The names of the levels that come from the configuration, each with its place there.
    #[arg(skip)]
    pub configured: Vec<(String, String)>,
    /// The arguments before a configuration completed them.
    #[arg(skip)]
    pub typed: Option<Box<Check>>,
    /// Set for the second run of `--since`, which applies the policy of the base revision to the current files.
    #[arg(skip)]
    pub(crate) base_policy: Option<BasePolicy>,
}

/// The part of a base revision's policy that no argument can name.
#[derive(Debug, Clone)]
pub(crate) struct BasePolicy {
    /// The contents of its baseline.
    pub baseline: Option<Vec<u8>>,
}

/// Rules in Rego, and what belongs to them.
#[derive(Debug, Clone, Args)]
#[command(next_help_heading = "Your own rules")]
pub struct Own {
    /// Rego policies, v0 or v1: a file, or a directory with all `*.rego` below it except `*_test.rego`. Rules named `deny`,
    /// `violation` and `warn` (and `deny_…`) run on every rendered Kubernetes object, as in conftest. Rules in packages below `hagen`
    /// run on the resolved blueprint. See docs/policies.md.
    #[arg(long = "policy", value_name = "DIR")]
    pub policies: Vec<PathBuf>,
    /// Run only the rules of this package, such as `main`. Default: all packages.
    #[arg(long = "namespace", value_name = "PACKAGE")]
    pub namespaces: Vec<String>,
    /// JSON or YAML files that policies read as `data`, or directories of such files. Directory names become keys.
    #[arg(long, value_name = "PATH")]
    pub data: Vec<PathBuf>,
}

fn parse_level(text: &str) -> Result<PolicyLevel, String> {
    match text {
        "off" => Ok(PolicyLevel::Off),
        "info" => Ok(PolicyLevel::Info),
        "warning" => Ok(PolicyLevel::Warning),
        "error" => Ok(PolicyLevel::Error),
        _ => Err("levels are error, warning, info, off".to_owned()),
    }
}

fn parse_rule_level(text: &str) -> Result<(String, PolicyLevel), String> {
    let (rule, given) = text
        .split_once('=')
        .ok_or("use the form RULE=LEVEL, such as K8012=error")?;
    Ok((rule.to_owned(), parse_level(given)?))
}

/// Reads `FORMAT` or `FORMAT=FILE`.
pub(crate) fn parse_check_format(text: &str) -> Result<(CheckFormat, Option<PathBuf>), String> {
    let (format, file) = text
        .split_once('=')
        .map_or((text, None), |(format, file)| (format, Some(file)));
    let names: Vec<String> = CheckFormat::value_variants()
        .iter()
        .filter_map(|known| Some(known.to_possible_value()?.get_name().to_owned()))
        .collect();
    let format = CheckFormat::from_str(format, false).map_err(|_| format!("formats are {}", names.join(", ")))?;
    match file {
        Some("") => Err("add the name of the output file after `=`".to_owned()),
        file => Ok((format, file.map(PathBuf::from))),
    }
}

pub(super) fn parse_date(text: &str) -> Result<String, String> {
    if is_date(text) {
        Ok(text.to_owned())
    } else {
        Err("use a date such as 2027-06-30".to_owned())
    }
}
