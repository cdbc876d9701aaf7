//! The values of `--lose` and `--load`, and the losses in one region.

use std::collections::BTreeSet;
use std::fmt;
use std::str::FromStr;

use super::span::CountRange;
use crate::blueprint::Region;
use crate::blueprint::units::exact_decimal;
use crate::plan::{Component, Plan, Runs};

/// Something that is lost.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) enum Loss {
    /// A region.
    Region(String),
    /// A zone.
    Zone(String),
    /// A host of a data store.
    Host(String),
    /// Any one Kubernetes node in this zone.
    Node(String),
}

impl FromStr for Loss {
    type Err = &'static str;

    fn from_str(text: &str) -> Result<Self, Self::Err> {
        match text.split_once('=') {
            Some(("region", name)) => Ok(Self::Region(name.to_owned())),
            Some(("zone", name)) => Ok(Self::Zone(name.to_owned())),
            Some(("host", name)) => Ok(Self::Host(name.to_owned())),
            Some(("node", zone)) => Ok(Self::Node(zone.to_owned())),
            _ => Err("use zone=NAME, region=NAME, host=NAME or node=ZONE"),
        }
    }
}

impl fmt::Display for Loss {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Region(name) => write!(f, "region={name}"),
            Self::Zone(name) => write!(f, "zone={name}"),
            Self::Host(name) => write!(f, "host={name}"),
            Self::Node(zone) => write!(f, "node={zone}"),
        }
    }
}

impl Loss {
    /// Refuses a name that the plan does not have, and lists those that it has.
    pub(crate) fn check(&self, plan: &Plan<'_>) -> Result<(), String> {
        let regions = plan.regions.iter();
        let (what, name, known): (_, _, BTreeSet<&String>) = match self {
            Self::Region(name) => (
                "region",
                name,
                regions.map(|region_plan| &region_plan.region.name).collect(),
            ),
            Self::Zone(name) => (
                "zone",
                name,
                regions.flat_map(|region_plan| &region_plan.region.spec.zones).collect(),
            ),
            Self::Host(name) => ("host", name, plan.components().filter_map(host_name).collect()),
            Self::Node(zone) => {
                let zones = regions
                    .filter(|region_plan| region_plan.on_kubernetes)
                    .flat_map(|region_plan| &region_plan.region.spec.zones);
                ("Kubernetes zone", zone, zones.collect())
            }
        };
        if known.contains(name) {
            return Ok(());
        }
        let known: Vec<&str> = known.into_iter().map(String::as_str).collect();
        let has = if known.is_empty() {
            "none".to_owned()
        } else {
            known.join(", ")
        };
        Err(format!(
            "there is no {what} `{}` in the input, which has {has}",
            name.escape_debug()
        ))
    }
}

/// The host that a component runs on.
pub(crate) const fn host_name(component: &Component) -> Option<&String> {
    match &component.runs {
        Runs::Host { name, .. } => Some(name),
        _ => None,
    }
}

/// A multiple of the declared load, in hundredths.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Load(pub(super) u64);

impl Load {
    /// The declared load.
    pub(crate) const BASE: Self = Self(100);
    /// The load of the scenario `overload`.
    pub(crate) const DOUBLE: Self = Self(200);
    /// The highest load that can be asked for.
    pub(super) const MOST: Self = Self(100_000_000);
}

impl FromStr for Load {
    type Err = &'static str;

    fn from_str(text: &str) -> Result<Self, Self::Err> {
        let number = text.strip_suffix(['x', '×']).unwrap_or(text);
        let (whole, decimals) = number.split_once('.').unwrap_or((number, ""));
        let hundredths = format!("{whole}{decimals:0<2}").parse().ok();
        let valid = hundredths.filter(|value| decimals.len() <= 2 && (1..=Self::MOST.0).contains(value));
        valid
            .map(Self)
            .ok_or("use a factor from 0.01x to 1000000x with at most two decimals, such as 10x")
    }
}

impl fmt::Display for Load {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}x", exact_decimal(self.0, 100))
    }
}

/// The losses, as one region sees them.
#[derive(Clone, Copy)]
pub(crate) struct Damage<'a> {
    /// The region.
    pub region: &'a Region,
    /// The losses of all regions.
    pub losses: &'a [Loss],
}

impl Damage<'_> {
    /// Whether a zone is lost, alone or with its region.
    pub(crate) fn is_zone_lost(&self, zone: &str) -> bool {
        self.losses.iter().any(|loss| match loss {
            Loss::Region(name) => *name == self.region.name,
            Loss::Zone(name) => name == zone,
            Loss::Host(_) | Loss::Node(_) => false,
        })
    }

    /// Whether no zone is left.
    pub(crate) fn is_total(&self) -> bool {
        match self.region.spec.zones.as_slice() {
            [] => self.losses.contains(&Loss::Region(self.region.name.clone())),
            zones => zones.iter().all(|zone| self.is_zone_lost(zone)),
        }
    }

    /// The number of individually lost nodes in a zone.
    pub(crate) fn lost_nodes(&self, zone: &str) -> u64 {
        self.losses
            .iter()
            .filter(|loss| matches!(loss, Loss::Node(name) if name == zone))
            .count() as u64
    }

    /// Counts a host if it is left. A host without a zone may be in any.
    pub(crate) fn host_survival(&self, host: &str, zone: Option<&String>) -> CountRange {
        let named = self
            .losses
            .iter()
            .any(|loss| matches!(loss, Loss::Host(name) if name == host));
        let zones = zone.map_or(self.region.spec.zones.as_slice(), std::slice::from_ref);
        let left = |zone: &String| !named && !self.is_zone_lost(zone);
        CountRange::new(zones.iter().all(left).into(), zones.iter().any(left).into())
    }
}
