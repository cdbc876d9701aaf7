//! The programs that keep data, and the marks by which their containers are recognised.

use super::catalog::catalog;
pub(crate) use super::catalog::engines::{EngineFamily, KnownEngine, KnownLayout};
use crate::knowledge::image::image_program;

/// The variables that give a member its role, without the prefix of the image.
pub(crate) const ROLE_VARIABLES: [&str; 3] = ["NODE_TYPE", "SHARDING_MODE", "REPLICA_SET_MODE"];

/// Whether a member in this role only votes or routes.
pub(crate) fn is_dataless_role(role: &str) -> bool {
    matches!(role, "witness" | "arbiter" | "mongos")
}

pub(crate) fn lists_word(list: &str, word: &str) -> bool {
    list.split_ascii_whitespace().any(|listed| listed == word)
}

impl KnownEngine {
    /// Takes the name of an engine or of one of its plain images.
    pub(crate) fn from_name(name: &str) -> Option<&'static Self> {
        let program = image_program(name);
        catalog().engines.iter().find(|engine| engine.has_image_named(program))
    }

    /// The name may end with a version, as `spilo-17` does.
    pub(crate) fn from_image(image: &str) -> Option<&'static Self> {
        let name = image_program(image).trim_end_matches(|c: char| c.is_ascii_digit() || c == '-' || c == '.');
        catalog()
            .engines
            .iter()
            .find(|engine| engine.has_image_named(name) || engine.variants.iter().any(|variant| variant == name))
    }

    pub(crate) fn is_plain_image(&self, image: &str) -> bool {
        self.has_image_named(image_program(image))
    }

    fn has_image_named(&self, program: &str) -> bool {
        self.name == program || self.images.iter().any(|name| name == program)
    }

    pub(crate) fn is_started_by(&self, program: &str) -> bool {
        self.programs.iter().any(|name| name == program)
            || self.programs.is_empty() && !program.is_empty() && self.name == program
    }
}
