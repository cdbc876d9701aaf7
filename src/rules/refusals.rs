//! Finds the objects that cannot run as they are written, so that `assess` passes no recovery of them.

use super::rule::Check;
use super::view::View;
use crate::diagnostics::{Level, Place};
use crate::kubernetes::tree::ObjectTree;
use crate::scan::FileSet;
use crate::scan::objects::{Object, RefusedObject, all_objects};

/// The rules whose errors make the API server refuse an object.
const REFUSED_BY_API: [&str; 5] = ["K8109", "K8111", "K8112", "K8115", "K8127"];
/// The rules whose errors keep a new pod from starting, from getting ready or from replicating.
const FAILS_AT_START: [&str; 7] = ["K8120", "K8126", "PG103", "PG106", "PG133", "RD002", "RD130"];

/// A finding in doubt is no error, and does not count.
pub(crate) fn find_refused_objects(files: &FileSet) -> Vec<RefusedObject<'_>> {
    let rules = || REFUSED_BY_API.into_iter().chain(FAILS_AT_START);
    let findings = super::run_file_checks(
        [files.clusters()],
        |files| View::hand_written(files),
        |rule| match rule.check {
            Check::Files(check) | Check::Both(_, check) => rules().any(|id| id == rule.id).then_some(check),
            Check::Blueprint(_) => None,
        },
    );

    let mut refused = Vec::new();
    for finding in findings.iter().filter(|finding| finding.level == Level::Error) {
        let Place::Span(span) = finding.primary.place else {
            continue;
        };
        let begins_before = |it: &Object<'_>| it.node.span.file == span.file && it.node.span.start <= span.start;
        let object = all_objects(files)
            .filter(begins_before)
            .max_by_key(|it| it.node.span.start);
        let Some((object, rule)) = object.zip(rules().find(|id| finding.id == *id)) else {
            continue;
        };
        // The API server has accepted an object that comes from a cluster, and the schema of a custom resource depends
        // on the installed version of its operator.
        let may_be_accepted = object.node.at("metadata.uid").is_set() || object.api_group().contains('.');
        if !(may_be_accepted && REFUSED_BY_API.contains(&rule)) {
            refused.push(RefusedObject { object, rule, span });
        }
    }
    refused
}
