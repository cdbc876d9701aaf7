//! The gaps in the call graph, as entries of "Not checked".

use super::words;
use crate::verdict::model::{Assessment, UnreadCause};

pub(super) fn list_references(assessment: &Assessment) -> Vec<String> {
    let mut lines = Vec::new();
    for alike in words::group_by(&assessment.unread_references, |&unread| &unread.reason) {
        let items = Vec::from_iter(alike.iter().map(|unread| &unread.item));
        lines.push(format!("{}: {}.", words::list_items(&items), alike[0].reason));
    }
    let mut references = assessment.unread_references.iter();
    if let Some(first) = references.find(|unread| unread.cause == UnreadCause::Listed) {
        lines.push(format!(
            "To have hagen check such a workload, add the missing objects to the input. Or complete its `needs` in an \
             overlay and clear its list of unread references, as in `{}: []`.",
            first.source
        ));
    }
    lines.extend(describe_uncalled_stores(assessment));
    lines
}

pub(super) fn describe_uncalled_stores(assessment: &Assessment) -> Option<String> {
    (!assessment.uncalled_stores.is_empty()).then(|| {
        format!(
            "{}: no client is known, so a failure may stop more services than are shown. Add the clients and their \
             Secrets to the input, or list the datastore under `services.NAME.needs` in the blueprint or an overlay.",
            words::list_items(&assessment.uncalled_stores)
        )
    })
}
