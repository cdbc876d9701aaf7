//! Levels by path: the `overrides` of `.hagen.yaml`.

use std::path::Path;

use super::excluded::Excluded;
use crate::blueprint::raw::{Policy, PolicyLevel};
use crate::diagnostics::{Diagnostic, Level};
use crate::document::Document;
use crate::rules::policy::{self, Flags};

/// One entry of `overrides`.
#[derive(Debug, Clone)]
pub(crate) struct PathOverride {
    pub paths: Excluded,
    /// Rules or groups, the least precise first, each with its level and its place in the configuration.
    pub levels: Vec<(String, PolicyLevel, String)>,
    /// The highest level, and its place in the configuration.
    pub max_level: Option<(PolicyLevel, String)>,
}

/// The overrides, and the flags that beat them.
#[derive(Debug, Clone, Default)]
pub(crate) struct PathLevels {
    pub(crate) overrides: Vec<PathOverride>,
    pub(crate) flags: Vec<(String, PolicyLevel)>,
}

impl PathLevels {
    /// Gives findings in hand-written files their configured levels, and drops those that are turned off.
    pub(crate) fn apply(&self, document: &Document, flags: &Flags, found: Vec<Diagnostic>) -> Vec<Diagnostic> {
        found
            .into_iter()
            .filter_map(|finding| self.set_level(document, flags, finding))
            .collect()
    }

    /// Whether a flag or the configuration sets the level of a finding, even if it is the default level.
    pub(crate) fn sets_level(&self, document: &Document, flags: &Flags, finding: &Diagnostic) -> bool {
        let source = document
            .sources
            .get(document.span(&finding.primary.place).file as usize);
        let matches = |entry: &&PathOverride| source.is_some_and(|source| entry.paths.has(Path::new(&source.name)));
        let mut levels = self.overrides.iter().filter(matches).flat_map(|entry| &entry.levels);
        levels.any(|(name, ..)| policy::names_finding(name, finding))
            || policy::sets_level(&Policy::default(), flags, finding)
    }

    fn set_level(&self, document: &Document, flags: &Flags, finding: Diagnostic) -> Option<Diagnostic> {
        let by_default = |finding| policy::leveled(&Policy::default(), document, flags, [finding]).pop();
        if policy::is_fixed(&finding) || self.flags.iter().any(|(name, _)| policy::names_finding(name, &finding)) {
            return by_default(finding);
        }
        let source = document
            .sources
            .get(document.span(&finding.primary.place).file as usize);
        let matches = |entry: &&PathOverride| source.is_some_and(|source| entry.paths.has(Path::new(&source.name)));
        let default = finding.level;
        let decide = |finding: Diagnostic, level: Level, place: &str| {
            let decided = format!("{} by {place}; {} by default", level.name(), default.name());
            Diagnostic {
                level,
                decided: if level == default { None } else { Some(decided) },
                ..finding
            }
        };
        for entry in self.overrides.iter().rev().filter(matches) {
            if let Some((_, level, place)) = entry.levels.iter().rfind(|own| policy::names_finding(&own.0, &finding)) {
                let level = Option::<Level>::from(*level)?;
                return Some(if level == default {
                    finding
                } else {
                    decide(finding, level, place)
                });
            }
            if let Some((level, place)) = &entry.max_level {
                let level = Option::<Level>::from(*level)?;
                let finding = by_default(finding)?;
                // The more severe level sorts first.
                return Some(if finding.level < level {
                    decide(finding, level, place)
                } else {
                    finding
                });
            }
        }
        by_default(finding)
    }
}
