//! The final objects of one build as a file, whose places lead back to the sources.

use std::collections::BTreeSet;
use std::sync::OnceLock;

use super::field::{BuiltField, follow_steps};
use super::nodes::write_document;
use super::printed::ProgramOutput;
use super::record::{BuildGap, BuildName, BuildOwner, BuildRecord};
use super::references::hide_encrypted_values;
use super::unapplied::OverlayNotes;
use crate::document::{Node, Source, Span};
use crate::scan::build_membership::BUILD_OUTPUT;
use crate::scan::{FileSet, Kind, map_spans};

/// Objects whose spans point into the text that a program printed, or else directly into the sources.
pub(super) struct TracedObjects {
    pub objects: Vec<Node>,
    pub printed: Option<ProgramOutput>,
}

impl TracedObjects {
    pub(super) fn source_span(&self, sources: &[Source], span: Span) -> Span {
        self.printed
            .as_ref()
            .map_or(span, |printed| printed.source_span(sources, span))
    }

    /// A copy of one of the objects, whose spans point into the sources and whose encrypted values are hidden.
    pub(super) fn with_source_spans(&self, sources: &[Source], object: &Node) -> Node {
        let mut copy = hide_encrypted_values(object.clone());
        map_spans(&mut copy, &|span| *span = self.source_span(sources, *span));
        copy
    }
}

pub(crate) struct BuildOutput {
    pub label: String,
    pub directory: String,
    pub anchor: Span,
    pub owner: Option<BuildOwner>,
    /// The names of the `helmCharts` that were left out, each with its gap.
    pub omitted_charts: Vec<(String, BuildGap)>,
    /// The same for the dependencies of a local chart.
    pub omitted_dependencies: Vec<(String, BuildGap)>,
    /// Whether a chart may have taken another branch than it takes in the cluster.
    pub has_unknown_condition: bool,
    pub notes: OverlayNotes,
    pub used: BTreeSet<u32>,
    pub inputs: BTreeSet<u32>,
    pub replaced: BTreeSet<u32>,
    /// Without an entry: the deployers in `files` that were built.
    pub installed: BTreeSet<Span>,
    /// The cluster that gets the objects, unless it is the entry's own.
    pub cluster: Option<String>,
    traced: TracedObjects,
    /// It is made on demand, because a comparison needs only the objects.
    written: OnceLock<WrittenOutput>,
}

/// The objects as a file that the rules can read.
struct WrittenOutput {
    files: FileSet,
    /// The start of each traced object in `files`. It is empty if `files` holds the printed text itself.
    starts: Vec<u32>,
    /// The start of each object in `files`, with the indices of its file and document.
    documents: Vec<(u32, usize, usize)>,
}

impl WrittenOutput {
    fn from_objects(directory: &str, objects: &[Node]) -> Self {
        let mut text = String::new();
        let mut starts = Vec::new();
        for object in objects {
            starts.push(text.len() as u32);
            write_document(&hide_encrypted_values(object.clone()), &mut text);
        }
        Self {
            starts,
            ..Self::from_text(directory, text)
        }
    }

    fn from_text(directory: &str, text: String) -> Self {
        let files = FileSet::read([(format!("{directory}/{BUILD_OUTPUT}"), text)]);
        let mut documents = Vec::new();
        for (at, file) in files.files.iter().enumerate() {
            if file.kind == Kind::Kubernetes {
                let objects = file.documents.iter().enumerate();
                documents.extend(objects.map(|(index, object)| (object.span.start, at, index)));
            }
        }
        documents.sort_unstable();
        Self {
            files,
            starts: Vec::new(),
            documents,
        }
    }
}

impl BuildOutput {
    /// The output of a program that no deployer changes afterwards.
    pub(crate) fn from_printed(name: BuildName, record: BuildRecord, printed: ProgramOutput) -> Self {
        let written = WrittenOutput::from_text(&name.directory, printed.source.text.clone());
        let traced = TracedObjects {
            objects: printed.objects.clone(),
            printed: Some(printed),
        };
        Self {
            written: written.into(),
            ..Self::from_objects(name, record, traced)
        }
    }

    pub(super) fn from_objects(name: BuildName, record: BuildRecord, traced: TracedObjects) -> Self {
        Self {
            label: name.label,
            directory: name.directory,
            anchor: name.anchor,
            owner: name.owner,
            omitted_charts: record.omitted_charts,
            omitted_dependencies: record.omitted_dependencies,
            has_unknown_condition: record.has_unknown_condition,
            notes: record.notes,
            used: record.used,
            inputs: record.inputs,
            replaced: record.replaced,
            installed: BTreeSet::new(),
            cluster: None,
            traced,
            written: OnceLock::new(),
        }
    }

    fn written(&self) -> &WrittenOutput {
        self.written
            .get_or_init(|| WrittenOutput::from_objects(&self.directory, &self.traced.objects))
    }

    pub(crate) fn files(&self) -> &FileSet {
        &self.written().files
    }

    /// Whether Kustomize or Helm has made the objects.
    pub(crate) const fn is_printed(&self) -> bool {
        self.traced.printed.is_some()
    }

    pub(crate) fn name(&self) -> BuildName {
        BuildName {
            label: self.label.clone(),
            directory: self.directory.clone(),
            anchor: self.anchor,
            owner: self.owner.clone(),
        }
    }

    /// The objects as they were built. Unlike `files`, they include those of which no reader knows the kind.
    pub(crate) fn objects(&self) -> &[Node] {
        &self.traced.objects
    }

    /// The place in the sources that wrote a part of one of the `objects`.
    pub(crate) fn trace_field(&self, sources: &[Source], span: Span) -> Span {
        self.traced.source_span(sources, span)
    }

    /// A copy of one of the `objects`, whose spans point into the sources.
    pub(crate) fn trace_object(&self, sources: &[Source], object: &Node) -> Node {
        let mut copy = object.clone();
        map_spans(&mut copy, &|span| *span = self.trace_field(sources, *span));
        copy
    }

    /// For one of the `objects` that a chart rendered: `anchor`, or else the chart's name in `helmCharts`.
    pub(crate) fn find_release(&self, object: &Node) -> Option<Span> {
        self.traced.printed.as_ref()?.find_release(object)
    }

    /// The place in the sources that wrote a part of `files`.
    pub(crate) fn source_span(&self, sources: &[Source], span: Span) -> Span {
        self.traced_span(sources, Span { file: 0, ..span })
            .map_or(self.anchor, |span| self.traced.source_span(sources, span))
    }

    fn traced_span(&self, sources: &[Source], span: Span) -> Option<Span> {
        let WrittenOutput {
            files,
            starts,
            documents,
        } = self.written();
        if starts.is_empty() {
            return self.traced.printed.as_ref().map(|_| span);
        }
        let index = starts.partition_point(|start| *start <= span.start).checked_sub(1)?;
        let first = documents.partition_point(|(start, ..)| *start < starts[index]);
        let (_, file, document) = *documents.get(first)?;
        let written = &files.files[file].documents[document];
        let field = BuiltField::at(files.sources.first()?, written, span);
        let texts = match &self.traced.printed {
            Some(printed) => std::slice::from_ref(&printed.source),
            None => sources,
        };
        Some(field.span_in(texts, &follow_steps(&self.traced.objects[index], &field.steps)))
    }
}
