//! Converts the supported settings of a workload's first container into service fields.

use serde_json::{Value, json};

use super::strip_defaults::{JsonFields, insert_nonempty, remove_defaults, take_if, take_map};
use super::{array_or_empty, str_or_empty};
use crate::blueprint::credential::is_placeholder;
use crate::blueprint::units::{Bytes, Cpu, Duration};
use crate::knowledge::quantities::kubernetes_quantity;

pub(super) fn duration_text(value: &Value) -> Option<String> {
    value.as_u64().map(|seconds| Duration::from_secs(seconds).to_string())
}

/// A scalar as the text that Kubernetes wants.
fn scalar_text(value: &Value) -> Option<String> {
    match value {
        Value::String(text) => Some(text.clone()),
        Value::Number(_) | Value::Bool(_) => Some(value.to_string()),
        _ => None,
    }
}

/// Like `scalar_text`, but rejects placeholders, which are allowed only in `adopted`.
fn literal_text(value: &Value) -> Option<String> {
    scalar_text(value).filter(|text| !is_placeholder(text))
}

fn literal_list(list: &Value) -> Option<Vec<String>> {
    list.as_array()?.iter().map(literal_text).collect()
}

/// The number of a port, which may be given by its name in the container.
pub(super) fn port_number(container: &JsonFields, port: &Value) -> Option<u64> {
    let named = || {
        let ports = container.get("ports").map_or(&[][..], array_or_empty);
        ports.iter().find(|item| item["name"] == *port)?["containerPort"].as_u64()
    };
    port.as_u64()
        .or_else(named)
        .filter(|number| (1..=65_535).contains(number))
}

pub(super) fn import_image(container: &mut JsonFields, fields: &mut JsonFields, rest: &mut JsonFields) {
    let Some(image) = take_if(container, "image", scalar_text) else {
        return;
    };
    let (name, digest) = image.split_once("@sha256:").unwrap_or((&image, ""));
    let tag = name
        .rsplit('/')
        .next()
        .and_then(|last| last.split_once(':'))
        .map(|(_, tag)| tag);
    let usual = if tag.map_or(digest.is_empty(), |tag| tag == "latest") {
        "Always"
    } else {
        "IfNotPresent"
    };
    remove_defaults(container, &json!({"imagePullPolicy": usual}));
    insert_nonempty(
        if digest.len() == 64 && tag.is_some() {
            fields
        } else {
            rest
        },
        "image",
        image.as_str(),
    );
}

pub(super) fn import_command(container: &mut JsonFields, fields: &mut JsonFields) {
    for key in ["command", "args"] {
        insert_nonempty(fields, key, take_if(container, key, literal_list));
    }
}

/// The language rounds `1.1Gi`, which would restart the pods.
fn is_exact_size(text: &str) -> bool {
    text.parse::<Bytes>()
        .is_ok_and(|size| kubernetes_quantity(text) == Some(i128::from(size.get()) * 1_000_000_000))
}

pub(super) fn import_resources(container: &mut JsonFields, fields: &mut JsonFields) {
    let mut all = take_map(container, "resources");
    let mut converted = JsonFields::new();
    for part in ["requests", "limits"] {
        let mut own = take_map(&mut all, part);
        let mut amounts = JsonFields::new();
        insert_nonempty(
            &mut amounts,
            "cpu",
            take_if(&mut own, "cpu", |item| {
                scalar_text(item).filter(|item| item.parse::<Cpu>().is_ok())
            }),
        );
        // The language reads only binary units as Kubernetes does.
        let memory = |item: &Value| scalar_text(item).filter(|item| item.ends_with('i') && is_exact_size(item));
        insert_nonempty(&mut amounts, "memory", take_if(&mut own, "memory", memory));
        insert_nonempty(&mut converted, part, amounts);
        insert_nonempty(&mut all, part, own);
    }
    insert_nonempty(fields, "resources", converted);
    insert_nonempty(container, "resources", all);
}

/// A probe in the language, if rendering that gives the same one.
fn convert_probe(container: &JsonFields, own: u64, (kind, probe): (&str, &Value)) -> Option<JsonFields> {
    let mut left = probe.as_object()?.clone();
    let mut converted = JsonFields::new();
    let handler = ["httpGet", "tcpSocket", "grpc", "exec"]
        .into_iter()
        .find(|key| left.contains_key(*key))?;
    let mut action = take_map(&mut left, handler);
    remove_defaults(&mut action, &json!({"scheme": "HTTP", "service": ""}));
    let is_path = |path: &String| {
        path.starts_with('/')
            && path
                .chars()
                .all(|c| c.is_ascii_alphanumeric() || "._~!$&'()*+,;=:@%/-".contains(c))
    };
    match handler {
        "httpGet" => insert_nonempty(
            &mut converted,
            "http",
            take_if(&mut action, "path", scalar_text).filter(is_path)?,
        ),
        "grpc" => insert_nonempty(&mut converted, "grpc", true),
        "exec" => insert_nonempty(
            &mut converted,
            "command",
            take_if(&mut action, "command", literal_list).filter(|item| !item.is_empty())?,
        ),
        _ => {}
    }
    if handler != "exec" {
        insert_nonempty(
            &mut converted,
            "port",
            Some(port_number(container, action.get("port")?)?).filter(|port| *port != own),
        );
    }
    let mut number = |key: &str, default: u64| {
        take_if(&mut left, key, Value::as_u64)
            .filter(|item| *item > 0)
            .unwrap_or(default)
    };
    let times = [
        ("initialDelay", number("initialDelaySeconds", 0), 0),
        ("period", number("periodSeconds", 10), 10),
        ("timeout", number("timeoutSeconds", 1), 2),
    ];
    let failures = number("failureThreshold", 3);
    if times.iter().any(|(_, seconds, _)| *seconds > 3600) || failures > 1000 {
        return None;
    }
    times
        .into_iter()
        .filter(|(_, own, usual)| own != usual)
        .for_each(|(key, own, _)| insert_nonempty(&mut converted, key, duration_text(&own.into())));
    insert_nonempty(
        &mut converted,
        "failures",
        Some(failures).filter(|failures| kind != "readiness" || *failures != 3),
    );
    Some(converted)
}

/// The probe settings that a blueprint cannot express: port name, headers, success threshold.
fn probe_remainder(probe: &Value) -> JsonFields {
    let mut left = probe.as_object().cloned().unwrap_or_default();
    left.retain(|key, _| {
        !matches!(
            key.as_str(),
            "initialDelaySeconds" | "periodSeconds" | "timeoutSeconds" | "failureThreshold" | "exec"
        )
    });
    remove_defaults(&mut left, &json!({"successThreshold": 1}));
    for handler in ["httpGet", "tcpSocket", "grpc"] {
        let mut action = take_map(&mut left, handler);
        remove_defaults(&mut action, &json!({"scheme": "HTTP", "service": ""}));
        action.retain(|key, value| key != "path" && (key != "port" || value.is_string()));
        insert_nonempty(&mut left, handler, action);
    }
    left
}

pub(super) fn import_probes(container: &mut JsonFields, fields: &mut JsonFields) {
    let own = fields.get("port").and_then(Value::as_u64).unwrap_or(0);
    let mut converted = JsonFields::new();
    for kind in ["readiness", "liveness", "startup"] {
        let key = format!("{kind}Probe");
        let Some(found) = container
            .get(&key)
            .and_then(|item| convert_probe(container, own, (kind, item)))
        else {
            continue;
        };
        converted.insert(kind.to_owned(), found.into());
        let left = container.shift_remove(&key).as_ref().map(probe_remainder);
        insert_nonempty(container, &key, left);
    }
    insert_nonempty(fields, "probes", converted);
}

pub(super) fn import_env(container: &mut JsonFields, fields: &mut JsonFields, rest: &mut JsonFields) {
    let all = container.shift_remove("env").unwrap_or_default();
    let names: Vec<&str> = array_or_empty(&all)
        .iter()
        .map(|item| str_or_empty(&item["name"]))
        .collect();
    let mut plain = JsonFields::new();
    let mut secrets = JsonFields::new();
    let mut left = Vec::new();
    for (variable, name) in array_or_empty(&all).iter().zip(&names) {
        let is_known = name.len() <= 128
            && name.starts_with(|c: char| !c.is_ascii_digit())
            && name
                .bytes()
                .all(|b| b.is_ascii_uppercase() || b.is_ascii_digit() || b == b'_')
            && names.iter().filter(|other| *other == name).count() == 1;
        let secret = &variable["valueFrom"]["secretKeyRef"];
        match literal_text(&variable["value"]) {
            Some(value) if is_known => drop(plain.insert((*name).to_owned(), value.into())),
            None if is_known
                && secret
                    .as_object()
                    .is_some_and(|item| item.len() == 2 && item.values().all(|item| literal_text(item).is_some())) =>
            {
                secrets.insert(
                    (*name).to_owned(),
                    json!({"secret": secret["name"], "key": secret["key"]}),
                );
            }
            _ => left.push(variable.clone()),
        }
    }
    let names_others = plain.values().any(|value| str_or_empty(value).contains("$("));
    insert_nonempty(
        rest,
        "order",
        (names.len() > 1 && (names_others || !names.is_sorted())).then_some(names),
    );
    insert_nonempty(fields, "env", plain);
    insert_nonempty(fields, "secrets", secrets);
    insert_nonempty(container, "env", left);
}
