//! A count of which only the bounds are known.

use std::fmt;
use std::iter::Sum;
use std::ops::{Add, Mul, Sub};

use crate::assess::counts;

/// A count from `least` to `most`, both included.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub(crate) struct CountRange {
    /// The lower bound.
    pub least: u64,
    /// The upper bound.
    pub most: u64,
}

impl CountRange {
    /// A range. The upper bound wins if the two cross.
    pub(crate) fn new(least: u64, most: u64) -> Self {
        Self {
            least: least.min(most),
            most,
        }
    }

    /// One number.
    pub(crate) const fn exact(count: u64) -> Self {
        Self {
            least: count,
            most: count,
        }
    }

    /// The share of one place if `all` are spread evenly.
    pub(crate) fn even_share(all: u64, places: u64) -> Self {
        Self::new(all / places.max(1), all.div_ceil(places.max(1)))
    }

    /// A clause about an item of which so many of `all` instances run.
    pub(super) fn describe_running(self, all: u64, noun: &str) -> String {
        counts::describe_running(self.least, self.most, all, noun)
    }

    /// Narrows a part of `all` by what is known of the rest.
    pub(crate) fn narrow_by_rest(self, rest: Self, all: u64) -> Self {
        let other = Self::exact(all) - rest;
        Self::new(self.least.max(other.least), self.most.min(other.most))
    }
}

impl Add for CountRange {
    type Output = Self;

    fn add(self, other: Self) -> Self {
        Self::new(
            self.least.saturating_add(other.least),
            self.most.saturating_add(other.most),
        )
    }
}

impl Sub for CountRange {
    type Output = Self;

    fn sub(self, other: Self) -> Self {
        Self::new(
            self.least.saturating_sub(other.most),
            self.most.saturating_sub(other.least),
        )
    }
}

impl Mul<u64> for CountRange {
    type Output = Self;

    fn mul(self, factor: u64) -> Self {
        Self::new(self.least.saturating_mul(factor), self.most.saturating_mul(factor))
    }
}

impl Sum for CountRange {
    fn sum<I: Iterator<Item = Self>>(spans: I) -> Self {
        spans.fold(Self::default(), Add::add)
    }
}

impl fmt::Display for CountRange {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        if self.least == self.most {
            write!(f, "{}", self.least)
        } else {
            write!(f, "{} … {}", self.least, self.most)
        }
    }
}

/// The first number below `end` that is `reached`, else `end`. All later numbers must be reached too.
pub(crate) fn bisect_first(end: u64, reached: impl Fn(u64) -> bool) -> u64 {
    let mut low = 0;
    let mut high = end;
    while low < high {
        let middle = low + (high - low) / 2;
        if reached(middle) {
            high = middle
        } else {
            low = middle + 1
        }
    }
    low
}
