//! The data directories of the PostgreSQL images whose layout is known.

use crate::knowledge::engines::lists_word;
use crate::kubernetes::tree::ObjectTree;
use crate::scan::containers::{ContainerView, is_within};

const DIRECTORY_VARIABLES: &str = "PGDATA POSTGRESQL_DATA_DIR POSTGRES_DATA_DIR POSTGRESQL_VOLUME_DIR";
/// From this version on, the official image has a data directory for each major version.
const VERSIONED_SINCE: u32 = 18;

pub(crate) struct ImageLayout {
    /// The data directory, unless a variable may move it.
    pub directory: Option<String>,
    /// The path at which the image expects a claim.
    pub mount_path: &'static str,
    /// Whether that path is surely a `VOLUME`, which the runtime mounts over a claim further up.
    is_volume: bool,
}

impl ImageLayout {
    /// `None` for an unknown image or tag, and if a command or a configuration may move the data.
    pub(crate) fn find<T: ObjectTree>(view: &ContainerView<'_, T>) -> Option<Self> {
        let mut texts = view.scripts.iter().chain(&view.files);
        let may_move = texts.any(|it| ["data_directory", "PGDATA", "-D"].iter().any(|word| it.mentions(word)))
            || view.mentions("config_file") && !view.missing.is_empty();
        if may_move || !view.container.at("command").items().is_empty() {
            return None;
        }
        let mut parts = view.image().split('@').next()?.rsplit('/');
        let last = parts.next()?;
        let (name, tag) = last.split_once(':').unwrap_or((last, ""));
        let (directory, mount_path, is_volume) = match (parts.next(), name) {
            (None | Some("library" | "docker.io"), "postgres") => match tag.split(['.', '-']).next()?.parse::<u32>() {
                Ok(major @ VERSIONED_SINCE..) => {
                    (format!("/var/lib/postgresql/{major}/docker"), "/var/lib/postgresql", true)
                }
                Ok(_) => ("/var/lib/postgresql/data".to_owned(), "/var/lib/postgresql/data", true),
                Err(_) => return None,
            },
            (Some("bitnami" | "bitnamilegacy"), "postgresql" | "postgresql-repmgr") => {
                ("/bitnami/postgresql/data".to_owned(), "/bitnami/postgresql", false)
            }
            _ => return None,
        };
        let is_default =
            !view.has_hidden_variables() && !view.variables.keys().any(|name| lists_word(DIRECTORY_VARIABLES, name));
        Some(Self { directory: is_default.then_some(directory), mount_path, is_volume })
    }

    /// Whether a directory lies on the image's own volume, which is deleted with the container.
    pub(crate) fn hides<T: ObjectTree>(&self, view: &ContainerView<'_, T>, directory: &str) -> bool {
        self.is_volume
            && is_within(directory, self.mount_path)
            && !view.mounts().any(|(_, path)| is_within(directory, path) && is_within(path, self.mount_path))
    }
}
