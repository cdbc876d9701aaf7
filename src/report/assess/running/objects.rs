//! Names the objects behind the fields of an imported blueprint, which its user has never seen.

use std::fmt;

use schemars::JsonSchema;
use serde::Serialize;

use crate::assess::constants::NOTICE;
use crate::assess::derivation::Term;
use crate::assess::requirement::Requirement;
use crate::assess::scenarios::ZONE_LOSS;
use crate::blueprint::Blueprint;
use crate::diagnostics::Place;
use crate::document::{Document, Path};
use crate::import::origins::{LocatedOrigin, LocatedOrigins};
use crate::plan::pod_profile::PodDomain;
use crate::report::assess::blocks::ReportBlock;
use crate::verdict::model::{Assessment, Change, Figure, Row};

/// The sections whose entries go by their bare names.
const ITEM_PREFIXES: [&str; 2] = ["services.", "stores."];
/// The sections that a message may ask for.
const SECTIONS: [&str; 6] = [
    "services.",
    "stores.",
    "claims.",
    "regions.",
    "assessment.",
    "operations.",
];

/// An object of the sources, or one of its fields.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord, Serialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub(super) struct SourceField {
    /// Such as `StatefulSet`, `Terraform resource` or `Overlay`.
    pub kind: String,
    pub name: String,
    /// Null if the object names none.
    pub namespace: Option<String>,
    /// Such as `spec.replicas`. Null for the whole object.
    pub field: Option<String>,
    pub helm_release: Option<String>,
    /// With `--build`, the object of Flux or Argo CD that deploys it, such as `Kustomization flux-system/apps`.
    pub deployer: Option<String>,
    /// Null for a live object.
    pub file: Option<String>,
    /// The line of the field, or of the nearest mapping into which it belongs.
    pub line: Option<usize>,
}

impl From<&LocatedOrigin> for SourceField {
    fn from(found: &LocatedOrigin) -> Self {
        let (file, line) = found.position().cloned().unzip();
        Self {
            kind: found.origin.kind.clone(),
            name: found.origin.name.clone(),
            namespace: found.namespace.clone(),
            field: Some(found.origin.field.clone()).filter(|field| !field.is_empty()),
            helm_release: found.release.clone(),
            deployer: found.deployer().map(str::to_owned),
            file,
            line,
        }
    }
}

impl SourceField {
    /// The release and the line in parentheses, or nothing.
    fn whereabouts(&self) -> String {
        let release = self.helm_release.as_ref().map(|name| format!("Helm release {name}"));
        let line = self
            .file
            .as_ref()
            .zip(self.line)
            .map(|(file, line)| format!("{file}:{line}"));
        let deployer = self.deployer.as_ref().map(|name| format!("deployed by {name}"));
        let parts = Vec::from_iter(deployer.or(release).into_iter().chain(line));
        if parts.is_empty() {
            String::new()
        } else {
            format!(" ({})", parts.join("; "))
        }
    }

    /// The text that stands in for a path of the blueprint. It must fit a table, so a pod's fields are short.
    fn label(&self) -> Option<String> {
        let field = self.field.as_ref()?.trim_start_matches("spec.template.spec.");
        Some(format!("{} {}: {field}", self.kind, self.name))
    }
}

impl fmt::Display for SourceField {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let field = self
            .field
            .as_ref()
            .map(|field| format!(", `{field}`"))
            .unwrap_or_default();
        write!(f, "{} {}{field}{}", self.kind, self.name, self.whereabouts())
    }
}

/// The name of a service or store without its section.
pub(crate) fn bare_name(item: &str) -> &str {
    ITEM_PREFIXES
        .into_iter()
        .find_map(|prefix| item.strip_prefix(prefix))
        .unwrap_or(item)
}

/// The origins of an imported blueprint, and the document that has its overlays.
#[derive(Clone, Copy)]
pub(crate) struct ObjectNames<'a> {
    pub origins: &'a LocatedOrigins,
    pub document: &'a Document,
    /// What the advice spreads pods over.
    domain: PodDomain,
}

impl<'a> ObjectNames<'a> {
    pub(crate) fn new(origins: &'a LocatedOrigins, document: &'a Document, blueprint: &Blueprint) -> Self {
        // At a single site, a rule that requires different zones would leave all pods but one Pending.
        let domain = if blueprint.is_single_site(blueprint.primary()) {
            PodDomain::Node
        } else {
            PodDomain::Zone
        };
        Self {
            origins,
            document,
            domain,
        }
    }

    /// Only further zones help against the loss of a zone, even at a single site.
    pub(super) fn for_scenario(self, scenario: &str) -> Self {
        if scenario == ZONE_LOSS.id {
            return Self {
                domain: PodDomain::Zone,
                ..self
            };
        }
        self
    }

    /// The overlay that writes exactly this field. The imported text is the first source.
    fn find_overlay(self, at: &Path) -> Option<SourceField> {
        let span = self
            .document
            .root
            .locate(at)
            .whole
            .then(|| self.document.span(&Place::Key(at.clone())))?;
        let source = self
            .document
            .sources
            .get(span.file as usize)
            .filter(|_| span.file > 0)?;
        Some(SourceField {
            kind: "Overlay".to_owned(),
            name: source.name.clone(),
            namespace: None,
            field: Some(at.to_string()),
            helm_release: None,
            deployer: None,
            file: Some(source.name.clone()),
            line: Some(source.position(span.start).line),
        })
    }

    /// The place in which the user can change a field, or else the object that it belongs to.
    pub(super) fn locate(self, at: &Path) -> Option<SourceField> {
        let mut prefixes = std::iter::successors(Some(at.clone()), Path::parent).filter(|it| it.steps().len() > 1);
        prefixes.find_map(|at| {
            self.find_overlay(&at)
                .or_else(|| self.origins.0.get(&at).map(SourceField::from))
        })
    }

    fn exact_origin(&self, at: &Path) -> Option<&LocatedOrigin> {
        self.origins.0.get(at).filter(|_| self.find_overlay(at).is_none())
    }

    /// The advice for a prefix of the field may be about something else, so only its own counts.
    pub(super) fn advice(self, at: &Path) -> Option<String> {
        self.exact_origin(at)?.origin.word_advice(self.domain)
    }

    /// The advice for the field that `change` sets, completed with the value.
    pub(super) fn advice_with_value(self, change: &Change) -> Option<String> {
        let origin = &self.exact_origin(&change.field.parse().ok()?)?.origin;
        let advice = origin.word_advice(self.domain).filter(|_| origin.takes_value)?;
        Some(format!("{advice}: `{}` {}", change.value, change.describe_effect()))
    }

    /// The change that meets a need, in the vendor's words if the import has them.
    pub(super) fn describe_fix(self, need: &Requirement) -> Option<String> {
        self.advice(&need.at).or_else(|| {
            let fix = self.reword(need.fix.as_ref()?);
            let names_field = fix
                .split('`')
                .skip(1)
                .step_by(2)
                .any(|it| SECTIONS.iter().any(|s| it.starts_with(s)));
            Some(if names_field {
                format!("{fix} (in an overlay)")
            } else {
                fix
            })
        })
    }

    /// The field of a workload that a path below `services` copies.
    fn workload_field(self, code: &str) -> Option<String> {
        let at = code.parse().ok().filter(|_| code.starts_with(ITEM_PREFIXES[0]))?;
        Some(self.origins.find(&at)?.origin.field.clone()).filter(|field| !field.is_empty())
    }

    /// A sentence with the bare names of items, and with the fields of workloads as Kubernetes calls them.
    pub(super) fn reword(self, text: &str) -> String {
        let bare_word = |word: &str| {
            let (open, rest) = word.split_at(usize::from(word.starts_with('(')));
            let name = bare_name(rest);
            // A sentence may end in "services.", and a file may be called `services.yaml`.
            let is_item = name.len() < rest.len() && {
                let item = rest.trim_end_matches(|c: char| !c.is_alphanumeric());
                item.parse::<Path>()
                    .is_ok_and(|at| at.steps().len() == 2 && self.document.root.locate(&at).whole)
            };
            format!("{open}{}", if is_item { name } else { rest })
        };
        let parts = text.split('`').enumerate().map(|(at, part)| match at % 2 {
            0 => Vec::from_iter(part.split(' ').map(bare_word)).join(" "),
            _ => self.workload_field(part).unwrap_or_else(|| part.to_owned()),
        });
        Vec::from_iter(parts).join("`")
    }

    /// Rewords the blocks that may name fields of the blueprint. Lines to paste stay as they are.
    pub(crate) fn reword_blocks(self, blocks: &mut [ReportBlock]) {
        let reword = |text: &mut String| *text = self.reword(text);
        for block in blocks {
            match block {
                ReportBlock::Heading(text) | ReportBlock::Text(text) | ReportBlock::Command(text, _) => reword(text),
                ReportBlock::List(items) => items.iter_mut().for_each(reword),
                ReportBlock::Table(rows) => rows.iter_mut().flatten().for_each(reword),
                ReportBlock::Points(_) | ReportBlock::Fixes(_) | ReportBlock::Verdicts(_) | ReportBlock::Yaml(_) => {}
            }
        }
    }

    fn relabel(self, field: &mut String) {
        let label = field
            .parse()
            .ok()
            .and_then(|at| SourceField::from(self.exact_origin(&at)?).label());
        if let Some(label) = label {
            *field = label;
        }
    }

    fn translate_step(self, step: &mut Term) {
        if step.id == NOTICE.name {
            "the failure is detected".clone_into(&mut step.what);
        }
        step.inputs
            .iter_mut()
            .map(|input| &mut input.field)
            .chain(&mut step.missing)
            .for_each(|it| self.relabel(it));
        for need in &mut step.needs {
            self.relabel(&mut need.field);
            if need.is_unmet() {
                let place = self.locate(&need.at).map(|it| {
                    if it.label().as_ref() == Some(&need.field) {
                        it.whereabouts()
                    } else {
                        format!("; see {it}")
                    }
                });
                need.fix = self.describe_fix(need).map(|fix| fix + &place.unwrap_or_default());
            }
        }
    }

    fn translate_figure(self, figure: &mut Figure) {
        figure
            .derivation
            .steps
            .iter_mut()
            .for_each(|step| self.translate_step(step));
        figure
            .ranges
            .iter_mut()
            .for_each(|range| self.relabel(&mut range.field));
        figure
            .condition
            .iter_mut()
            .for_each(|condition| self.relabel(&mut condition.field));
        if let Some(found) = &mut figure.remediations {
            found
                .smallest
                .iter_mut()
                .chain(&mut found.gains_most)
                .for_each(|change| self.relabel(&mut change.field));
        }
    }

    fn translate_row(self, row: &mut Row) {
        for figure in [&mut row.outage].into_iter().chain(&mut row.loss) {
            self.translate_figure(figure);
        }
    }

    /// Replaces the fields and fixes of all steps with those of the objects. Times and verdicts stay.
    pub(crate) fn translate(self, assessment: &mut Assessment) {
        for scenario in &mut assessment.scenarios {
            let names = self.for_scenario(scenario.id);
            for row in scenario.rows.iter_mut().chain(&mut scenario.second) {
                names.translate_row(row);
            }
        }
        // `--lose` may take a zone.
        for row in assessment.state.iter_mut().flat_map(|answer| &mut answer.rows) {
            self.for_scenario(ZONE_LOSS.id).translate_row(row);
        }
    }
}
