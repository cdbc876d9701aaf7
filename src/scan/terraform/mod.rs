//! Reads the output of `terraform show -json` with positions, for `stores` and `route53` to interpret.
//!
//! The output holds passwords, often on one line. The set of files keeps only a copy in which everything but the
//! attributes of `types` is blank, so no rule and no report can show the rest.

mod configuration;
mod parse;
pub(crate) mod resource;
pub(crate) mod types;

use std::collections::BTreeMap;
use std::sync::Arc;

use serde::de::IgnoredAny;

use crate::diagnostics::gap::{CoverageGap, GapReason};
use crate::diagnostics::{Diagnostic, Place};
use crate::document::json::JsonSlice;
use crate::document::terraform::{TerraformRefusal, begins_output, recognise_output};
use crate::document::{Source, Span};
use resource::{ShownResource, ShownValue};

/// The states and plans among the sources.
#[derive(Debug, Default)]
pub(crate) struct TerraformOutputs {
    /// The sources that were read.
    pub read: Vec<u32>,
    pub resources: Vec<ShownResource>,
    /// Raw states and logs. They lie in many repositories, so they fail no check.
    skipped: Vec<(Span, TerraformRefusal)>,
    /// One error for each damaged output.
    pub problems: Vec<Diagnostic>,
}

impl TerraformOutputs {
    /// Reads Terraform's files, blanks their texts, and removes them from `picked`.
    pub(super) fn take(sources: &mut Arc<Vec<Source>>, picked: &mut Vec<usize>) -> Self {
        let mut outputs = Self::default();
        picked.retain(|at| {
            let source = &sources[*at];
            let start = Span {
                file: *at as u32,
                start: 0,
                end: 0,
            };
            let mut shown = String::new();
            match parse_output(&source.text, start.file) {
                Ok(None) => return true,
                Ok(Some(resources)) => {
                    shown = blank_unread_text(&source.text, &resources);
                    outputs.read.push(start.file);
                    outputs.resources.extend(resources);
                }
                Err(why @ (TerraformRefusal::RawState | TerraformRefusal::Log)) => outputs.skipped.push((start, why)),
                Err(why) => {
                    let title = format!("Terraform's output cannot be checked: {}", why.cause());
                    outputs
                        .problems
                        .push(Diagnostic::error("BP001", Place::Span(start), title).fix(why.hint()));
                }
            }
            Arc::make_mut(sources)[*at] = Source::new(source.name.clone(), shown);
            false
        });
        outputs
    }

    pub(super) fn gaps(&self) -> impl Iterator<Item = CoverageGap> {
        let skipped = self
            .skipped
            .iter()
            .map(|(span, why)| CoverageGap::new(GapReason::Terraform, *span, why.cause()));
        skipped.chain(self.resources.iter().filter_map(resource_gap))
    }

    /// Sets the subject of each finding in a resource, which is the same in a state and a plan:
    /// `aws_db_instance.main:multi_az`. The title gets the address too, because a line number tells nothing here.
    pub(crate) fn name_subjects(&self, findings: &mut [Diagnostic]) {
        let mut subjects = BTreeMap::new();
        for resource in &self.resources {
            for own in &resource.attributes {
                subjects.extend([own.key_span, own.span].map(|span| (span, vec![&*resource.address, own.path])));
            }
            subjects.insert(resource.span, vec![&*resource.address]);
        }
        for finding in findings {
            if let Place::Span(span) = finding.primary.place
                && let Some(subject) = subjects.get(&span)
            {
                finding.about = Some(subject.join(":"));
                if !finding.title.replace('\\', "").contains(subject[0]) {
                    finding.title = format!("{} (`{}`)", finding.title, subject[0]);
                }
            }
        }
    }
}

fn parse_output(text: &str, file: u32) -> Result<Option<Vec<ShownResource>>, TerraformRefusal> {
    const MARKS: [&str; 3] = ["\"terraform_version\"", "\"encryption_version\"", "\"terraform.ui\""];
    let is_marked = text.trim_start().starts_with('{') && MARKS.iter().any(|mark| text.contains(mark));
    let begins = begins_output(text.as_bytes());
    if !is_marked && !begins {
        return Ok(None);
    }
    let output = JsonSlice::new(text, file);
    match recognise_output(text)? {
        Some(form) => parse::parse_resources(output, form)
            .map(Some)
            .ok_or(TerraformRefusal::Malformed),
        None if is_marked && begins && output.parse::<IgnoredAny>().is_none() => Err(TerraformRefusal::Malformed),
        None => Ok(None),
    }
}

/// Keeps the addresses and the attributes that were read. No offset, line or column changes.
fn blank_unread_text(text: &str, resources: &[ShownResource]) -> String {
    /// By their length in UTF-8.
    const BLANKS: [char; 4] = [' ', '\u{a0}', '\u{2002}', '\u{e0020}'];
    let mut is_kept = vec![false; text.len()];
    for resource in resources {
        // The byte behind a key is its colon.
        let spans = resource.attributes.iter().flat_map(|own| {
            [
                Span {
                    end: own.key_span.end + 1,
                    ..own.key_span
                },
                own.span,
            ]
        });
        for span in spans.chain([resource.span]) {
            is_kept
                .get_mut(span.start as usize..span.end as usize)
                .unwrap_or_default()
                .fill(true);
        }
    }
    text.char_indices()
        .map(|(at, c)| {
            if is_kept[at] || c == '\n' {
                c
            } else {
                BLANKS[c.len_utf8() - 1]
            }
        })
        .collect()
}

/// The gap of a resource that bears on a recovery and is not judged, or only in part.
fn resource_gap(resource: &ShownResource) -> Option<CoverageGap> {
    let kind = &resource.kind;
    let subject = if types::read_attributes(kind).is_some() {
        // ElastiCache derives each of these from the other.
        const SIZES: [&str; 2] = ["num_cache_clusters", "replicas_per_node_group"];
        let has_size = SIZES.iter().any(|path| resource.text(path).is_some());
        let needed = resource
            .attributes
            .iter()
            .filter(|attribute| !(has_size && SIZES.contains(&attribute.path)));
        let mut unknown = needed.filter(|attribute| attribute.value == ShownValue::Unknown);
        format!(
            "{kind} with unknown `{}`",
            unknown.find(|own| types::is_decisive(own.path))?.path
        )
    } else {
        types::bears_on_recovery(kind).then(|| kind.clone())?
    };
    Some(CoverageGap::new(GapReason::Resource, resource.span, subject))
}
