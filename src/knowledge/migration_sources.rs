//! The PostgreSQL servers whose image or settings rule out a migration. `import` and `assess` must agree on them.

const OLDEST_SOURCE: u32 = 10;

/// The reason against a migration, as a clause. `software` is the image, and the extensions that settings name.
pub(crate) fn migration_obstacle(software: &str, version: Option<u32>) -> Option<String> {
    for (word, product) in [("timescale", "TimescaleDB"), ("citus", "Citus")] {
        if software.contains(word) {
            return Some(format!(
                "it runs {product}, whose tables a plain dump and restore does not reproduce"
            ));
        }
    }
    let version = version.filter(|version| *version < OLDEST_SOURCE)?;
    Some(format!(
        "it runs PostgreSQL {version}, and a migration needs {OLDEST_SOURCE} or later"
    ))
}

/// Other numbers are the versions of an extension or of a vendor's own product.
pub(crate) fn major_version(text: &str) -> Option<u32> {
    let digits = text.split(|c: char| !c.is_ascii_digit()).next()?;
    digits.parse().ok().filter(|major| (9..30).contains(major))
}
