//! A typed reference to a service, store or other named item of a blueprint.

use std::fmt;

/// An item by its section and name. Blueprints, JSON output and public fields hold it as text: `postgres.main`.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum ItemRef<'a> {
    Service(&'a str),
    Postgres(&'a str),
    Redis(&'a str),
    Broker(&'a str),
    Storage(&'a str),
    Store(&'a str),
    External(&'a str),
    Backup(&'a str),
    Platform(&'a str),
}

impl<'a> ItemRef<'a> {
    /// Parses `section.name`. The item need not exist.
    pub(crate) fn parse(text: &'a str) -> Option<Self> {
        let (section, name) = text.split_once('.')?;
        Self::in_section(section, name)
    }

    pub(crate) fn in_section(section: &str, name: &'a str) -> Option<Self> {
        Some(match section {
            "services" => Self::Service(name),
            "postgres" => Self::Postgres(name),
            "redis" => Self::Redis(name),
            "brokers" => Self::Broker(name),
            "storage" => Self::Storage(name),
            "stores" => Self::Store(name),
            "external" => Self::External(name),
            "backup" => Self::Backup(name),
            "platform" => Self::Platform(name),
            _ => return None,
        })
    }

    /// The name in `services.NAME`.
    pub(crate) fn service_name(text: &'a str) -> Option<&'a str> {
        if let Self::Service(name) = Self::parse(text)? {
            Some(name)
        } else {
            None
        }
    }

    /// The name in `brokers.NAME`.
    pub(crate) fn broker_name(text: &'a str) -> Option<&'a str> {
        if let Self::Broker(name) = Self::parse(text)? {
            Some(name)
        } else {
            None
        }
    }

    /// The name in `storage.NAME`.
    pub(crate) fn storage_name(text: &'a str) -> Option<&'a str> {
        if let Self::Storage(name) = Self::parse(text)? {
            Some(name)
        } else {
            None
        }
    }

    /// The name in `stores.NAME`.
    pub(crate) fn store_name(text: &'a str) -> Option<&'a str> {
        if let Self::Store(name) = Self::parse(text)? {
            Some(name)
        } else {
            None
        }
    }

    /// The name in `external.NAME`.
    pub(crate) fn external_name(text: &'a str) -> Option<&'a str> {
        if let Self::External(name) = Self::parse(text)? {
            Some(name)
        } else {
            None
        }
    }
}

impl fmt::Display for ItemRef<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let (section, name) = match self {
            Self::Service(name) => ("services", name),
            Self::Postgres(name) => ("postgres", name),
            Self::Redis(name) => ("redis", name),
            Self::Broker(name) => ("brokers", name),
            Self::Storage(name) => ("storage", name),
            Self::Store(name) => ("stores", name),
            Self::External(name) => ("external", name),
            Self::Backup(name) => ("backup", name),
            Self::Platform(name) => ("platform", name),
        };
        write!(f, "{section}.{name}")
    }
}

#[cfg(test)]
mod tests {
    use super::ItemRef;

    #[test]
    fn every_section_round_trips() {
        for section in [
            "services", "postgres", "redis", "brokers", "storage", "external", "backup", "platform",
        ] {
            let text = format!("{section}.main");
            assert_eq!(ItemRef::parse(&text).unwrap().to_string(), text);
        }
    }

    #[test]
    fn other_text_is_no_reference() {
        for text in ["", "postgres", "regions.east"] {
            assert_eq!(ItemRef::parse(text), None);
        }
        assert_eq!(ItemRef::service_name("redis.main"), None);
    }
}
