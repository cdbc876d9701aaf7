//! Finds the clusters that write to one archive. Neither can then rely on it.

use std::collections::BTreeMap;

use super::model::{BackupSite, DataStore};
use crate::scan::objects::may_share_namespace;
use crate::scan::placeholders::has_template_marker;

/// A cluster with one of its archives.
pub(crate) type ArchiveWriter<'s, 'a> = (&'s DataStore<'a>, &'s BackupSite<'a>);

pub(crate) struct SharedArchive<'s, 'a> {
    /// The first cluster with this address.
    pub first: ArchiveWriter<'s, 'a>,
    pub other: ArchiveWriter<'s, 'a>,
    /// Whether both have one name and namespace, so that they may be two definitions of one cluster.
    pub may_be_one: bool,
}

pub(crate) fn find_shared_archives<'s, 'a>(
    stores: impl IntoIterator<Item = &'s DataStore<'a>>,
) -> Vec<SharedArchive<'s, 'a>> {
    let mut writers = BTreeMap::new();
    let mut shared = Vec::new();
    for store in stores {
        for site in &store.archives {
            let Some(address) = site.address.as_deref().filter(|address| !has_template_marker(address)) else {
                continue;
            };
            let (first, first_site) = *writers.entry(address).or_insert((store, site));
            let objects = first.object.zip(store.object);
            let may_be_one =
                first.name == store.name && objects.is_some_and(|(first, own)| may_share_namespace(first, own));
            // A patch belongs to the cluster that it names.
            if first.span == store.span || may_be_one && (first.is_partial || store.is_partial) {
                continue;
            }
            shared.push(SharedArchive {
                first: (first, first_site),
                other: (store, site),
                may_be_one,
            });
        }
    }
    shared
}
