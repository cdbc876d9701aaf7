//! Finds edits that a running Patroni cluster on Kubernetes cannot follow, and that do harm as soon as they are
//! applied.

use serde::Deserialize;
use serde_json::Value;

use crate::blueprint::{Blueprint, Postgres, names};
use crate::render::ArtifactSet;

/// A field that keeps the value with which its cluster was created.
#[derive(Clone, Copy)]
enum FixedField {
    Version,
    ConsensusKind,
    EtcdMembers,
}

impl FixedField {
    const ALL: [Self; 3] = [Self::Version, Self::ConsensusKind, Self::EtcdMembers];

    const fn name(self) -> &'static str {
        match self {
            Self::Version => "version",
            Self::ConsensusKind => "consensus.kind",
            Self::EtcdMembers => "consensus.members",
        }
    }

    const fn harm(self) -> &'static str {
        match self {
            Self::Version => {
                "another major version cannot read the data, so WAL archiving would fail and no member would restart. \
                 To upgrade, see \"Major versions\" in docs/patroni.md."
            }
            Self::ConsensusKind => {
                "a restarted member would not find the leader in the new consensus store, and could become a second \
                 primary."
            }
            Self::EtcdMembers => {
                "etcd does not follow its pods. Added pods do not join and can form a second etcd, and removed pods \
                 still count towards the quorum."
            }
        }
    }

    /// The manifest that shows the value, without its extension.
    fn manifest_name(self, cluster: &Postgres) -> String {
        match self {
            Self::Version | Self::ConsensusKind => cluster.object(),
            Self::EtcdMembers => names::postgres_etcd(&cluster.name),
        }
    }

    fn read(self, manifest: &str) -> Option<String> {
        match self {
            Self::Version => {
                let config = patroni_config(manifest)?;
                // The directory ends with `17/main`.
                let version = config["postgresql"]["data_dir"].as_str()?.rsplit('/').nth(1)?;
                version.parse::<u32>().is_ok().then(|| version.to_owned())
            }
            Self::ConsensusKind => {
                let uses_etcd = patroni_config(manifest)?.get("kubernetes").is_none();
                Some(if uses_etcd { "etcd" } else { "kubernetes" }.to_owned())
            }
            Self::EtcdMembers => {
                let set = objects(manifest).find(|object| object["kind"] == "StatefulSet")?;
                // A stopped region has no pods, which says nothing about the membership.
                let pods = set["spec"]["replicas"].as_u64().filter(|count| *count > 0)?;
                Some(pods.to_string())
            }
        }
    }

    fn find_edit(self, cluster: &Postgres, former: &str, rendered: &str) -> Option<FixedFieldEdit> {
        let before = self.read(former)?;
        let after = self.read(rendered)?;
        (before != after).then(|| FixedFieldEdit {
            field: format!("postgres.{}.{}", cluster.name, self.name()),
            before,
            after,
            harm: self.harm(),
        })
    }
}

/// A fixed field that has another value than in the previous output.
pub(crate) struct FixedFieldEdit {
    /// Its path in the blueprint.
    pub field: String,
    pub before: String,
    pub after: String,
    pub harm: &'static str,
}

/// `former_texts` returns the previous versions of a rendered file that has changed.
pub(crate) fn find_edit(
    blueprint: &Blueprint,
    set: &ArtifactSet,
    former_texts: impl Fn(&str) -> Vec<String>,
) -> Option<FixedFieldEdit> {
    for cluster in blueprint.postgres_in_pods() {
        for region in &blueprint.regions {
            for field in FixedField::ALL {
                let path = format!("{}/kubernetes/{}.yaml", region.name, field.manifest_name(cluster));
                let Some(rendered) = set.get(&path) else {
                    continue;
                };
                let edit = former_texts(&path)
                    .iter()
                    .find_map(|former| field.find_edit(cluster, former, &rendered.text));
                if edit.is_some() {
                    return edit;
                }
            }
        }
    }
    None
}

fn objects(manifest: &str) -> impl Iterator<Item = Value> {
    serde_yaml::Deserializer::from_str(manifest).map_while(|object| Value::deserialize(object).ok())
}

fn patroni_config(manifest: &str) -> Option<Value> {
    objects(manifest).find_map(|object| serde_yaml::from_str(object["data"]["patroni.yml"].as_str()?).ok())
}
