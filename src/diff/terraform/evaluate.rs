//! Turns HCL into the JSON that Terraform would show, as far as the files alone decide it.

use std::collections::{BTreeMap, BTreeSet};

use hcl_edit::Decorate;
use hcl_edit::expr::{BinaryOperator, Expression, FuncCall, ObjectKey, Traversal, TraversalOperator};
use hcl_edit::structure::{Block, Body};
use hcl_edit::template::{Element, StringTemplate};
use hcl_edit::visit::{self, Visit};
use serde_json::{Map, Value, json};

use super::resource::{expression, is_known, plain_text};

/// The values of the references in a root module, by their code.
#[derive(Default)]
pub(super) struct ModuleValues {
    pub literals: BTreeMap<String, Value>,
    /// Of variables. Users may set another value.
    pub defaults: BTreeMap<String, Value>,
}

/// The values that an expression can refer to.
#[derive(Clone)]
pub(super) struct HclScope<'a> {
    module: &'a ModuleValues,
    /// `count.index`, `each.key` and the like.
    iterators: BTreeMap<String, Value>,
    assumes_defaults: bool,
}

impl<'a> HclScope<'a> {
    pub(super) fn new(module: &'a ModuleValues) -> Self {
        Self {
            module,
            iterators: BTreeMap::new(),
            assumes_defaults: false,
        }
    }

    pub(super) fn with(&self, reference: &str, value: Value) -> Self {
        let mut scope = self.clone();
        scope.iterators.insert(reference.to_owned(), value);
        scope
    }

    /// The value while nobody overrides a variable. Those that select something are set only during an incident.
    pub(super) fn usual_value(&self, code: &Expression) -> Value {
        Self {
            assumes_defaults: true,
            ..self.clone()
        }
        .evaluate(code)
    }

    /// The arguments of a body, and its blocks as lists.
    pub(super) fn evaluate_body(&self, body: &Body) -> Map<String, Value> {
        let mut blocks: BTreeMap<String, Vec<Value>> = BTreeMap::new();
        for block in body.blocks() {
            let (name, items) = (self.expand_dynamic(block))
                .unwrap_or_else(|| (block_name(block), vec![self.evaluate_body(&block.body).into()]));
            blocks.entry(name).or_default().extend(items);
        }
        let arguments = body
            .attributes()
            .map(|it| (it.key.as_str().to_owned(), self.evaluate(&it.value)));
        arguments
            .chain(blocks.into_iter().map(|(name, items)| (name, items.into())))
            .collect()
    }

    fn expand_dynamic(&self, block: &Block) -> Option<(String, Vec<Value>)> {
        let name = block.labels.first().filter(|_| block.has_ident("dynamic"))?.as_str();
        let items = self.usual_value(&block.body.get_attribute("for_each")?.value);
        let content = block
            .body
            .get_blocks("content")
            .next()
            .filter(|_| !block.body.has_attribute("iterator"))?;
        let expand = |item: &Value| {
            self.with(&format!("{name}.value"), item.clone())
                .evaluate_body(&content.body)
        };
        Some((
            name.to_owned(),
            string_set(&items)?
                .into_iter()
                .map(|item| expand(&item.into()).into())
                .collect(),
        ))
    }

    pub(super) fn evaluate(&self, code: &Expression) -> Value {
        self.try_evaluate(code).unwrap_or_else(|| {
            // What the code refers to is part of it, so that a changed default shows wherever it is used.
            let mut used = UsedReferences::default();
            used.visit_expr(code);
            let values = used.0.iter().filter_map(|name| {
                let value = self.module.defaults.get(name).or_else(|| self.iterators.get(name))?;
                Some(format!(" ({name}: {})", plain_text(value)))
            });
            expression(without_first_index(code) + &values.collect::<String>())
        })
    }

    fn try_evaluate(&self, code: &Expression) -> Option<Value> {
        Some(match code {
            Expression::Null(_) => Value::Null,
            Expression::Bool(value) => (*value.value()).into(),
            Expression::Number(_) => serde_json::from_str(&code_text(code)).ok()?,
            Expression::String(text) => text.as_str().into(),
            Expression::Array(items) => items.iter().map(|item| self.evaluate(item)).collect(),
            Expression::Object(fields) => {
                let name = |key: &ObjectKey| match key {
                    ObjectKey::Ident(name) => name.as_str().to_owned(),
                    ObjectKey::Expression(code) => plain_text(&self.evaluate(code)),
                };
                fields
                    .iter()
                    .map(|(key, value)| (name(key), self.evaluate(value.expr())))
                    .collect()
            }
            Expression::StringTemplate(template) => self.interpolate(template)?.into(),
            Expression::Parenthesis(inner) => self.evaluate(inner.inner()),
            Expression::Conditional(choice) => {
                let holds = self.evaluate(&choice.cond_expr).as_bool()?;
                self.evaluate(if holds { &choice.true_expr } else { &choice.false_expr })
            }
            Expression::BinaryOp(sum) if *sum.operator.value() == BinaryOperator::Plus => self
                .evaluate(&sum.lhs_expr)
                .as_u64()?
                .checked_add(self.evaluate(&sum.rhs_expr).as_u64()?)?
                .into(),
            Expression::Traversal(_) => {
                let name = without_first_index(code);
                let default = self.module.defaults.get(&name).filter(|_| self.assumes_defaults);
                let literal = self.module.literals.get(&name);
                self.iterators.get(&name).or(literal).or(default)?.clone()
            }
            Expression::FuncCall(call) if call.name.namespace.is_empty() && !call.args.expand_final() => {
                self.call_function(call)?
            }
            _ => return None,
        })
    }

    fn interpolate(&self, template: &StringTemplate) -> Option<String> {
        let part = |element: &Element| match element {
            Element::Literal(text) => Some(text.as_str().to_owned()),
            Element::Interpolation(it) => Some(&self.evaluate(&it.expr)).filter(|it| is_known(it)).map(plain_text),
            Element::Directive(_) => None,
        };
        template.iter().map(part).collect()
    }

    fn call_function(&self, call: &FuncCall) -> Option<Value> {
        let arguments: Vec<Value> = call.args.iter().map(|argument| self.evaluate(argument)).collect();
        Some(match (call.name.name.as_str(), arguments.as_slice()) {
            ("jsonencode", [document]) if is_known(document) => {
                let mut sorted = document.clone();
                sorted.sort_all_objects();
                sorted.to_string().into()
            }
            // Both keep their structure, so that a policy which only gains an entry can be told from another.
            ("jsonencode", [document]) => expression(document.clone()),
            ("zipmap", [keys, values]) => expression(json!({"keys": keys, "values": values})),
            ("base64encode", [Value::String(text)]) => data_encoding::BASE64.encode(text.as_bytes()).into(),
            ("lookup", [_, Value::String(key), fallback]) => {
                let map = Some(self.usual_value(call.args.get(0)?)).filter(is_known)?;
                map.get(key).unwrap_or(fallback).clone()
            }
            ("toset", [items]) => string_set(items)?.into_iter().collect(),
            ("setunion", [first, second]) => string_set(first)?.union(&string_set(second)?).copied().collect(),
            ("setsubtract", [all, some]) => string_set(all)?.difference(&string_set(some)?).copied().collect(),
            _ => return None,
        })
    }
}

/// The first two names of each reference, such as `var.active`.
#[derive(Default)]
struct UsedReferences(BTreeSet<String>);

impl Visit for UsedReferences {
    fn visit_traversal(&mut self, traversal: &Traversal) {
        if let Some(TraversalOperator::GetAttr(name)) = traversal.operators.first().map(|it| it.value()) {
            self.0
                .insert(format!("{}.{}", code_text(&traversal.expr), name.as_str()));
        }
        visit::visit_traversal(self, traversal);
    }
}

pub(super) fn string_set(items: &Value) -> Option<BTreeSet<&str>> {
    items.as_array()?.iter().map(Value::as_str).collect()
}

/// A resource that gains or loses its `count` stays the same one, and so do references to it.
fn without_first_index(code: &Expression) -> String {
    code_text(code).replace("[0].", ".")
}

/// An expression without the comments and spaces around it.
pub(super) fn code_text(code: &Expression) -> String {
    let mut bare = code.clone();
    bare.decor_mut().clear();
    bare.to_string()
}

/// The opening word and the labels, joined by dots.
pub(super) fn block_name(block: &Block) -> String {
    let labels = block.labels.iter().map(|label| label.as_str());
    [block.ident.as_str()]
        .into_iter()
        .chain(labels)
        .collect::<Vec<_>>()
        .join(".")
}
