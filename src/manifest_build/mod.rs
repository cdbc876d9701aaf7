//! Reads an untrusted repository: follows Flux and Argo CD from an entry to its objects, with or without Kustomize and
//! Helm.
//!
//! An entry is the directory from which a cluster syncs. A deployer is a Flux Kustomization or HelmRelease, or an
//! Argo CD Application or ApplicationSet.
//!
//! 1. `survey` finds the entries that the user has not named.
//! 2. `queue` builds an `entry`, and then each deployer in an output, until no deployer is new.
//! 3. `flux`, `argo` and `application_set` translate a deployer into a `request`.
//! 4. One of two engines makes its objects. `built_in` needs no program. For the other engine, `kustomize` and `helm`
//!    check the files and copy them out of the `repository` into a `job`, on which `runner` runs the `program`.
//! 5. `part` makes the changes that follow a build.
//! 6. `inventory` keeps each object once. Each `output` leads its fields back to their lines through the two traces.

mod application_set;
mod argo;
mod argo_variables;
mod batch;
mod built_in;
mod chart_address;
mod chart_dependencies;
pub(crate) mod chart_directory;
mod chart_files;
pub(crate) mod chart_pull;
mod chart_trace;
mod chart_values;
mod chart_version;
mod conditions;
pub(crate) mod deployer;
mod entry;
mod expanded;
pub(crate) mod field;
mod flux;
#[cfg(any(fuzzing, test))]
#[cfg_attr(
    not(fuzzing),
    expect(unreachable_pub, reason = "only the build of the fuzzer exports it")
)]
pub mod fuzzing;
pub(crate) mod helm;
mod inventory;
pub(crate) mod job;
mod kustomization;
pub(crate) mod kustomize;
pub(crate) mod listing;
pub(crate) mod manifest;
pub(crate) mod nodes;
mod output;
mod overlay_trace;
mod part;
pub(crate) mod plain_templates;
mod plugins;
mod printed;
mod program;
mod queue;
pub(crate) mod record;
mod references;
pub(crate) mod release;
mod remotes;
pub(crate) mod repository;
mod request;
mod revision;
mod roots;
pub(crate) mod runner;
pub(crate) mod secrets;
mod stable;
mod substitution;
mod surroundings;
pub(crate) mod survey;
mod translate;
pub(crate) mod unapplied;
mod undefined_variables;
pub(crate) mod written_releases;

pub(crate) use built_in::OverlayEdits;
pub(crate) use chart_directory::ChartDirectory;
pub(crate) use deployer::is_deployer;
pub(crate) use entry::{BuildEntry, ClusterChoice};
pub(crate) use expanded::ExpandedEntry;
pub(crate) use output::BuildOutput;
pub(crate) use part::apply_overlay;
pub(crate) use queue::{BuildProgress, expand_entry};
pub(crate) use record::{BuildAssumption, BuildError, BuildGap, BuildName, BuildOwner};
pub(crate) use references::{DeployedName, ReferencedObjects};
pub(crate) use repository::BuildRepository;
pub(crate) use revision::FormerFiles;
pub(crate) use runner::{BuildEngine, BuildRunner};
pub(crate) use substitution::list_required_variables;
pub(crate) use translate::find_lone_release;
pub(crate) use undefined_variables::find_undefined_variables;
