//! Facts about other programs that both a blueprint and the readers of files need.

pub(crate) mod address_range;
pub(crate) mod backup_timing;
pub(crate) mod catalog;
pub(crate) mod code;
pub mod credential;
pub mod cron;
pub(crate) mod database_names;
pub(crate) mod date;
pub(crate) mod endpoints;
pub(crate) mod engines;
pub(crate) mod hosts;
pub(crate) mod image;
pub(crate) mod keys;
pub(crate) mod migration_sources;
pub(crate) mod placeholders;
#[cfg(feature = "live")]
pub(crate) mod prometheus_login;
pub(crate) mod provisioners;
pub(crate) mod quantities;
pub(crate) mod redis_clients;
pub(crate) mod redis_files;
pub mod secrets;
pub(crate) mod setting;
pub(crate) mod shell;
pub(crate) mod typos;
pub mod units;
