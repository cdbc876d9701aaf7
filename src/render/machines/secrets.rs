//! What `secrets.sh` makes: passwords, certificates, and of them the files of each machine.

use std::collections::{BTreeMap, BTreeSet};

use serde::Serialize;

use super::machine::{Key, Machine};
use super::scripts::{Call, call};
use crate::blueprint::raw::SecretRef;
use crate::render::setup::{Content, Form, Line, StoreSetup, certificate_files};

#[derive(Serialize)]
pub struct Script<'a> {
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
    certificates: Vec<Call>,
    scripted: Vec<Call>,
    contents: Vec<Composed>,
    files: Vec<Call>,
}

/// A file that the script puts together, once for all machines that get it.
#[derive(Serialize, PartialEq)]
struct Composed {
    id: String,
    lines: Vec<Call>,
}

fn name(reference: &SecretRef) -> String {
    format!("{}/{}", reference.secret, reference.key)
}

pub fn script<'a>(system: &'a str, stores: &[StoreSetup<'_>], machines: &[Machine<'_>]) -> Script<'a> {
    let contents = stores.iter().flat_map(|store| &store.hosts).flat_map(|host| &host.secrets).map(|it| &it.content);
    let lines: Vec<&Line> =
        contents.filter_map(|it| if let Content::Lines(lines) = it { Some(lines) } else { None }).flatten().collect();
    let named = |wanted: fn(&Line) -> bool| -> BTreeSet<String> {
        lines.iter().filter(|line| wanted(line)).map(|line| name(&line.reference)).collect()
    };
    let given = named(|line| line.given);
    let mut made = named(|line| !line.given);
    made.extend(stores.iter().flat_map(|store| &store.scripted).map(name));
    let passphrases = named(|line| line.name.ends_with("_CIPHER_PASS") || line.name.ends_with("_PASSPHRASE"));
    // The regions of a store share their passwords, so one script serves them all.
    let mut scripted = BTreeMap::new();
    for store in stores.iter().filter(|store| !store.scripted.is_empty()) {
        let head = [store.name.to_owned(), format!("{}/secrets.sh", store.directory)];
        let words = head.into_iter().chain(store.scripted.iter().map(name));
        scripted.entry(store.name).or_insert_with(|| call("redis_files", words));
    }
    let keys: BTreeMap<&String, _> = machines.iter().flat_map(|it| &it.keys).map(|key| (&key.id, key)).collect();
    let certificates = keys.values().map(|key| {
        let own = || key.id.rsplit('/').next().unwrap_or_default().to_owned();
        // A machine that is named like the members' common name must not get their rights.
        let common_name =
            key.common_name.clone().unwrap_or_else(|| format!("machine {}", own()).chars().take(64).collect());
        let head = [key.id.clone(), key.authority.clone(), common_name];
        call("certificate", head.into_iter().chain(key.names.iter().cloned()))
    });
    let authority = |key: &&Key| call("authority", [&key.authority].into_iter().chain(&key.sharers));
    let authorities: BTreeSet<Call> = keys.values().map(authority).collect();
    let (contents, files) = files(machines);
    Script {
        system,
        made: made.difference(&given).cloned().collect(),
        given: given.into_iter().collect(),
        passphrases: passphrases.into_iter().collect(),
        authorities: keys.values().map(|key| key.authority.clone()).collect::<BTreeSet<_>>().into_iter().collect(),
        certificates: authorities.into_iter().chain(certificates).collect(),
        scripted: scripted.into_values().collect(),
        contents,
        files,
    }
}

fn files(machines: &[Machine<'_>]) -> (Vec<Composed>, Vec<Call>) {
    let (mut contents, mut files) = (Vec::<Composed>::new(), Vec::new());
    for machine in machines {
        let mut seen = BTreeSet::new();
        let mut give = |destination: &str, from: String| {
            let destination = destination.replace("//", "/");
            if seen.insert(destination.clone()) {
                files.push(call("give", [machine.name.clone(), destination, from]));
            }
        };
        for (store, host) in &machine.hosts {
            for file in &host.secrets {
                let from = match &file.content {
                    Content::Scripted { file, .. } => format!("made/redis/{}/{file}", store.name),
                    Content::Lines(lines) => {
                        let lines: Vec<Call> = lines.iter().map(line).collect();
                        let known = contents.iter().find(|other| other.lines == lines).map(|it| it.id.clone());
                        known.unwrap_or_else(|| {
                            let base = file.destination.rsplit('/').next().unwrap_or_default();
                            let id = format!("made/{}-{base}", contents.len() + 1);
                            contents.push(Composed { id: id.clone(), lines });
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

fn line(line: &Line) -> Call {
    let function = match line.form {
        Form::Variable => "variable",
        Form::Login => "login",
        Form::Passfile => "passfile",
        Form::Whole => return call("whole", [name(&line.reference)]),
    };
    call(function, [line.name.clone(), name(&line.reference)])
}
