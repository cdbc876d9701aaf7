//! The text that Kustomize or Helm printed, and the source line behind each of its fields.

use std::collections::BTreeMap;
use std::path::PathBuf;

use super::chart_trace::ChartTrace;
use super::field::{BuiltField, follow_steps};
use super::nodes::flatten_lists;
use super::overlay_trace::{OverlayTrace, find_original, take_origin};
use super::record::span_of;
use crate::diagnostics::{Diagnostic, Level, SyntaxKind};
use crate::document::yaml;
use crate::document::{Node, Source, Span};

pub(super) enum BuildTrace {
    Overlay(OverlayTrace),
    Chart(ChartTrace),
}

pub(crate) struct ProgramOutput {
    pub(super) source: Source,
    pub(super) objects: Vec<Node>,
    /// The start of each document, with the file that the program names as its origin.
    origins: Vec<(u32, String)>,
    pub(super) trace: BuildTrace,
    /// The outputs that Kustomize got as resources, by their paths.
    inner: BTreeMap<PathBuf, ProgramOutput>,
    /// The place of fields that lead to no better one.
    anchor: Span,
}

/// The objects of a text, or the place of its first error. Like kubectl, it accepts a duplicate key.
pub(super) fn parse_objects(source: &Source, file: u32) -> Result<Vec<Node>, Span> {
    let parsed = yaml::parse_foreign(source, file);
    let is_harmless = |problem: &Diagnostic| {
        problem.level != Level::Error || matches!(problem.syntax.as_ref(), Some(SyntaxKind::DuplicateKey { .. }))
    };
    match parsed.problems.iter().find(|problem| !is_harmless(problem)) {
        Some(problem) => Err(span_of(&problem.primary.place)),
        None => Ok(flatten_lists(parsed.documents)),
    }
}

impl ProgramOutput {
    pub(super) fn parse(
        printed: &str,
        trace: BuildTrace,
        inner: BTreeMap<PathBuf, Self>,
        anchor: Span,
    ) -> Option<Self> {
        let mut text = String::new();
        let mut origins = Vec::new();
        for document in printed.split_inclusive("\n---\n") {
            let (document, origin) = match trace {
                BuildTrace::Overlay(_) => take_origin(document),
                BuildTrace::Chart(_) => {
                    let template = document.lines().find_map(|line| line.strip_prefix("# Source: "));
                    (document.to_owned(), template.map(str::to_owned))
                }
            };
            origins.push((text.len() as u32, origin.unwrap_or_default()));
            text.push_str(&document);
        }
        let source = Source::new("built.yaml", text);
        Some(Self {
            objects: parse_objects(&source, 0).ok()?,
            source,
            origins,
            trace,
            inner,
            anchor,
        })
    }

    /// The text of the document that holds an object.
    pub(super) fn document_text(&self, object: &Node) -> &str {
        let next = self.origins.partition_point(|(start, _)| *start <= object.span.start);
        let start = self.origins[..next].last().map_or(0, |(start, _)| *start as usize);
        let end = self.origins.get(next).map(|(start, _)| *start as usize);
        &self.source.text[start..end.unwrap_or(self.source.text.len())]
    }

    /// The place in the sources that wrote a part of the text.
    pub(super) fn source_span(&self, sources: &[Source], span: Span) -> Span {
        self.locate(sources, span).unwrap_or(self.anchor)
    }

    /// The anchor of the release that rendered an object; `None` if no chart did.
    pub(super) fn find_release(&self, object: &Node) -> Option<Span> {
        match &self.trace {
            BuildTrace::Chart(_) => Some(self.anchor),
            BuildTrace::Overlay(overlay) => {
                Some(self.inner.get(&overlay.path_of(self.origin_at(object.span)?))?.anchor)
            }
        }
    }

    fn origin_at(&self, span: Span) -> Option<&str> {
        let (_, origin) = self.origins[..self.origins.partition_point(|(start, _)| *start <= span.start)].last()?;
        Some(origin)
    }

    fn locate(&self, sources: &[Source], span: Span) -> Option<Span> {
        let origin = self.origin_at(span)?;
        let object = self.objects[..self.objects.partition_point(|object| object.span.start <= span.start)].last()?;
        let field = BuiltField::at(&self.source, object, span);
        let overlay = match &self.trace {
            BuildTrace::Chart(chart) => return chart.locate(sources, origin, &field),
            BuildTrace::Overlay(overlay) => overlay,
        };
        let Some(inner) = self.inner.get(&overlay.path_of(origin)) else {
            return overlay.locate(sources, origin, &field);
        };
        let Some(base) = find_original(&inner.objects, object) else {
            return Some(inner.anchor);
        };
        overlay.locate_edit(sources, base, &field).or_else(|| {
            let found = follow_steps(base, &field.steps);
            Some(inner.source_span(sources, field.span_in(std::slice::from_ref(&inner.source), &found)))
        })
    }
}
