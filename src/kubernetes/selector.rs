//! Label selectors.

use super::tree::ObjectTree;

/// The label with the name of a namespace. An import of several namespaces gives it to the pods outside the first.
pub(crate) const NAMESPACE_NAME: &str = "kubernetes.io/metadata.name";

/// Roles that Patroni, Sentinel and operators write on the pods of a data store, whatever the label is called.
pub(crate) const ROLES: [&str; 9] = [
    "leader",
    "master",
    "primary",
    "replica",
    "secondary",
    "slave",
    "standby",
    "standby_leader",
    "sync_standby",
];

/// One condition of a selector.
pub(crate) struct Requirement<'a> {
    /// The label.
    pub key: &'a str,
    /// The condition on the label.
    pub test: Test<'a>,
}

/// A condition on a label.
pub(crate) enum Test<'a> {
    /// One of these values.
    In(Vec<&'a str>),
    /// None of these.
    NotIn(Vec<&'a str>),
    /// Any value.
    Exists,
    /// None.
    Absent,
    /// Nothing that a label can have: the operator is unknown.
    Never,
}

impl<'a> Requirement<'a> {
    /// The conditions of a plain map, such as the selector of a Service.
    pub(crate) fn from_map<T: ObjectTree>(map: &'a T) -> impl Iterator<Item = Self> {
        // A placeholder such as `{name}` reads as a map, and may become any value.
        let labels = map.entries().filter(|(_, value)| value.entries().next().is_none());
        labels.map(|(key, value)| Self {
            key,
            test: Test::In(vec![value.text("")]),
        })
    }

    pub(crate) fn from_selector<T: ObjectTree>(selector: &'a T) -> impl Iterator<Item = Self> {
        let expressions = selector
            .at("matchExpressions")
            .items()
            .iter()
            .map(Self::from_expression);
        Self::from_map(selector.at("matchLabels")).chain(expressions)
    }

    fn from_expression<T: ObjectTree>(expression: &'a T) -> Self {
        let values = expression.at("values").items().iter().filter_map(T::string);
        let test = match expression.text("operator") {
            "In" => Test::In(values.collect()),
            "NotIn" => Test::NotIn(values.collect()),
            "Exists" => Test::Exists,
            "DoesNotExist" => Test::Absent,
            _ => Test::Never,
        };
        Self {
            key: expression.text("key"),
            test,
        }
    }

    /// Whether it asks for the role that a data store gives to some of its pods.
    pub(crate) fn is_role(&self) -> bool {
        match &self.test {
            Test::In(values) => !values.is_empty() && values.iter().all(|value| ROLES.contains(value)),
            Test::NotIn(_) | Test::Exists | Test::Absent | Test::Never => false,
        }
    }

    pub(crate) fn accepts(&self, label: Option<&str>) -> bool {
        match &self.test {
            Test::In(values) => label.is_some_and(|label| values.contains(&label)),
            Test::NotIn(values) => label.is_none_or(|label| !values.contains(&label)),
            Test::Exists => label.is_some(),
            Test::Absent => label.is_none(),
            Test::Never => false,
        }
    }
}

/// Whether a label selector matches. An empty one matches everything, and an absent one nothing.
pub(crate) fn selects_labels(selector: &impl ObjectTree, labels: &impl ObjectTree) -> bool {
    selector.is_set()
        && Requirement::from_selector(selector).all(|requirement| {
            let label = labels.child(requirement.key);
            requirement.accepts(label.is_set().then(|| label.text("")))
        })
}
