//! Waivers: findings that are accepted for a time, in the blueprint's `policy.waive` or as a comment on the line of a
//! field, for that field and all below it.

use std::collections::{BTreeMap, BTreeSet};

use super::{find, rego_ids};
use crate::blueprint::raw;
use crate::diagnostics::{Diagnostic, Place, Waived, limit, nearest, registry};
use crate::document::{Document, Node, NodeKind, Path, Source, Span};
pub(crate) use crate::knowledge::date::is_date;
use crate::path;

/// The prefix of a waiver comment.
const MARK: &str = "hagen: waive";

#[derive(Debug, Clone)]
enum WaiverScope {
    /// A part of the blueprint, with everything below it.
    Below(Path),
    /// A commented line with its indented block. `path` covers findings in the same part of the blueprint but in
    /// another file.
    Lines {
        file: u32,
        from: usize,
        to: usize,
        path: Option<Path>,
    },
}

/// A waiver, wherever it is written.
#[derive(Debug, Clone)]
pub(crate) struct Waiver {
    rule: String,
    scope: WaiverScope,
    waived: Waived,
    place: Place,
}

/// All waivers of a document: those of `policy.waive`, then those in comments; and what is wrong with the comments.
pub(crate) fn all(policy: &raw::Policy, document: &Document) -> (Vec<Waiver>, Vec<Diagnostic>) {
    let mut waivers = Vec::new();
    let mut problems = Vec::new();
    for (index, written) in policy.waive.iter().enumerate() {
        let Ok(at) = written.path() else { continue };
        waivers.push(Waiver {
            rule: written.rule.clone(),
            waived: Waived {
                key: format!("{} {} {at}", written.rule, written.until),
                reason: written.reason.clone(),
                owner: written.owner.clone(),
                until: written.until.clone(),
            },
            scope: WaiverScope::Below(at),
            place: Place::Value(path!["policy", "waive"].index(index).key("rule")),
        });
    }
    for (file, source) in document.sources.iter().enumerate() {
        collect_comment_waivers(document, file as u32, source, &mut waivers, &mut problems);
    }
    count_copies(&mut waivers);
    (waivers, problems)
}

/// Adds to each key how many waivers share it. Otherwise the copy of a comment would pass for the original.
fn count_copies(waivers: &mut [Waiver]) {
    let mut counts: BTreeMap<String, usize> = BTreeMap::new();
    for waiver in &*waivers {
        *counts.entry(waiver.waived.key.clone()).or_default() += 1;
    }
    for Waiver { waived, .. } in waivers {
        waived.key = format!("{} {}", waived.key, counts[&waived.key]);
    }
}

/// The waivers in the comments of a file.
fn collect_comment_waivers(
    document: &Document,
    file: u32,
    source: &Source,
    waivers: &mut Vec<Waiver>,
    problems: &mut Vec<Diagnostic>,
) {
    if !source.text.contains(MARK) {
        return;
    }
    let known = waivers.len();
    let mut texts = Vec::new();
    collect_scalar_spans(&document.root, file, &mut texts);
    texts.sort_unstable();
    let mut start = 0;
    let lines: Vec<&str> = source.text.split('\n').collect();
    for (at, line) in lines.iter().enumerate() {
        if limit::is_exceeded(problems) {
            limit::truncate(problems);
            break;
        }
        let here = start;
        start += line.len() + 1;
        let Some(mark) = line.find(MARK) else { continue };
        let Some(hash_offset) = line[..mark].rfind('#') else {
            continue;
        };
        // A `#` inside a scalar does not start a comment.
        let offset = (here + hash_offset) as u32;
        let next = texts.partition_point(|span| span.start <= offset);
        if next > 0 && offset < texts[next - 1].end {
            continue;
        }
        let span = Span {
            file,
            start: offset,
            end: (here + line.trim_end().len()) as u32,
        };
        let alone = line[..hash_offset].trim().is_empty();
        // A comment on its own line applies to the next line with content.
        let target = if alone {
            let rest = lines.iter().enumerate().skip(at + 1);
            rest.into_iter()
                .find(|(_, l)| !l.trim().is_empty() && !l.trim_start().starts_with('#'))
                .map(|(at, _)| at)
        } else {
            Some(at)
        };
        let read = parse_waiver(&line[mark + MARK.len()..]);
        match (read, target) {
            (Ok((rule, _)), Some(_)) if !is_known(&rule) => problems.push(unknown_rule_error(span, &rule)),
            (Ok((rule, mut waived)), Some(target)) => {
                let field = lines[target].split([':', '=', '#']).next().unwrap_or_default();
                waived.key = format!("{rule} {} {} {field}", waived.until, source.name);
                let scope = WaiverScope::Lines {
                    file,
                    from: target + 1,
                    to: block_end(&lines, target) + 1,
                    path: None,
                };
                waivers.push(Waiver {
                    rule,
                    scope,
                    waived,
                    place: Place::Span(span),
                });
            }
            (Ok((rule, _)), None) => problems.push(invalid_waiver_error(span, &rule, "no line follows it")),
            (Err(why), _) => {
                let rule = line[mark + MARK.len()..].split_whitespace().next().unwrap_or_default();
                problems.push(invalid_waiver_error(span, rule, &why));
            }
        }
    }
    let mut paths: BTreeMap<usize, Option<Path>> = BTreeMap::new();
    for waiver in &waivers[known..] {
        if let WaiverScope::Lines { from, .. } = waiver.scope {
            paths.insert(from, None);
        }
    }
    paths_of_lines(
        &document.root,
        &Path::root(),
        &|span| (span.file == file).then(|| source.position(span.start).line),
        &mut paths,
    );
    for waiver in &mut waivers[known..] {
        if let WaiverScope::Lines { from, path, .. } = &mut waiver.scope {
            *path = paths.get(from).cloned().flatten();
        }
    }
}

/// Whether an id belongs to a rule or a validation check.
fn is_known(id: &str) -> bool {
    find(id).is_some_and(|rule| rule.id.eq_ignore_ascii_case(id))
        || rego_ids::is_rego(id)
        || registry::find(id).is_some()
}

fn unknown_rule_error(span: Span, rule: &str) -> Diagnostic {
    let ids = super::all()
        .map(|rule| rule.id)
        .chain(registry::checks().map(|check| check.id));
    let fix = match nearest(rule, ids) {
        Some(near) => format!("did you mean `{near}`? `hagen rules` lists them all"),
        None => "`hagen rules` lists them all".to_owned(),
    };
    Diagnostic::error(
        "BP171",
        Place::Span(span),
        format!("there is no rule `{}`", rule.escape_debug()),
    )
    .fix(fix)
}

fn invalid_waiver_error(span: Span, rule: &str, why: &str) -> Diagnostic {
    let rule = if is_known(rule) { rule } else { "K8024" };
    Diagnostic::error("BP172", Place::Span(span), format!("this waiver has no effect: {why}"))
        .because("a waiver needs a reason, an owner and an end date, so that it is not forgotten")
        .fix(format!(
            "add `# hagen: waive {rule} reason=\"…\" owner=TEAM until=2027-06-30` on the line, or on a separate \
             line above it"
        ))
}

fn collect_scalar_spans(node: &Node, file: u32, spans: &mut Vec<Span>) {
    match &node.kind {
        NodeKind::Scalar(_) if node.span.file == file => spans.push(node.span),
        NodeKind::Scalar(_) => {}
        NodeKind::List(items) => items.iter().for_each(|item| collect_scalar_spans(item, file, spans)),
        NodeKind::Map(entries) => {
            for entry in entries {
                if entry.key_span.file == file {
                    spans.push(entry.key_span);
                }
                collect_scalar_spans(&entry.value, file, spans);
            }
        }
    }
}

/// Lists the scalars that contain the waiver prefix and so are not comments. Skips multi-line ones, which may be
/// embedded files with real comments.
pub(crate) fn texts<'a>(trees: impl Iterator<Item = &'a Node>, sources: &[Source]) -> Node {
    fn collect_marked(node: &Node, sources: &[Source], found: &mut Vec<Node>) {
        match &node.kind {
            NodeKind::Scalar(scalar) if scalar.text.contains(MARK) => {
                let written = sources
                    .get(node.span.file as usize)
                    .and_then(|source| source.text.get(node.span.start as usize..node.span.end as usize));
                if written.is_some_and(|written| !written.contains('\n')) {
                    found.push(node.clone());
                }
            }
            NodeKind::Scalar(_) => {}
            NodeKind::List(items) => items.iter().for_each(|item| collect_marked(item, sources, found)),
            NodeKind::Map(entries) => entries
                .iter()
                .for_each(|entry| collect_marked(&entry.value, sources, found)),
        }
    }
    let mut found = Vec::new();
    // A file may hold thousands of trees.
    let marked: Vec<bool> = sources.iter().map(|source| source.text.contains(MARK)).collect();
    trees
        .filter(|tree| marked.get(tree.span.file as usize) == Some(&true))
        .for_each(|tree| collect_marked(tree, sources, &mut found));
    Node {
        span: Span::default(),
        kind: NodeKind::List(found),
    }
}

/// The last line of the indented block that starts at `first`.
fn block_end(lines: &[&str], first: usize) -> usize {
    let indent = |line: &str| line.len() - line.trim_start().len();
    let own = indent(lines[first]);
    let mut end = first;
    for (at, line) in lines.iter().enumerate().skip(first + 1) {
        if line.trim().is_empty() {
            continue;
        }
        if indent(line) <= own {
            break;
        }
        end = at;
    }
    end
}

/// The outermost part of the tree that begins on each of some lines.
fn paths_of_lines(
    node: &Node,
    path: &Path,
    line: &dyn Fn(Span) -> Option<usize>,
    found: &mut BTreeMap<usize, Option<Path>>,
) {
    let note = |span: Span, path: &Path, found: &mut BTreeMap<usize, Option<Path>>| {
        if let Some(first) = line(span).and_then(|line| found.get_mut(&line)) {
            first.get_or_insert_with(|| path.clone());
        }
    };
    match &node.kind {
        NodeKind::Scalar(_) => {}
        NodeKind::List(items) => {
            for (index, item) in items.iter().enumerate() {
                let path = path.index(index);
                note(item.span, &path, found);
                paths_of_lines(item, &path, line, found);
            }
        }
        NodeKind::Map(entries) => {
            for entry in entries {
                let path = path.key(&entry.key);
                note(entry.key_span, &path, found);
                paths_of_lines(&entry.value, &path, line, found);
            }
        }
    }
}

/// `ID reason="…" owner=… until=…`, in any order behind the id.
fn parse_waiver(text: &str) -> Result<(String, Waived), String> {
    let text = text.trim();
    let (rule, mut rest) = text.split_once(char::is_whitespace).unwrap_or((text, ""));
    if rule.is_empty() || rule.contains('=') {
        return Err("it names no rule".to_owned());
    }
    let mut reason = None;
    let mut owner = None;
    let mut until = None;
    // The previous key, if its value was unquoted.
    let mut bare: Option<&str> = None;
    loop {
        rest = rest.trim_start();
        if rest.is_empty() {
            break;
        }
        let word = rest.split_whitespace().next().unwrap_or(rest);
        let Some((key, value)) = rest.split_once('=').filter(|_| word.contains('=')) else {
            return Err(match bare {
                Some(key) => format!("`{key}` is more than one word; put it in quotes: `{key}=\"…\"`"),
                None => format!("`{}` is not `name=value`", word.escape_debug()),
            });
        };
        let quoted = value.strip_prefix('"');
        let (value, after) = match quoted {
            Some(quoted) => quoted.split_once('"').ok_or("a quote is not closed")?,
            None => value.split_once(char::is_whitespace).unwrap_or((value, "")),
        };
        let slot = match key {
            "reason" => &mut reason,
            "owner" => &mut owner,
            "until" => &mut until,
            other => return Err(format!("`{}` is not a waiver field", other.escape_debug())),
        };
        if value.trim().is_empty() {
            return Err(format!("`{key}` is empty"));
        }
        if slot.replace(value.to_owned()).is_some() {
            return Err(format!("`{key}` appears twice"));
        }
        bare = quoted.is_none().then_some(key);
        rest = after;
    }
    let part = |value: Option<String>, name: &str| value.ok_or_else(|| format!("`{name}` is missing"));
    let waived = Waived {
        reason: part(reason, "reason")?,
        owner: part(owner, "owner")?,
        until: part(until, "until")?,
        key: String::new(),
    };
    if !is_date(&waived.until) {
        return Err(format!(
            "`{}` is not a date such as 2027-06-30",
            waived.until.escape_debug()
        ));
    }
    Ok((rule.to_owned(), waived))
}

impl Waiver {
    /// The id of the rule that it is for.
    pub(crate) fn rule(&self) -> &str {
        &self.rule
    }

    pub(crate) fn key(&self) -> &str {
        &self.waived.key
    }
}

/// The findings of one rule, in the orders that waivers look them up by.
#[derive(Default)]
struct WaivableFindings {
    /// By their path in the blueprint.
    paths: Vec<(Path, usize)>,
    /// By file and line.
    lines: Vec<(u32, usize, usize)>,
    /// Those that have a place in a file alone.
    spans: Vec<(Span, usize)>,
}

impl WaivableFindings {
    /// All findings by their rule.
    fn by_rule(document: &Document, findings: &[Diagnostic]) -> BTreeMap<String, Self> {
        let mut all: BTreeMap<String, Self> = BTreeMap::new();
        for (number, finding) in findings.iter().enumerate() {
            let of_rule = all.entry(finding.id.to_ascii_uppercase()).or_default();
            let span = document.span(&finding.primary.place);
            if let Some(source) = document.sources.get(span.file as usize) {
                of_rule
                    .lines
                    .push((span.file, source.position(span.start).line, number));
            }
            match &finding.primary.place {
                Place::Value(at) | Place::Key(at) => of_rule.paths.push((at.clone(), number)),
                Place::Span(_) => of_rule.spans.push((span, number)),
            }
        }
        for of_rule in all.values_mut() {
            of_rule.paths.sort_unstable();
            of_rule.lines.sort_unstable();
            of_rule.spans.sort_unstable();
        }
        all
    }

    /// The indices of the findings that a waiver covers.
    fn in_scope(&self, scope: &WaiverScope, document: &Document) -> BTreeSet<usize> {
        match scope {
            WaiverScope::Below(path) => self.below_path(path, document).collect(),
            WaiverScope::Lines { file, from, to, path } => {
                let first = self.lines.partition_point(|(of, line, _)| (of, line) < (file, from));
                let inside = self.lines[first..]
                    .iter()
                    .take_while(|(of, line, _)| of == file && line <= to);
                let below = path.iter().flat_map(|path| self.below_path(path, document));
                inside.map(|(.., number)| *number).chain(below).collect()
            }
        }
    }

    /// The indices of the findings at or below a blueprint path.
    fn below_path(&self, path: &Path, document: &Document) -> impl Iterator<Item = usize> {
        let first = self.paths.partition_point(|(at, _)| at < path);
        let by_path = self.paths[first..]
            .iter()
            .take_while(|(at, _)| at.starts_with(path))
            .map(|(_, number)| *number);
        let part = if self.spans.is_empty() {
            None
        } else {
            Some(document.root.locate(path)).filter(|part| part.whole)
        };
        let by_span = part.into_iter().flat_map(|part| {
            let outer = part.node.span;
            let first = self
                .spans
                .partition_point(|(span, _)| (span.file, span.start) < (outer.file, outer.start));
            let begins = self.spans[first..]
                .iter()
                .take_while(move |(span, _)| span.file == outer.file && span.start <= outer.end);
            begins
                .filter(move |(span, _)| span.end <= outer.end)
                .map(|(_, number)| *number)
        });
        by_path.chain(by_span)
    }
}

/// Diagnostics about the waivers themselves.
#[derive(Debug, Default)]
pub(crate) struct WaiverReport {
    /// Expired waivers that still match a finding.
    pub ended: Vec<Diagnostic>,
    /// Waivers that match no finding.
    pub unused: Vec<Diagnostic>,
}

/// Marks the findings that are waived on `today`, and reports expired and unused waivers. A `fixed` finding makes the
/// blueprint unusable and cannot be waived.
pub(crate) fn apply(
    waivers: &mut [Waiver],
    document: &Document,
    today: &str,
    fixed: impl Fn(&Diagnostic) -> bool,
    findings: &mut [Diagnostic],
) -> WaiverReport {
    let mut report = WaiverReport::default();
    let known = WaivableFindings::by_rule(document, findings);
    for waiver in waivers {
        let Waived { owner, until, .. } = &waiver.waived;
        let ended = until.as_str() < today;
        let mut used = false;
        let of_rule = known.get(&waiver.rule.to_ascii_uppercase());
        for number in of_rule
            .map(|found| found.in_scope(&waiver.scope, document))
            .unwrap_or_default()
        {
            let Some(finding) = findings.get_mut(number).filter(|finding| !fixed(finding)) else {
                continue;
            };
            used = true;
            if !ended {
                finding.waived.get_or_insert_with(|| waiver.waived.clone());
            }
        }
        let warning = |id, title: String| Diagnostic::warning(id, waiver.place.clone(), title);
        if !used {
            report.unused.push(
                warning("BP174", format!("no finding matches this waiver of {}", waiver.rule))
                    .because("the finding was fixed or has moved; the waiver would hide the next one")
                    .fix("remove it"),
            );
        } else if ended {
            report.ended.push(
                warning("BP173", format!("this waiver of {} expired on {until}", waiver.rule))
                    .because(format!("{owner} accepted it until then; the finding counts again"))
                    .fix("fix the finding, or renew the waiver with a later date"),
            );
        }
    }
    report
}

#[cfg(test)]
mod tests {
    use super::{is_date, parse_waiver};

    #[test]
    fn malformed_waivers_are_explained() {
        let (rule, waived) =
            parse_waiver(r#" PG007 owner=data reason="a test, with = in it" until=2027-06-30"#).unwrap();
        assert_eq!(
            (rule.as_str(), waived.reason.as_str()),
            ("PG007", "a test, with = in it")
        );
        for (text, why) in [
            ("", "names no rule"),
            ("PG007", "`reason` is missing"),
            (r#"PG007 reason="x" owner=y"#, "`until` is missing"),
            (r#"PG007 reason="x" owner=y until=tomorrow"#, "not a date"),
            (r#"PG007 reason="x owner=y"#, "not closed"),
            (r#"PG007 reason="x" reason="y""#, "twice"),
            (r#"PG007 because="x""#, "`because`"),
            (
                "PG007 reason=is flat owner=x until=2027-06-30",
                "`reason` is more than one word; put it in quotes",
            ),
            (
                "PG007 owner=x until=2027-06-30 reason=it is flat",
                "put it in quotes: `reason=",
            ),
            (r#"PG007 reason="x" owner"#, "`owner` is not `name=value`"),
        ] {
            let error = parse_waiver(text).unwrap_err();
            assert!(error.contains(why), "{text}: {error}");
        }
    }

    #[test]
    fn dates_are_days_of_the_calendar() {
        assert!(is_date("2028-02-29") && !is_date("2027-02-29") && !is_date("2027-13-01") && !is_date("2027-1-1"));
    }
}
