//! What the built-in engine found out about a build, beside its objects.

use std::collections::BTreeSet;
use std::hash::{BuildHasher, BuildHasherDefault, DefaultHasher, Hash};
use std::sync::Arc;

use crate::document::{Node, Span, plain};

#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum UnappliedReason {
    /// A field of a Kustomization that only Kustomize applies.
    Field(&'static str),
    /// A file that such a field names.
    FieldInput,
    /// An item of `generators`, which may be a plugin, or a file that it names.
    Generator,
    /// An item of `helmCharts`.
    Chart,
    /// A field that also changes objects which were not read.
    FieldOfUnread(&'static str),
    /// A patch that cannot be read, or whose target is not among the objects.
    Patch,
    /// Something on which Kustomize fails.
    Rejected(OverlayFault),
    Remote,
    Missing,
    Unreadable,
    /// A Kustomization that includes itself.
    Cycle,
    /// A generator of a ConfigMap or Secret whose name gets a hash of its data, or a file of that generator.
    ///
    /// It comes last, because a report names only the first reason of each file.
    HashSuffix,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum OverlayFault {
    /// An operation of a JSON patch that does not fit its target.
    Operation,
    Duplicate,
    /// An item of `replicas` that names no workload.
    Replicas,
    UnknownField,
}

impl OverlayFault {
    const fn cause(self) -> &'static str {
        match self {
            Self::Operation => "an operation of a JSON patch does not fit its target, so Kustomize fails",
            Self::Duplicate => "the Kustomization includes an object twice, so Kustomize fails",
            Self::Replicas => "an item of `replicas` names no workload, so Kustomize fails",
            Self::UnknownField => "hagen does not know a field of the Kustomization, and Kustomize may fail on it",
        }
    }

    const fn next_step(self) -> &'static str {
        match self {
            Self::Operation => "correct the operation's `path`, or add the map or list above that path first",
            Self::Duplicate => "remove one definition, or turn it into a patch",
            Self::Replicas => "correct its `name`",
            Self::UnknownField => "correct the field's name",
        }
    }
}

const BUILD: &str = "run with `--build`";

impl UnappliedReason {
    /// Whether the part stays unknown if Kustomize builds the rest of the Kustomization.
    const fn outlasts_partial_build(self) -> bool {
        match self {
            Self::Generator | Self::FieldOfUnread(_) | Self::Patch | Self::Remote => true,
            Self::HashSuffix
            | Self::Chart
            | Self::Field(_)
            | Self::FieldInput
            | Self::Rejected(_)
            | Self::Missing
            | Self::Unreadable
            | Self::Cycle => false,
        }
    }

    /// Whether the objects have the same contents as those of Kustomize, and refer to each other in the same way.
    pub(crate) fn changes_only_names(self) -> bool {
        self == Self::HashSuffix
    }

    pub(crate) fn cause(self) -> String {
        let cause = match self {
            Self::Field(key) => return format!("the effect of `{key}` is known only after a build"),
            Self::FieldOfUnread(key) => return format!("`{key}` may also change objects that were not read"),
            Self::FieldInput | Self::Generator => "a generator or transformer of Kustomize was not run",
            Self::HashSuffix => "the generated object gets a new name, which restarts the pods that use it",
            Self::Chart => "a chart of `helmCharts` was not rendered",
            Self::Patch => "a patch cannot be read, or the target is not in the files",
            Self::Rejected(fault) => fault.cause(),
            Self::Remote => "the objects come from another repository",
            Self::Missing => "a listed path is not in this repository",
            Self::Unreadable => "a listed file is not a readable manifest",
            Self::Cycle => "a Kustomization includes itself",
        };
        cause.to_owned()
    }

    pub(crate) fn next_step(self, runs_programs: bool) -> &'static str {
        match self {
            Self::HashSuffix
            | Self::Chart
            | Self::Field(_)
            | Self::FieldInput
            | Self::Generator
            | Self::FieldOfUnread(_)
            | Self::Patch => {
                if runs_programs {
                    "build the Kustomization yourself, and review its output"
                } else {
                    BUILD
                }
            }
            Self::Rejected(fault) => fault.next_step(),
            Self::Remote => "review that repository too",
            Self::Missing => "correct the path, or review what it deploys",
            Self::Unreadable => "run `hagen check --files` on it",
            Self::Cycle => "remove the entry that leads back to it",
        }
    }
}

/// Something that affects the objects of a build in an unknown way.
#[derive(Debug, Clone)]
pub(crate) struct UnappliedPart {
    pub reason: UnappliedReason,
    pub span: Span,
    /// A hash of what is written, by which two revisions tell whether the part has changed.
    pub digest: u64,
    /// The objects that were read and that it may change.
    pub reach: Arc<ReachedObjects>,
}

/// The file and the kind of each object. Unlike its name, they stay the same in the overlays above.
pub(crate) type ReachedObjects = BTreeSet<(u32, String)>;

pub(crate) fn digest_of(content: impl Hash) -> u64 {
    BuildHasherDefault::<DefaultHasher>::default().hash_one(content)
}

/// Comments, quotes and the order of keys do not count.
pub(crate) fn digest_of_tree(tree: &Node) -> u64 {
    let mut value = plain::json(tree);
    value.sort_all_objects();
    digest_of(value.to_string())
}

#[derive(Debug, Clone)]
pub(crate) struct AppliedKustomization {
    pub file: u32,
    /// The namespace that it, or a Kustomization above it, gives its objects.
    pub namespace: Option<String>,
}

#[derive(Debug, Clone, Default)]
pub(crate) struct OverlayNotes {
    pub unapplied: Vec<UnappliedPart>,
    pub kustomizations: Vec<AppliedKustomization>,
    /// The patches whose targets are not in the files, each laid over an empty object.
    pub lone_patches: Vec<Node>,
    /// The number of remote bases, charts and generators, whose objects are unknown.
    pub unread_sources: usize,
    /// Whether a Kustomization has patches, images or replica counts.
    pub has_edits: bool,
}

impl OverlayNotes {
    /// Keeps what is still unknown after Kustomize has built the overlay. `is_partial` if it had to leave parts out.
    pub(super) fn keep_unsettled(&mut self, is_partial: bool) {
        self.unapplied
            .retain(|part| is_partial && part.reason.outlasts_partial_build());
        if !is_partial {
            self.lone_patches.clear();
            self.unread_sources = 0;
        }
    }
}
