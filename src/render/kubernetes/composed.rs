//! Variables that hold a dependency's address and login in one text.
//!
//! The External Secrets operator builds a text with a password as a Secret, and escapes the password in a URL. Without
//! that operator, the kubelet puts the password into the text when the container starts.

use std::collections::BTreeMap;

use serde::Serialize;
use serde_json::{Value, json};

use super::common::{self, ObjectLabels};
use crate::blueprint::{Blueprint, raw};
use crate::plan::connections::ServiceClient;
use crate::plan::connections::composed::{EnvFragment, has_stored_secret, is_url};

/// The ExternalSecret with the composed variables of one service.
#[derive(Clone, Serialize)]
pub(super) struct ComposedSecret {
    name: String,
    refresh: String,
    store: Value,
    /// The operator's templates, by key.
    templates: ObjectLabels,
    /// The keys to read from the secret store.
    data: Vec<Value>,
}

/// Adds each composed variable to the texts or to the secrets of a service.
pub(super) fn add_variables(
    blueprint: &Blueprint,
    client: &ServiceClient<'_>,
    texts: &mut ObjectLabels,
    secrets: &mut BTreeMap<String, raw::SecretRef>,
) -> Option<ComposedSecret> {
    let settings = &blueprint.spec.platform.secrets;
    let target = settings.store.as_ref().zip(client.composed_secret(blueprint));
    let mut templates = ObjectLabels::new();
    let mut read = BTreeMap::new();
    for (variable, pieces) in client.composed_variables() {
        let has_secret = pieces.iter().any(|piece| matches!(piece, EnvFragment::Secret(..)));
        let Some((_, name)) = target.as_ref().filter(|_| has_stored_secret(blueprint, &pieces)) else {
            // `postgres.db` sets `DB_PASSWORD` itself, and a server-side apply refuses a second entry of that name.
            if let Some((holder, secret)) = sole_secret(&pieces)
                && (holder == variable || client.service.replaces_variables())
            {
                secrets.insert(variable.to_owned(), secret.clone());
            } else {
                texts.insert(variable.to_owned(), kubelet_template(&pieces, has_secret));
            }
            continue;
        };
        // A new text gets a new key. So new pods wait for the operator, and none starts with a former address.
        let template = operator_template(&pieces);
        let key = format!("{variable}.{}", common::short_digest([template.as_str()], 4));
        secrets.insert(
            variable.to_owned(),
            raw::SecretRef {
                secret: raw::ObjectName::new(name),
                key: key.clone(),
            },
        );
        templates.insert(key, template);
        read.extend(pieces.into_iter().filter_map(|piece| match piece {
            EnvFragment::Secret(variable, reference) => Some((variable, reference)),
            EnvFragment::Text(_) => None,
        }));
    }
    let entry = |(key, it): (String, raw::SecretRef)| {
        json!({
            "secretKey": key,
            "remoteRef": blueprint.remote_ref(&it)
        })
    };
    let (store, name) = target?;
    Some(ComposedSecret {
        name,
        refresh: settings.refresh.go(),
        store: json!({"name": store, "kind": settings.store_kind}),
        templates,
        data: read.into_iter().map(entry).collect(),
    })
}

/// The variable and the key of the password, if the text has nothing else.
fn sole_secret(pieces: &[EnvFragment]) -> Option<(&str, &raw::SecretRef)> {
    let [
        EnvFragment::Text(before),
        EnvFragment::Secret(variable, secret),
        EnvFragment::Text(after),
    ] = pieces
    else {
        return None;
    };
    (before.is_empty() && after.is_empty()).then_some((variable.as_str(), secret))
}

fn kubelet_template(pieces: &[EnvFragment], has_secret: bool) -> String {
    let format_piece = |piece: &EnvFragment| match piece {
        EnvFragment::Text(text) if has_secret => text.replace('$', "$$"),
        EnvFragment::Text(text) => text.replace("$(", "$$("),
        EnvFragment::Secret(variable, _) => format!("$({variable})"),
    };
    pieces.iter().map(format_piece).collect()
}

fn operator_template(pieces: &[EnvFragment]) -> String {
    // `urlquery` writes a blank as `+`, which only a query reads as one.
    let escape = if is_url(pieces) {
        r#" | urlquery | replace "+" "%20""#
    } else {
        ""
    };
    let format_piece = |piece: &EnvFragment| match piece {
        EnvFragment::Text(text) => text.replace('{', r#"{{ "{" }}"#),
        EnvFragment::Secret(variable, _) => format!("{{{{ .{variable}{escape} }}}}"),
    };
    pieces.iter().map(format_piece).collect()
}
