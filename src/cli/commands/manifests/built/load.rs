//! Turns the outputs and gaps of builds into the objects of a side, each with its deployer, lines and chart values.

use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;
use std::rc::Rc;

use super::SideBuilder;
use super::side::{BuiltSide, RevisionBuild, RevisionGap, RevisionName, RevisionObject, RevisionOrigin};
use crate::build::{BuildGap, BuildOutput, BuildOwner, BuildRepository, DeployedName, DeployerTarget, ExpandedEntry};
use crate::cli::build::{label_in_entry, label_of_settings};
use crate::cli::commands::manifests::charts::ChartReader;
use crate::diagnostics::gap::GapReason;
use crate::diff::Step;
use crate::diff::handwritten::locate::find_span;
use crate::diff::handwritten::sides::{ManifestLine, ManifestObject};
use crate::diff::handwritten::value_paths::child_path;
use crate::document::{Span, plain};
use crate::env::paths::normalize;
use crate::kubernetes::kinds::is_cluster_scoped;
use crate::kubernetes::tree::ObjectTree;
use crate::scan::coverage::KUSTOMIZATION_NAMES;

/// Where the objects of builds belong.
pub(super) enum BuildScope {
    Entry(String),
    /// Each build is an environment, except for the plain manifests in this map of files to environments.
    Roots(BTreeMap<String, String>),
}

impl SideBuilder<'_> {
    pub(super) fn load_side(&self, repository: BuildRepository, reads: Vec<(BuildScope, ExpandedEntry)>) -> BuiltSide {
        let repository = Rc::new(repository);
        let read_file = |path: &Path| repository.peek(path);
        let mut side = BuiltSide {
            repository: Rc::clone(&repository),
            builds: Vec::new(),
            objects: Vec::new(),
            secrets: BTreeSet::new(),
            indices: BTreeMap::new(),
        };
        for (scope, read) in reads {
            let loader = SideLoader {
                builder: self,
                side: &mut side,
                scope,
                charts: ChartReader::new(&repository.top, &read_file),
                deployers: BTreeMap::new(),
            };
            loader.load(read);
        }
        side
    }
}

struct SideLoader<'a> {
    builder: &'a SideBuilder<'a>,
    side: &'a mut BuiltSide,
    scope: BuildScope,
    charts: ChartReader<'a>,
    deployers: BTreeMap<BuildOwner, usize>,
}

impl SideLoader<'_> {
    fn load(mut self, read: ExpandedEntry) {
        let first = self.side.objects.len();
        self.side.secrets.extend(read.secrets);
        let mut owners = Vec::new();
        for output in read.outputs {
            let owner = output.owner.clone();
            owners.extend(self.add_output(&Rc::new(output)).zip(owner));
        }
        // A deployer that manages itself is known only after its own output.
        for (build, owner) in owners {
            self.side.builds[build].owner = self.deployers.get(&owner).copied();
        }
        for gap in &read.gaps {
            self.add_unbuilt(gap);
        }
        for index in first..self.side.objects.len() {
            self.add_chart_values(index);
        }
    }

    fn name_files<'f>(&self, files: impl IntoIterator<Item = &'f u32>) -> BTreeSet<String> {
        let sources = &self.side.repository.sources;
        files
            .into_iter()
            .map(|file| sources[*file as usize].name.clone())
            .collect()
    }

    /// `None` for a release whose own object was not built.
    fn start_build(&self, label: &str, anchor: Span, owner: Option<&BuildOwner>) -> Option<RevisionBuild> {
        let known = owner.and_then(|owner| self.deployers.get(owner)).copied();
        let label = match &self.scope {
            BuildScope::Entry(entry) => label_in_entry(label, entry),
            BuildScope::Roots(_) if owner.is_some() && known.is_none() => return None,
            BuildScope::Roots(_) => label.to_owned(),
        };
        Some(RevisionBuild {
            label,
            anchor: find_line(&self.side.repository, anchor).file,
            owner: known,
            ..RevisionBuild::default()
        })
    }

    fn push_build(&mut self, build: RevisionBuild) -> usize {
        self.side.builds.push(build);
        self.side.builds.len() - 1
    }

    fn name_environment(&self, build: &RevisionBuild, cluster: Option<&String>) -> String {
        let (name, cluster) = match (&self.scope, build.owner.map(|index| &self.side.objects[index])) {
            (BuildScope::Entry(entry), _) => (entry, cluster),
            (BuildScope::Roots(_), Some(owner)) => (
                &owner.environment,
                owner.target.as_ref().and_then(|target| target.cluster.as_ref()),
            ),
            (BuildScope::Roots(plain), None) => (plain.get(&build.label).unwrap_or(&build.label), None),
        };
        match cluster {
            Some(cluster) if name.is_empty() => format!("cluster {cluster}"),
            Some(cluster) => format!("{name}, cluster {cluster}"),
            None => name.clone(),
        }
    }

    /// Excluding a vendored base must not hide what an overlay does to it, so only whole builds are left out.
    fn is_excluded(&self, build: &RevisionBuild, directory: &str) -> bool {
        let has = |file: &String| self.builder.request.excluded.has(Path::new(file));
        has(&build.anchor)
            || has(&format!("{directory}/{}", KUSTOMIZATION_NAMES[0]))
            || !build.contents.is_empty() && build.contents.iter().all(has)
    }

    fn add_output(&mut self, output: &Rc<BuildOutput>) -> Option<usize> {
        let mut build = self.start_build(&output.label, output.anchor, output.owner.as_ref())?;
        build.files = self.name_files(&output.used);
        build.contents = self.name_files(&output.replaced);
        build.edits = self.name_files(&output.list_edits());
        if self.is_excluded(&build, &output.directory) {
            return None;
        }
        // The gap of a missing chart belongs to its stand-in.
        let omissions = output.gaps.iter().filter(|gap| gap.reason != GapReason::MissingChart);
        build.omissions = omissions.map(|gap| self.convert_gap(gap, &build.edits)).collect();
        let environment = self.name_environment(&build, output.cluster.as_ref());
        let build = self.push_build(build);

        let whole = self.add_local_chart(build, &environment).unwrap_or(build);
        let inner = self.add_helm_charts(build, &environment, output);
        for (position, node) in output.objects().iter().enumerate() {
            let release = output.find_release(node);
            // Helm makes a hook or a test anew each time, and does not remove it with the release.
            let is_hook = release.is_some() && node.at("metadata.annotations").child("helm.sh/hook").is_set();
            if is_hook || node.text("metadata.name").is_empty() {
                continue;
            }
            let own = release.and_then(|span| inner.get(&find_line(&self.side.repository, span)));
            let origin = release.map_or(RevisionOrigin::Manifest, |_| RevisionOrigin::Chart);
            let manifest = trace_object(&self.side.repository, output, position);
            let index = self.add_object(manifest, origin, own.copied().unwrap_or(whole), &environment);

            if let Some(target) = DeployerTarget::of(node) {
                self.side.objects[index].target = Some(target);
                let key = match self.scope {
                    BuildScope::Entry(_) => BuildOwner::InCluster(output.cluster.clone(), DeployedName::of(node)),
                    BuildScope::Roots(_) => BuildOwner::InBuild(output.label.clone(), DeployedName::of(node)),
                };
                self.deployers.insert(key, index);
            }
        }
        Some(build)
    }

    /// Returns the index of the first definition.
    fn add_object(
        &mut self,
        manifest: ManifestObject,
        origin: RevisionOrigin,
        build: usize,
        environment: &str,
    ) -> usize {
        let mut object = RevisionObject {
            name: RevisionName::of(&*manifest.value),
            manifest,
            environment: environment.to_owned(),
            build,
            origin,
            target: None,
            counterpart: None,
            is_dropped: false,
        };
        let owner = self.side.builds[build].owner.map(|index| &self.side.objects[index]);
        if let Some(namespace) = owner.and_then(|owner| owner.target.as_ref()?.namespace.as_ref())
            && object.name.namespace.is_empty()
            && !is_cluster_scoped(&object.name.kind)
        {
            object.set_metadata("namespace", namespace);
        }

        let next = self.side.objects.len();
        let index = *self
            .side
            .indices
            .entry((environment.to_owned(), object.name.clone()))
            .or_insert(next);
        if index == next {
            self.charts.add_config_map(&object.manifest);
            self.side.objects.push(object);
        } else if self.side.objects[index].manifest.value["spec"] != object.manifest.value["spec"] {
            let cause = format!(
                "{} {} has another definition, which was read",
                object.name.kind, object.name.name
            );
            let gap = gap_at(
                &object.manifest,
                GapReason::Duplicate,
                &cause,
                GapReason::Duplicate.next_step(),
            );
            self.side.builds[build].omissions.push(gap);
        }
        index
    }

    /// Returns the build that gets the objects or the gap of the stand-in's chart.
    fn add_stand_in(&mut self, stand_in: ManifestObject, parent: usize, environment: &str) -> usize {
        let label = format!(
            "chart {} of {}",
            stand_in.value.text("metadata.name"),
            self.side.builds[parent].label
        );
        let owner = Some(self.add_object(stand_in, RevisionOrigin::StandIn, parent, environment));
        self.push_build(RevisionBuild {
            label,
            owner,
            ..RevisionBuild::default()
        })
    }

    /// Adds the stand-in of a build that is a chart without a deployer.
    fn add_local_chart(&mut self, parent: usize, environment: &str) -> Option<usize> {
        let build = &self.side.builds[parent];
        let file = normalize(Path::new(&build.anchor));
        if build.owner.is_some() || !file.ends_with("Chart.yaml") {
            return None;
        }
        let mut configured = self.builder.options.chart_settings.iter();
        let settings = configured.find(|settings| label_of_settings(settings) == build.label);
        let last_values = settings.and_then(|settings| Some(settings.directory.join(settings.values.last()?)));
        let values = last_values.unwrap_or_else(|| file.with_file_name("values.yaml"));
        let stand_in = self.charts.read_local_chart(&file, &normalize(&values))?;
        if settings.is_none() {
            self.add_unapplied_values(&file, parent, environment);
        }
        Some(self.add_stand_in(stand_in, parent, environment))
    }

    /// Adds a stand-in for each further values file of a chart that is built with its defaults.
    fn add_unapplied_values(&mut self, chart_file: &Path, parent: usize, environment: &str) {
        let build = &self.side.builds[parent];
        let stand_ins: Vec<_> = (build.files.iter())
            .filter(|file| self.side.is_unapplied_values(file, build))
            .map(|file| (file.clone(), normalize(Path::new(file))))
            .filter(|(_, path)| *path != chart_file.with_file_name("values.yaml"))
            .filter_map(|(file, path)| Some((file, self.charts.read_local_chart(chart_file, &path)?)))
            .collect();
        for (file, stand_in) in stand_ins {
            let cause = format!("the chart was not rendered with {file}, so only those values were compared");
            let gap = gap_at(
                &stand_in,
                GapReason::Chart,
                &cause,
                "name that file under `charts` in .hagen.yaml",
            );
            let paths = self.side.builds[parent].contents.clone();
            let build = self.add_stand_in(stand_in, parent, environment);
            self.side.builds[build].gap = Some(RevisionGap { paths, ..gap });
        }
    }

    /// Returns the build of each item of `helmCharts` by the line of its name.
    fn add_helm_charts(
        &mut self,
        parent: usize,
        environment: &str,
        output: &BuildOutput,
    ) -> BTreeMap<ManifestLine, usize> {
        let edits = self.side.builds[parent].edits.clone();
        let files = edits.iter().map(|file| normalize(Path::new(file)));
        let mut builds = BTreeMap::new();
        for file in files.filter(|file| KUSTOMIZATION_NAMES.iter().any(|name| file.ends_with(name))) {
            for stand_in in self.charts.read_helm_charts(&file) {
                let line = (stand_in.locate)(&child_path(&[], "spec.name"));
                let omitted = output
                    .omitted_charts
                    .iter()
                    .find(|(name, _)| name == stand_in.value.text("spec.name"));
                let build = self.add_stand_in(stand_in, parent, environment);
                self.side.builds[build].gap = omitted.map(|(_, gap)| self.convert_gap(gap, &edits));
                builds.insert(line, build);
            }
        }
        builds
    }

    /// Ignores a gap that leaves a build its output.
    fn add_unbuilt(&mut self, gap: &BuildGap) {
        let Some(name) = &gap.build else { return };
        let build = self.start_build(&name.label, name.anchor, name.owner.as_ref());
        let Some(mut build) = build.filter(|build| !self.is_excluded(build, &name.directory)) else {
            return;
        };
        build.files = self.name_files(&gap.used);
        let environment = self.name_environment(&build, None);
        let mut index = self.push_build(build);
        if gap.reason == GapReason::MissingChart {
            index = self.add_local_chart(index, &environment).unwrap_or(index);
        }
        self.side.builds[index].gap = Some(self.convert_gap(gap, &BTreeSet::new()));
    }

    fn convert_gap(&self, gap: &BuildGap, edits: &BTreeSet<String>) -> RevisionGap {
        let mut paths = self.name_files(gap.used.iter().chain([&gap.span.file]));
        paths.extend(gap.directory.clone());
        // A patch may change the objects that were left out.
        if matches!(
            gap.reason,
            GapReason::Remote | GapReason::Generator | GapReason::MissingChart
        ) {
            paths.extend(edits.iter().cloned());
        }
        RevisionGap {
            reason: gap.reason,
            cause: gap.cause.clone(),
            next_step: gap.next_step.clone(),
            place: find_line(&self.side.repository, gap.span),
            is_placeholder: gap.is_placeholder,
            paths,
        }
    }

    /// Also gives a gap to each release and deployer whose build was not even tried.
    fn add_chart_values(&mut self, index: usize) {
        let manifest = &mut self.side.objects[index].manifest;
        let charts = self.charts.read_charts(manifest);
        manifest.charts.extend(charts);

        let object = &self.side.objects[index];
        let is_release = !object.manifest.charts.is_empty();
        let is_untried = match self.scope {
            BuildScope::Entry(_) => is_release && object.target.is_none(),
            BuildScope::Roots(_) => is_release || object.target.is_some(),
        };
        if !is_untried || self.side.builds_of(index).next().is_some() {
            return;
        }
        let label = format!("{} {}", object.name.kind, object.name.name);
        let unrendered = "the chart was not rendered, so only its values were compared";
        let mut gap = if object.target.is_none() {
            gap_at(
                &object.manifest,
                GapReason::Release,
                unrendered,
                GapReason::Generator.next_step(),
            )
        } else if is_release {
            gap_at(
                &object.manifest,
                GapReason::Release,
                unrendered,
                "run with `--build --entry PATH --charts DIR`",
            )
        } else {
            let cause = format!("without an entry, hagen does not apply the settings of {label} to its objects");
            gap_at(
                &object.manifest,
                GapReason::SyncPatch,
                &cause,
                "name the directory from which its cluster syncs with `--entry`",
            )
        };
        let holder = &self.side.builds[object.build];
        gap.paths.extend(holder.edits.iter().cloned());
        let label = format!("{label} of {}", holder.label);
        self.push_build(RevisionBuild {
            label,
            owner: Some(index),
            gap: Some(gap),
            ..RevisionBuild::default()
        });
    }
}

fn gap_at(object: &ManifestObject, reason: GapReason, cause: &str, next_step: &str) -> RevisionGap {
    let place = (object.locate)(&[]);
    RevisionGap {
        reason,
        cause: cause.to_owned(),
        next_step: next_step.to_owned(),
        paths: [place.file.clone()].into(),
        place,
        is_placeholder: false,
    }
}

fn find_line(repository: &BuildRepository, span: Span) -> ManifestLine {
    let source = &repository.sources[span.file as usize];
    ManifestLine {
        file: source.name.clone(),
        line: source.position(span.start).line,
    }
}

/// A field is traced only on demand, because few fields change.
fn trace_object(repository: &Rc<BuildRepository>, output: &Rc<BuildOutput>, position: usize) -> ManifestObject {
    let value = Rc::new(plain::json(&output.objects()[position]));
    let repository = Rc::clone(repository);
    let output = Rc::clone(output);
    let locate = move |steps: &[Step]| {
        let span = find_span(&output.objects()[position], steps);
        find_line(&repository, output.trace_field(&repository.sources, span))
    };
    ManifestObject {
        value,
        locate: Rc::new(locate),
        deployer: None,
        charts: Vec::new(),
    }
}
