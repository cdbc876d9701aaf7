//! The classes of evidence that a rule can rest on, and the doubt that each leaves in hand-written files.
//!
//! A rule declares its classes in a constant `PREMISES` beside its `RULE`, and runs through [`check_with`].

use std::cell::OnceCell;
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use super::level::lower;
use super::rule::FileCheckFn;
use super::view::View;
use crate::diagnostics::{Diagnostic, Level, Place};
use crate::document::Span;
use crate::scan::build_membership::Places;
use crate::scan::duplicates::DuplicateIndex;
use crate::scan::kustomize::Kustomize;
use crate::scan::objects::{list_at, node_at};
use crate::scan::patches::Patches;
use crate::scan::placeholders::{conditional_ranges, is_placeholder};
use crate::scan::{FileSet, Kind, has_conditions};

const REPEATED: &str = "one of these objects has another definition, which may be the one in use";

/// Something that the findings of a rule rest on.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Premise {
    /// An assumption that no file can confirm, with the reason to doubt it.
    Assumed(&'static str),
    /// Objects that must be applied together.
    SeveralObjects,
    /// The absence of an object.
    MissingObject,
    /// An object that is written out in full, unlike a patch.
    WholeObject,
    /// The API version and kind, which Kubernetes never sees in a patch.
    ObjectType,
    /// Labels, names and namespaces that match.
    Labels,
    /// These keys of objects other than workloads.
    Fields(&'static [&'static str]),
    /// These keys of workloads, at any depth.
    WorkloadFields(&'static [&'static str]),
    /// The text alone, so the fault is there whatever a template makes of it.
    Text,
}

/// Runs a check, and states the first doubt that its evidence leaves about each finding.
pub(super) fn check_with(evidence: &[Premise], check: FileCheckFn, view: &View<'_>, findings: &mut Vec<Diagnostic>) {
    let first = findings.len();
    check(view, findings);
    if findings.len() == first || !view.is_hand_written() {
        return;
    }
    let excludes_patches = evidence
        .iter()
        .any(|class| matches!(class, Premise::WholeObject | Premise::ObjectType));
    let doubts = Doubts::new(view);
    for found in findings[first..].iter_mut().filter(|found| found.level != Level::Info) {
        let Place::Span(span) = found.primary.place else {
            continue;
        };
        if evidence.contains(&Premise::Text) {
            found.is_literal = true;
        } else if excludes_patches && doubts.patch_files.contains(&span.file) {
            lower(
                found,
                Level::Info,
                "the file is a patch, so it shows only a part of the object",
            );
        } else if let Some(reason) = evidence.iter().find_map(|class| doubts.reason(*class, found, span)) {
            view.mark_doubted(found, reason);
        }
    }
}

/// The indexes that show whether Kubernetes gets an object as it is written.
struct Doubts<'a> {
    files: &'a FileSet,
    places: Arc<Places>,
    workload_patches: &'a Patches<'a>,
    patch_files: BTreeSet<u32>,
    kustomize: Kustomize<'a>,
    objects: OnceCell<DuplicateIndex<'a>>,
    patches: OnceCell<Patches<'a>>,
    rewritten_files: OnceCell<BTreeSet<u32>>,
    files_with_remotes: BTreeSet<u32>,
}

impl<'a> Doubts<'a> {
    fn new(view: &'a View<'_>) -> Self {
        let files: &FileSet = view;
        let places = Arc::clone(view.places());
        let kustomize = Kustomize::from_files(files);
        Self {
            files,
            places,
            workload_patches: &view.workloads().patches,
            patch_files: kustomize.all_patch_files(),
            files_with_remotes: kustomize.with_remotes(),
            kustomize,
            objects: OnceCell::new(),
            patches: OnceCell::new(),
            rewritten_files: OnceCell::new(),
        }
    }

    /// The reason to doubt a finding at `span` that rests on one class of evidence.
    fn reason(&self, class: Premise, found: &Diagnostic, span: Span) -> Option<&'static str> {
        let any = |test: &dyn Fn(Span) -> bool| finding_spans(found).any(test);
        let rewritten = || self.rewritten_files.get_or_init(|| self.kustomize.rewritten_files());
        match class {
            Premise::Assumed(reason) => Some(reason),
            Premise::SeveralObjects if any(&|at| self.places.is_built(at.file) != self.places.is_built(span.file)) => {
                Some("a Kustomization lists only some of these objects")
            }
            Premise::SeveralObjects if any(&|at| self.objects().has_competing_definition(at, &self.places)) => {
                Some(REPEATED)
            }
            Premise::MissingObject if self.files_with_remotes.contains(&span.file) => {
                Some("the Kustomization also takes objects from another repository")
            }
            Premise::MissingObject if self.is_named_in_malformed_text(span) => {
                Some("a syntax error may hide the missing object")
            }
            Premise::WholeObject | Premise::Fields(_) if self.is_ytt(span.file) => Some("ytt may complete the file"),
            Premise::Labels if rewritten().contains(&span.file) => {
                Some("Kustomize may change the labels or the namespace")
            }
            Premise::WorkloadFields(keys) => finding_spans(found)
                .filter_map(|at| self.objects().object_at(at))
                .any(|object| object.template().is_some() && self.workload_patches.may_write(object, keys))
                .then_some("a patch may change these fields of the workload"),
            Premise::Fields(keys) if any(&|at| self.is_patched(at, keys, span)) => {
                Some("a patch may change one of these objects")
            }
            _ => None,
        }
    }

    /// Whether a patch writes one of these keys of the object at a place, or a related object is a patch itself.
    fn is_patched(&self, at: Span, keys: &[&str], primary: Span) -> bool {
        self.objects()
            .object_at(at)
            .filter(|object| object.template().is_none())
            .is_some_and(|object| {
                let patches = self
                    .patches
                    .get_or_init(|| Patches::from_files(self.files, Arc::clone(&self.places), |_| true));
                patches.patching_files(object, keys).next().is_some()
                    || at.file != primary.file && self.patch_files.contains(&at.file)
            })
    }

    /// Whether a file with a syntax error has every word of the reference at a place.
    fn is_named_in_malformed_text(&self, reference: Span) -> bool {
        let words = || {
            self.files
                .span_text(reference)
                .split(|c: char| !c.is_alphanumeric() && c != '-')
        };
        self.files
            .malformed_texts()
            .any(|text| words().all(|word| text.contains(word)))
    }

    fn objects(&self) -> &DuplicateIndex<'a> {
        self.objects.get_or_init(|| DuplicateIndex::from_files(self.files))
    }

    fn is_ytt(&self, file: u32) -> bool {
        let is_annotated = |text: &str| text.contains("#@ ") || text.contains("#@overlay/");
        self.files
            .matching_indices("ytt", |source| is_annotated(&source.text))
            .binary_search(&file)
            .is_ok()
    }
}

/// Applies the limits that hold for every rule: templates, repeated objects, and objects that a controller owns.
pub(super) fn apply_common_limits(view: &View<'_>, findings: &mut [Diagnostic]) {
    if findings.is_empty() || !view.is_hand_written() {
        return;
    }
    let owned = controller_owned_objects(view);
    let mut conditions = BTreeMap::new();
    let of_kind = |kind| view.of(kind).map(|tree| tree.span.file);
    let patroni: BTreeSet<u32> = of_kind(Kind::Patroni).collect();
    // In a script, `$NAME` is a variable that the rule has followed.
    let scripts: BTreeSet<u32> = of_kind(Kind::Shell).chain(of_kind(Kind::Crontab)).collect();
    for found in findings
        .iter_mut()
        .filter(|found| found.level != Level::Info && !found.is_literal)
    {
        let Place::Span(span) = found.primary.place else {
            continue;
        };
        let Some(source) = view.sources.get(span.file as usize) else {
            continue;
        };
        // Only one branch of a Patroni template is read, so any line may depend on a condition.
        let (is_branched, ranges) = &*conditions.entry(span.file).or_insert_with(|| {
            (
                patroni.contains(&span.file) && has_conditions(&source.text),
                conditional_ranges(&source.text),
            )
        });
        let is_conditional = |at: Span| {
            let next = ranges.partition_point(|range| range.end <= at.start as usize);
            at.file == span.file
                && ranges
                    .get(next)
                    .is_some_and(|range| range.contains(&(at.start as usize)))
        };
        let is_error = found.level == Level::Error;
        if owned
            .range((span.file, 0)..=(span.file, span.start))
            .next_back()
            .is_some_and(|(_, end)| span.start < *end)
        {
            lower(
                found,
                Level::Info,
                "a controller made this object, so the fix belongs in its owner",
            );
        } else if finding_spans(found).any(|at| view.variants.may_be_mismatched(span, at)) {
            view.mark_doubted(found, REPEATED);
        } else if view.is_ambiguous_list(span.file) {
            view.mark_doubted(found, "a duplicate key in this Kustomization may discard the line");
        } else if is_error && !scripts.contains(&span.file) && is_placeholder(view.span_text(span)) {
            view.mark_doubted(found, "the value looks like a placeholder that something fills in");
        } else if is_error && *is_branched || finding_spans(found).any(is_conditional) {
            view.mark_doubted(found, "a condition in the template decides which lines are rendered");
        }
    }
}

/// The places in files that a finding shows.
fn finding_spans(found: &Diagnostic) -> impl Iterator<Item = Span> {
    let labels = std::iter::once(&found.primary).chain(&found.related);
    labels.filter_map(|label| {
        if let Place::Span(span) = label.place {
            Some(span)
        } else {
            None
        }
    })
}

/// The ends of the exported objects that a controller made from another workload, by file and start.
fn controller_owned_objects(files: &FileSet) -> BTreeMap<(u32, u32), u32> {
    let made = ["Job", "Pod", "ReplicaSet"]
        .into_iter()
        .flat_map(|kind| files.objects(kind));
    made.filter(|node| node_at(node, &["metadata", "uid"]).is_some())
        .filter(|node| list_at(node, &["metadata", "ownerReferences"]).next().is_some())
        .map(|node| ((node.span.file, node.span.start), node.span.end))
        .collect()
}
