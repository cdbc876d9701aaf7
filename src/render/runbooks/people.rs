//! Incident contacts: the escalation order, the coordinators and the audiences of updates.

use serde::Serialize;

use crate::blueprint::raw::{Contact, Name, Operations, SecretRef};

/// The people of `operations`.
#[derive(Serialize)]
pub(super) struct People<'a> {
    /// The escalation in its order, then the other contacts.
    contacts: Vec<Person<'a>>,
    coordinators: Vec<&'a str>,
    audiences: Vec<Audience<'a>>,
    chat: Option<&'a str>,
    status: Option<&'a str>,
    /// The times allowed for the two decisions.
    failover: Option<String>,
    restore: Option<String>,
}

#[derive(Serialize)]
struct Person<'a> {
    name: &'a str,
    /// The place in the escalation, from 1.
    place: Option<usize>,
    number: Option<&'a str>,
    phone: Option<&'a SecretRef>,
    email: Option<&'a str>,
    pager: bool,
    within: Option<String>,
    coordinates: bool,
    role: Option<&'a str>,
}

#[derive(Serialize)]
struct Audience<'a> {
    name: &'a str,
    via: &'a str,
    about: Option<&'a str>,
    every: String,
}

/// The people of a blueprint.
pub(super) fn people_context<'a>(operations: &'a Operations) -> People<'a> {
    let person = |(name, contact): (&'a Name, &'a Contact)| Person {
        name: name.as_str(),
        place: operations
            .escalation
            .iter()
            .position(|called| called == name)
            .map(|at| at + 1),
        number: contact.number.as_deref(),
        phone: contact.phone.as_ref(),
        email: contact.email.as_deref(),
        pager: contact.pagerduty.is_some(),
        within: contact.respond_within.map(|time| time.to_string()),
        coordinates: contact.coordinates == Some(true),
        role: contact.role.as_deref(),
    };
    let mut contacts: Vec<Person<'_>> = operations.contacts.iter().map(person).collect();
    contacts.sort_by_key(|person| person.place.unwrap_or(usize::MAX));
    let audiences = operations.updates.iter().map(|(name, update)| Audience {
        name: name.as_str(),
        via: &update.via,
        about: update.about.as_deref(),
        every: update.every.to_string(),
    });
    People {
        coordinators: contacts
            .iter()
            .filter(|person| person.coordinates)
            .map(|person| person.name)
            .collect(),
        contacts,
        audiences: audiences.collect(),
        chat: operations.channels.incidents.as_deref(),
        status: operations.channels.status.as_ref().map(|url| url.as_str()),
        failover: operations.decision.region_failover.map(|time| time.to_string()),
        restore: operations.decision.restore.map(|time| time.to_string()),
    }
}
