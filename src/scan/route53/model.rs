//! Records and health checks of Route 53, whether the API's JSON or Terraform describes them.

use crate::document::Span;
use crate::scan::stores::model::Stated;

/// Lowercases a name and strips the trailing dot.
pub(crate) fn normalize_name(name: &str) -> String {
    name.trim_end_matches('.').to_ascii_lowercase()
}

/// The definition of a record or a check.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum DnsOrigin<'a> {
    /// A request or a response of the API, by its place.
    Api(Span),
    /// A resource, by its file and address.
    Terraform(u32, &'a str),
}

impl DnsOrigin<'_> {
    /// Picks the words that the file uses.
    pub(crate) fn spell<T>(self, api: T, terraform: T) -> T {
        match self {
            Self::Api(_) => api,
            Self::Terraform(..) => terraform,
        }
    }

    /// A setting in backticks, as the user would write it. The value is in JSON.
    pub(crate) fn assignment(self, field: &str, value: impl std::fmt::Display) -> String {
        self.spell(format!("`\"{field}\": {value}`"), format!("`{field} = {value}`"))
    }

    /// Whether two definitions are applied together.
    pub(crate) fn is_beside(self, other: Self) -> bool {
        match (self, other) {
            (Self::Terraform(file, _), Self::Terraform(other, _)) => file == other,
            _ => self == other,
        }
    }
}

#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum FailoverRole {
    Primary,
    Secondary,
}

impl FailoverRole {
    pub(super) fn parse(text: &str) -> Option<Self> {
        [Self::Primary, Self::Secondary]
            .into_iter()
            .find(|role| role.name() == text)
    }

    pub(crate) const fn name(self) -> &'static str {
        match self {
            Self::Primary => "PRIMARY",
            Self::Secondary => "SECONDARY",
        }
    }
}

#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) struct ClientLocation<'a> {
    pub continent: Option<&'a str>,
    /// `*` for the default.
    pub country: Option<&'a str>,
    pub subdivision: Option<&'a str>,
}

/// A routing policy (F-DN-10). `None` stands for a value that is filled in later.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum RecordRouting<'a> {
    Simple,
    Failover(Option<FailoverRole>),
    Location(ClientLocation<'a>),
    Weight(Option<u32>),
    Latency,
    MultiValue,
    Proximity,
    Cidr,
}

pub(crate) struct RecordAlias<'a> {
    pub name: Option<Stated<&'a str>>,
    pub zone: Option<Stated<&'a str>>,
    pub evaluates_health: Option<Stated<bool>>,
    /// A key of the record that an alias must not have.
    pub stray_key: Option<Stated<()>>,
}

/// A record set.
pub(crate) struct ZoneRecord<'a> {
    pub origin: DnsOrigin<'a>,
    /// Empty if the files do not name the hosted zone.
    pub zone: &'a str,
    /// The name as it is written.
    pub name: &'a str,
    /// The full name, normalized.
    pub host: String,
    /// The type, such as `A`.
    pub kind: Stated<&'a str>,
    pub identifier: Option<Stated<&'a str>>,
    /// Simple routing has the place of the name.
    pub routing: Stated<RecordRouting<'a>>,
    pub alias: Option<RecordAlias<'a>>,
    pub ttl: Option<Stated<u32>>,
    /// The place of the key of the values.
    pub values_key: Option<Span>,
    /// The known values.
    pub values: Vec<Stated<&'a str>>,
    /// The alias target or the values. In a plan, the address of a resource stands for its future name.
    pub targets: Vec<Stated<&'a str>>,
    /// The id of its health check, which is `None` if it is unknown.
    pub check: Option<Stated<Option<&'a str>>>,
}

impl<'a> ZoneRecord<'a> {
    /// The name in backticks, with the address of its resource.
    pub(crate) fn label(&self) -> String {
        match self.origin {
            DnsOrigin::Api(_) => format!("`{}`", self.name.escape_debug()),
            DnsOrigin::Terraform(_, address) => format!("`{}` (`{address}`)", self.host.escape_debug()),
        }
    }

    /// Whether two records of a group go into one zone together. A plan may have several zones with unknown ids.
    pub(crate) fn is_applied_with(&self, other: &Self) -> bool {
        self.origin.is_beside(other.origin) && (matches!(self.origin, DnsOrigin::Api(_)) || !self.zone.is_empty())
    }

    pub(crate) const fn role(&self) -> Option<FailoverRole> {
        if let RecordRouting::Failover(role) = self.routing.value {
            role
        } else {
            None
        }
    }

    pub(crate) const fn location(&self) -> Option<ClientLocation<'a>> {
        if let RecordRouting::Location(location) = self.routing.value {
            Some(location)
        } else {
            None
        }
    }

    pub(crate) fn alias_name(&self) -> Option<Stated<&'a str>> {
        self.alias.as_ref()?.name
    }

    /// Whether Route 53 has no other record to try after this one: a secondary, the default location or weight 0.
    pub(crate) fn is_last_resort(&self) -> bool {
        self.role() == Some(FailoverRole::Secondary)
            || self.location().is_some_and(|location| location.country == Some("*"))
            || self.routing.value == RecordRouting::Weight(Some(0))
    }

    /// Whether the answer for its name is meant to change in an outage.
    pub(crate) fn fails_over(&self) -> bool {
        let evaluates = self
            .alias
            .as_ref()
            .and_then(|alias| alias.evaluates_health)
            .is_some_and(|flag| flag.value);
        matches!(self.routing.value, RecordRouting::Failover(_))
            || self.routing.value != RecordRouting::Simple && (evaluates || self.check.is_some())
    }
}

/// A health check. A setting is `None` if it is unset or unknown.
pub(crate) struct ZoneHealthCheck<'a> {
    pub origin: DnsOrigin<'a>,
    /// The id, or in a plan the address. A request has none: Route 53 assigns it.
    pub id: Option<&'a str>,
    /// The caller reference.
    pub reference: Option<&'a str>,
    /// The type, such as `HTTPS`.
    pub kind: Option<Stated<&'a str>>,
    /// The probed IP address, or else the probed name, in the form of `ZoneRecord::targets`.
    pub endpoint: Option<Stated<&'a str>>,
    pub host: Option<&'a str>,
    pub path: Option<&'a str>,
    pub port: Option<Stated<u32>>,
    pub interval: Option<Stated<u32>>,
    pub failures: Option<Stated<u32>>,
    pub disabled: Option<Stated<bool>>,
    pub inverted: Option<Stated<bool>>,
    /// The ids of the checks that a calculated one combines.
    pub children: Option<Vec<&'a str>>,
    /// The number of children that must be healthy.
    pub threshold: Option<Stated<u32>>,
    /// The status while its CloudWatch alarm has no data.
    pub without_data: Option<Stated<&'a str>>,
}

impl ZoneHealthCheck<'_> {
    /// A name in backticks.
    pub(crate) fn label(&self) -> String {
        match self.origin {
            DnsOrigin::Api(_) => format!(
                "`{}`",
                self.host.or(self.reference).unwrap_or("without name").escape_debug()
            ),
            DnsOrigin::Terraform(_, address) => format!("`{address}`"),
        }
    }
}

/// The value of a text as a number or a Boolean.
pub(super) fn parse_stated<T: std::str::FromStr>(text: Option<Stated<&str>>) -> Option<Stated<T>> {
    let text = text?;
    Some(Stated::new(text.value.trim().parse().ok()?, text.span, text.field))
}
