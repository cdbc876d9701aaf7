//! Changes to the place at which an application sees its PVC. Databases have rules of their own.

use std::path::{Path, PathBuf};

use serde_json::Value;

use crate::diff::handwritten::environment::IndexedEnvironment;
use crate::diff::handwritten::fields::ObjectHazard;
use crate::diff::handwritten::index::IndexedSide;
use crate::diff::handwritten::pods::{claim_name, read_lasting_pod};
use crate::diff::{Risk, RiskRating};
use crate::knowledge::engines::KnownEngine;
use crate::kubernetes::tree::ObjectTree;
use crate::scan::containers::{ContainerText, ContainerView, WorkloadPod, is_within};

/// A directory of a PVC, and its path in a container.
struct ClaimMount<'a> {
    claim: &'a str,
    directory: &'a str,
    path: &'a str,
    is_read_only: bool,
}

impl ClaimMount<'_> {
    /// The directory of the PVC that a path of the container leads to.
    fn resolve(&self, path: &str) -> Option<PathBuf> {
        let below = Path::new(path).strip_prefix(self.path).ok()?;
        Some(Path::new(self.directory).join(below))
    }

    /// Whether it shows all the files of another mount at the same paths.
    fn covers(&self, other: &Self) -> bool {
        self.claim == other.claim && self.resolve(other.path) == other.resolve(other.path)
    }

    /// Whether both show the same files at the same paths, where they overlap.
    fn agrees_with(&self, other: &Self) -> bool {
        self.covers(other) || other.covers(self)
    }
}

struct MountingContainer<'a> {
    view: ContainerView<'a>,
    mounts: Vec<ClaimMount<'a>>,
}

impl<'a> MountingContainer<'a> {
    fn read_all(pod: &WorkloadPod<'a, Value>, side: &IndexedSide<'a>) -> Vec<Self> {
        let find = |kind: &str, name: &str| side.find_core(kind, pod.namespace, name);
        let views = ContainerView::read_all(pod, &find, "containers").into_iter();
        Vec::from_iter(views.map(|view| Self {
            mounts: list_mounts(pod, view.container),
            view,
        }))
    }

    /// Whether a variable, the command or a mounted file has the directory, or a path below it.
    fn names_path(&self, directory: &str) -> bool {
        let files = self.view.scripts.iter().chain(&self.view.files);
        let variables = self.view.variables.values().filter_map(Option::as_deref);
        let texts = files.flat_map(ContainerText::code_lines).chain(variables);
        let mut words = texts.flat_map(|text| text.split(|c: char| c.is_whitespace() || "\"',:;=?".contains(c)));
        words.any(|word| is_within(word, directory))
    }

    /// Rates an old mount of the same container, unless this version still has it or has given up the PVC.
    fn rate_old_mount(&self, former: &Self, old: &ClaimMount<'_>) -> Option<RiskRating> {
        if old.is_read_only || self.mounts.iter().any(|mount| mount.covers(old)) {
            return None;
        }
        let claim = old.claim;
        let mut added = self.mounts.iter().filter(|mount| mount.claim == claim);
        let Some(new) = added.find(|mount| !former.mounts.iter().any(|known| known.agrees_with(mount))) else {
            let why = format!(
                "`{}` is no longer on the PVC `{claim}`, so its files may be lost",
                old.path
            );
            return self
                .mounts
                .iter()
                .any(|mount| mount.claim == claim)
                .then(|| RiskRating::unrated(why));
        };

        let why = if Path::new(new.directory) != Path::new(old.directory) {
            format!("the container sees another directory of the PVC `{claim}`, which may lack its data")
        } else if self.names_path(new.path) {
            return None;
        } else if self.names_path(old.path) {
            let why = format!(
                "the PVC `{claim}` moves to `{}`, but the container's settings still name `{}`, so it starts without \
                 its data",
                new.path, old.path
            );
            return Some(RiskRating::new(Risk::DataLoss, why).by("keep the path, or change the setting with it"));
        } else if self.view.image() != former.view.image() {
            // A new release may keep its data in a new place.
            return None;
        } else {
            format!(
                "the PVC `{claim}` moves to `{}`, and no setting tells the program; it may start without its data",
                new.path
            )
        };
        Some(RiskRating::unrated(why))
    }
}

fn list_mounts<'a>(pod: &WorkloadPod<'a, Value>, container: &'a Value) -> Vec<ClaimMount<'a>> {
    let mut mounts = Vec::new();
    for mount in container["volumeMounts"].items() {
        mounts.extend(claim_name(pod, mount.text("name")).map(|claim| ClaimMount {
            claim,
            directory: mount.text("subPath"),
            path: mount.text("mountPath"),
            is_read_only: mount["readOnly"] == true,
        }));
    }
    mounts
}

pub(super) fn find_moved_mount(environment: &IndexedEnvironment<'_>, old: &Value, new: &Value) -> Option<ObjectHazard> {
    let old_pod = read_lasting_pod(old).filter(|pod| pod.lasting_volumes().next().is_some())?;
    let before = MountingContainer::read_all(&old_pod, &environment.old);
    let after = MountingContainer::read_all(&read_lasting_pod(new)?, &environment.new);

    for former in &before {
        let name = former.view.container.text("name");
        let is_database = KnownEngine::from_image(former.view.image()).is_some_and(|engine| engine.is_database);
        let mut namesakes = after.iter().filter(|it| it.view.container.text("name") == name);
        if let Some(current) = namesakes.next().filter(|_| !is_database)
            && let Some(rating) = former.mounts.iter().find_map(|it| current.rate_old_mount(former, it))
        {
            return Some(ObjectHazard {
                container: Some(name.to_owned()),
                ..ObjectHazard::new(&["volumeMounts"], rating)
            });
        }
    }
    None
}
