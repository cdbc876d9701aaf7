//! Guesses the names in one region from those in another.

use std::net::IpAddr;

use crate::blueprint::region_names::replace_word;
use crate::blueprint::{Region, UNKNOWN_HOST};

/// One region in the place of another.
#[derive(Clone, Copy)]
pub(crate) struct RegionMove<'a> {
    /// The region that had the place.
    pub from: &'a Region,
    /// The region that takes it.
    pub to: &'a Region,
}

impl RegionMove<'_> {
    /// A name for the new region, if the old one follows a pattern. A region that is rebuilt under its name keeps its
    /// names.
    pub(crate) fn map_name(self, text: &str) -> Option<String> {
        replace_word(text, self.from.aws_region(), self.to.aws_region())
            .or_else(|| replace_word(text, &self.from.name, &self.to.name))
            .or_else(|| (self.from.name == self.to.name).then(|| text.to_owned()))
    }

    /// An address for the new region, with or without a port, and the reason for it.
    pub(crate) fn map_address(self, text: &str) -> (String, String) {
        let from = &self.from.name;
        let numeric = text.parse::<IpAddr>().is_ok() || text.parse::<std::net::SocketAddr>().is_ok();
        match self.map_name(text) {
            _ if numeric => (
                text.to_owned(),
                format!("this is the address in {from}; hagen cannot know the new one"),
            ),
            Some(name) => (name, self.guess_reason()),
            None => (
                format!("{}.{text}", self.to.name),
                format!("the name in {from} follows no pattern"),
            ),
        }
    }

    /// The address of the machine that replaces one. An IP address would lead to the lost machine, so a name that never
    /// resolves stands in for it. Hosts that shared a machine still do.
    pub(crate) fn map_host_address(self, text: &str) -> (String, String) {
        let stays = |address: &IpAddr| address.is_loopback() || self.from.name == self.to.name;
        match text.parse::<IpAddr>().ok().filter(|address| !stays(address)) {
            Some(address) => (
                format!(
                    "was-{}.{}{UNKNOWN_HOST}",
                    address.to_string().replace(['.', ':'], "-").trim_matches('-'),
                    self.to.name
                ),
                format!("hagen cannot know the machine that replaces {address}; set its address"),
            ),
            None => self.map_address(text),
        }
    }

    /// The reason for a name that follows the pattern.
    pub(crate) fn guess_reason(self) -> String {
        format!("hagen modelled this value on {}", self.from.name)
    }

    /// The zone in the same position, if the old region has this one.
    pub(crate) fn map_zone(self, zone: &str) -> Option<String> {
        let at = self.from.spec.zones.iter().position(|own| own == zone)?;
        self.to.spec.zones.iter().cycle().nth(at).cloned()
    }
}
