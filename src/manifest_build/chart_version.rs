//! Reads the versions and ranges of charts as Helm, Flux and Argo CD do, through Go's Masterminds/semver.
//!
//! Cargo's ranges differ: there, `1.2.3` also accepts 1.9.0.

use semver::{BuildMetadata, Prerelease, Version};

/// Parses the version of a chart, which may start with `v` and lack its last numbers.
pub(super) fn parse_version(text: &str) -> Option<Version> {
    let numbers = text.split(['-', '+', '_']).next()?;
    let (version, _) = parse_partial(text).filter(|_| !numbers.contains(['x', 'X', '*']))?;
    Some(version)
}

/// Also returns how many numbers are given: `1.2.x` is 1.2.0 with two.
fn parse_partial(text: &str) -> Option<(Version, usize)> {
    let text = text.strip_prefix('v').unwrap_or(text);
    // An OCI tag cannot contain `+`, so Helm writes `_`.
    let (text, build) = text.split_once(['+', '_']).unwrap_or((text, ""));
    let (text, prerelease) = text.split_once('-').unwrap_or((text, ""));

    let mut numbers = [0; 3];
    let mut given = 0;
    for part in text.split('.').take_while(|part| !matches!(*part, "x" | "X" | "*")) {
        *numbers.get_mut(given)? = part.parse().ok()?;
        given += 1;
    }
    let version = Version {
        pre: Prerelease::new(prerelease).ok()?,
        build: BuildMetadata::new(build).ok()?,
        ..Version::new(numbers[0], numbers[1], numbers[2])
    };
    Some((version, given))
}

/// Whether two texts name one version, or one OCI tag that is no version.
pub(super) fn is_same_version(first: &str, second: &str) -> bool {
    let first = first.trim_start_matches(['=', ' ']);
    first == second || parse_partial(first).is_some_and(|own| Some(own) == parse_partial(second))
}

/// Whether a version is in a range. An empty range accepts every release, and an invalid range accepts nothing.
pub(super) fn is_in_range(range: &str, version: &str) -> bool {
    let range = if range.trim().is_empty() { "*" } else { range };
    let alternatives: Option<Vec<_>> = range.split("||").map(parse_bounds).collect();
    let Some((alternatives, version)) = alternatives.zip(parse_version(version)) else {
        return false;
    };
    alternatives.iter().any(|bounds| {
        let accepts_prereleases = bounds.iter().any(|bound| !bound.version.pre.is_empty());
        (version.pre.is_empty() || accepts_prereleases) && bounds.iter().all(|bound| bound.accepts(&version))
    })
}

#[derive(Clone, Copy)]
enum RangeOperator {
    Equal,
    Unequal,
    Above,
    AtLeast,
    Below,
    AtMost,
    Tilde,
    Caret,
}

struct RangeBound {
    operator: RangeOperator,
    version: Version,
    /// How many of the three numbers are given.
    given: usize,
}

/// Parses bounds that must all be met: `>= 1.2, <2` or `1.2 - 1.4`.
fn parse_bounds(text: &str) -> Option<Vec<RangeBound>> {
    let mut bounds = Vec::<RangeBound>::new();
    let mut words = text.split([' ', '\t', ',']).filter(|word| !word.is_empty());
    while let Some(word) = words.next() {
        let rest = word.trim_start_matches(['=', '!', '<', '>', '~', '^', '-']);
        let operator = match word.strip_suffix(rest)? {
            "" | "=" => RangeOperator::Equal,
            "!=" => RangeOperator::Unequal,
            ">" => RangeOperator::Above,
            ">=" | "=>" => RangeOperator::AtLeast,
            "<" => RangeOperator::Below,
            "<=" | "=<" => RangeOperator::AtMost,
            "~" | "~>" => RangeOperator::Tilde,
            "^" => RangeOperator::Caret,
            "-" if rest.is_empty() => {
                bounds.last_mut()?.operator = RangeOperator::AtLeast;
                RangeOperator::AtMost
            }
            _ => return None,
        };
        let (version, given) = parse_partial(if rest.is_empty() { words.next()? } else { rest })?;
        bounds.push(RangeBound {
            operator,
            version,
            given,
        });
    }
    (!bounds.is_empty()).then_some(bounds)
}

impl RangeBound {
    fn accepts(&self, version: &Version) -> bool {
        let own = [self.version.major, self.version.minor, self.version.patch];
        let other = [version.major, version.minor, version.patch];
        let compare_first = |count: usize| other[..count].cmp(&own[..count]);
        let order = version.cmp_precedence(&self.version);
        // `1.2` stands for all of 1.2.x, so 1.2.5 is not above it.
        let given_order = if self.given == 3 {
            order
        } else {
            compare_first(self.given)
        };

        match self.operator {
            RangeOperator::Equal => {
                // Helm would fall back to another build of the version, whose templates may differ.
                let is_same_build = self.version.build.is_empty() || self.version.build == version.build;
                order.is_ge() && given_order.is_eq() && is_same_build
            }
            RangeOperator::Unequal => given_order.is_ne(),
            RangeOperator::Above => given_order.is_gt(),
            RangeOperator::AtLeast => order.is_ge(),
            RangeOperator::Below => order.is_lt(),
            RangeOperator::AtMost => given_order.is_le(),
            RangeOperator::Tilde if own == [0; 3] && self.given == 3 => order.is_ge(),
            RangeOperator::Tilde => order.is_ge() && compare_first(self.given.min(2)).is_eq(),
            RangeOperator::Caret => {
                let zeros = own.iter().take_while(|number| **number == 0).count();
                order.is_ge() && compare_first(self.given.min(zeros + 1)).is_eq()
            }
        }
    }
}
