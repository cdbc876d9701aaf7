//! Reads the hosts in a pod's variables, arguments, ConfigMaps and Secrets. Each object is scanned once.

use std::borrow::Cow;
use std::cell::LazyCell;
use std::collections::{BTreeMap, BTreeSet};
use std::rc::Rc;

use serde_json::Value;

use super::directory::HostDirectory;
use super::evidence::{CallEvidence, FoundCalls, UnseenCall};
use super::parties::string_entries;
use super::references::{SettingsDelivery, SettingsObject, SettingsReference, all_containers, list_references};
use super::secrets::{StoreSecrets, may_hold_address};
use crate::import::objects::{NamespaceObjects, array_or_empty, str_or_empty};
use crate::import::workload::ImportedWorkload;
use crate::knowledge::hosts::find_hosts;
use crate::knowledge::keys::{has_word, mentions_credential, names_queue_or_sessions, selects_sqlite};

/// Kubernetes puts this ConfigMap into every namespace, so sources that have it are a dump.
const ROOT_CERTIFICATE: &str = "kube-root-ca.crt";
/// A longer value is not substituted, which bounds the growth of nested variables.
const MAX_SUBSTITUTED_BYTES: usize = 1024;

/// The content of a ConfigMap or Secret.
#[derive(Default)]
struct ScannedSettings<'a> {
    values: BTreeMap<&'a str, Cow<'a, str>>,
    /// Only the keys that name a host.
    calls: BTreeMap<&'a str, FoundCalls>,
    /// The keys whose value is a path.
    paths: Vec<&'a str>,
    /// False if the object is absent, encrypted or redacted.
    is_complete: bool,
}

/// A text, and whether a part of it comes from a Secret.
type TaintedText = (String, bool);

#[derive(Default)]
struct ContainerVariables<'a> {
    own: BTreeMap<&'a str, TaintedText>,
    /// The entries of `envFrom`: the prefix, whether it is a Secret, and the content.
    imported: Vec<(&'a str, bool, Rc<ScannedSettings<'a>>)>,
}

impl ContainerVariables<'_> {
    fn value(&self, name: &str) -> Option<(&str, bool)> {
        self.own
            .get(name)
            .map(|(text, is_secret)| (text.as_str(), *is_secret))
            .or_else(|| {
                let mut all = self.imported.iter().rev();
                all.find_map(|(prefix, is_secret, it)| {
                    Some((&**it.values.get(name.strip_prefix(prefix)?)?, *is_secret))
                })
            })
    }

    /// Substitutes Kubernetes' `$(NAME)`, and a shell's `${NAME}` and `$NAME`.
    fn expand(&self, text: &str) -> TaintedText {
        let mut parts = text.split('$');
        let mut out = parts.next().unwrap_or_default().to_owned();
        let mut has_secret = false;
        for part in parts {
            let reference = match part.strip_prefix(['(', '{']) {
                Some(inner) => inner.split_once([')', '}']),
                None => Some(
                    part.split_at(
                        part.find(|c: char| !c.is_alphanumeric() && c != '_')
                            .unwrap_or(part.len()),
                    ),
                ),
            };
            // A password adds no host, and its punctuation could break the URL around it.
            let reference = reference.filter(|(name, _)| !mentions_credential(name));
            match reference.and_then(|(name, rest)| Some((self.value(name)?, rest))) {
                Some(((value, is_secret), rest)) if value.len() <= MAX_SUBSTITUTED_BYTES => {
                    out.extend([value, rest]);
                    has_secret |= is_secret;
                }
                _ => out.extend(["$", part]),
            }
        }
        (out, has_secret)
    }

    fn paths(&self) -> Vec<(&str, &str)> {
        let names = self
            .own
            .keys()
            .chain(self.imported.iter().flat_map(|(.., it)| &it.paths));
        names.filter_map(|name| Some((*name, self.value(name)?.0))).collect()
    }
}

pub(super) struct SettingsReader<'a> {
    objects: &'a NamespaceObjects<'a>,
    directory: &'a HostDirectory<'a>,
    /// The directories of all namespaces.
    cluster: &'a [HostDirectory<'a>],
    secrets: &'a StoreSecrets<'a>,
    scanned: BTreeMap<SettingsObject<'a>, Rc<ScannedSettings<'a>>>,
}

impl<'a> SettingsReader<'a> {
    pub(super) fn new(
        objects: &'a NamespaceObjects<'a>,
        directory: &'a HostDirectory<'a>,
        cluster: &'a [HostDirectory<'a>],
        secrets: &'a StoreSecrets<'a>,
    ) -> Self {
        Self {
            objects,
            directory,
            cluster,
            secrets,
            scanned: BTreeMap::new(),
        }
    }

    fn scan_text(&self, name: &str, (text, is_secret): (&str, bool), evidence: &CallEvidence) -> FoundCalls {
        let mut found = FoundCalls {
            embedded: selects_sqlite(name, text).then(|| evidence.clone()),
            ..FoundCalls::default()
        };
        for mut mention in find_hosts(name, text) {
            // The word after `server` in a file may be prose, but the whole value of `POSTGRES_SERVER` is a host.
            mention.is_certain |= mention.engine.is_some() && mention.host == text && has_word(name, "server endpoint");
            if let Some(callees) = self.directory.find_remote(self.cluster, &mention.host) {
                found
                    .in_other_namespaces
                    .extend(callees.into_iter().map(|callee| (callee, evidence.clone())));
                continue;
            }
            match self.directory.resolve(&mention) {
                Ok(callees) => {
                    callees.iter().for_each(|callee| found.add_callee(*callee, evidence));
                    if mention.is_store_itself && mention.is_certain {
                        found.called_as_store.extend(callees.iter());
                    }
                    if names_queue_or_sessions(name) {
                        found.called_as_queue.extend(callees.iter());
                    }
                }
                Err(end) => {
                    let host = if is_secret {
                        String::new()
                    } else {
                        format!("{}, ", mention.host)
                    };
                    let text = format!("{} names {host}{}", evidence.describe(), end.describe());
                    if self.directory.leads_to_store(&mention, end) {
                        found.unmatched_stores.insert(
                            mention.host.clone(),
                            UnseenCall {
                                evidence: evidence.clone(),
                                is_secret,
                            },
                        );
                    }
                    found.unmatched.entry(mention.host).or_insert(text);
                }
            }
        }
        found
    }

    fn scan_object(&mut self, source: SettingsObject<'a>) -> Rc<ScannedSettings<'a>> {
        if let Some(known) = self.scanned.get(&source) {
            return Rc::clone(known);
        }
        let object = self.objects.find(source.kind(), source.name);
        let is_complete = !object.is_null() && object["sops"].is_null();
        let mut own = ScannedSettings {
            is_complete,
            ..ScannedSettings::default()
        };
        for (part, is_encoded) in [("data", source.is_secret), ("binaryData", true), ("stringData", false)] {
            for (key, text) in string_entries(&object[part]).filter(|_| is_complete) {
                let text = match is_encoded.then(|| data_encoding::BASE64_MIME.decode(text.as_bytes())) {
                    None => Some(Cow::Borrowed(text)),
                    Some(bytes) => bytes
                        .ok()
                        .and_then(|bytes| String::from_utf8(bytes).ok())
                        .map(Cow::Owned),
                };
                let Some(text) = text else {
                    own.is_complete &= !source.is_secret;
                    continue;
                };
                let evidence = CallEvidence::in_object(source.kind(), source.name, format!("{part}.{key}"));
                let calls = self.scan_text(key, (&text, source.is_secret), &evidence);
                own.calls.extend((!calls.is_empty()).then_some((key, calls)));
                own.paths.extend(text.starts_with('/').then_some(key));
                own.values.insert(key, text);
            }
        }
        Rc::clone(self.scanned.entry(source).or_insert(Rc::new(own)))
    }

    /// Reads every container. `of_clients` has the objects that workloads other than databases read.
    pub(super) fn read_pod(
        &mut self,
        workload: &'a ImportedWorkload,
        is_database: bool,
        of_clients: &BTreeSet<SettingsObject<'a>>,
    ) -> FoundCalls {
        let mut found = FoundCalls::default();
        let mut containers = Vec::new();
        let mut unread = Vec::new();
        for container in all_containers(&workload.pod) {
            let mut references = list_references(&workload.pod, container);
            let variables = self.read_variables(container, &references, &mut found);
            let words = array_or_empty(&container["command"])
                .iter()
                .chain(array_or_empty(&container["args"]));
            let mut commands = vec![("command", Vec::from_iter(words.map(str_or_empty)))];
            let named = self.named_config_maps(&commands[0].1, &variables);
            for object in named.into_iter().filter(|it| !is_database || !of_clients.contains(it)) {
                self.scan_object(object)
                    .calls
                    .values()
                    .for_each(|calls| found.merge(calls));
            }
            for probe in ["startupProbe", "readinessProbe", "livenessProbe"] {
                let words = array_or_empty(&container[probe]["exec"]["command"]);
                commands.push((probe, words.iter().map(str_or_empty).collect()));
            }
            for (field, words) in commands.into_iter().filter(|(_, words)| !words.is_empty()) {
                let (text, is_secret) = variables.expand(&words.join(" "));
                let place = format!("the {field} of container {}", str_or_empty(&container["name"]));
                found.merge(&self.scan_text("", (&text, is_secret), &CallEvidence::in_workload(place)));
            }
            // If a database shares a whole object with its clients, the addresses in it are meant for them.
            references.retain(|it| !is_database || it.key.is_some() || !of_clients.contains(&it.object));
            unread.extend(
                references
                    .into_iter()
                    .filter(|it| !self.follow_reference(it, &variables, &mut found)),
            );
            containers.push(variables);
        }
        let paths = LazyCell::new(|| Vec::from_iter(containers.iter().flat_map(ContainerVariables::paths)));
        // The Secrets of a database hold its own users.
        unread.retain(|it| !(is_database && it.object.is_secret) && may_hold_address(it, &paths));
        // The pods of hagen's own datastores get no address from an object that it does not render.
        unread.retain(|_| workload.rendered().is_none());
        for SettingsReference { object, key, .. } in unread {
            let label = format!("{} {}", object.kind(), object.name);
            let part = key.map(|key| format!("the key {key} of ")).unwrap_or_default();
            let text = format!("{part}{label} was not read, and may contain an address");
            found.unmatched.entry(label).or_insert(text);
        }
        let aliases = array_or_empty(&workload.pod["hostAliases"])
            .iter()
            .filter(|alias| alias["ip"] == "127.0.0.1");
        let own_names: BTreeSet<_> = aliases
            .flat_map(|it| array_or_empty(&it["hostnames"]))
            .map(str_or_empty)
            .collect();
        found
            .unmatched
            .retain(|host, _| !own_names.contains(host.as_str()) && !names_own_pod(host, workload));
        for volume in array_or_empty(&workload.pod["volumes"]) {
            if let Some(class) = volume["csi"]["volumeAttributes"]["secretProviderClass"].as_str() {
                let text = format!("SecretProviderClass {class} supplies files that may contain an address");
                found.unmatched.insert(text.clone(), text);
            }
        }
        found
    }

    /// The ConfigMaps of the sources that a container fetches through the API, as with `--configmap NAME`.
    /// The flag or variable must say so, because charts give one name to objects of many kinds.
    fn named_config_maps(&self, command: &[&str], variables: &ContainerVariables<'_>) -> BTreeSet<SettingsObject<'a>> {
        let says_config = |key: &str| key.to_ascii_lowercase().contains("config");
        let words = command
            .iter()
            .flat_map(|it| it.split([' ', '\t', '\n', '=', ';', '"', '\'', '\\']));
        let words = Vec::from_iter(words.filter(|word| !word.is_empty()));
        let flags = words
            .windows(2)
            .filter(|pair| pair[0].starts_with('-') && says_config(pair[0]));
        let own = variables
            .own
            .iter()
            .filter(|(name, _)| says_config(name))
            .map(|(_, value)| value.clone());
        let found = flags
            .map(|pair| variables.expand(pair[1]))
            .chain(own)
            .filter_map(|(value, _)| {
                let (namespace, name) = value
                    .split_once('/')
                    .unwrap_or((self.objects.namespace, value.as_str()));
                let name = self.objects.find("ConfigMap", name)["metadata"]["name"].as_str()?;
                (namespace == self.objects.namespace).then_some(SettingsObject { is_secret: false, name })
            });
        found.collect()
    }

    fn read_variables(
        &mut self,
        container: &'a Value,
        references: &[SettingsReference<'a>],
        found: &mut FoundCalls,
    ) -> ContainerVariables<'a> {
        let mut variables = ContainerVariables::default();
        for reference in references {
            let content = self.scan_object(reference.object);
            let is_secret = reference.object.is_secret;
            match reference.delivery {
                SettingsDelivery::Environment { prefix } => variables.imported.push((prefix, is_secret, content)),
                SettingsDelivery::Variable(name) => {
                    let value = reference.key.and_then(|key| content.values.get(key));
                    variables
                        .own
                        .extend(value.map(|value| (name, (value.to_string(), is_secret))));
                }
                SettingsDelivery::Mount { .. } => {}
            }
        }
        for variable in array_or_empty(&container["env"]) {
            let name = str_or_empty(&variable["name"]);
            if variable["valueFrom"]["fieldRef"]["fieldPath"] == "metadata.namespace" {
                variables.own.insert(name, (self.objects.namespace.to_owned(), false));
                continue;
            }
            if let Some(text) = variable["value"].as_str() {
                variables.own.insert(name, variables.expand(text));
            }
            if let Some(value) = variables.value(name) {
                found.merge(&self.scan_text(name, value, &CallEvidence::in_workload(format!("variable {name}"))));
            }
        }
        variables
    }

    /// Returns false if the values are missing and nothing else tells what they are.
    fn follow_reference(
        &mut self,
        reference: &SettingsReference<'a>,
        variables: &ContainerVariables<'a>,
        found: &mut FoundCalls,
    ) -> bool {
        let object = reference.object;
        let content = self.scan_object(reference.object);
        match (reference.delivery, reference.key) {
            (SettingsDelivery::Variable(_), _) => {}
            (SettingsDelivery::Environment { prefix }, _) => {
                let is_used = |key: &str| !variables.own.contains_key(format!("{prefix}{key}").as_str());
                content
                    .calls
                    .iter()
                    .filter(|(key, _)| is_used(key))
                    .for_each(|(_, calls)| found.merge(calls));
            }
            (SettingsDelivery::Mount { .. }, Some(key)) => {
                content.calls.get(key).into_iter().for_each(|it| found.merge(it))
            }
            (SettingsDelivery::Mount { .. }, None) => content.calls.values().for_each(|calls| found.merge(calls)),
        }
        let is_read = match reference.key {
            Some(key) => content.values.contains_key(key) || content.is_complete && reference.is_optional,
            None => content.is_complete,
        };
        let is_explained = if object.is_secret {
            self.secrets.has_owner(object.name)
        } else {
            reference.is_optional && !self.objects.find("ConfigMap", ROOT_CERTIFICATE).is_null()
        };
        is_read || is_explained
    }
}

/// Whether a host is the workload itself, or one of the pods of its StatefulSet, as `etcd-0.etcd` is.
fn names_own_pod(host: &str, workload: &ImportedWorkload) -> bool {
    let pod = host.split('.').next().and_then(|label| label.rsplit_once('-'));
    let is_member = pod.is_some_and(|(set, ordinal)| set == workload.name && ordinal.parse::<u32>().is_ok());
    host == workload.name || (is_member && workload.kind == "StatefulSet")
}
