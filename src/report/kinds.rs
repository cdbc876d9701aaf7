//! Groups findings for human readers: a rule that fires in a hundred places is one problem and one decision.

use std::collections::BTreeMap;

use super::place::{locate_label, one_line};
use super::{Places, Section};
use crate::diagnostics::{Diagnostic, Level, Place};
use crate::rules::policy;

/// The limit with `Places::Few`.
const MAX_LOCATIONS: usize = 3;

/// The limit on additional wordings per rule with `Places::Few`.
const MAX_WORDINGS: usize = 4;

/// A finding with where it belongs.
pub(crate) type SectionFinding<'a> = (&'a Section<'a>, &'a Diagnostic);

/// The findings of one rule at one level.
pub(crate) struct FindingGroup<'a> {
    /// The findings that say the same but for names and figures; those with the most places first.
    pub wordings: Vec<Vec<SectionFinding<'a>>>,
}

impl<'a> FindingGroup<'a> {
    /// The representative finding.
    pub(crate) fn first(&self) -> Option<SectionFinding<'a>> {
        self.wordings.first()?.first().copied()
    }

    pub(crate) fn count(&self) -> usize {
        self.wordings.iter().map(Vec::len).sum()
    }

    /// Gives errors with different wordings a group each, so that each gets its own excerpt. The user must fix every
    /// error, and would overlook an error about PostgreSQL in a note below an error about Redis.
    pub(crate) fn separate_errors(mut self) -> Vec<Self> {
        let is_error = self.first().is_some_and(|(_, finding)| finding.level == Level::Error);
        if !is_error {
            return vec![self];
        }

        // The wordings beyond the limit stay in the last group, so that a flood of errors still gives a short report.
        let separate = (self.wordings.len() - 1).min(MAX_WORDINGS);
        let mut groups: Vec<Self> = self
            .wordings
            .drain(..separate)
            .map(|findings| Self {
                wordings: vec![findings],
            })
            .collect();
        groups.push(self);
        groups
    }

    /// The wordings to show after the first, and the number of findings omitted.
    pub(crate) fn other_wordings(&self, places: Places) -> (&[Vec<SectionFinding<'a>>], usize) {
        let others = self.wordings.get(1..).unwrap_or_default();
        let shown = if places == Places::All {
            others.len()
        } else {
            others.len().min(MAX_WORDINGS)
        };
        (&others[..shown], others[shown..].iter().map(Vec::len).sum())
    }
}

/// Findings by normalized wording.
type Wordings<'a> = Vec<(String, Vec<SectionFinding<'a>>)>;

/// Groups the findings that count, sorted by level, then cost, then number of findings.
pub(crate) fn group_findings<'a>(sections: &'a [Section<'a>]) -> Vec<FindingGroup<'a>> {
    // Wordings are kept in order of first appearance, so that the output is stable.
    let mut kinds: BTreeMap<(Level, &str), Wordings<'a>> = BTreeMap::new();
    for section in sections {
        for finding in section.findings.iter().filter(|finding| finding.counts()) {
            let wording = normalize_wording(finding);
            let wordings = kinds.entry((finding.level, &*finding.id)).or_default();
            match wordings.iter_mut().find(|(known, _)| *known == wording) {
                Some((_, same)) => same.push((section, finding)),
                None => wordings.push((wording, vec![(section, finding)])),
            }
        }
    }
    let mut kinds: Vec<FindingGroup<'a>> = kinds
        .into_values()
        .map(|mut wordings| {
            wordings.sort_by_key(|(_, findings)| std::cmp::Reverse(findings.len()));
            FindingGroup {
                wordings: wordings.into_iter().map(|(_, findings)| findings).collect(),
            }
        })
        .collect();
    kinds.sort_by_cached_key(|kind| {
        let first = kind.first().map(|(_, finding)| (finding.level, policy::cost(finding)));
        (first, std::cmp::Reverse(kind.count()))
    });
    kinds
}

/// A finding's title and fix without the parts that vary by location: numbers, object names, and the values after a
/// field name in the fix. Field names are kept: `fsync` and `full_page_writes` are different problems.
fn normalize_wording(finding: &Diagnostic) -> String {
    let field = subject_field(finding);
    let is_name = |word: &str| !field.is_some_and(|field| word.contains(field));
    let names: Vec<&str> = backticked_words(&finding.title).filter(|word| is_name(word)).collect();
    let fix = finding.fix.as_deref().unwrap_or_default();
    let mut out = String::new();
    let objects = object_names(finding);
    for (at, part) in finding.title.split('`').enumerate() {
        match at % 2 {
            0 => part.split_inclusive(' ').for_each(|word| {
                // Policies of others put no backticks around names.
                let is_object = objects.contains(&word.trim_matches(|c: char| !c.is_alphanumeric()));
                push_masking_numbers(&mut out, if is_object { "`" } else { word });
            }),
            _ => push_masking_numbers(&mut out, if is_name(part) { "`" } else { part }),
        }
    }
    out.push('\n');
    // The user must make each edit that an error of a blueprint advises, so its values count too.
    let needs_own_edit = finding.level == Level::Error && !matches!(finding.primary.place, Place::Span(_));
    for (at, part) in fix.split('`').enumerate() {
        if at % 2 == 1 && needs_own_edit && part.contains(": ") {
            out.push_str(part);
            continue;
        }
        let first = part
            .find(|c: char| !c.is_alphanumeric() && !"_-.".contains(c))
            .map_or(part, |end| &part[..end]);
        let shown = if at % 2 == 0 {
            part
        } else if names.contains(&part) {
            "`"
        } else {
            first
        };
        push_masking_numbers(&mut out, shown);
    }
    out
}

/// The names of the object that a finding is about: `shop` and `api` of `Deployment/shop/api:spec.replicas` and of
/// `services.api`.
fn object_names(finding: &Diagnostic) -> Vec<&str> {
    let about = finding.about.as_deref().unwrap_or_default();
    match &finding.primary.place {
        Place::Span(_) => about.split(':').next().unwrap_or_default().split('/').skip(1).collect(),
        Place::Value(_) | Place::Key(_) => about.split('.').skip(1).take(1).collect(),
    }
}

fn backticked_words(text: &str) -> impl Iterator<Item = &str> {
    text.split('`').skip(1).step_by(2)
}

/// Appends text with each run of digits replaced by `0`.
fn push_masking_numbers(out: &mut String, text: &str) {
    let mut before = ' ';
    for c in text.chars() {
        let c = if c.is_ascii_digit() { '0' } else { c };
        if c != '0' || before != '0' {
            out.push(c);
        }
        before = c;
    }
}

/// The field that a finding is about: the last key of what it is about, unless that is a name that the user chose.
fn subject_field(finding: &Diagnostic) -> Option<&str> {
    if let Place::Value(path) | Place::Key(path) = &finding.primary.place
        && path.steps().len() <= 2
    {
        return None;
    }
    let about = finding.about.as_deref()?;
    about
        .rsplit(['.', ':', '>'])
        .next()
        .filter(|last| !last.is_empty() && !last.ends_with(']'))
}

/// For example `k8s/api.yaml:24`.
pub(crate) fn format_location((section, finding): SectionFinding<'_>) -> String {
    let place = locate_label(section, &finding.primary);
    let environment = section
        .environment
        .map(|name| format!(" in `{}`", one_line(name)))
        .unwrap_or_default();
    format!("{}:{}{environment}", one_line(place.file), place.line)
}

/// For example `34 places in 12 files`.
pub(crate) fn count_locations(findings: &[SectionFinding<'_>], more: bool) -> String {
    let mut files: Vec<&str> = findings
        .iter()
        .map(|(section, finding)| locate_label(section, &finding.primary).file)
        .collect();
    files.sort_unstable();
    files.dedup();
    let plural = |count: usize, word: &str| format!("{word}{}", if count == 1 { "" } else { "s" });
    let places = format!(
        "{}{} {}",
        findings.len(),
        if more { " more" } else { "" },
        plural(findings.len(), "place")
    );
    if findings.len() < 2 {
        places
    } else {
        format!("{places} in {} {}", files.len(), plural(files.len(), "file"))
    }
}

/// Beyond this column a line is minified JSON, so its number does not tell findings apart.
const FAR_COLUMN: usize = 500;

/// The first places in a line: of those in one file behind each other only the first has its name.
pub(crate) fn join_locations(findings: &[SectionFinding<'_>]) -> String {
    let mut out = String::new();
    let mut last = "";
    for found in findings {
        let (section, finding) = *found;
        let place = locate_label(section, &finding.primary);
        if !out.is_empty() {
            out.push_str(", ");
        }
        if place.file == last && section.environment.is_none() {
            out.push_str(&format!(":{}", place.line));
        } else {
            out.push_str(&format_location(*found));
        }
        if let Some(about) = finding.about.as_deref().filter(|_| place.column > FAR_COLUMN) {
            out.push_str(&format!(" ({})", one_line(about)));
        }
        last = place.file;
    }
    out
}

/// The places that are named, and how many are not.
pub(crate) fn truncate_locations<'a, 'b>(
    findings: &'b [SectionFinding<'a>],
    places: Places,
) -> (&'b [SectionFinding<'a>], usize) {
    // To leave one out saves nothing.
    let few = if places == Places::All || findings.len() <= MAX_LOCATIONS + 1 {
        findings.len()
    } else {
        MAX_LOCATIONS
    };
    (&findings[..few], findings.len() - few)
}

#[cfg(test)]
mod tests {
    use super::normalize_wording;
    use crate::diagnostics::{Diagnostic, Place};
    use crate::document::Span;

    fn wording_for(title: &str, fix: &str, about: &str) -> String {
        let mut finding = Diagnostic::warning("PG001", Place::Span(Span::default()), title).fix(fix);
        finding.about = Some(about.to_owned());
        normalize_wording(&finding)
    }

    #[test]
    fn grouping_ignores_names_and_numbers() {
        let probe = |name: &str, seconds: u32, fix: &str| {
            wording_for(
                &format!("the probe of `{name}` waits {seconds} s"),
                fix,
                &format!("Pod/{name}:spec.livenessProbe"),
            )
        };
        assert_eq!(
            probe("a", 1, "write `timeoutSeconds: 2`"),
            probe("b", 10, "write `timeoutSeconds: 20`")
        );
        assert_ne!(
            probe("a", 1, "write `timeoutSeconds: 2`"),
            probe("a", 1, "ask every 5 s")
        );
        let off = |field: &str| wording_for(&format!("`{field}` is off"), &format!("write `{field} = on`"), field);
        assert_ne!(off("fsync"), off("full_page_writes"));
        let root = |name: &str| {
            wording_for(
                &format!("{name} runs as root"),
                "",
                &format!("Pod/shop/{name}:metadata.name"),
            )
        };
        assert_eq!(root("api"), root("web"));
        assert_eq!(
            wording_for("`a` is alone", "give `a` a peer", "Pod/a:metadata.name"),
            wording_for("`b` is alone", "give `b` a peer", "Pod/b:metadata.name")
        );
    }
}
