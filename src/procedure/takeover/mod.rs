//! The steps by which a living region takes over. A failover and a planned move share them.

mod backups;
mod dns;
mod promotion;
mod roles;
mod slots;

pub(super) use backups::{await_backups, start_backups};
pub(super) use dns::public_names;
pub(super) use promotion::{promote_by_hand, promotion_step};
pub(super) use roles::{redirect_clients, release_roles, repoint_other_regions, stops_services_last};
pub(super) use slots::{create_slots, drop_slots, keep_wal};
