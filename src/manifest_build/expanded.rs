//! The result of reading an entry.

use std::collections::BTreeSet;
use std::path::PathBuf;

use rayon::prelude::*;

use super::deployer::ClusterName;
use super::entry::ClusterChoice;
use super::inventory::DeployedInventory;
use super::nodes::scalars;
use super::output::BuildOutput;
use super::part::BuiltPart;
use super::record::{
    BuildAssumption, BuildError, BuildGap, BuildOwner, BuildRecord, RENDER_YOURSELF, UndefinedVariable,
};
use super::references::ENCRYPTED;
use super::release::RemoteChart;
use super::repository::is_refusal;
use super::secrets::SecretMask;
use crate::diagnostics::gap::GapReason;
use crate::document::Node;
use crate::knowledge::placeholders::has_placeholder;
use crate::kubernetes::tree::ObjectTree;

#[derive(Default)]
pub(crate) struct ExpandedEntry {
    pub outputs: Vec<BuildOutput>,
    pub gaps: Vec<BuildGap>,
    pub assumptions: Vec<BuildAssumption>,
    pub undefined_variables: Vec<UndefinedVariable>,
    pub missing_charts: BTreeSet<RemoteChart>,
    /// The values of Secrets, which reports must mask.
    pub secrets: BTreeSet<String>,
    /// The sources of the builds that gave no output.
    pub abandoned: BTreeSet<u32>,
    /// The sources that any build read as its own files.
    pub inputs: BTreeSet<u32>,
    /// The deployers whose builds all gave a whole output.
    pub installed: BTreeSet<BuildOwner>,
    /// The directories that an ApplicationSet excludes.
    pub excluded_directories: BTreeSet<PathBuf>,
    /// The reason why the run must end. The gaps are still worth showing.
    pub error: Option<BuildError>,
}

impl ExpandedEntry {
    pub(super) fn from_inventory(inventory: DeployedInventory, choice: &ClusterChoice) -> Self {
        let mut expanded = Self::default();
        for (name, mut cluster) in inventory.clusters {
            // A gap in the entry's own cluster counts for any cluster, because it may hide deployers.
            cluster.parts.iter_mut().for_each(|part| expanded.take_record(part));
            if choice.includes(&name) {
                let parts = cluster.parts.into_iter();
                expanded
                    .outputs
                    .extend(parts.filter_map(|part| into_output(part, &name)));
            }
            let installed = cluster.installed.into_iter();
            expanded
                .installed
                .extend(installed.map(|deployer| BuildOwner::InCluster(name.clone(), deployer)));
        }
        expanded.remove_repetitions();
        expanded.mask_secrets();
        expanded
    }

    /// Writes the files of all outputs side by side, for a caller that will read each of them.
    pub(crate) fn write_outputs(&self) {
        self.outputs.par_iter().for_each(|output| {
            output.files();
        });
    }

    /// Each of them may deploy any directory.
    pub(crate) fn count_unknown_generators(&self) -> usize {
        self.gaps.iter().filter(|gap| gap.hides_any_path).count()
    }

    fn take_record(&mut self, part: &mut BuiltPart) {
        self.inputs.extend(&part.record.inputs);
        self.excluded_directories.append(&mut part.record.excluded_directories);
        self.undefined_variables.append(&mut part.record.undefined_variables);
        self.secrets.extend(std::mem::take(&mut part.record.secrets));
        self.missing_charts
            .extend(std::mem::take(&mut part.record.missing_charts));
        match &part.content {
            Ok(_) => {
                self.gaps.extend_from_slice(&part.record.gaps);
                self.assumptions.append(&mut part.record.assumptions);
            }
            Err(gap) => {
                let mut gap = BuildGap::clone(gap);
                gap.build = Some(part.name.clone());
                gap.used.clone_from(&part.record.used);
                gap.inputs.clone_from(&part.record.inputs);
                gap.directory = part.reads_directory.then(|| part.name.directory.clone());
                // Such a build may succeed in the cluster, so its files are not known to be wrong.
                if lacks_input(&gap, &part.record) && gap.failure.take_if(|problem| !is_refusal(problem)).is_some() {
                    gap.next_step = format!("it may need values or objects that hagen cannot read: {RENDER_YOURSELF}");
                }
                self.gaps.push(gap);
                self.abandoned.extend(&part.record.used);
            }
        }
    }

    /// Keeps the first place of what many builds share, such as a variable or a revision.
    fn remove_repetitions(&mut self) {
        let mut texts = BTreeSet::new();
        self.assumptions
            .retain(|assumption| texts.insert(assumption.text.clone()));
        let mut seen = BTreeSet::new();
        self.gaps.retain(|gap| {
            let deployer = gap.deployer.as_ref().map(|deployer| deployer.label.clone());
            let place = (gap.reason != GapReason::Value).then_some(gap.span);
            seen.insert((gap.cause.clone(), deployer, place))
        });
    }

    /// A build masks only its own secrets, but its error may quote a value that another build puts into a Secret.
    fn mask_secrets(&mut self) {
        self.secrets
            .retain(|value| !has_placeholder(value) && !value.starts_with(ENCRYPTED));
        if self.gaps.iter().all(|gap| gap.reason != GapReason::Failure) {
            return;
        }
        let objects = self.outputs.iter().flat_map(BuildOutput::objects);
        let names: BTreeSet<&str> = objects
            .flat_map(|object| [object.text("metadata.name"), object.text("metadata.namespace")])
            .collect();
        let mask = SecretMask::new(
            self.secrets
                .iter()
                .map(String::as_str)
                .filter(|value| !names.contains(value)),
        );
        for gap in self.gaps.iter_mut().filter(|gap| gap.reason == GapReason::Failure) {
            gap.cause = mask.hide(&gap.cause);
        }
    }
}

fn lacks_input(gap: &BuildGap, record: &BuildRecord) -> bool {
    let mut settings = gap.deployer.iter().flat_map(|deployer| scalars(&deployer.object));
    !record.gaps.is_empty() || settings.any(|value| has_placeholder(value.text("")))
}

/// `None` for a failed build, and for a file that is no manifest.
fn into_output(part: BuiltPart, cluster: &ClusterName) -> Option<BuildOutput> {
    let mut traced = part.content.ok()?;
    traced.objects.retain(Node::is_set);
    if traced.objects.is_empty() && part.record.replaced.is_empty() && part.record.notes.unapplied.is_empty() {
        return None;
    }
    let mut output = BuildOutput::from_objects(part.name, part.record, traced);
    output.cluster.clone_from(cluster);
    Some(output)
}
