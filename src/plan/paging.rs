//! The people whom an alert can reach.

use crate::blueprint::raw::{Contact, Monitoring, Name, Operations, SecretRef};
use crate::blueprint::{Blueprint, Region};

fn escalation_contacts(operations: &Operations) -> impl Iterator<Item = (&Name, &Contact)> {
    operations
        .escalation
        .iter()
        .filter_map(|name| Some((name, operations.contacts.get(name)?)))
}

/// The first contact of the escalation who has a pager, with its routing key.
pub(crate) fn pager_contact(operations: &Operations) -> Option<(&Name, &SecretRef)> {
    escalation_contacts(operations).find_map(|(name, contact)| Some((name, contact.pagerduty.as_ref()?)))
}

/// The first contact of the escalation who has a mailbox, with its address. Mail needs a server.
pub(crate) fn email_contact(operations: &Operations) -> Option<(&Name, &str)> {
    operations.smtp.as_ref()?;
    escalation_contacts(operations).find_map(|(name, contact)| Some((name, contact.email.as_ref()?.as_str())))
}

/// Whether there is a mailbox or a chat channel, where warnings go.
pub(crate) fn has_mail_or_chat(operations: &Operations) -> bool {
    email_contact(operations).is_some() || operations.slack.is_some() && operations.channels.incidents.is_some()
}

/// Whether a critical alert has no pager, mailbox or chat channel to go to.
pub(crate) fn reaches_nobody(blueprint: &Blueprint) -> bool {
    let operations = &blueprint.spec.operations;
    pager_contact(operations).is_none() && !has_mail_or_chat(operations) && !blueprint.spec.has_existing_alertmanager()
}

/// The region that the host names of all Alertmanagers contain. No alert reports its loss.
pub(crate) fn only_alertmanager_region<'a>(blueprint: &'a Blueprint, monitoring: &Monitoring) -> Option<&'a Region> {
    let all = &monitoring.exporters.alertmanagers;
    let within = |address: &str, region: &str| {
        address
            .split(':')
            .next()
            .is_some_and(|host| host.split('.').any(|part| part == region))
    };
    blueprint
        .regions
        .iter()
        .find(|region| !all.is_empty() && all.iter().all(|address| within(address, &region.name)))
}
