//! The supported and tested versions of the outside programs that the rendered files depend on, from `versions.tsv`.

use std::collections::BTreeMap;
use std::sync::LazyLock;

use serde::de::IntoDeserializer;
use serde::de::value::{Error, StrDeserializer};
use serde::{Deserialize, Serialize};

/// A row of the table, by its id.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub(crate) enum OutsideProgram {
    Kubernetes,
    CloudnativePg,
    BarmanPlugin,
    Postgresql,
    Patroni,
    Etcd,
    Haproxy,
    Keepalived,
    Pgbouncer,
    Pgbackrest,
    Redis,
    Valkey,
    Rclone,
    Ansible,
    Terraform,
    TerraformAws,
    TerraformGoogle,
    TerraformSupabase,
    TerraformVercel,
    Prometheus,
    Alertmanager,
    Pushgateway,
    KubeStateMetrics,
    BlackboxExporter,
    PostgresExporter,
    PgbouncerExporter,
    PgbackrestExporter,
    RedisExporter,
    PrometheusOperator,
    GatewayApi,
    Istio,
    CertManager,
    ExternalSecrets,
    ExternalDns,
    AwsLoadBalancerController,
    Flux,
    ArgoCd,
    Keda,
    ChaosMesh,
}

/// What the project's tests do with a program.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
enum TestDepth {
    Run,
    Schema,
    None,
}

#[derive(Debug, Serialize)]
pub(crate) struct SupportedVersions {
    pub name: &'static str,
    /// The oldest supported version, without its patch level. Empty if no lower limit is known.
    pub oldest: &'static str,
    /// The newest tested version. Empty if none was tested.
    pub tested: &'static str,
    depth: TestDepth,
    /// Advice for the user who chooses a version.
    note: &'static str,
}

/// Where a version lies in relation to the table.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
#[cfg(feature = "live")]
pub(crate) enum VersionSupport {
    TooOld,
    Supported,
    Untested,
}

static TABLE: LazyLock<BTreeMap<OutsideProgram, SupportedVersions>> = LazyLock::new(|| {
    let rows = include_str!("versions.tsv")
        .lines()
        .filter(|line| !line.starts_with('#'));
    rows.map(|row| parse_row(row).expect("every row of versions.tsv is valid"))
        .collect()
});

fn parse_row(row: &'static str) -> Option<(OutsideProgram, SupportedVersions)> {
    let mut cells = row.split('\t').map(|cell| if cell == "-" { "" } else { cell });
    let program = parse_variant(cells.next()?)?;
    let versions = SupportedVersions {
        name: cells.next()?,
        oldest: without_patch(cells.next()?),
        tested: cells.next()?,
        depth: parse_variant(cells.next()?)?,
        // The record of the tests comes first. Only the manual shows it.
        note: cells.nth(1).unwrap_or_default(),
    };
    Some((program, versions))
}

fn parse_variant<T: Deserialize<'static>>(cell: &'static str) -> Option<T> {
    let deserializer: StrDeserializer<'_, Error> = cell.into_deserializer();
    T::deserialize(deserializer).ok()
}

/// Shortens `1.30.2` to `1.30`.
fn without_patch(version: &str) -> &str {
    version
        .match_indices('.')
        .nth(1)
        .map_or(version, |(end, _)| &version[..end])
}

/// The major and minor version of a tag such as `v1.31.0-ubi9`.
#[cfg(feature = "live")]
pub(crate) fn minor_release(tag: &str) -> Option<(u32, u32)> {
    let (major, rest) = tag.trim_start_matches('v').split_once('.')?;
    let minor = rest.split(['.', '-']).next()?;
    Some((major.parse().ok()?, minor.parse().ok()?))
}

impl OutsideProgram {
    pub(crate) fn versions(self) -> &'static SupportedVersions {
        &TABLE[&self]
    }
}

impl SupportedVersions {
    /// Words the requirement as "at least 1.30, tested up to 1.31".
    pub(crate) fn requirement(&self) -> String {
        self.requirement_from(self.oldest)
    }

    /// Words the requirement of a setting that needs the version `least`.
    pub(crate) fn requirement_from(&self, least: &str) -> String {
        let tested = match without_patch(self.tested) {
            "" => "not tested".to_owned(),
            newest => format!("tested up to {newest}"),
        };
        if least.is_empty() {
            tested
        } else {
            format!("at least {least}, {tested}")
        }
    }

    /// Compares the tag of an image with the table. All patch releases of a minor version count alike. Returns `None`
    /// if the tag is no version.
    #[cfg(feature = "live")]
    pub(crate) fn support_of(&self, tag: &str) -> Option<VersionSupport> {
        let release = minor_release(tag)?;
        Some(if minor_release(self.oldest).is_some_and(|oldest| release < oldest) {
            VersionSupport::TooOld
        } else if minor_release(self.tested).is_some_and(|tested| release <= tested) {
            VersionSupport::Supported
        } else {
            VersionSupport::Untested
        })
    }
}
