//! The parts of a container image's name.

/// The major versions of PostgreSQL. A tag that starts with another number is the version of something else.
const POSTGRES_MAJORS: std::ops::RangeInclusive<u32> = 13..=19;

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

    /// The major version of PostgreSQL that the tag names, as `17.5-bookworm` and `4.1.5-pg17` do.
    pub(crate) fn postgres_major(&self) -> Option<u32> {
        let words: Vec<&str> = self.tag.split(['-', '_']).collect();
        let labelled = words.iter().find_map(|word| {
            let labels = ["postgresql", "postgres", "pg"];
            postgres_release(labels.iter().find_map(|label| word.strip_prefix(label))?)
        });
        let is_date = words.len() >= 3 && words[..3].iter().all(|word| word.parse::<u32>().is_ok());
        labelled.or_else(|| postgres_release(words.first()?).filter(|_| !is_date))
    }
}

/// The major version in `17`, `17.5` or `17.5.0`. `17.03` and `17.3.2026` are dates.
fn postgres_release(text: &str) -> Option<u32> {
    let is_minor = |minor: &str| minor.parse::<u8>().is_ok_and(|number| number.to_string() == minor);
    let major = match text.split('.').collect::<Vec<_>>()[..] {
        [major] => major,
        [major, minor] | [major, minor, "0"] if is_minor(minor) => major,
        _ => return None,
    };
    major.parse().ok().filter(|major| POSTGRES_MAJORS.contains(major))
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
