//! Gives all hosts of one datastore that the sources do not define the same identity.

use crate::knowledge::hosts::READER_ENDINGS;

/// The endings of a datastore's Services, other than those of its replicas.
const WRITER_ENDINGS: [&str; 5] = ["-rw", "-primary", "-master", "-headless", "-hl"];

/// Whether `pod` is called like a pod of the StatefulSet behind `service`: `kafka-0` and `kafka-headless`.
fn is_pod_of(pod: &str, service: &str) -> bool {
    pod.rsplit_once('-')
        .is_some_and(|(set, ordinal)| ordinal.parse::<u32>().is_ok() && set == without_role(service))
}

fn without_role(service: &str) -> &str {
    let mut endings = READER_ENDINGS.iter().chain(&WRITER_ENDINGS);
    endings
        .find_map(|ending| service.strip_suffix(ending))
        .unwrap_or(service)
}

/// The form of a host that means the same in every namespace.
pub(super) fn qualify_host(host: &str, namespace: &str) -> String {
    if let Some((qualified, _)) = host.split_once(".svc") {
        return qualified.to_owned();
    }
    let is_local = match host.split_once('.') {
        Some((pod, service)) => is_pod_of(pod, service),
        // Only the connection name of a Cloud SQL instance has colons.
        None => !host.contains(':'),
    };
    if is_local {
        format!("{host}.{namespace}")
    } else {
        host.to_owned()
    }
}

/// `db.shop` for the qualified hosts `db-rw.shop`, `db-ro.shop` and `db-0.db-headless.shop`.
pub(super) fn store_identity(address: &str) -> String {
    match Vec::from_iter(address.split('.'))[..] {
        [service, namespace] => format!("{}.{namespace}", without_role(service)),
        [pod, service, namespace] if is_pod_of(pod, service) => format!("{}.{namespace}", without_role(service)),
        _ => address.to_owned(),
    }
}
