//! Operators, providers and the systems that run on them.

mod aws;
mod cloudnative;
mod copies;
mod google;
mod hosted;
mod operator;
mod postgres_backups;
mod providers;
mod standby_limits;
mod strategies;
mod switches;
mod vendors;
