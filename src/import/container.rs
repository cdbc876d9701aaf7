//! Moves what the language can say of a workload's first container into the fields of its service.

use serde_json::{Value, json};

use super::rest::{Fields, put, take, take_if, without};
use super::{items, text};
use crate::blueprint::credential::is_placeholder;
use crate::blueprint::units::{Bytes, Cpu, Duration};

pub(super) fn seconds(value: &Value) -> Option<String> {
    value.as_u64().map(|seconds| Duration::from_secs(seconds).to_string())
}

/// A scalar as the text that Kubernetes wants.
fn word(value: &Value) -> Option<String> {
    match value {
        Value::String(text) => Some(text.clone()),
        Value::Number(_) | Value::Bool(_) => Some(value.to_string()),
        _ => None,
    }
}

/// The same for a field of the blueprint. A placeholder may stand only in `adopted`.
fn filled(value: &Value) -> Option<String> {
    word(value).filter(|text| !is_placeholder(text))
}

fn words(list: &Value) -> Option<Vec<String>> {
    list.as_array()?.iter().map(filled).collect()
}

/// The number of a port, which may be given by its name in the container.
pub(super) fn port_number(container: &Fields, port: &Value) -> Option<u64> {
    let named = || {
        container.get("ports").map_or(&[][..], items).iter().find(|it| it["name"] == *port)?["containerPort"].as_u64()
    };
    port.as_u64().or_else(named).filter(|number| (1..=65_535).contains(number))
}

pub(super) fn image(container: &mut Fields, fields: &mut Fields, rest: &mut Fields) {
    let Some(image) = take_if(container, "image", word) else { return };
    let (name, digest) = image.split_once("@sha256:").unwrap_or((&image, ""));
    let tag = name.rsplit('/').next().and_then(|last| last.split_once(':')).map(|(_, tag)| tag);
    let usual = if tag.map_or(digest.is_empty(), |tag| tag == "latest") { "Always" } else { "IfNotPresent" };
    without(container, &json!({"imagePullPolicy": usual}));
    put(if digest.len() == 64 && tag.is_some() { fields } else { rest }, "image", image.as_str());
}

pub(super) fn program(container: &mut Fields, fields: &mut Fields) {
    for key in ["command", "args"] {
        put(fields, key, take_if(container, key, words));
    }
}

pub(super) fn resources(container: &mut Fields, fields: &mut Fields) {
    let (mut all, mut said) = (take(container, "resources"), Fields::new());
    for part in ["requests", "limits"] {
        let (mut own, mut amounts) = (take(&mut all, part), Fields::new());
        put(&mut amounts, "cpu", take_if(&mut own, "cpu", |it| word(it).filter(|it| it.parse::<Cpu>().is_ok())));
        // The language reads only binary units as Kubernetes does.
        let memory = |it: &Value| word(it).filter(|it| it.ends_with('i') && it.parse::<Bytes>().is_ok());
        put(&mut amounts, "memory", take_if(&mut own, "memory", memory));
        put(&mut said, part, amounts);
        put(&mut all, part, own);
    }
    put(fields, "resources", said);
    put(container, "resources", all);
}

/// A probe in the language, if rendering that gives the same one.
fn probe(container: &Fields, own: u64, (kind, probe): (&str, &Value)) -> Option<Fields> {
    let (mut left, mut said) = (probe.as_object()?.clone(), Fields::new());
    let handler = ["httpGet", "tcpSocket", "grpc", "exec"].into_iter().find(|key| left.contains_key(*key))?;
    let mut action = take(&mut left, handler);
    without(&mut action, &json!({"scheme": "HTTP", "service": ""}));
    let is_path = |path: &String| {
        path.starts_with('/') && path.chars().all(|c| c.is_ascii_alphanumeric() || "._~!$&'()*+,;=:@%/-".contains(c))
    };
    match handler {
        "httpGet" => put(&mut said, "http", take_if(&mut action, "path", word).filter(is_path)?),
        "grpc" => put(&mut said, "grpc", true),
        "exec" => put(&mut said, "command", take_if(&mut action, "command", words).filter(|it| !it.is_empty())?),
        _ => {}
    }
    if handler != "exec" {
        put(&mut said, "port", Some(port_number(container, action.get("port")?)?).filter(|port| *port != own));
    }
    let mut number =
        |key: &str, default: u64| take_if(&mut left, key, Value::as_u64).filter(|it| *it > 0).unwrap_or(default);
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
        .for_each(|(key, own, _)| put(&mut said, key, seconds(&own.into())));
    put(&mut said, "failures", Some(failures).filter(|failures| kind != "readiness" || *failures != 3));
    Some(said)
}

/// What such a probe has besides: the name of its port, headers, a number of successes.
fn beyond(probe: &Value) -> Fields {
    let mut left = probe.as_object().cloned().unwrap_or_default();
    left.retain(|key, _| {
        !matches!(
            key.as_str(),
            "initialDelaySeconds" | "periodSeconds" | "timeoutSeconds" | "failureThreshold" | "exec"
        )
    });
    without(&mut left, &json!({"successThreshold": 1}));
    for handler in ["httpGet", "tcpSocket", "grpc"] {
        let mut action = take(&mut left, handler);
        without(&mut action, &json!({"scheme": "HTTP", "service": ""}));
        action.retain(|key, value| key != "path" && (key != "port" || value.is_string()));
        put(&mut left, handler, action);
    }
    left
}

pub(super) fn probes(container: &mut Fields, fields: &mut Fields) {
    let (own, mut said) = (fields.get("port").and_then(Value::as_u64).unwrap_or(0), Fields::new());
    for kind in ["readiness", "liveness", "startup"] {
        let key = format!("{kind}Probe");
        let Some(found) = container.get(&key).and_then(|it| probe(container, own, (kind, it))) else { continue };
        said.insert(kind.to_owned(), found.into());
        let left = container.shift_remove(&key).as_ref().map(beyond);
        put(container, &key, left);
    }
    put(fields, "probes", said);
}

pub(super) fn variables(container: &mut Fields, fields: &mut Fields, rest: &mut Fields) {
    let all = container.shift_remove("env").unwrap_or_default();
    let names: Vec<&str> = items(&all).iter().map(|it| text(&it["name"])).collect();
    let (mut plain, mut secrets, mut left) = (Fields::new(), Fields::new(), Vec::new());
    for (variable, name) in items(&all).iter().zip(&names) {
        let is_known = name.len() <= 128
            && name.starts_with(|c: char| !c.is_ascii_digit())
            && name.bytes().all(|b| b.is_ascii_uppercase() || b.is_ascii_digit() || b == b'_')
            && names.iter().filter(|other| *other == name).count() == 1;
        let secret = &variable["valueFrom"]["secretKeyRef"];
        match filled(&variable["value"]) {
            Some(value) if is_known => drop(plain.insert((*name).to_owned(), value.into())),
            None if is_known
                && secret.as_object().is_some_and(|it| it.len() == 2 && it.values().all(|it| filled(it).is_some())) =>
            {
                secrets.insert((*name).to_owned(), json!({"secret": secret["name"], "key": secret["key"]}));
            }
            _ => left.push(variable.clone()),
        }
    }
    let names_others = plain.values().any(|value| text(value).contains("$("));
    put(rest, "order", (names.len() > 1 && (names_others || !names.is_sorted())).then_some(names));
    put(fields, "env", plain);
    put(fields, "secrets", secrets);
    put(container, "env", left);
}
