//! The parts of a container image's name.

pub(crate) struct ImageName<'a> {
    /// With the registry, if it is written.
    pub repository: &'a str,
    /// Empty if there is none.
    pub tag: &'a str,
    pub has_digest: bool,
}

impl<'a> ImageName<'a> {
    pub(crate) fn parse(image: &'a str) -> Self {
        let name = image.split('@').next().unwrap_or_default();
        // A colon before a slash belongs to the port of a registry.
        let last = name.rfind('/').unwrap_or(0);
        let (repository, tag) = name.split_at(name[last..].find(':').map_or(name.len(), |colon| last + colon));
        Self {
            repository,
            tag: tag.trim_start_matches(':'),
            has_digest: name != image,
        }
    }
}

/// The last part of an image's name, without tag and digest.
pub(crate) fn image_program(image: &str) -> &str {
    ImageName::parse(image)
        .repository
        .rsplit('/')
        .next()
        .unwrap_or_default()
}

/// Whether an image keeps its users' data in SQLite unless a setting names a database server.
pub(crate) fn defaults_to_sqlite(image: &str) -> bool {
    const PROGRAMS: [&str; 5] = ["forgejo", "gitea", "n8n", "uptime-kuma", "vaultwarden"];
    PROGRAMS.contains(&image_program(image)) || ImageName::parse(image).repository.ends_with("vaultwarden/server")
}
