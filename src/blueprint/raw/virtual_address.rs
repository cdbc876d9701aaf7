//! The address that moves between the routers of a region: one text, or a map by region.

use std::borrow::Cow;
use std::collections::BTreeMap;
use std::fmt;

use schemars::{JsonSchema, Schema, SchemaGenerator, json_schema};
use serde::de::value::MapAccessDeserializer;
use serde::de::{self, MapAccess, Visitor};
use serde::{Deserialize, Deserializer, Serialize};

use super::Host;
use crate::document::de::TEXT_OR_MAP;

/// The virtual addresses of a cluster.
#[derive(Debug, Clone, Serialize)]
#[serde(untagged)]
#[non_exhaustive]
pub(crate) enum VirtualAddress {
    /// The address of a cluster that is in one region.
    One(Host),
    /// The address of each region that has one.
    ByRegion(BTreeMap<String, Host>),
}

impl VirtualAddress {
    /// The address written for a region.
    pub(crate) fn of(&self, region: &str) -> Option<&Host> {
        match self {
            Self::One(address) => Some(address),
            Self::ByRegion(all) => all.get(region),
        }
    }
}

impl JsonSchema for VirtualAddress {
    fn schema_name() -> Cow<'static, str> {
        "VirtualAddress".into()
    }

    fn json_schema(_: &mut SchemaGenerator) -> Schema {
        // No pattern: the resolver says what is wrong with an address (BP530), such as a prefix length.
        let examples = ["10.0.1.100"];
        json_schema!({
            "type": ["string", "object"],
            "additionalProperties": {"type": "string", "examples": examples},
            "examples": examples,
        })
    }
}

impl<'de> Deserialize<'de> for VirtualAddress {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        deserializer.deserialize_newtype_struct(TEXT_OR_MAP, VirtualAddressVisitor)
    }
}

struct VirtualAddressVisitor;

impl<'de> Visitor<'de> for VirtualAddressVisitor {
    type Value = VirtualAddress;

    fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("an IP address, or a map from region to IP address")
    }

    fn visit_str<E: de::Error>(self, text: &str) -> Result<VirtualAddress, E> {
        Ok(VirtualAddress::One(Host::new(text)))
    }

    fn visit_map<M: MapAccess<'de>>(self, map: M) -> Result<VirtualAddress, M::Error> {
        BTreeMap::deserialize(MapAccessDeserializer::new(map)).map(VirtualAddress::ByRegion)
    }

    // Only other readers than hagen's own come here.
    fn visit_newtype_struct<D: Deserializer<'de>>(self, deserializer: D) -> Result<VirtualAddress, D::Error> {
        deserializer.deserialize_any(self)
    }
}
