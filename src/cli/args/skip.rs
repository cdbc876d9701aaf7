//! The values of `--skip`.

use std::sync::LazyLock;

use clap::ValueEnum;
use clap::builder::PossibleValue;

use crate::render::Family;
use crate::render::omission::OptionalPart;

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum SkipValue {
    /// A family is not rendered, and its existing files stay.
    Family(Family),
    /// An optional part is removed from the output.
    Part(OptionalPart),
    /// Overrides `skip` of the configuration.
    Nothing,
}

impl SkipValue {
    pub(crate) const fn family(self) -> Option<Family> {
        match self {
            Self::Family(family) => Some(family),
            Self::Part(_) | Self::Nothing => None,
        }
    }

    pub(crate) const fn part(self) -> Option<OptionalPart> {
        match self {
            Self::Part(part) => Some(part),
            Self::Family(_) | Self::Nothing => None,
        }
    }
}

static VALUES: LazyLock<Vec<SkipValue>> = LazyLock::new(|| {
    let families = Family::value_variants().iter().copied().map(SkipValue::Family);
    let parts = OptionalPart::value_variants().iter().copied().map(SkipValue::Part);
    families.chain(parts).chain([SkipValue::Nothing]).collect()
});

impl ValueEnum for SkipValue {
    fn value_variants<'a>() -> &'a [Self] {
        &VALUES
    }

    fn to_possible_value(&self) -> Option<PossibleValue> {
        match self {
            Self::Family(family) => family.to_possible_value(),
            Self::Part(part) => part.to_possible_value(),
            Self::Nothing => Some(PossibleValue::new("none").help("Nothing, whatever `skip` in .hagen.yaml lists")),
        }
    }
}
