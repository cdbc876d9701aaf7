//! Recognises an operator, a plugin or a storage driver by the name of its chart or image.
//!
//! Most names repeat the API group or the provisioner that they serve: `mariadb-operator` and `k8s.mariadb.com`, or
//! `aws-ebs-csi-driver` and `ebs.csi.aws.com`. [`KNOWN_PROGRAMS`] has the others.

use crate::knowledge::engines::lists_word;

/// Stands for the name of the default StorageClass, if the files do not show it.
pub(crate) const DEFAULT_CLASS: &str = "(default)";

/// These words say that a name belongs to a provider, and not to an application or a database.
const PROVIDER_WORDS: &str = "controller crd crds csi driver operator provisioner";
/// The providers whose names lack such a word.
const PLAIN_PROVIDERS: &str = "cert-manager external-secrets k8up openebs snapscheduler topolvm velero volsync";
/// These words do not tell one program from another.
const FILLER_WORDS: &str = "chart controller crd crds helm k8s plugin system";
/// These words are not repeated in an API group or a provisioner.
const GENERAL_WORDS: &str = "cluster csi driver kubernetes operator provisioner";
/// A word of this length may also begin a label, as `dragonfly` begins `dragonflydb`.
const MIN_PREFIX_LENGTH: usize = 5;

/// Each field is a list of words between spaces.
#[derive(PartialEq, Eq)]
struct KnownProgram {
    /// The names of its charts and images, without filler words. Each may also end with `-operator`.
    names: &'static str,
    /// The endings of its API groups, provisioners and plugins, and the StorageClasses that its chart creates.
    serves: &'static str,
    /// The charts that create a datastore of its first API group.
    store_charts: &'static str,
}

impl KnownProgram {
    const fn new(names: &'static str, serves: &'static str) -> Self {
        Self {
            names,
            serves,
            store_charts: "",
        }
    }

    const fn operating(self, store_charts: &'static str) -> Self {
        Self { store_charts, ..self }
    }
}

static KNOWN_PROGRAMS: [KnownProgram; 18] = [
    KnownProgram::new("cloudnative-pg cloudnativepg cnpg", "postgresql.cnpg.io").operating("cluster cnpg-cluster"),
    KnownProgram::new(
        "barman-cloud cnpg-barman cnpg-barman-cloud",
        "barmancloud.cnpg.io barman-cloud.cloudnative-pg.io",
    ),
    KnownProgram::new("postgres-operator", "acid.zalan.do postgres-operator.crunchydata.com"),
    KnownProgram::new("pgo", "postgres-operator.crunchydata.com").operating("postgrescluster"),
    KnownProgram::new("pg-operator percona-postgresql-operator", "pgv2.percona.com").operating("pg-db"),
    KnownProgram::new("psmdb-operator percona-server-mongodb-operator", "psmdb.percona.com").operating("psmdb-db"),
    KnownProgram::new("pxc-operator percona-xtradb-cluster-operator", "pxc.percona.com").operating("pxc-db"),
    KnownProgram::new("mariadb-operator", "k8s.mariadb.com").operating("mariadb-cluster"),
    KnownProgram::new("community-operator mongodb-kubernetes", "mongodb.com"),
    KnownProgram::new("redis-operator", "redis.opstreelabs.in databases.spotahome.com"),
    KnownProgram::new("eck-operator", "elasticsearch.k8s.elastic.co").operating("eck-elasticsearch eck-stack"),
    KnownProgram::new("minio-operator", "minio.min.io").operating("tenant"),
    KnownProgram::new(
        "rook rook-ceph",
        "ceph.rook.io objectbucket.io csi.ceph.com ceph-block ceph-filesystem",
    )
    .operating("rook-ceph-cluster"),
    KnownProgram::new(
        "longhorn longhorn-manager",
        "longhorn.io longhorn longhorn-static (default)",
    ),
    KnownProgram::new("piraeus", "linstor.csi.linbit.com"),
    KnownProgram::new("hcloud-csi hcloud-csi-driver", "csi.hetzner.cloud hcloud-volumes"),
    KnownProgram::new(
        "nfs-subdir-external-provisioner",
        "nfs-subdir-external-provisioner nfs-client",
    ),
    KnownProgram::new("sealed-secrets", "bitnami.com"),
];

/// The API group of the datastore that a chart creates for an operator.
pub(crate) fn find_operated_group(chart: &str) -> Option<&'static str> {
    let program = KNOWN_PROGRAMS.iter().find(|it| lists_word(it.store_charts, chart))?;
    program.serves.split(' ').next()
}

/// Many programs have one chart for their CRDs, and another for their pods.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum ProgramPart {
    Controller,
    Definitions,
}

#[derive(PartialEq, Eq)]
enum ProgramIdentity {
    Known(&'static KnownProgram),
    /// The words that must all occur in what it serves.
    Named(Vec<String>),
}

#[derive(PartialEq, Eq)]
pub(crate) struct ProgramOffer {
    identity: ProgramIdentity,
    pub part: ProgramPart,
}

impl ProgramOffer {
    /// `None` unless the name is that of a provider.
    pub(crate) fn from_name(name: &str) -> Option<Self> {
        let has_word = |list: &str| split_name(name).any(|word| lists_word(list, word));
        let words = Vec::from_iter(split_name(name).filter(|word| !lists_word(FILLER_WORDS, word)));
        let key = words.join("-");
        let is_listed = |list: &str| lists_word(list, &key) || lists_word(list, key.trim_end_matches("-operator"));

        let identity = if let Some(program) = KNOWN_PROGRAMS.iter().find(|program| is_listed(program.names)) {
            ProgramIdentity::Known(program)
        } else if has_word(PROVIDER_WORDS) || is_listed(PLAIN_PROVIDERS) {
            let own = words.into_iter().filter(|word| !lists_word(GENERAL_WORDS, word));
            let own = Vec::from_iter(own.map(str::to_owned));
            ProgramIdentity::Named(Some(own).filter(|own| !own.is_empty())?)
        } else {
            return None;
        };
        let part = if has_word("crd crds") {
            ProgramPart::Definitions
        } else {
            ProgramPart::Controller
        };
        Some(Self { identity, part })
    }

    /// Takes an API group, a provisioner, a plugin or the name of a StorageClass.
    pub(crate) fn serves(&self, identifier: &str) -> bool {
        match &self.identity {
            ProgramIdentity::Known(program) => program.serves.split(' ').any(|end| identifier.ends_with(end)),
            ProgramIdentity::Named(words) => words.iter().all(|word| has_label(identifier, word)),
        }
    }
}

fn split_name(name: &str) -> impl Iterator<Item = &str> {
    name.split(['-', '_', '.', '/']).filter(|word| !word.is_empty())
}

fn has_label(identifier: &str, word: &str) -> bool {
    split_name(identifier).any(|label| label == word || word.len() >= MIN_PREFIX_LENGTH && label.starts_with(word))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_name_tells_what_a_program_serves() {
        for (name, identifier, expected) in [
            ("cloudnative-pg", "postgresql.cnpg.io", true),
            ("cloudnative-pg", "barman-cloud.cloudnative-pg.io", false),
            ("plugin-barman-cloud", "barman-cloud.cloudnative-pg.io", true),
            ("postgres-operator", "postgresql.cnpg.io", false),
            ("postgres", "acid.zalan.do", false),
            ("mariadb", "k8s.mariadb.com", false),
            ("strimzi-kafka-operator", "kafka.strimzi.io", true),
            ("rabbitmq-cluster-operator", "rabbitmq.com", true),
            ("dragonfly-operator", "dragonflydb.io", true),
            ("aws-ebs-csi-driver", "ebs.csi.aws.com", true),
            ("aws-efs-csi-driver", "ebs.csi.aws.com", false),
            ("csi-provisioner", "ebs.csi.aws.com", false),
            ("local-path-provisioner", "rancher.io/local-path", true),
            ("rook-ceph", "rook-ceph.rbd.csi.ceph.com", true),
            ("rook-ceph-cluster", "ceph.rook.io", false),
            ("velero", "velero.io", true),
            ("velero-ui", "velero.io", false),
        ] {
            let serves = ProgramOffer::from_name(name).is_some_and(|offer| offer.serves(identifier));
            assert_eq!(serves, expected, "{name} for {identifier}");
        }
    }
}
