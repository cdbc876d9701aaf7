//! The two sides of a change with `--build`.
//!
//! 1. `entries` builds both revisions from their entries. Without entries, `roots` builds each overlay and chart.
//! 2. `load` turns those builds into a `side`, and `pairs` finds each object's form on the other side.
//! 3. `unread` withholds the objects that the other side could not build, and lists the files behind them.

mod entries;
mod load;
mod pairs;
mod roots;
mod side;
mod unread;

use std::collections::{BTreeMap, BTreeSet};

use super::request::{SidesBuild, SidesRequest};
use crate::build::secrets::SecretMask;
use crate::build::{BuildRepository, BuildRunner, ChartDirectory, FormerFiles};
use crate::cli::Failure;
use crate::cli::build_progress::ProgressLine;
use crate::cli::output::Console;
use crate::diff::handwritten::sides::{ManifestEnvironment, ManifestObject, ManifestSides};
use crate::document::Source;
use side::BuiltSide;

/// What the builds of both revisions have in common.
struct SideBuilder<'a> {
    request: &'a SidesRequest<'a>,
    options: &'a SidesBuild<'a>,
    /// A build whose files did not change runs once.
    runner: BuildRunner,
}

impl SideBuilder<'_> {
    fn open_repository(&self, sources: &[Source], former: &FormerFiles) -> Result<BuildRepository, Failure> {
        let mut repository = BuildRepository::new(self.request.paths, sources, former.clone());
        repository.accepts_gaps = true;
        if let Some(directory) = self.options.charts {
            repository.charts = ChartDirectory::open(directory)?;
        }
        Ok(repository)
    }
}

pub(super) fn read_sides(
    request: &SidesRequest<'_>,
    build: &SidesBuild<'_>,
    console: &mut Console,
) -> Result<ManifestSides, Failure> {
    let former = request.history.former_files(request.revision)?;
    let builder = SideBuilder {
        request,
        options: build,
        runner: BuildRunner::new(build.timeout_seconds),
    };
    let [mut old, mut new] = if build.entries.is_empty() {
        builder.build_root_sides(&former)?
    } else {
        builder.build_entry_sides(&former, ProgressLine::new(console))?
    };
    for build in new.builds.iter().filter(|build| build.gap.is_none()) {
        console.detail(&format!("{}: built", build.label));
    }

    pairs::pair_objects(&mut old, &mut new);
    // Each entry is a cluster, and no data follows an object to another cluster.
    if build.entries.is_empty() {
        pairs::pair_moved_objects(&mut old, &mut new);
        roots::spread_removed_namespaces(&mut old, &new);
    }
    let mut sides = ManifestSides {
        uncompared: builder.list_uncompared(&old, &new, &former),
        broken: unread::list_broken(&old, &new),
        secrets: list_secrets(&old, &new),
        environments: Vec::new(),
    };
    unread::withhold_objects(&mut old, &new);
    unread::withhold_objects(&mut new, &old);
    sides.environments = list_environments(&old, &new);

    let mask = SecretMask::new(sides.secrets.iter().map(String::as_str));
    let gaps = sides.uncompared.iter_mut();
    for text in gaps
        .flat_map(|gap| [&mut gap.cause, &mut gap.next_step])
        .chain(&mut sides.broken)
    {
        *text = mask.hide(text);
    }
    Ok(sides)
}

/// Leaves out the names of objects, because a user name in a Secret is often the name of the service.
fn list_secrets(old: &BuiltSide, new: &BuiltSide) -> Vec<String> {
    let mut secrets = &old.secrets | &new.secrets;
    for object in old.objects.iter().chain(&new.objects) {
        secrets.remove(&object.name.name);
        secrets.remove(&object.name.namespace);
    }
    secrets.into_iter().collect()
}

fn list_environments(old: &BuiltSide, new: &BuiltSide) -> Vec<ManifestEnvironment> {
    let mut environments: BTreeMap<&str, ManifestEnvironment> = BTreeMap::new();
    let mut outside_deployers = BTreeSet::new();
    for (index, object) in old.kept_objects() {
        let environment = environments.entry(&object.environment).or_default();
        environment.old.push(old.with_deployers(index));

        let remaining = old
            .list_deployers(index)
            .into_iter()
            .filter_map(|at| old.objects[at].counterpart);
        let outside = remaining.filter(|at| new.objects[*at].environment != object.environment);
        outside_deployers.extend(outside.map(|at| (&object.environment, at)));
    }
    for (index, object) in new.kept_objects() {
        let environment = environments.entry(&object.environment).or_default();
        environment.new.push(new.with_deployers(index));
    }

    // A deployer that an environment lacks would count as deleted. Its changes are compared in its own environment.
    for (name, index) in outside_deployers {
        let deployer = &new.objects[index];
        if old.find(name, &deployer.name).is_none() && new.find(name, &deployer.name).is_none() {
            let unchanged = ManifestObject {
                charts: Vec::new(),
                ..deployer.manifest.clone()
            };
            let environment = environments.entry(name).or_default();
            environment.old.push(unchanged.clone());
            environment.new.push(unchanged);
        }
    }

    let has_several = environments.len() > 1;
    for (name, environment) in &mut environments {
        environment.name = (has_several && !name.is_empty()).then(|| (*name).to_owned());
    }
    environments.into_values().collect()
}
