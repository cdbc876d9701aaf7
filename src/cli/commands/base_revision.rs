//! `diff --against git:REVISION`: what the revision's blueprint adds to the comparison with its committed output.
//!
//! It stands in for output that is not committed, and it shows the environments and outputs that a change removes.

use super::former_blueprint::{BlueprintPast, FormerBlueprint};
use super::rendering::VerifiedRender;
use crate::blueprint::Blueprint;
use crate::blueprint::load::Files;
use crate::blueprint::version::VERSION;
use crate::cli::args::Diff;
use crate::cli::{Failure, paths};
use crate::diff::{Difference, Options, compare};
use crate::document::Document;
use crate::report::one_line;
use crate::state::{Deployed, State, Tree, Written};

/// The blueprint of the checkout.
pub(super) struct CurrentBlueprint<'a> {
    pub args: &'a Diff,
    pub files: &'a Files,
    pub blueprint: &'a Blueprint,
    pub rendered: &'a VerifiedRender,
}

/// What the revisions show beyond their trees.
#[derive(Default)]
pub(super) struct BaseFindings {
    pub differences: Vec<Difference>,
    pub notes: Vec<String>,
    /// The sources that have no output, and cannot be rendered.
    pub unrendered: Vec<String>,
    /// The blueprint of the first revision that has one.
    pub document: Option<Document>,
}

/// Reads the blueprint of a source `git:REVISION[:DIRECTORY]`.
pub(super) fn read_past(source: &str, args: &Diff) -> Result<BlueprintPast, Failure> {
    BlueprintPast::read(source.split(':').nth(1).unwrap_or_default(), args)
}

/// Renders the trees that the revisions lack, and drops those that cannot be rendered.
pub(super) fn complete_revisions(state: &mut State, current: &CurrentBlueprint<'_>) -> BaseFindings {
    let mut findings = BaseFindings::default();
    state.deployed.retain_mut(|deployed| {
        let Deployed::Tree(tree) = deployed else { return true };
        if current.args.git_sources().all(|source| *source != tree.source) {
            return true;
        }
        match findings.complete_tree(tree, current) {
            Ok(()) => true,
            // Committed output needs no blueprint. A bare repository, for example, shows none.
            Err(failure) if has_output(tree) => {
                findings.note_unseen_environments(&tree.source, &one_line(&failure.message));
                true
            }
            Err(failure) => {
                findings.add_unrendered(&tree.source, &failure);
                false
            }
        }
    });
    findings
}

const fn has_output(tree: &Tree) -> bool {
    matches!(tree.written, Written::By { .. })
}

impl BaseFindings {
    fn complete_tree(&mut self, tree: &mut Tree, current: &CurrentBlueprint<'_>) -> Result<(), Failure> {
        let former = match read_past(&tree.source, current.args)? {
            BlueprintPast::Known(former) => former,
            BlueprintPast::Absent if tree.written == Written::Nowhere => {
                tree.written = Written::Later;
                return Ok(());
            }
            BlueprintPast::Absent | BlueprintPast::Untracked => return Ok(()),
        };

        let environments = EnvironmentChanges::new(&former, current.files);
        let name = current.blueprint.environment.as_deref();
        let is_added = name.is_some_and(|name| environments.added.iter().any(|added| added == name));
        // A new environment may be meant to replace a removed one, and a pipeline may compare only the new one.
        if name.is_none() || is_added {
            self.add_removed_environments(&tree.source, &former, &environments);
        }
        let former_name = name.and_then(|name| environments.former_name(name)).or(name);
        self.document.get_or_insert_with(|| former.document(former_name));
        self.differences
            .extend(review_output(&tree.source, &former, former_name, current));
        if has_output(tree) {
            return Ok(());
        }
        if is_added && former_name == name {
            tree.written = Written::Later;
            return Ok(());
        }

        *tree = former.render(&tree.source, former_name)?;
        let source = &tree.source;
        self.notes.push(format!(
            "{source} has no rendered output, so hagen has rendered its blueprint"
        ));
        if let Some(version) = &former.config.other_version {
            let why = format!(
                "{source} requires hagen {version} and has no rendered output, so hagen {VERSION} cannot show what \
                 the upgrade changes; compare with the running system, or with the output of the former version"
            );
            self.differences.push(Difference::needing_review(
                source,
                "the version of hagen".to_owned(),
                &why,
            ));
        }
        Ok(())
    }

    fn add_unrendered(&mut self, source: &str, failure: &Failure) {
        let why = format!(
            "nothing was compared, because {source} has no rendered output and cannot be rendered: {}",
            one_line(&failure.message)
        );
        self.differences
            .push(Difference::needing_review(source, "the base revision".to_owned(), &why));
        self.unrendered.push(source.to_owned());
    }

    fn add_removed_environments(&mut self, source: &str, former: &FormerBlueprint, changes: &EnvironmentChanges) {
        for removed in &changes.removed {
            let subject = format!("environment {}", removed.name);
            match (&removed.successor, &removed.blueprint) {
                (Some(successor), _) => self.notes.push(format!(
                    "the environment `{}` is now called `{successor}`",
                    removed.name
                )),
                (None, Some(blueprint)) => self
                    .differences
                    .push(Difference::of_removed_system(source, subject, blueprint)),
                (None, None) => {
                    let why = "it is removed, and hagen cannot read what it contained";
                    self.differences.push(Difference::needing_review(source, subject, why));
                }
            }
        }
        if !former.is_readable() {
            self.note_unseen_environments(source, "its blueprint cannot be read");
        }
    }

    fn note_unseen_environments(&mut self, source: &str, why: &str) {
        self.notes.push(format!(
            "hagen cannot tell whether the change removes an environment of {source}: {why}"
        ));
    }
}

/// An output directory that leaves the configuration is no longer compared with the blueprint, although a deployer may
/// still sync it.
fn review_output(
    source: &str,
    former: &FormerBlueprint,
    environment: Option<&str>,
    current: &CurrentBlueprint<'_>,
) -> Option<Difference> {
    let directory = former.output(environment)?;
    let successor = current.args.output.as_ref();
    if successor.is_some_and(|other| paths::is_same_file(other, &directory)) {
        return None;
    }

    let name = paths::with_slashes(&directory);
    let why = match Tree::read(&name, &directory).map(|tree| matches_render(tree, current)) {
        Ok(true) => return None,
        Ok(false) => "it leaves the configuration, and does not match the blueprint",
        Err(_) if successor.is_some() || !former.has_deleted_output(&directory) => return None,
        Err(_) => "it is deleted without a replacement, so a deployer that syncs it may delete all of its objects",
    };
    Some(Difference::needing_review(
        source,
        format!("output directory {name}"),
        why,
    ))
}

fn matches_render(tree: Tree, current: &CurrentBlueprint<'_>) -> bool {
    let state = State {
        deployed: vec![Deployed::Tree(tree)],
    };
    let options = Options {
        unmanaged: false,
        budget: current.args.change_budget.into(),
    };
    let VerifiedRender { set, selection, .. } = current.rendered;
    let comparison = compare(current.blueprint, set, selection, &state, options);
    comparison.differences.is_empty() && comparison.refused.is_empty()
}

/// The environments that only one side of a change has.
struct EnvironmentChanges {
    added: Vec<String>,
    removed: Vec<RemovedEnvironment>,
}

struct RemovedEnvironment {
    name: String,
    /// `None` if it was invalid.
    blueprint: Option<Blueprint>,
    /// The added environment that deploys to the same place.
    successor: Option<String>,
}

impl EnvironmentChanges {
    fn new(former: &FormerBlueprint, current: &Files) -> Self {
        let before = former.environments();
        let after = current.environments(0);
        let mut added = after.clone();
        // Every environment of an unreadable blueprint would look new.
        added.retain(|name| former.is_readable() && !before.contains(name));

        let mut removed: Vec<RemovedEnvironment> = Vec::new();
        for name in before.into_iter().filter(|name| !after.contains(name)) {
            let blueprint = former.load(Some(&name)).ok();
            let replaces = |other: &&String| {
                let is_taken = removed.iter().any(|it| it.successor.as_ref() == Some(*other));
                let candidate = current.load(0, Some(other.as_str())).blueprint;
                let pair = blueprint.as_ref().zip(candidate.as_ref());
                !is_taken && pair.is_some_and(|(old, new)| has_same_place(old, new))
            };
            let successor = added.iter().find(replaces).cloned();
            removed.push(RemovedEnvironment {
                name,
                blueprint,
                successor,
            });
        }
        Self { added, removed }
    }

    /// The name that a renamed environment had.
    fn former_name(&self, name: &str) -> Option<&str> {
        let renamed = self.removed.iter().find(|it| it.successor.as_deref() == Some(name))?;
        Some(&renamed.name)
    }
}

/// Whether both deploy to the same namespace of the same clusters.
fn has_same_place(old: &Blueprint, new: &Blueprint) -> bool {
    let clusters = |blueprint: &Blueprint| {
        let regions = blueprint.regions.iter();
        Vec::from_iter(regions.map(|region| (region.name.clone(), region.spec.kube_context.clone())))
    };
    old.namespace == new.namespace && clusters(old) == clusters(new)
}
