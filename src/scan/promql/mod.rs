//! PromQL: which series an expression selects, what is done with them, what they are compared with.
//!
//! The parser of the feature `promql` reads it, for rendered and for hand-written files alike. Without that feature no
//! expression is read, and none is refused.

pub(crate) mod bounds;
pub(crate) mod dialect;
mod parser;

use std::time::Duration;

pub(crate) use parser::{read, validate};

/// An expression.
#[derive(Debug)]
pub(crate) enum Expression {
    /// A number.
    Number(f64),
    /// A text, such as the name of a label in `label_replace`.
    Text,
    /// Series.
    Series(Series),
    /// A function of others.
    Call(&'static str, Vec<Self>),
    /// An aggregation: its name, what it keeps, what it is over.
    Aggregation(&'static str, Kept, Vec<Self>),
    /// A binary operation.
    Binary(&'static str, Box<Self>, Box<Self>, VectorMatching),
}

/// The labels by which a binary operator pairs the series of its two sides.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum VectorMatching {
    /// The default.
    AllLabels,
    /// The operator has `on` or `ignoring`.
    ChosenLabels,
}

/// A selector of series.
#[derive(Debug)]
pub(crate) struct Series {
    /// The metric name, also from `__name__`; empty if there is none.
    pub name: String,
    /// The label matchers.
    pub matchers: Vec<Matcher>,
    /// The window of a range selector.
    pub range: Option<Duration>,
    /// The time by which `offset` and subqueries move the selector back, at most.
    pub offset: Duration,
}

/// A label matcher.
#[derive(Debug, PartialEq, Eq)]
pub(crate) struct Matcher {
    /// The label.
    pub label: String,
    /// `=`, `!=`, `=~` or `!~`.
    pub operator: &'static str,
    /// The value or pattern.
    pub value: String,
}

impl Matcher {
    /// Whether the operator is `=` or `=~`.
    pub(crate) fn is_positive(&self) -> bool {
        matches!(self.operator, "=" | "=~")
    }
}

impl Series {
    /// Whether a label must have a value.
    pub(crate) fn requires_label(&self, label: &str, value: &str) -> bool {
        self.matchers
            .iter()
            .any(|matcher| matcher.label == label && matcher.operator == "=" && matcher.value == value)
    }

    /// The value of a label's first `=` or `=~` matcher.
    pub(crate) fn label_value(&self, label: &str) -> Option<&str> {
        let mut positive = self
            .matchers
            .iter()
            .filter(|positive| positive.label == label && positive.is_positive());
        positive.next().map(|positive| &*positive.value)
    }
}

/// The labels that an aggregation keeps.
#[derive(Debug, PartialEq, Eq)]
pub(crate) enum Kept {
    /// None.
    None,
    /// These.
    By(Vec<String>),
    /// All but these.
    Without(Vec<String>),
}

impl Kept {
    /// Whether the result still has a label of its input.
    pub(crate) fn includes(&self, label: &str) -> bool {
        match self {
            Self::None => false,
            Self::By(labels) => labels.iter().any(|kept| kept == label),
            Self::Without(labels) => labels.iter().all(|dropped| dropped != label),
        }
    }
}

impl Expression {
    /// The direct subexpressions.
    pub(crate) fn children(&self) -> impl DoubleEndedIterator<Item = &Self> {
        let (several, pair) = match self {
            Self::Call(_, parts) | Self::Aggregation(_, _, parts) => (parts.as_slice(), [None, None]),
            Self::Binary(_, left, right, _) => (&[][..], [Some(&**left), Some(&**right)]),
            _ => (&[][..], [None, None]),
        };
        several.iter().chain(pair.into_iter().flatten())
    }

    /// This expression and its descendants, in pre-order.
    pub(crate) fn walk(&self) -> impl Iterator<Item = &Self> {
        let mut open = vec![self];
        std::iter::from_fn(move || {
            let next = open.pop()?;
            open.extend(next.children().rev());
            Some(next)
        })
    }

    /// All series below it.
    pub(crate) fn series(&self) -> impl Iterator<Item = &Series> {
        self.walk().filter_map(|part| match part {
            Self::Series(series) => Some(series),
            _ => None,
        })
    }

    /// Whether a function or an aggregation of one of these names is below it.
    pub(crate) fn calls_any(&self, names: &[&str]) -> bool {
        self.walk().any(|part| match part {
            Self::Call(name, _) | Self::Aggregation(name, _, _) => names.contains(name),
            _ => false,
        })
    }

    /// Whether an operator is below it.
    pub(crate) fn has_operator(&self, operator: &str) -> bool {
        self.walk()
            .any(|part| matches!(part, Self::Binary(op, _, _, _) if *op == operator))
    }

    /// The comparisons with a number in it: what is compared, the operator as if the number stood on the right, the
    /// number.
    pub(crate) fn comparisons(&self) -> impl Iterator<Item = (&Self, &'static str, f64)> {
        self.walk().filter_map(Self::as_comparison)
    }

    /// This expression as a comparison, with the number on the right.
    pub(crate) fn as_comparison(&self) -> Option<(&Self, &'static str, f64)> {
        let Self::Binary(op, left, right, _) = self else {
            return None;
        };
        let mirrored = match *op {
            ">" => "<",
            "<" => ">",
            ">=" => "<=",
            "<=" => ">=",
            "==" | "!=" => *op,
            _ => return None,
        };
        match (&**left, &**right) {
            (left, Self::Number(number)) => Some((left, *op, *number)),
            (Self::Number(number), right) => Some((right, mirrored, *number)),
            _ => None,
        }
    }
}

#[cfg(all(test, feature = "promql"))]
mod tests {
    use super::*;

    #[test]
    fn expressions_are_read_as_prometheus_does() {
        let read =
            read("sum by (a) (rate(x{b=~\"5..\"}[5m])) / sum(rate(x[5m] offset 1h)) > 0.05 or absent(x)").unwrap();
        assert_eq!(
            read.series().map(|series| &*series.name).collect::<Vec<_>>(),
            ["x", "x", "x"]
        );
        let Expression::Binary("or", left, _, _) = &read else {
            panic!("{read:?}")
        };
        let compared: Vec<_> = left.comparisons().map(|(_, op, number)| (op, number)).collect();
        assert_eq!(compared, [(">", 0.05)]);
        assert!(read.has_operator("/") && read.calls_any(&["absent"]) && !read.calls_any(&["irate"]));
        let read = super::read("-1 < bool up{job=\"a\"} == on (b) group_left (c) y # why").unwrap();
        assert_eq!(read.series().next().and_then(|up| up.label_value("job")), Some("a"));
        assert_eq!(
            super::read("{__name__=\"up\"} == 0")
                .unwrap()
                .series()
                .next()
                .unwrap()
                .name,
            "up"
        );
    }

    #[test]
    fn words_are_keywords_in_any_letter_case() {
        for text in ["SUM BY (a) (x) > 1", "sum(x) BY (a) > 1", "Sum by (a) (x) > 1"] {
            let read = read(text).unwrap();
            let (part, _, _) = read.as_comparison().unwrap();
            assert!(
                matches!(part, Expression::Aggregation("sum", Kept::By(labels), _) if labels == &["a"]),
                "{text}"
            );
        }
        assert!(read("x OR y").unwrap().has_operator("or"));
        assert!(matches!(
            read("sum WITHOUT (a) (x)").unwrap(),
            Expression::Aggregation(_, Kept::Without(_), _)
        ));
    }
}
