//! Substitutes the variables of Flux's `postBuild`. They never come from the environment of the process.

use std::collections::{BTreeMap, BTreeSet};

use super::deployer::FoundDeployer;
use super::nodes::{scalars, span_at};
use super::output::TracedObjects;
use super::printed::parse_objects;
use super::program::MAX_OUTPUT_MIB;
use super::record::{BuildGap, BuildRecord, UndefinedVariable};
use super::references::{DeployedName, ReferencedObjects, read_data};
use super::repository::{BuildResult, failed};
use super::secrets::MIN_SECRET_BYTES;
use crate::diagnostics::gap::GapReason;
use crate::document::expansion::{spend, spend_on_tree};
use crate::document::{Node, NodeKind, Source, Span};
use crate::knowledge::placeholders::placeholder;
use crate::kubernetes::deployers::is_exempt_from_substitution;
use crate::kubernetes::tree::ObjectTree;
use crate::scan::map_spans;

/// The most levels of variables inside defaults.
const MAX_NESTING: usize = 8;
/// The most undefined variables that are recorded for one object. The report searches the object for each of them.
const MAX_UNDEFINED: usize = 20;
/// The annotation that says whether Flux overwrites an object in the cluster.
const APPLY_POLICY: &str = "kustomize.toolkit.fluxcd.io/ssa";

/// The reason why the text that replaced a variable is not certain.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum VariableDoubt {
    /// An unread source may override the default.
    Default,
    Unread,
    Undefined,
    Secret,
    /// The expression changes the value, as in `${NAME/a/b}`.
    Function,
}

struct OutputTooLarge;

#[derive(Default)]
struct VariableExpander {
    /// `None` for a value that is encrypted, or that must stay out of reports.
    values: BTreeMap<String, Option<String>>,
    /// The places of the values. They are known only with [`UnknownVariables::AsWritten`], and then stand for
    /// the fields that use them.
    places: BTreeMap<String, Span>,
    /// The last source that is not in the files.
    unread: Option<DeployedName>,
    /// Whether a source that is in the files may have further keys in the cluster.
    has_partial_source: bool,
    /// The doubts about the current object, each with the name of its variable.
    doubts: BTreeSet<(String, VariableDoubt)>,
    written_bytes: usize,
    unknown: UnknownVariables,
}

/// Where the variables of a build come from.
pub(super) struct VariableSources<'a> {
    pub deployer: &'a FoundDeployer,
    pub referenced: &'a ReferencedObjects,
    pub unknown: UnknownVariables,
}

/// What becomes of a variable without a value or a default.
#[derive(Clone, Copy, Default, PartialEq, Eq)]
pub(super) enum UnknownVariables {
    /// It is empty unless a source is not in the files, as before kustomize-controller 1.9. K8134 reports it.
    #[default]
    Empty,
    /// A deployer above the entry may add further sources, so it becomes a placeholder.
    Placeholder,
    /// No Secret is read either.
    AsWritten,
}

/// Substitutes in each object that Flux does not exempt.
pub(super) fn substitute(
    traced: &mut TracedObjects,
    variables: &VariableSources<'_>,
    sources: &[Source],
    record: &mut BuildRecord,
) -> BuildResult<()> {
    let spec = variables.deployer.spec();
    let mut expander = VariableExpander::new(variables, &traced.objects, record);
    let has_variables = !expander.values.is_empty()
        || expander.unread.is_some()
        || spec.text("postBuild.substituteStrategy") == "Always";
    if !has_variables {
        return Ok(());
    }

    let printed = traced.printed.as_ref();
    let source_span = |span: Span| printed.map_or(span, |printed| printed.source_span(sources, span));
    // A part that was not applied may replace a value, or exempt an object from the substitution.
    let mut unapplied = record.notes.unapplied.iter();
    let is_exact = unapplied.all(|part| part.reason.changes_only_names());
    let knows_all_names = expander.unread.is_none() && !expander.has_partial_source;
    for object in &mut traced.objects {
        let text = printed.map(|printed| printed.document_text(object));
        let is_affected = text.map_or_else(|| has_variable(object), |text| text.contains('$'));
        if !is_affected || is_exempt_from_substitution(object) {
            continue;
        }

        // Kustomize encodes the values of a generated Secret, so Flux sees no variable in them.
        if is_exact && knows_all_names && object.text("kind") != "Secret" {
            for (name, value) in expander.list_undefined(object).into_iter().take(MAX_UNDEFINED) {
                record.undefined_variables.push(UndefinedVariable {
                    value: source_span(value),
                    name: name.to_owned(),
                    object: source_span(span_at(object, "metadata.name")),
                    deployer: variables.deployer.anchor(),
                });
            }
        }

        let expanded = expander.expand_object(object, text);
        if !expander.doubts.is_empty() {
            let uses = find_uses(object);
            for (name, doubt) in std::mem::take(&mut expander.doubts) {
                let used_at = uses.get(name.as_str()).map_or(object.span, |value| value.span);
                expander.record_doubt(&name, doubt, source_span(used_at), record);
            }
        }
        *object = match expanded {
            Ok(Some(expanded)) => expanded,
            Ok(None) => {
                let title = "this object is not valid YAML after Flux has substituted its variables";
                let fix = "correct the values, or write `$${NAME}` for a text that is no variable of Flux";
                return Err(failed(source_span(object.span), title, fix));
            }
            Err(OutputTooLarge) => {
                let title = format!("the objects grow to more than {MAX_OUTPUT_MIB} MiB during substitution");
                let fix = "shorten the values, or split the build";
                return Err(failed(span_at(spec, "postBuild"), title, fix));
            }
        };
    }
    Ok(())
}

fn has_variable(node: &Node) -> bool {
    match &node.kind {
        NodeKind::Scalar(scalar) => scalar.text.contains("${"),
        NodeKind::List(items) => items.iter().any(has_variable),
        NodeKind::Map(entries) => entries.iter().any(|entry| has_variable(&entry.value)),
    }
}

/// The first value of an object that uses each variable.
fn find_uses(object: &Node) -> BTreeMap<&str, &Node> {
    let mut uses = BTreeMap::new();
    for value in scalars(object) {
        for expression in value.text("").split("${").skip(1) {
            uses.entry(split_name(expression).0).or_insert(value);
        }
    }
    uses
}

/// The names of the variables on which Flux fails unless they are defined, each with its offset in the text.
///
/// Flux evaluates a default even if it does not need it, so `${A:=${B}}` requires `B`.
pub(crate) fn list_required_variables(text: &str) -> Vec<(usize, &str)> {
    let mut required = Vec::new();
    let mut rest = text;
    while let Some((_, after)) = rest.split_once('$') {
        // `$$` is an escaped dollar sign.
        rest = after.strip_prefix('$').unwrap_or(after);
        let Some(expression) = after.strip_prefix('{') else {
            continue;
        };
        let (name, operation) = split_name(expression);
        let operator = operation.strip_prefix(':').unwrap_or(operation);
        let allows_undefined = operator.starts_with(['-', '=', '+', '?']);
        if !name.is_empty() && !allows_undefined {
            required.push((text.len() - expression.len(), name));
        }
    }
    required
}

/// Whether something else fills a ConfigMap or Secret: it is an empty stub, or Flux keeps the keys of other writers.
fn may_get_further_keys(source: &Node) -> bool {
    let apply_policy = source.at("metadata.annotations").child(APPLY_POLICY).text("");
    read_data(source).is_empty() || !matches!(apply_policy, "" | "Override" | "override")
}

/// Gives each field the span of the field in the same position, which holds the variable.
fn copy_spans(original: &Node, changed: &mut Node) {
    changed.span = original.span;
    match (&original.kind, &mut changed.kind) {
        (NodeKind::List(old), NodeKind::List(new)) if old.len() == new.len() => {
            old.iter().zip(new).for_each(|(old, new)| copy_spans(old, new));
        }
        (NodeKind::Map(old), NodeKind::Map(new)) if old.len() == new.len() => {
            for (old, new) in old.iter().zip(new) {
                new.key_span = old.key_span;
                copy_spans(&old.value, &mut new.value);
            }
        }
        _ => map_spans(changed, &|span| *span = original.span),
    }
}

impl VariableExpander {
    /// A source may be among the deployer's `own` objects: it is applied by hand once, and by the deployer afterwards.
    fn new(variables: &VariableSources<'_>, own: &[Node], record: &mut BuildRecord) -> Self {
        let VariableSources {
            deployer,
            referenced,
            unknown,
        } = *variables;
        let mut expander = Self {
            unknown,
            ..Self::default()
        };
        let post_build = deployer.spec().child("postBuild");
        for reference in post_build.child("substituteFrom").items() {
            let name = DeployedName::from_reference(reference, &deployer.object);
            let is_deployed = referenced.get_deployed(&name).is_some();
            let in_build = own
                .iter()
                .find(|object| !is_deployed && DeployedName::of(*object) == name);
            let elsewhere = referenced.get(&name).filter(|_| in_build.is_none());
            record
                .used
                .extend(elsewhere.into_iter().flat_map(scalars).map(|value| value.span.file));
            let is_readable = unknown != UnknownVariables::AsWritten || name.kind != "Secret";
            if let Some(source) = elsewhere.or(in_build).filter(|_| is_readable) {
                expander.add_source(source);
                continue;
            }
            if !expander.values.is_empty() {
                let text = format!(
                    "{} {} is not in the files, and overrides no variable",
                    name.kind, name.name
                );
                record.assume(span_at(reference, "name"), text);
            }
            expander.unread = Some(name);
        }
        for (name, value) in post_build.child("substitute").entries() {
            expander.add_value(name, Some(value));
        }
        expander
    }

    fn add_source(&mut self, source: &Node) {
        self.has_partial_source |= may_get_further_keys(source);
        let is_secret = source.text("kind") == "Secret";
        for (name, value) in read_data(source) {
            // A value that reports would mask never enters an object, so no name or hash can be derived from it.
            let shown = value.filter(|value| !is_secret || value.text("").len() < MIN_SECRET_BYTES);
            self.add_value(name, shown.as_ref());
        }
    }

    fn add_value(&mut self, name: &str, value: Option<&Node>) {
        let text = value.map(|value| value.text("").replace('\n', ""));
        self.values.insert(name.to_owned(), text);
        if let Some(value) = value.filter(|_| self.unknown == UnknownVariables::AsWritten) {
            self.places.insert(name.to_owned(), value.span);
        }
    }

    /// The required variables of an object that no source defines, each with the value that uses it.
    fn list_undefined<'a>(&self, object: &'a Node) -> BTreeSet<(&'a str, Span)> {
        let mut undefined = BTreeSet::new();
        for value in scalars(object) {
            for (_, name) in list_required_variables(value.text("")) {
                if !self.values.contains_key(name) {
                    undefined.insert((name, value.span));
                }
            }
        }
        undefined
    }

    /// Like Flux, substitutes in the `text` that Kustomize printed and parses it again, so that a variable may become a
    /// number or a list. Without a text, it substitutes in each value. `None` if the result is not valid YAML.
    fn expand_object(&mut self, object: &Node, text: Option<&str>) -> Result<Option<Node>, OutputTooLarge> {
        let Some(text) = text else {
            let mut expanded = object.clone();
            self.expand_tree(&mut expanded)?;
            return Ok(Some(expanded));
        };
        let mut expanded = String::new();
        self.expand(text, 0, &mut expanded)?;
        let parsed = parse_objects(&Source::new("substituted", expanded), 0).unwrap_or_default();
        let Ok([mut substituted]) = <[Node; 1]>::try_from(parsed) else {
            return Ok(None);
        };
        spend_on_tree(&substituted);
        copy_spans(object, &mut substituted);
        Ok(Some(substituted))
    }

    fn expand_tree(&mut self, node: &mut Node) -> Result<(), OutputTooLarge> {
        let scalar = match &mut node.kind {
            NodeKind::List(items) => return items.iter_mut().try_for_each(|item| self.expand_tree(item)),
            NodeKind::Map(entries) => {
                return entries
                    .iter_mut()
                    .try_for_each(|entry| self.expand_tree(&mut entry.value));
            }
            NodeKind::Scalar(scalar) => scalar,
        };
        let Some((before, expression)) = scalar.text.split_once("${") else {
            return Ok(());
        };
        let place = self.places.get(split_name(expression).0);
        if let Some(place) = place.filter(|_| !scalar.text.contains('\n')) {
            node.span = *place;
        }
        // Kustomize drops the quotes around a variable, so its value may become a number.
        scalar.plain |= before.is_empty();

        let mut expanded = String::new();
        self.expand(&scalar.text, 0, &mut expanded)?;
        scalar.text = expanded.into();
        Ok(())
    }

    fn expand(&mut self, mut text: &str, depth: usize, out: &mut String) -> Result<(), OutputTooLarge> {
        while let Some((before, rest)) = text.split_once('$') {
            self.write(before, out)?;
            let Some(body) = rest.strip_prefix('{') else {
                // `$$` is an escaped dollar sign, and `$NAME` is no variable.
                self.write("$", out)?;
                text = rest.strip_prefix('$').unwrap_or(rest);
                continue;
            };
            let Some(end) = find_closing_brace(body) else {
                return self.write(&text[before.len()..], out);
            };
            self.expand_variable(&body[..end], depth, out)?;
            text = &body[end + 1..];
        }
        self.write(text, out)
    }

    fn expand_variable(&mut self, expression: &str, depth: usize, out: &mut String) -> Result<(), OutputTooLarge> {
        let (name, operation) = split_name(expression);
        let default = [":=", ":-", "="]
            .iter()
            .find_map(|operator| operation.strip_prefix(operator));
        let is_supported = depth < MAX_NESTING && (operation.is_empty() || default.is_some());
        let is_known = is_supported && (default.is_some() || self.values.contains_key(name));
        if self.unknown == UnknownVariables::AsWritten && !is_known {
            return self.write(&format!("${{{expression}}}"), out);
        }
        let doubt = match self.values.get(name).cloned() {
            Some(None) => VariableDoubt::Secret,
            None if self.unread.is_some() && default.is_none() => VariableDoubt::Unread,
            None if self.unknown == UnknownVariables::Placeholder && default.is_none() => VariableDoubt::Undefined,
            _ if !is_supported => VariableDoubt::Function,
            Some(Some(value)) if !value.is_empty() => return self.write(&value, out),
            value => {
                if value.is_none() && self.unread.is_some() {
                    self.doubts.insert((name.to_owned(), VariableDoubt::Default));
                }
                return self.expand(default.unwrap_or_default(), depth + 1, out);
            }
        };
        self.doubts.insert((name.to_owned(), doubt));
        self.write(&placeholder(name), out)
    }

    fn write(&mut self, text: &str, out: &mut String) -> Result<(), OutputTooLarge> {
        self.written_bytes += text.len();
        if self.written_bytes as u64 > MAX_OUTPUT_MIB << 20 {
            return Err(OutputTooLarge);
        }
        spend(text.len());
        out.push_str(text);
        Ok(())
    }

    /// The texts leave out the namespace, so that the copies of a source in many namespaces give one line.
    fn record_doubt(&self, name: &str, doubt: VariableDoubt, at: Span, record: &mut BuildRecord) {
        let unread = self
            .unread
            .as_ref()
            .map(|source| format!("{} {}", source.kind, source.name));
        let unread = unread.unwrap_or_default();
        let why = match doubt {
            VariableDoubt::Default => {
                return record.assume(
                    at,
                    format!("the variable {name} has its default; {unread} is not in the files"),
                );
            }
            VariableDoubt::Unread => format!("{unread} is not in the files"),
            VariableDoubt::Undefined => "no source in the files defines it".to_owned(),
            VariableDoubt::Secret => "its value is secret".to_owned(),
            VariableDoubt::Function => "hagen evaluates no expression but a default".to_owned(),
        };
        let cause = format!("the variable {name} is unknown, because {why}");
        let next_step =
            "unless the value is secret, set it in `postBuild.substitute` or in a ConfigMap that the entry deploys";
        record.gaps.push(BuildGap {
            is_placeholder: true,
            ..BuildGap::new(GapReason::Value, at, cause, next_step)
        });
    }
}

fn split_name(expression: &str) -> (&str, &str) {
    let end = expression.find(|c: char| !c.is_ascii_alphanumeric() && c != '_');
    expression.split_at(end.unwrap_or(expression.len()))
}

/// The end of an expression whose default may hold further expressions.
fn find_closing_brace(body: &str) -> Option<usize> {
    let mut open = 0_usize;
    for (at, c) in body.char_indices() {
        match c {
            '{' if body[..at].ends_with('$') => open += 1,
            '}' if open == 0 => return Some(at),
            '}' => open -= 1,
            _ => {}
        }
    }
    None
}
