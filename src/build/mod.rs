//! Runs Kustomize and Helm on an untrusted repository, and follows Flux and Argo CD from an entry to its objects.
//!
//! An entry is the directory from which a cluster syncs. A deployer is a Flux Kustomization or HelmRelease, or an
//! Argo CD Application or ApplicationSet.
//!
//! 1. `queue` builds the `entry`, and then each deployer in an output, until no deployer is new.
//! 2. `flux`, `argo` and `application_set` translate a deployer into a `request`.
//! 3. `kustomize` and `helm` check the files of a request, and copy them out of the `repository` into a `job`.
//! 4. `runner` runs the `program` on that copy, and `part` makes the changes that follow a build.
//! 5. `inventory` keeps each object once. Each `output` leads its fields back to their lines through the two traces.

pub(crate) mod application_set;
pub(crate) mod argo;
mod batch;
mod chart_address;
mod chart_dependencies;
pub(crate) mod chart_directory;
mod chart_files;
pub(crate) mod chart_pull;
mod chart_trace;
mod chart_values;
mod chart_version;
pub(crate) mod deployer;
mod entry;
mod expanded;
pub(crate) mod field;
pub(crate) mod flux;
pub(crate) mod helm;
mod inventory;
pub(crate) mod job;
pub(crate) mod kustomization;
pub(crate) mod kustomize;
pub(crate) mod listing;
pub(crate) mod nodes;
mod output;
mod overlay_trace;
mod part;
mod plugins;
mod printed;
mod program;
mod queue;
pub(crate) mod record;
mod references;
pub(crate) mod release;
pub(crate) mod repository;
mod request;
pub(crate) mod roots;
pub(crate) mod runner;
pub(crate) mod secrets;
mod stable;
pub(crate) mod substitution;
mod translate;

pub(crate) use chart_directory::ChartDirectory;
pub(crate) use deployer::is_deployer;
pub(crate) use entry::{BuildEntry, ClusterChoice};
pub(crate) use expanded::ExpandedEntry;
pub(crate) use output::BuildOutput;
pub(crate) use part::read_lone_manifest;
pub(crate) use queue::expand_entry;
pub(crate) use record::{BuildAssumption, BuildError, BuildGap, BuildName, BuildOwner};
pub(crate) use references::{DeployedName, ReferencedObjects};
pub(crate) use repository::{BuildRepository, FormerFiles};
pub(crate) use runner::BuildRunner;
pub(crate) use translate::{DeployerTarget, find_lone_release};
