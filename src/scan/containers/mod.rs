//! Reads a pod as its programs see it.

mod pod;
mod settings;
mod view;

pub(crate) use pod::{ConfigReference, FindObject, WorkloadPod, is_within, volume_at};
pub(crate) use settings::{ServerSettings, is_on};
pub(crate) use view::{ContainerText, ContainerView, ObjectField, command_line, entry_text};
