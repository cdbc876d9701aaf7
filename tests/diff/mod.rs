//! `hagen diff`.

mod balancers;
mod brief;
mod command;
mod consequences;
mod content;
mod credentials;
mod datastores;
mod fields;
mod finishing;
mod gate;
mod kubernetes;
mod live;
mod loaded_rules;
mod manifests;
mod migration;
mod moves;
mod ready;
mod redirects;
mod resharding;
mod retries;
pub(crate) mod stand_in;
mod takeover;
mod terraform;
mod terraform_state;
mod unrated;
#[cfg(unix)]
mod zone;
