//! Batches: services whose rules would differ only in the name of the service share one group of rules.
//!
//! A large set is halved by the bits of a hash of the names. A new service therefore changes its own batch only, and
//! the order of the blueprint does not matter.

use sha2::{Digest, Sha256};

use super::promql::escape_regex;
use crate::document::Path;
use crate::path;

/// The most services in a batch. Prometheus evaluates the rules of a group in turn, and must finish within one
/// interval.
const MAX_SERVICES: usize = 50;

/// The template for the service name in the annotations of a batched alert.
pub(crate) const SERVICE: &str = "{{ $labels.service }}";

/// Services that share their rules.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct ServiceBatch {
    /// The name of its rule group.
    pub group: String,
    /// The names of the services, sorted; never empty.
    pub services: Vec<String>,
    /// The field of a service that the rules come from; `None` for the whole service.
    field: Option<&'static str>,
}

impl ServiceBatch {
    /// Divides services into batches. If there are several, each adds its bits of the hash to the name of the group.
    pub(crate) fn split(group: &str, mut services: Vec<&str>, field: Option<&'static str>) -> Vec<Self> {
        services.sort_unstable();
        let mut batches = Vec::new();
        let mut open = vec![(String::new(), services)];
        while let Some((bits, services)) = open.pop() {
            if services.len() > MAX_SERVICES && bits.len() < u32::BITS as usize {
                let (ones, zeros) = services
                    .into_iter()
                    .partition(|name| (stable_hash(name) >> bits.len()) & 1 == 1);
                open.extend([(format!("{bits}1"), ones), (format!("{bits}0"), zeros)]);
            } else if !services.is_empty() {
                let group = if bits.is_empty() {
                    group.to_owned()
                } else {
                    format!("{group}-{bits}")
                };
                batches.push(Self {
                    group,
                    services: services.into_iter().map(str::to_owned).collect(),
                    field,
                });
            }
        }
        batches
    }

    /// The service that fails in the unit tests.
    pub(crate) fn first(&self) -> &str {
        self.services.first().map_or("", String::as_str)
    }

    /// A regular expression that matches exactly the names of the services.
    pub(crate) fn pattern(&self) -> String {
        self.services
            .iter()
            .map(|name| escape_regex(name))
            .collect::<Vec<_>>()
            .join("|")
    }

    /// The parts of the blueprint that its rules come from.
    pub(crate) fn origins(&self) -> impl Iterator<Item = Path> {
        self.services.iter().map(|name| match self.field {
            Some(field) => path!["services", name, field],
            None => path!["services", name],
        })
    }
}

/// The name of a label that the rules of a batch carry with an empty value. promtool reports rules with the same name
/// and labels as duplicates, whatever they select. Prometheus drops empty labels, so no series and no alert has this
/// one.
pub(crate) fn marker_label(group: &str) -> String {
    format!("batch_{:08x}", stable_hash(group))
}

/// A short hash that is the same in every version.
pub(crate) fn stable_hash(text: &str) -> u32 {
    let digest = Sha256::digest(text.as_bytes());
    u32::from_be_bytes([digest[0], digest[1], digest[2], digest[3]])
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_new_service_changes_one_batch_at_most() {
        let names: Vec<String> = (0..220).map(|at| format!("service-{at}")).collect();
        let mut before = Vec::new();
        for count in 0..names.len() {
            let mut given: Vec<&str> = names[..count].iter().map(String::as_str).collect();
            let after = ServiceBatch::split("slo", given.clone(), None);
            assert!(
                before.iter().filter(|batch| !after.contains(batch)).count() <= 1,
                "{count}"
            );
            assert!(
                after
                    .iter()
                    .all(|batch| (1..=MAX_SERVICES).contains(&batch.services.len())),
                "{count}"
            );
            let mut covered: Vec<&String> = after.iter().flat_map(|batch| &batch.services).collect();
            covered.sort();
            given.sort_unstable();
            assert_eq!(covered, given);
            before = after;
        }
    }
}
