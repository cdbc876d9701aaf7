//! Finds the volume on which a server keeps its data.

use super::ServerPod;
use crate::knowledge::engines::{EngineFamily, KnownLayout};
use crate::knowledge::image::ImageName;
use crate::knowledge::image_versions::release_numbers;
use crate::kubernetes::tree::ObjectTree;
use crate::scan::containers::is_within;
use crate::scan::redis_values::is_literal;
use crate::scan::shell::expansion::basename;

pub(crate) struct DataPlace<'a> {
    /// The volumes that outlive the pod and may hold the data. Without one, the data ends with the pod.
    pub lasting: Vec<&'a str>,
    /// The volume that was most likely meant for the data.
    pub intended: Option<&'a str>,
    /// The path at which the image expects a claim, unless something moves the data.
    pub mount_path: Option<&'static str>,
    /// The reason why the data may outlive the pod all the same.
    pub doubt: Option<&'static str>,
}

/// The owner and the name of an image, or only the name of one from Docker's library.
fn short_name(repository: &str) -> String {
    let name = basename(repository);
    match repository
        .rsplit('/')
        .nth(1)
        .filter(|owner| !matches!(*owner, "library" | "docker.io"))
    {
        Some("bitnamilegacy" | "bitnamisecure") => format!("bitnami/{name}"),
        Some(owner) => format!("{owner}/{name}"),
        None => name.to_owned(),
    }
}

impl<'a, T: ObjectTree> ServerPod<'a, T> {
    fn major_version(&self) -> Option<u32> {
        release_numbers(self.engine, self.main.image()).first().copied()
    }

    /// `None` for an unknown image or version.
    pub(super) fn listed_layout(&self) -> Option<&'static KnownLayout> {
        let image = ImageName::parse(self.main.image());
        // The next pull of a tag without a version brings the newest one.
        let is_newest = !image.has_digest && matches!(image.tag, "" | "latest" | "alpine");
        let version = self.major_version().or(is_newest.then_some(u32::MAX));
        let name = short_name(image.repository);
        let mut layouts = self.engine.layouts.iter();
        layouts.find(|layout| layout.images.contains(&name) && layout.since <= version)
    }

    /// The layout of its image, unless a command or a configuration may move the data.
    fn image_layout(&self) -> Option<&'static KnownLayout> {
        let main = &self.main;
        let layout = self.listed_layout()?;
        let program = main
            .container
            .at("command")
            .items()
            .first()
            .map(|word| basename(word.text("")));
        let mut texts = main.scripts.iter().chain(&main.files);
        let may_move = program.is_some_and(|program| !layout.is_volume || !self.engine.is_started_by(program))
            || texts.any(|text| self.engine.moved_by.iter().any(|word| text.mentions(word)))
            || main
                .missing
                .iter()
                .any(|object| self.is_configured_from(object.mount_path))
            || main.container.at("workingDir").is_set();
        (!may_move).then_some(layout)
    }

    fn may_move_by_variable(&self) -> bool {
        let moves = |text: &str| self.engine.moved_by.iter().any(|word| text.contains(word.as_str()));
        let mut variables = self.main.variables.iter();
        self.main.has_hidden_variables()
            || variables
                .any(|(name, value)| moves(name) || name.ends_with("_FLAGS") && value.as_deref().is_none_or(moves))
    }

    fn is_usual_mount(&self, path: &str) -> bool {
        let of_image = self.image_layout().map(|layout| &layout.mount_path);
        self.engine
            .directories
            .iter()
            .chain(of_image)
            .any(|usual| is_within(path, usual) || is_within(usual, path))
    }

    /// The usual mount that lies nearest to the data. Sockets, logs and certificates lie beside it.
    fn nearest_mount(&self) -> Option<(&'a str, &'a str)> {
        let holds_data = |path| {
            self.engine
                .directories
                .iter()
                .any(|usual| is_within(&format!("{usual}/data"), path))
        };
        let usual = self.main.mounts().filter(|(_, path)| self.is_usual_mount(path));
        usual.max_by_key(|(_, path)| (holds_data(*path), path.len()))
    }

    /// Whether a mount may hold the data of a server whose data directory is unknown.
    fn may_hold_data(&self, path: &str) -> bool {
        let main = &self.main;
        let mut directories = main
            .variables
            .iter()
            .filter(|(name, _)| name.to_ascii_uppercase().contains("DATA"));
        let is_named = main.mentions(path)
            || main.files.iter().any(|file| file.mentions(path))
            || directories.any(|(_, value)| value.as_deref().is_some_and(|value| is_within(value, path)));
        let is_plain = self.engine.is_plain_image(main.image()) && self.engine.family != EngineFamily::Other;
        match self.nearest_mount() {
            _ if is_named => true,
            Some((_, nearest)) if nearest.ends_with("/data") => is_within(path, nearest),
            Some(_) => self.is_usual_mount(path),
            None => !is_plain || !main.missing.is_empty(),
        }
    }

    /// The `dir` of a Redis, if it is known and absolute.
    fn redis_directory(&self) -> Option<String> {
        let mut directives = self.redis_directives().into_iter();
        let directive = directives.rfind(|directive| directive.name.eq_ignore_ascii_case("dir"))?;
        let directory = directive.value.trim_matches(['"', '\'']);
        (directory.starts_with('/') && is_literal(directory)).then(|| directory.to_owned())
    }

    pub(crate) fn data_place(&self) -> DataPlace<'a> {
        let main = &self.main;
        let configured = self.redis_directory();
        let layout = self.image_layout();
        let default = layout.filter(|_| !self.may_move_by_variable());
        let version = self.major_version();
        let stated = configured
            .as_deref()
            .or(self.variable(&["DATA_DIR"]))
            .or(main.variable("PGDATA"))
            .filter(|path| !path.contains('$'));
        let directory = stated.map(str::to_owned).or(default.map(|layout| {
            let major = version.or(layout.since).unwrap_or_default().to_string();
            format!("{}/{}", layout.mount_path, layout.subdirectory.replace("MAJOR", &major))
        }));
        let mut place = DataPlace {
            lasting: self
                .pod
                .lasting_volumes()
                .filter(|volume| main.mounts().any(|(name, _)| name == *volume))
                .collect(),
            intended: stated.map_or_else(|| Some(self.nearest_mount()?.0), |path| main.volume_at(path)),
            mount_path: default.map(|layout| layout.mount_path.as_str()),
            doubt: None,
        };
        let is_on_empty_dir = place.intended.is_some_and(|name| !self.pod.outlives_pod(name));
        let may_last = !place.lasting.is_empty() && !is_on_empty_dir;
        let Some(directory) = directory else {
            place.lasting.retain(|volume| {
                main.mounts()
                    .any(|(name, path)| name == *volume && self.may_hold_data(path))
            });
            place.doubt = may_last.then_some("the image or its settings may put the data on another mount");
            return place;
        };
        place
            .lasting
            .retain(|volume| main.volume_at(&directory) == Some(volume));
        let image_volume = layout.filter(|layout| layout.is_volume && is_within(&directory, &layout.mount_path));
        let is_hidden = image_volume.is_some_and(|layout| {
            !main
                .mounts()
                .any(|(_, path)| is_within(&directory, path) && is_within(path, &layout.mount_path))
        });
        if is_hidden && place.lasting.pop().is_some() {
            place.doubt = Some("a container runtime can be set to ignore the `VOLUME` of an image");
        } else if may_last && version.is_none() && default.is_some_and(|layout| layout.since.is_some()) {
            place.doubt = Some("the node may still have an older image of this tag");
        }
        place
    }
}
