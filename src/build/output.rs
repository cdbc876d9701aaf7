//! The final objects of one build as a file, whose places lead back to the sources.

use std::collections::BTreeSet;

use super::field::{BuiltField, follow_steps};
use super::nodes::write_document;
use super::printed::{BuildTrace, ProgramOutput};
use super::record::{BuildGap, BuildName, BuildOwner, BuildRecord};
use crate::document::{Node, Source, Span};
use crate::scan::places::BUILD_OUTPUT;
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

    /// A copy of one of the objects, whose spans point into the sources.
    pub(super) fn with_source_spans(&self, sources: &[Source], object: &Node) -> Node {
        let mut copy = object.clone();
        map_spans(&mut copy, &|span| *span = self.source_span(sources, *span));
        copy
    }
}

pub(crate) struct BuildOutput {
    pub label: String,
    pub directory: String,
    pub anchor: Span,
    pub owner: Option<BuildOwner>,
    /// The parts and values without which the objects were built.
    pub gaps: Vec<BuildGap>,
    /// The names of the `helmCharts` that were left out, each with its gap.
    pub omitted_charts: Vec<(String, BuildGap)>,
    pub files: FileSet,
    pub used: BTreeSet<u32>,
    pub replaced: BTreeSet<u32>,
    /// The deployers in `files` that were built.
    pub installed: BTreeSet<Span>,
    /// The cluster that gets the objects, unless it is the entry's own.
    pub cluster: Option<String>,
    traced: TracedObjects,
    /// The start of each traced object in `files`. It is empty if `files` holds the printed text itself.
    starts: Vec<u32>,
    /// The start of each object in `files`, with the indices of its file and document.
    documents: Vec<(u32, usize, usize)>,
}

impl BuildOutput {
    /// The output of a program that no deployer changes afterwards.
    pub(crate) fn from_printed(name: BuildName, record: BuildRecord, printed: ProgramOutput) -> Self {
        let text = printed.source.text.clone();
        let traced = TracedObjects {
            objects: printed.objects.clone(),
            printed: Some(printed),
        };
        Self::new(name, record, traced, text)
    }

    pub(super) fn from_objects(name: BuildName, record: BuildRecord, traced: TracedObjects) -> Self {
        let mut text = String::new();
        let mut starts = Vec::new();
        for object in &traced.objects {
            starts.push(text.len() as u32);
            write_document(object, &mut text);
        }
        Self {
            starts,
            ..Self::new(name, record, traced, text)
        }
    }

    fn new(name: BuildName, record: BuildRecord, traced: TracedObjects, text: String) -> Self {
        let files = FileSet::read([(format!("{}/{BUILD_OUTPUT}", name.directory), text)]);
        let mut documents = Vec::new();
        for (at, file) in files.files.iter().enumerate() {
            if file.kind == Kind::Kubernetes {
                let objects = file.documents.iter().enumerate();
                documents.extend(objects.map(|(index, object)| (object.span.start, at, index)));
            }
        }
        documents.sort_unstable();
        Self {
            label: name.label,
            directory: name.directory,
            anchor: name.anchor,
            owner: name.owner,
            gaps: record.gaps,
            omitted_charts: record.omitted_charts,
            files,
            used: record.used,
            replaced: record.replaced,
            installed: BTreeSet::new(),
            cluster: None,
            traced,
            starts: Vec::new(),
            documents,
        }
    }

    pub(crate) fn name(&self) -> BuildName {
        BuildName {
            label: self.label.clone(),
            directory: self.directory.clone(),
            anchor: self.anchor,
            owner: self.owner.clone(),
        }
    }

    /// The files of an overlay other than its resources, above all its Kustomizations and patches.
    pub(crate) fn list_edits(&self) -> BTreeSet<u32> {
        match self.traced.printed.as_ref().map(|printed| &printed.trace) {
            Some(BuildTrace::Overlay(overlay)) => &self.replaced - &overlay.resource_files().collect(),
            Some(BuildTrace::Chart(_)) | None => BTreeSet::new(),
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
        if self.starts.is_empty() {
            return self.traced.printed.as_ref().map(|_| span);
        }
        let index = self
            .starts
            .partition_point(|start| *start <= span.start)
            .checked_sub(1)?;
        let first = self
            .documents
            .partition_point(|(start, ..)| *start < self.starts[index]);
        let (_, file, document) = *self.documents.get(first)?;
        let written = &self.files.files[file].documents[document];
        let field = BuiltField::at(self.files.sources.first()?, written, span);
        let texts = match &self.traced.printed {
            Some(printed) => std::slice::from_ref(&printed.source),
            None => sources,
        };
        Some(field.span_in(texts, &follow_steps(&self.traced.objects[index], &field.steps)))
    }
}
