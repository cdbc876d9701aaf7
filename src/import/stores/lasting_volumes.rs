//! Lists the volumes of a workload that outlive its pods.

use serde_json::Value;

use crate::blueprint::raw::volume_claims::own_claim_name;
use crate::import::objects::NamespaceObjects;
use crate::import::workload::ImportedWorkload;

const CLAIM: &str = "PersistentVolumeClaim";

pub(in crate::import) struct LastingVolume<'a> {
    /// The name in the pod.
    pub name: &'a str,
    /// The key in `claims`. A volume that the pod defines itself has none.
    pub key: Option<String>,
    /// The claim of the first pod, or else its template; null if the sources have neither.
    pub claim: &'a Value,
}

pub(super) fn lasting_volumes<'a>(
    objects: &NamespaceObjects<'a>,
    service: &str,
    workload: &'a ImportedWorkload,
) -> Vec<LastingVolume<'a>> {
    let pod = workload.pod_in(objects);
    let describe = |name: &'a str| {
        if let Some(template) = pod.claim_template(name) {
            let first = objects.find(CLAIM, &format!("{name}-{}-0", workload.name));
            let claim = if first.is_null() { template } else { first };
            return LastingVolume {
                name,
                key: Some(own_claim_name(name, service)),
                claim,
            };
        }
        let key = pod.volume(name)["persistentVolumeClaim"]["claimName"].as_str();
        LastingVolume {
            name,
            key: key.map(str::to_owned),
            claim: objects.find(CLAIM, key.unwrap_or_default()),
        }
    };
    pod.lasting_volumes().map(describe).collect()
}
