//! Regions, their databases and the links between them. Times are seconds since 1970.

use std::collections::BTreeMap;

use crate::procedure::site::RecoverySite;

/// The region that is primary at the start.
pub(super) const HOME: usize = 0;
/// The seconds between two segments in the archive.
const ARCHIVE_PERIOD: u64 = 10;
/// The seconds that a database needs to stop.
const SHUTDOWN: u64 = 3;

/// The way from a person's computer to a region.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Route {
    Open,
    Cut,
    Unauthorized,
}

/// A change that nobody asked for. The first number is a region.
#[derive(Debug, Clone, Copy)]
pub(super) enum WorldEvent {
    Power(usize, bool),
    /// Whether it reaches the other regions.
    Link(usize, bool),
    Archive(usize, bool),
    /// The second number is a person.
    Route(usize, usize, Route),
    /// Whether its ConfigMap can be written.
    Room(usize, bool),
}

/// A database in one region.
#[derive(Clone, Default)]
pub(super) struct DatabaseState {
    /// The region that it follows. A primary has none.
    pub upstream: Option<usize>,
    /// When a promotion that was sent takes effect.
    pub promoted: Option<u64>,
    pub fenced: Option<u64>,
    /// The time of its last commit, which is also its position.
    pub committed: u64,
    /// When it last received a message from upstream.
    pub heard: u64,
    /// Its replication is broken.
    pub is_stalled: bool,
}

pub(super) struct RegionState {
    pub site: RecoverySite,
    pub has_power: bool,
    pub is_linked: bool,
    pub archives: bool,
    pub has_room: bool,
    pub routes: [Route; 2],
    /// When an event or a person last changed it.
    pub changed: u64,
    pub epoch: u32,
    pub runs_services: bool,
    pub databases: Vec<DatabaseState>,
    /// The Lease and the ConfigMap, each with its version.
    pub objects: BTreeMap<&'static str, (u64, String)>,
}

pub(super) struct World {
    pub now: u64,
    pub regions: Vec<RegionState>,
    /// The address of each database in the home region.
    pub hosts: Vec<String>,
    /// The seconds from the command to promote until the first write.
    pub promotion_time: u64,
    pub events: BTreeMap<u64, Vec<WorldEvent>>,
    /// What happened, for the message of a failed test.
    pub trace: Vec<(u64, String)>,
}

impl World {
    /// A healthy system.
    pub(super) fn new(now: u64, sites: &[RecoverySite], hosts: Vec<String>) -> Self {
        let region = |(index, site): (usize, &RecoverySite)| {
            let upstream = (index != HOME).then_some(HOME);
            let database = DatabaseState {
                upstream,
                committed: now,
                heard: now,
                ..DatabaseState::default()
            };
            RegionState {
                site: site.clone(),
                has_power: true,
                is_linked: true,
                archives: true,
                has_room: true,
                routes: [Route::Open; 2],
                changed: 0,
                epoch: 0,
                runs_services: true,
                databases: vec![database; hosts.len()],
                objects: BTreeMap::new(),
            }
        };
        let regions = sites.iter().enumerate().map(region).collect();
        Self {
            now,
            regions,
            hosts,
            promotion_time: 3,
            events: BTreeMap::new(),
            trace: Vec::new(),
        }
    }

    pub(super) fn note(&mut self, text: String) {
        self.trace.push((self.now, text));
    }

    pub(super) fn find_region(&self, name: &str) -> usize {
        self.regions
            .iter()
            .position(|region| region.site.region == name)
            .unwrap()
    }

    pub(super) fn host(&self, region: usize, database: usize) -> String {
        self.hosts[database].replace(&self.regions[HOME].site.region, &self.regions[region].site.region)
    }

    pub(super) fn route(&self, region: usize, person: usize) -> Route {
        if self.regions[region].has_power {
            self.regions[region].routes[person]
        } else {
            Route::Cut
        }
    }

    pub(super) fn runs(&self, region: usize, database: usize) -> bool {
        let region = &self.regions[region];
        region.has_power
            && region.databases[database]
                .fenced
                .is_none_or(|since| self.now < since + SHUTDOWN)
    }

    pub(super) fn writes(&self, region: usize, database: usize) -> bool {
        self.runs(region, database) && self.regions[region].databases[database].upstream.is_none()
    }

    pub(super) fn schedule(&mut self, delay: u64, events: impl IntoIterator<Item = WorldEvent>) {
        self.events.entry(self.now + delay.max(1)).or_default().extend(events);
    }

    pub(super) fn advance(&mut self, to: u64) {
        while self.now < to {
            self.now += 1;
            for event in self.events.remove(&self.now).unwrap_or_default() {
                self.apply(event);
            }
            for region in 0..self.regions.len() {
                for database in 0..self.hosts.len() {
                    self.replicate(region, database);
                }
            }
        }
    }

    pub(super) fn apply(&mut self, event: WorldEvent) {
        use WorldEvent::{Archive, Link, Power, Room, Route};
        let (Power(index, _) | Link(index, _) | Archive(index, _) | Route(index, ..) | Room(index, _)) = event;
        let region = &mut self.regions[index];
        let is_new = match event {
            Power(_, is_on) => std::mem::replace(&mut region.has_power, is_on) != is_on,
            Link(_, is_on) => std::mem::replace(&mut region.is_linked, is_on) != is_on,
            Archive(_, is_on) => std::mem::replace(&mut region.archives, is_on) != is_on,
            Room(_, is_on) => std::mem::replace(&mut region.has_room, is_on) != is_on,
            Route(_, person, route) => std::mem::replace(&mut region.routes[person], route) != route,
        };
        if is_new {
            region.changed = self.now;
            self.note(format!("{event:?}"));
        }
    }

    /// One second of a database. A primary commits in each.
    fn replicate(&mut self, region: usize, database: usize) {
        if !self.runs(region, database) {
            return;
        }
        let mut state = self.regions[region].databases[database].clone();
        match state.upstream {
            None => state.committed = self.now,
            Some(_) if state.promoted.is_some_and(|at| at <= self.now) => state.upstream = None,
            Some(source) if self.runs(source, database) && !state.is_stalled => {
                let here = &self.regions[region];
                let there = &self.regions[source];
                if here.is_linked && there.is_linked {
                    state.heard = self.now;
                }
                if state.heard == self.now || here.archives && there.archives && self.now.is_multiple_of(ARCHIVE_PERIOD)
                {
                    state.committed = state.committed.max(there.databases[database].committed);
                }
            }
            Some(_) => {}
        }
        self.regions[region].databases[database] = state;
    }
}
