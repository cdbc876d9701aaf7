//! Which resources survive a fault, with one module for each kind. The scenarios and the rules share these facts.

pub(crate) mod account;
pub(crate) mod backup;
pub(crate) mod control_plane;
pub(crate) mod declared;
pub(crate) mod dependencies;
pub(crate) mod existing_backups;
pub(crate) mod images;
pub(crate) mod ingress;
pub(crate) mod load;
pub(crate) mod neighbours;
pub(crate) mod node_pool;
pub(crate) mod placement;
pub(crate) mod readiness;
pub(crate) mod replacements;
pub(crate) mod standby;
pub(crate) mod startup;
pub(crate) mod volumes;

mod known_places;
mod lost_regions;
mod secrets;

pub(crate) use lost_regions::LostRegions;
