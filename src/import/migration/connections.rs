//! Finds the variables through which a container connects to a source.

use std::collections::BTreeSet;
use std::ops::Range;

use super::address::{ConnectionPart, split_address};
use super::server::SourceServer;
use super::variables::{ContainerInputs, ReadValue};
use crate::document::url::UrlParts;
use crate::knowledge::hosts::find_hosts;
use crate::knowledge::keys::{
    EngineHint, KeyMeaning, file_variable_stem, mentions_store, names_store_address, qualifying_words, split_words,
};

/// A part of a connection, and its place in a variable.
pub(super) struct PartInVariable {
    pub part: ConnectionPart,
    pub variable: String,
    /// `None` for the whole variable.
    pub range: Option<Range<usize>>,
    pub value: ReadValue,
}

/// An address, and the variables that belong to it.
pub(super) struct SourceConnection {
    pub parts: Vec<PartInVariable>,
}

impl SourceConnection {
    pub(super) fn value(&self, part: ConnectionPart) -> Option<&ReadValue> {
        self.parts.iter().find(|it| it.part == part).map(|it| &it.value)
    }

    /// A password of the source shows the user, even if an argument or a Secret has the name.
    pub(super) fn user(&self, server: &SourceServer) -> Option<ReadValue> {
        let named = self.value(ConnectionPart::User).cloned();
        let password = self.value(ConnectionPart::Password).and_then(|it| it.secret.as_ref());
        if named.as_ref().is_some_and(|user| user.text.is_some()) {
            return named;
        }
        password.and_then(|key| server.user_of(key)).or(named)
    }

    /// Whether a name, a scheme or the port shows the engine.
    pub(super) fn shows_postgres(&self, container: &ContainerInputs) -> bool {
        self.parts.iter().any(|found| {
            let text = container.variables[&found.variable].text.as_deref().unwrap_or_default();
            let hint = EngineHint::from_name(UrlParts::split(text).scheme.unwrap_or(&found.variable));
            hint == EngineHint::Postgres || found.value.text.as_deref() == Some("5432")
        })
    }
}

/// What the name of a variable says. `KC_DB_USERNAME` is a user with the qualifier `kc`, like `KC_DB_URL`.
struct VariableMeaning {
    part: Option<ConnectionPart>,
    qualifiers: BTreeSet<String>,
    mentions_store: bool,
    may_be_postgres: bool,
}

impl VariableMeaning {
    fn new(name: &str) -> Self {
        let mut words = split_words(name);
        // `PGUSER` and `DBPASS` are two words each.
        if let Some(last) = words.last().cloned()
            && let Some((prefix @ ("pg" | "db"), rest)) = last.split_at_checked(2)
            && (rest == "name" || ConnectionPart::from_word(rest).is_some())
        {
            words.pop();
            words.extend([prefix.to_owned(), rest.to_owned()]);
        }
        let spelled = words.join("_");
        let mentions_store = mentions_store(&spelled);

        // The word before `NAME` decides in `DB_USER_NAME`, but `POSTGRES_NAME` is a database.
        let ending = words.pop_if(|word| *word == "name" || *word == "number");
        let mut part = words.last().and_then(|word| ConnectionPart::from_word(word));
        if part.is_some() {
            words.pop();
        } else if ending.is_some() && words.last().is_some_and(|word| self::mentions_store(word)) {
            part = Some(ConnectionPart::Database);
        }
        Self {
            part,
            qualifiers: qualifying_words(&words.join("_")),
            mentions_store,
            may_be_postgres: EngineHint::from_name(&spelled).may_match(EngineHint::Postgres),
        }
    }

    /// `APP_PORT` does not belong to `APP_DB_HOST`, and neither does `REDIS_PORT` or `REPORTS_DB_PORT`.
    fn belongs_to(&self, address: &Self) -> bool {
        self.may_be_postgres
            && self.qualifiers == address.qualifiers
            && (self.mentions_store || !address.mentions_store)
    }
}

/// Whether the name of a variable suits the address of a PostgreSQL server.
pub(super) fn names_database_address(name: &str) -> bool {
    names_store_address(name) && VariableMeaning::new(name).may_be_postgres
}

pub(super) fn find_connections(container: &ContainerInputs, server: &SourceServer) -> Vec<SourceConnection> {
    let mut anchors = Vec::from_iter(
        container
            .variables
            .keys()
            .filter_map(|name| read_address(container, server, name)),
    );
    if anchors.is_empty() {
        // The host is in a Secret, an argument or a file. A password of the source still shows the other variables.
        for (name, value) in &container.variables {
            let is_known = value.secret.as_ref().is_some_and(|key| server.user_of(key).is_some());
            let meaning = VariableMeaning::new(name);
            if is_known && meaning.part == Some(ConnectionPart::Password) && meaning.may_be_postgres {
                anchors.push(vec![whole_variable(container, name, ConnectionPart::Password)]);
            }
        }
    }
    anchors
        .into_iter()
        .filter_map(|parts| add_siblings(container, server, parts))
        .collect()
}

fn whole_variable(container: &ContainerInputs, name: &str, part: ConnectionPart) -> PartInVariable {
    let value = &container.variables[name];
    PartInVariable {
        part,
        variable: name.to_owned(),
        range: None,
        value: value
            .public_text()
            .map_or_else(|| value.clone(), |text| container.resolve(text)),
    }
}

/// The parts of a variable that has the source's address.
fn read_address(container: &ContainerInputs, server: &SourceServer, name: &str) -> Option<Vec<PartInVariable>> {
    let value = &container.variables[name];
    let text = value.text.as_deref()?;
    // `DB_USER: postgres` and `DB_TYPE: postgres` do not name the Service postgres.
    if server.has_host(text) {
        let is_host = VariableMeaning::new(name).part == Some(ConnectionPart::Host) || names_database_address(name);
        let is_host = is_host || find_hosts(name, text).iter().any(|mention| mention.is_certain);
        return is_host.then(|| vec![whole_variable(container, name, ConnectionPart::Host)]);
    }

    let text = value.public_text()?;
    // An exporter or Patroni's API may answer at the same host.
    if text.starts_with("http") {
        return None;
    }
    let mut parts = Vec::new();
    for (part, range) in split_address(text) {
        parts.push(PartInVariable {
            part,
            variable: name.to_owned(),
            value: container.resolve(&text[range.clone()]),
            range: Some(range.clone()),
        });
        // The variable behind `$(NAME)` would otherwise keep the source's password after the cutover.
        if part == ConnectionPart::Password
            && let Some(other) = text[range].strip_prefix("$(").and_then(|rest| rest.strip_suffix(')'))
            && container.variables.contains_key(other)
        {
            parts.push(whole_variable(container, other, part));
        }
    }
    let host = parts
        .iter()
        .find(|it| it.part == ConnectionPart::Host)?
        .value
        .text
        .as_deref()?;
    // `postgres:16` is an image, and `db/migrations` a directory.
    let is_address = text.contains("://") || text.contains('=') || KeyMeaning::from_name(name).is_address();
    (is_address && server.has_host(host)).then_some(parts)
}

/// Adds the variables whose names belong to the variable of `parts`. Returns `None` if they lead to another server.
fn add_siblings(
    container: &ContainerInputs,
    server: &SourceServer,
    mut parts: Vec<PartInVariable>,
) -> Option<SourceConnection> {
    let anchor = parts[0].variable.clone();
    let address = VariableMeaning::new(&anchor);
    let has_host = parts.iter().any(|it| it.part == ConnectionPart::Host);
    let mut rivals = Vec::new();
    let mut siblings = Vec::new();
    for (name, value) in container.variables.iter().filter(|(name, _)| **name != anchor) {
        let meaning = VariableMeaning::new(name);
        // `variables` also has the content of such a file, under the name without `_FILE`.
        let names_file = file_variable_stem(name).is_some();
        if names_file || !meaning.belongs_to(&address) || value.text.as_deref() == Some("") {
            continue;
        }
        if !names_database_address(name) && meaning.part != Some(ConnectionPart::Host) {
            // A bare `PORT` may be the application's own, unless it has the port of the source.
            let port = value.text.as_deref().and_then(|text| text.parse::<u64>().ok());
            let is_source_port = port.is_some_and(|port| port == 5432 || server.port == Some(port));
            let is_doubtful = !meaning.mentions_store && !is_source_port;
            let part = meaning
                .part
                .filter(|part| *part != ConnectionPart::Port || !is_doubtful);
            siblings.extend(part.map(|part| whole_variable(container, name, part)));
        } else if !has_host && value.text.is_none() && meaning.part == Some(ConnectionPart::Host) {
            siblings.push(whole_variable(container, name, ConnectionPart::Host));
        } else if let Some(text) = &value.text
            && !find_hosts(name, text).iter().all(|it| server.has_host(&it.host))
        {
            rivals.extend(read_address(container, server, name).is_none().then_some(name));
        }
    }
    if !has_host && !rivals.is_empty() {
        return None;
    }

    // Beside `DB1_HOST` and `DB2_HOST`, `DB2_USER` belongs to the name with which it shares the longer prefix.
    let shared = |a: &str, b: &str| a.bytes().zip(b.bytes()).take_while(|(a, b)| a == b).count();
    siblings.retain(|it| {
        rivals
            .iter()
            .all(|rival| shared(&it.variable, rival) < shared(&it.variable, &anchor))
    });
    siblings.sort_by_key(|it| std::cmp::Reverse(shared(&it.variable, &anchor)));
    siblings.retain(|sibling| parts.iter().all(|it| it.variable != sibling.variable));
    parts.extend(siblings);
    Some(SourceConnection { parts })
}
