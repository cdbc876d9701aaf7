//! Decides what `hagen recover commit` writes: which stage runs, which fields the user's blueprint needs for that
//! stage, and which file gets each field.

pub(crate) mod fields;
pub(crate) mod layers;
pub(crate) mod outcome;
pub(crate) mod progress;
