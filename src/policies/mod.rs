//! User-defined rules in Rego, the language of conftest and the Open Policy Agent.
//!
//! A policy is evaluated on each Kubernetes object, as in conftest, or, for packages below `hagen`, on the resolved
//! blueprint. Each result becomes a [`Diagnostic`](crate::diagnostics::Diagnostic) at the blueprint line that the
//! object comes from. Neither this module nor a policy can open a file.
//!
//! Only this module uses the engine. Its resource limits are in [`limits`]; the caller provides the thread that can be
//! abandoned.

mod evaluate;
mod finding;
mod guards;
pub(crate) mod limits;
mod load;
mod messages;
mod recursion;
mod refused;
mod scan;
mod subject;
mod unit;

pub(crate) use evaluate::{Outcome, evaluate};
pub(crate) use load::Policies;
pub(crate) use load::{Problems, load};
pub(crate) use subject::Subject;
pub(crate) use subject::{model, objects, written};
pub(crate) use unit::test;
pub(crate) use unit::{Test, Verdict};
