//! Template context of `secrets.sh`, which generates passwords, certificates and each machine's secret files.

use std::collections::{BTreeMap, BTreeSet};

use serde::Serialize;

use super::machine::{InventoryMachine, MachineCertificate};
use super::scripts::{ScriptCall, script_call};
use crate::blueprint::raw::SecretRef;
use crate::render::setup::{Content, SecretLine, SecretLineFormat, StoreSetup, certificate_files};

#[derive(Serialize)]
pub(crate) struct MachineSecretsScript<'a> {
    system: &'a str,
    /// The secrets that somebody else issues, as `SECRET/KEY`.
    pub given: Vec<String>,
    /// The passwords that the script makes.
    pub made: Vec<String>,
    /// The passphrases among them. Without one, the backups cannot be read.
    pub passphrases: Vec<String>,
    /// The names of the certificate authorities.
    pub authorities: Vec<String>,
    /// The calls that make the authorities and certificates.
    certificates: Vec<ScriptCall>,
    scripted: Vec<ScriptCall>,
    contents: Vec<ComposedSecretFile>,
    files: Vec<ScriptCall>,
}

/// A file that the script puts together, once for all machines that get it.
#[derive(Serialize, PartialEq)]
struct ComposedSecretFile {
    id: String,
    lines: Vec<ScriptCall>,
}

pub(crate) fn secret_id(reference: &SecretRef) -> String {
    format!("{}/{}", reference.secret, reference.key)
}

pub(crate) fn secrets_script<'a>(
    system: &'a str,
    stores: &[StoreSetup<'_>],
    machines: &[InventoryMachine<'_>],
) -> MachineSecretsScript<'a> {
    let contents = stores
        .iter()
        .flat_map(|store| &store.hosts)
        .flat_map(|host| &host.secrets)
        .map(|item| &item.content);
    let lines: Vec<&SecretLine> = contents
        .filter_map(|item| {
            if let Content::Lines(lines) = item {
                Some(lines)
            } else {
                None
            }
        })
        .flatten()
        .collect();
    let named = |wanted: fn(&SecretLine) -> bool| -> BTreeSet<String> {
        lines
            .iter()
            .filter(|line| wanted(line))
            .map(|line| secret_id(&line.reference))
            .collect()
    };
    let given = named(|line| line.given);
    let mut made = named(|line| !line.given);
    made.extend(stores.iter().flat_map(|store| &store.scripted).map(secret_id));
    let passphrases = named(|line| line.name.ends_with("_CIPHER_PASS") || line.name.ends_with("_PASSPHRASE"));
    // The regions of a store share their passwords, so one script serves them all.
    let mut scripted = BTreeMap::new();
    for store in stores.iter().filter(|store| !store.scripted.is_empty()) {
        let head = [store.name.to_owned(), format!("{}/secrets.sh", store.directory)];
        let words = head.into_iter().chain(store.scripted.iter().map(secret_id));
        scripted
            .entry(store.name)
            .or_insert_with(|| script_call("redis_files", words));
    }
    let keys: BTreeMap<&String, _> = machines
        .iter()
        .flat_map(|item| &item.keys)
        .map(|key| (&key.id, key))
        .collect();
    let certificates = keys.values().map(|key| {
        let own = || key.id.rsplit('/').next().unwrap_or_default().to_owned();
        // A machine that is named like the members' common name must not get their rights.
        let common_name = key
            .common_name
            .clone()
            .unwrap_or_else(|| format!("machine {}", own()).chars().take(64).collect());
        let head = [key.id.clone(), key.authority.clone(), common_name];
        script_call("certificate", head.into_iter().chain(key.names.iter().cloned()))
    });
    let authority =
        |key: &&MachineCertificate| script_call("authority", [&key.authority].into_iter().chain(&key.sharers));
    let authorities: BTreeSet<ScriptCall> = keys.values().map(authority).collect();
    let (contents, files) = distribute_files(machines);
    MachineSecretsScript {
        system,
        made: made.difference(&given).cloned().collect(),
        given: given.into_iter().collect(),
        passphrases: passphrases.into_iter().collect(),
        authorities: keys
            .values()
            .map(|key| key.authority.clone())
            .collect::<BTreeSet<_>>()
            .into_iter()
            .collect(),
        certificates: authorities.into_iter().chain(certificates).collect(),
        scripted: scripted.into_values().collect(),
        contents,
        files,
    }
}

fn distribute_files(machines: &[InventoryMachine<'_>]) -> (Vec<ComposedSecretFile>, Vec<ScriptCall>) {
    let mut contents = Vec::<ComposedSecretFile>::new();
    let mut files = Vec::new();
    for machine in machines {
        let mut seen = BTreeSet::new();
        let mut give = |destination: &str, from: String| {
            let destination = destination.replace("//", "/");
            if seen.insert(destination.clone()) {
                files.push(script_call("give", [machine.name.clone(), destination, from]));
            }
        };
        for (store, host) in &machine.hosts {
            for file in &host.secrets {
                let from = match &file.content {
                    Content::Scripted { file, .. } => format!("made/redis/{}/{file}", store.name),
                    Content::Lines(lines) => {
                        let lines: Vec<ScriptCall> = lines.iter().map(line_call).collect();
                        let known = contents
                            .iter()
                            .find(|other| other.lines == lines)
                            .map(|item| item.id.clone());
                        known.unwrap_or_else(|| {
                            let base = file.destination.rsplit('/').next().unwrap_or_default();
                            let id = format!("made/{}-{base}", contents.len() + 1);
                            contents.push(ComposedSecretFile { id: id.clone(), lines });
                            id
                        })
                    }
                };
                give(&file.destination, from);
            }
        }
        for key in &machine.keys {
            let [authority, certificate, private] = certificate_files(&key.directory);
            give(&authority, format!("made/{}.crt", key.authority));
            give(&certificate, format!("certificates/{}/tls.crt", key.id));
            give(&private, format!("certificates/{}/tls.key", key.id));
        }
    }
    (contents, files)
}

fn line_call(line: &SecretLine) -> ScriptCall {
    let function = match line.form {
        SecretLineFormat::Variable => "variable",
        SecretLineFormat::Login => "login",
        SecretLineFormat::Passfile => "passfile",
        SecretLineFormat::Whole => return script_call("whole", [secret_id(&line.reference)]),
    };
    script_call(function, [line.name.clone(), secret_id(&line.reference)])
}
