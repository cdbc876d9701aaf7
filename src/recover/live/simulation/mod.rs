//! Runs the real runner on planned procedures, against a simulated world with seeded faults, in virtual time.
//!
//! The oracle judges each command by the world's own record. It shares no code with the decision.

mod commands;
mod computer;
mod operator;
mod oracle;
mod random;
mod scheduler;
mod sequences;
mod tests;
mod world;
