//! Rewrites the `needs` and the variables of a client, and says what the user must change by hand.

use std::collections::BTreeMap;

use serde_json::{Value, json};

use super::address::ConnectionPart;
use super::clients::SourceClient;
use super::cluster::ProposedCluster;
use super::connections::{PartInVariable, SourceConnection, names_database_address};
use super::server::POOLER_WORDS;
use super::variables::ContainerInputs;
use crate::blueprint::ItemRef;
use crate::blueprint::pod_fields::CONTAINER_LISTS;
use crate::blueprint::raw::block::KeptPart;
use crate::blueprint::secrets::find_in_text;
use crate::knowledge::hosts::find_hosts;
use crate::knowledge::keys::{has_word, mentions_store};
use crate::kubernetes::tree::ObjectTree;

/// The overlay's entry for one service, which may use several sources.
pub(super) struct ClientPatch {
    /// The service as the blueprint has it.
    base: Value,
    pub fields: Value,
    pub notes: Vec<String>,
}

impl ClientPatch {
    pub(super) fn new(base: Value) -> Self {
        Self {
            base,
            fields: json!({}),
            notes: Vec::new(),
        }
    }

    fn note(&mut self, text: String) {
        if !self.notes.contains(&text) {
            self.notes.push(text);
        }
    }

    pub(super) fn add_source(&mut self, cluster: &ProposedCluster, client: &SourceClient) {
        let reference = ItemRef::Postgres(&cluster.name).to_string();
        for former in &client.former_needs {
            self.fields["needs"][former] = Value::Null;
        }
        if client.only_shares_secret {
            let former = client.former_needs.join(", ");
            self.note(format!(
                "ASSUMED: it does not use {former}, because its variables name another server."
            ));
            return;
        }
        self.fields["needs"][&reference] = json!({"via": "direct"});
        if self.base["adopted"]["unmanaged"].is_set() {
            self.note(
                "hagen does not render it. Stop it and change its address when the migration asks you to.".into(),
            );
            return;
        }

        self.keep_config_map();

        for (container, connections) in &client.containers {
            let mut texts = BTreeMap::new();
            for connection in connections {
                texts.extend(compose_texts(cluster, container, connection));
                self.note_unmapped_parts(cluster, connection);
            }
            for (name, text) in &texts {
                let value = json!({"from": reference, "text": text});
                let main = &client.containers[0].0;
                match container.file_variables.get(name) {
                    Some(file) => self.replace_file(cluster, (container, main), (name, file), value),
                    None => self.set_variable(container, main, name, value),
                }
            }
            for (name, _) in texts
                .iter()
                .filter(|(_, text)| text.contains("://") && text.contains("{password}"))
            {
                self.note(format!(
                    "ASSUMED: the source's password has only letters, digits and hyphens, because the URL in `{name}` \
                     gets it unescaped. Otherwise change that password before you apply."
                ));
            }
            self.note_other_settings(cluster, container, &texts);
        }

        if !client.names_host() {
            self.note(format!(
                "hagen found no variable with the source's address. Add those that the program reads, such as \
                 `env: {{PGHOST: {{from: {reference}, text: \"{{host}}\"}}}}`."
            ));
        }
    }

    /// Keeps hagen's variables in the container, because a ConfigMap of the service's name may be the user's.
    fn keep_config_map(&mut self) {
        if let Value::Array(mut keep) = self.base["kubernetes"]["keep"].clone() {
            keep.push(json!(KeptPart::ConfigMap));
            self.fields["kubernetes"]["keep"] = keep.into();
        }
    }

    /// Replaces the file in the variable `file` by the variable `name`, if the program is known to read that too.
    fn replace_file(
        &mut self,
        cluster: &ProposedCluster,
        (container, main): (&ContainerInputs, &ContainerInputs),
        (name, file): (&str, &str),
        value: Value,
    ) {
        // A wrong guess would reach the running clients with the first apply.
        if !container.does_without_file(file) {
            let mut note = format!(
                "The container {} reads the file in `{file}`, which the cutover does not change. If it also reads a \
                 variable such as `{name}`, set that variable to `{{from: {}, text: \"{}\"}}`, and `{file}` to \"\".",
                container.name,
                value.text("from"),
                value.text("text")
            );
            if value["text"] == "{password}" {
                let secret = cluster.login_secret();
                note += &format!(" Otherwise give the Secret {secret} the source's password, and mount it instead.");
            }
            self.note(note);
            return;
        }

        self.set_variable(container, main, name, value.clone());
        // The file must stay if the variable could not be set.
        if self.fields["env"][name] != value {
            return;
        }
        // An entry that is only removed would stay for as long as Helm or another field manager owns it.
        if container.is_main {
            self.empty_variable(file);
        } else {
            self.pass_to_container(&container.name, &json!({"name": file, "value": ""}));
        }
        self.note(format!(
            "`{name}` replaces the file in `{file}`. Before you delete the source's Secrets, remove them from this \
             service's volumes, or its pods cannot start."
        ));
    }

    /// The key of the service's Kubernetes fields.
    fn block(&self) -> &'static str {
        if self.base["adopted"].is_set() {
            "adopted"
        } else {
            "kubernetes"
        }
    }

    /// Gives a variable of the main container an empty value. If the container lists it, the overlay repeats that list.
    fn empty_variable(&mut self, name: &str) {
        let block = self.block();
        let written = &self.base[block]["container"]["env"];
        let Some(at) = written.items().iter().rposition(|it| it["name"] == name) else {
            self.fields["env"][name] = "".into();
            return;
        };
        let patched = &mut self.fields[block]["container"]["env"];
        if patched.is_null() {
            patched.clone_from(written);
        }
        patched[at] = json!({"name": name, "value": ""});
    }

    fn set_variable(&mut self, container: &ContainerInputs, main: &ContainerInputs, name: &str, value: Value) {
        if name.contains(['.', '-']) {
            self.note(format!(
                "`env` does not take the name `{name}`. Add a variable NEW with the text \"{}\", and set `{name}` \
                 to $(NEW) in the container's own `env`.",
                value.text("text")
            ));
            return;
        }
        let present = &self.fields["env"][name];
        let is_taken = present.is_set() || (!container.is_main && main.variables.contains_key(name));
        if is_taken && *present != value {
            self.note(format!(
                "`{name}` of the container {} stays as it is, because the service has another value for that name. \
                 Set it to \"{}\" under a new name.",
                container.name,
                value.text("text")
            ));
            return;
        }

        // Only a lone password is rendered with `valueFrom`.
        let former = container.listed.iter().rfind(|it| it["name"] == name);
        if former.is_some_and(|it| it["valueFrom"].is_set() != (value["text"] == "{password}")) {
            self.note(
                "First apply the blueprint without this overlay, and end the former field manager's ownership, as in \
                 docs/guides/migrate-from-bitnami.md. Otherwise the API server refuses a variable with both \
                 `value` and `valueFrom`."
                    .to_owned(),
            );
        }
        self.fields["env"][name] = value;
        if self.base["secrets"][name].is_set() {
            self.fields["secrets"][name] = Value::Null;
        }
        if container.is_main {
            self.add_to_order(name);
        } else {
            self.pass_to_container(&container.name, &json!({"name": name}));
        }
    }

    /// `adopted.order` marks the variables that the running container has, so that they keep their form.
    fn add_to_order(&mut self, name: &str) {
        if self.base["adopted"].is_set() && self.base["adopted"]["order"].is_null() {
            let mut order = self.fields["adopted"]["order"].items().to_vec();
            order.push(name.into());
            self.fields["adopted"]["order"] = order.into();
        }
    }

    /// An overlay replaces a list as a whole, so it repeats the other containers of that list.
    fn pass_to_container(&mut self, container: &str, entry: &Value) {
        let block = self.block();
        for list in CONTAINER_LISTS {
            let written = &self.base[block]["pod"][list];
            let Some(at) = written.items().iter().position(|it| it["name"] == container) else {
                continue;
            };
            let patched = &mut self.fields[block]["pod"][list];
            if patched.is_null() {
                patched.clone_from(written);
            }
            let mut env = patched[at]["env"].items().to_vec();
            env.retain(|it| it["name"] != entry["name"]);
            // The kubelet expands only the variables that come earlier.
            env.insert(0, entry.clone());
            patched[at]["env"] = env.into();
        }
    }

    fn note_unmapped_parts(&mut self, cluster: &ProposedCluster, connection: &SourceConnection) {
        let anchor = &connection.parts[0].variable;
        for found in connection.parts.iter().filter(|it| it.value.public_text().is_none()) {
            let variable = &found.variable;
            if found.part == ConnectionPart::Host && found.value.text.is_none() {
                self.note(format!("ASSUMED: `{variable}` has the source's host, without a port."));
            } else if found.part == ConnectionPart::Database && !cluster.database.matches(&found.value) {
                self.note(format!(
                    "`{variable}` keeps its database, whose name hagen cannot see. If that is the source's main \
                     database, take it from \"{{database}}\". Otherwise add it to `migrateFrom.also`."
                ));
            }
        }
        if let Some(host) = connection.value(ConnectionPart::Host).and_then(|it| it.public_text())
            && (has_word(host, POOLER_WORDS) || has_word(host, "read repl replica replicas"))
            && cluster.server.host.is_some()
        {
            let primary = cluster.fields.text("migrateFrom.host");
            self.note(format!(
                "ASSUMED: the primary {primary} can take the connections that go to {host} today."
            ));
        }

        let mut needed = Vec::new();
        if cluster.has_main_user(connection) {
            let secret = cluster.login_secret();
            needed.push((
                ConnectionPart::Password,
                format!("put the source's password into the Secret {secret}"),
            ));
        } else {
            self.note(format!(
                "The login for `{anchor}` stays as it is, because it may not be `migrateFrom.user`. No other role can \
                 log in to the new cluster. Take it from \"{{user}}\" and \"{{password}}\", or add the role to \
                 `postgres.{}.kubernetes.spec.managed.roles`.",
                cluster.name
            ));
        }
        for (part, name) in [
            (ConnectionPart::User, &cluster.user),
            (ConnectionPart::Database, &cluster.database),
        ] {
            if name.source != name.target() {
                needed.push((part, format!("change it to {} at the cutover", name.target())));
            }
        }
        for (part, alternative) in needed.iter().filter(|(part, _)| connection.value(*part).is_none()) {
            let part = part.as_str();
            self.note(format!(
                "hagen found no {part} beside `{anchor}`. Give the variable that the program reads the text \
                 \"{{{part}}}\", or {alternative}."
            ));
        }
    }

    /// Names the settings that would still lead to the source, or refuse the new cluster.
    fn note_other_settings(
        &mut self,
        cluster: &ProposedCluster,
        container: &ContainerInputs,
        mapped: &BTreeMap<String, String>,
    ) {
        let holder = &container.name;
        let need = ItemRef::Postgres(&cluster.name);
        for (name, value) in &container.variables {
            let text = value.text.as_deref().unwrap_or_default();
            if mentions_store(&name.replace("PGSSL", "PG_"))
                && (text.contains("verify-") || text.contains("sslrootcert"))
            {
                self.note(format!(
                    "`{name}` verifies the server's certificate. Set `{need}.tls.secret` to a certificate that this \
                     client trusts."
                ));
            }
            let names_source = find_hosts(name, text)
                .iter()
                .any(|it| it.is_certain && cluster.server.has_host(&it.host));
            let is_unread = value.text.is_none() && names_database_address(name);
            if (names_source || is_unread) && !mapped.contains_key(name) {
                let removal = if let Some(file) = container.file_variables.get(name) {
                    format!(", and `{file}` to \"\"")
                } else if self.base["secrets"][name].is_set() {
                    format!(", and `secrets.{name}` to null")
                } else {
                    String::new()
                };
                self.note(format!(
                    "hagen cannot rewrite `{name}` of the container {holder}. If it leads to the source, set \
                     `env.{name}` to `{{from: {need}, text: TEXT}}`{removal}. Keep its form and options in TEXT, as \
                     in \"postgres://{{user}}:{{password}}@{{host}}:{{port}}/{{database}}\"."
                ));
            }
        }
        let passing = if container.is_main {
            ""
        } else {
            " Add `{name: PGHOST}` to that container's `env` too."
        };
        for (setting, text) in &container.texts {
            if cluster.server.is_named_in(setting, text) {
                self.note(format!(
                    "In the container {holder}, {setting} names the source. Make it read the address and the login \
                     from variables, such as `env: {{PGHOST: {{from: {need}, text: \"{{host}}\"}}}}`.{passing}"
                ));
            }
        }
    }
}

/// The new text of each variable of a connection. Another user or database than the cluster's own stays as written.
fn compose_texts(
    cluster: &ProposedCluster,
    container: &ContainerInputs,
    connection: &SourceConnection,
) -> BTreeMap<String, String> {
    let mut replaced: BTreeMap<&str, Vec<&PartInVariable>> = BTreeMap::new();
    for found in &connection.parts {
        // A second user or password beside the first one may belong to another login.
        let first = connection.value(found.part);
        let is_first = first.is_some_and(|it| std::ptr::eq(it, &found.value) || it.equals(&found.value));
        let follows_cluster = match found.part {
            ConnectionPart::Host | ConnectionPart::Port => true,
            ConnectionPart::User | ConnectionPart::Password => is_first && cluster.has_main_user(connection),
            ConnectionPart::Database => cluster.database.matches(&found.value),
        };
        if follows_cluster {
            replaced.entry(&found.variable).or_default().push(found);
        }
    }

    // The literal password of another login must not reach the overlay.
    for found in connection.parts.iter().filter(|it| it.part == ConnectionPart::Password) {
        if found.value.public_text().is_some() && !cluster.has_main_user(connection) {
            replaced.remove(found.variable.as_str());
        }
    }
    let mut texts = BTreeMap::new();
    for (name, parts) in replaced {
        let written = container.variables[name].public_text().unwrap_or_default();
        texts.extend(insert_placeholders(written, &parts).map(|text| (name.to_owned(), text)));
    }
    texts
}

/// Returns `None` if a credential would remain in the text.
fn insert_placeholders(written: &str, parts: &[&PartInVariable]) -> Option<String> {
    let ranges = Vec::from_iter(parts.iter().map(|it| it.range.clone().unwrap_or(0..written.len())));
    for credential in find_in_text(written) {
        ranges
            .iter()
            .find(|it| it.start <= credential.start && credential.end <= it.end)?;
    }

    let escape = |text: &str| text.replace('{', "{{").replace('}', "}}");
    let mut text = String::new();
    let mut from = 0;
    for (found, range) in parts.iter().zip(ranges) {
        text += &escape(written.get(from..range.start)?);
        text.extend(["{", found.part.as_str(), "}"]);
        from = range.end;
    }
    Some(text + &escape(&written[from..]))
}
