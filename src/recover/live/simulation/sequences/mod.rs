//! Runs the real runner on sequences of restores, migrations and rollbacks of one database, while a client writes.
//!
//! The plans' scripts are models. They lack the real scripts' check of the Cluster's UID, as those of earlier releases
//! do, so the runner alone must stop an overtaken plan.

mod computer;
mod engineer;
mod plans;
mod scripts;
mod system;
mod tests;
