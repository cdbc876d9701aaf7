//! A resource instance of a state or a plan, with the attributes that are read.

use std::collections::BTreeMap;

use crate::document::Span;

#[derive(Debug)]
pub(crate) struct ShownResource {
    /// Such as `module.data.aws_db_instance.main[0]`.
    pub address: String,
    /// The type, such as `aws_db_instance`.
    pub kind: String,
    /// The place of the address.
    pub span: Span,
    /// One for each item of a list. Null and empty values are left out: Terraform writes both for what is unset.
    pub attributes: Vec<ShownAttribute>,
}

#[derive(Debug)]
pub(crate) struct ShownAttribute {
    /// Such as `alias.name`.
    pub path: &'static str,
    pub key_span: Span,
    /// The place of a known value; otherwise that of the key or the address.
    pub span: Span,
    pub value: ShownValue,
}

#[derive(Debug, PartialEq, Eq)]
pub(crate) enum ShownValue {
    Known(String),
    /// A block, whose attributes follow.
    Block,
    /// Unknown until the apply, which takes it from the resource with this address.
    TakenFrom(String),
    /// Unknown until the apply, or sensitive.
    Unknown,
}

impl ShownAttribute {
    pub(crate) fn text(&self) -> Option<&str> {
        if let ShownValue::Known(text) = &self.value {
            Some(text)
        } else {
            None
        }
    }

    /// The name, id or address of the thing that it refers to.
    pub(crate) fn reference(&self) -> Option<&str> {
        if let ShownValue::TakenFrom(address) = &self.value {
            Some(address)
        } else {
            self.text()
        }
    }

    pub(crate) const fn is_unknown(&self) -> bool {
        matches!(self.value, ShownValue::TakenFrom(_) | ShownValue::Unknown)
    }
}

impl ShownResource {
    pub(crate) fn all(&self, path: &'static str) -> impl Iterator<Item = &ShownAttribute> {
        self.attributes.iter().filter(move |attribute| attribute.path == path)
    }

    pub(crate) fn get(&self, path: &'static str) -> Option<&ShownAttribute> {
        self.all(path).next()
    }

    pub(crate) fn text(&self, path: &'static str) -> Option<&str> {
        self.get(path)?.text()
    }

    /// The known values of some attributes, whose paths are separated by spaces.
    pub(crate) fn texts(&self, paths: &'static str) -> impl Iterator<Item = &str> {
        paths
            .split(' ')
            .flat_map(|path| self.all(path))
            .filter_map(ShownAttribute::text)
    }

    /// Whether an attribute, or a block around it, is unknown.
    pub(crate) fn is_unknown(&self, path: &str) -> bool {
        let covers = |own: &str| {
            path.strip_prefix(own)
                .is_some_and(|rest| rest.is_empty() || rest.starts_with('.'))
        };
        self.attributes
            .iter()
            .any(|attribute| attribute.is_unknown() && covers(attribute.path))
    }
}

/// The resources of one type, by the resource of the same state or plan that they belong to.
pub(crate) struct AttachedResources<'a> {
    path: &'static str,
    by_owner: BTreeMap<(u32, Option<&'a str>), Vec<&'a ShownResource>>,
}

impl<'a> AttachedResources<'a> {
    /// The attribute `path` names the owner, in the owner and in the attached resources.
    pub(crate) fn new(resources: &'a [ShownResource], kind: &str, path: &'static str) -> Self {
        let mut by_owner: BTreeMap<_, Vec<_>> = BTreeMap::new();
        for resource in resources.iter().filter(|resource| resource.kind == kind) {
            let owner = resource.get(path).and_then(ShownAttribute::reference);
            by_owner.entry((resource.span.file, owner)).or_default().push(resource);
        }
        Self { path, by_owner }
    }

    /// `None` if the owner is still to be created and a resource has an unknown owner.
    pub(crate) fn of(&self, owner: &'a ShownResource) -> Option<Vec<&'a ShownResource>> {
        let names = owner
            .text(self.path)
            .or_else(|| owner.text("id"))
            .into_iter()
            .chain([owner.address.as_str()]);
        let attached = names.filter_map(|name| self.by_owner.get(&(owner.span.file, Some(name))));
        let is_open = owner.text("id").is_none() && self.by_owner.contains_key(&(owner.span.file, None));
        (!is_open).then(|| attached.flatten().copied().collect())
    }
}
