//! Reads what a source's own objects show: its address, logins, version and size.

use serde_json::Value;

use super::variables::{ContainerInputs, KeyInSecret, ReadValue, read_containers};
use crate::blueprint::raw::declared_stores::RunBy;
use crate::import::draft::{Draft, ImportedStore};
use crate::import::objects::{NamespaceObjects, str_or_empty};
use crate::import::stores::charts::server::StoreServer;
use crate::import::strip_defaults::JsonFields;
use crate::knowledge::hosts::{connection_names, local_service};
use crate::knowledge::image::image_program;
use crate::knowledge::image_versions::postgres_major;
use crate::knowledge::migration_sources::{major_version, migration_obstacle};
use crate::knowledge::setting::SettingName;
use crate::kubernetes::requests::quantity;
use crate::kubernetes::tree::ObjectTree;
use crate::scan::containers::ServerSettings;
use crate::scan::stores::hosting::provider_name;

pub(super) const SUPERUSER: &str = "postgres";
/// Words in the names of the images and Services of connection poolers.
pub(super) const POOLER_WORDS: &str = "pgbouncer pgpool pgcat pooler";
const STATISTICS: &str = "pg_stat_statements";
const EARTHDISTANCE: &str = "earthdistance";
const VERSION_ATTRIBUTES: &str = "engine_version database_version";
const ZALANDO_SECRET: &str = "credentials.postgresql.acid.zalan.do";

#[derive(Default)]
pub(super) struct SourceServer {
    namespace: String,
    run_by: Option<RunBy>,
    /// The custom resource, or null.
    object: Value,
    /// The primary's address. For a server outside the namespace, only its clients show it.
    pub host: Option<String>,
    pub port: Option<u64>,
    /// The host also leads to standbys, because its Service selects all pods. This is the address of one pod.
    pub pod_address: Option<String>,
    /// Every name that leads to it, including those of its replicas and poolers.
    pub hosts: Vec<String>,
    /// The database and the login that it creates for an application.
    pub database: Option<ReadValue>,
    pub user: Option<ReadValue>,
    pub password: Option<KeyInSecret>,
    pub admin: Option<(String, KeyInSecret)>,
    /// A Secret that the sources lack, and that may set any of its variables.
    pub unread_secret: Option<String>,
    pub version: Option<u32>,
    pub gibibytes: Option<u64>,
    /// Its image, and the extensions that its settings name.
    pub software: String,
    /// The settings that the new cluster needs for the source's extensions.
    pub parameters: JsonFields,
    /// Whether its scripts or its custom resource name the extension earthdistance.
    pub has_earthdistance: bool,
    pub skipped_schemas: &'static [&'static str],
    pub skipped_extensions: &'static [&'static str],
    pub notes: Vec<String>,
}

impl SourceServer {
    /// On failure, returns the reason as a clause.
    pub(super) fn read(
        objects: &NamespaceObjects<'_>,
        draft: &Draft<'_>,
        store: &ImportedStore,
    ) -> Result<Self, String> {
        let mut server = Self {
            namespace: objects.namespace.to_owned(),
            run_by: store.spec.run_by,
            hosts: store.hosts.iter().chain(&store.called_host).cloned().collect(),
            ..Self::default()
        };
        match (&store.object, store.spec.run_by) {
            (Some(name), Some(RunBy::Zalando)) => server.read_zalando(objects.find("postgresql", name)),
            (Some(name), Some(RunBy::Crunchy)) => server.read_crunchy(objects, name),
            _ if store.spec.services.is_empty() => server.read_provider(objects, store),
            _ => server
                .read_workload(objects, draft, store)
                .ok_or("no Service in the sources leads to it")?,
        }
        for (name, service) in objects.of_kind("Service") {
            if server.has_host(service.text("spec.externalName")) {
                server.hosts.push(name.to_owned());
            }
        }

        migration_obstacle(&server.software, server.version).map_or(Ok(server), Err)
    }

    pub(super) fn has_host(&self, host: &str) -> bool {
        let host = host.trim_end_matches('.').to_ascii_lowercase();
        let is_listed = |name: &str| self.hosts.iter().any(|known| known == name);
        is_listed(host.split(".svc").next().unwrap_or_default())
            || is_listed(&format!("{host}.{}", self.namespace))
            || local_service(&host, &self.namespace).is_some_and(is_listed)
    }

    /// Whether it has a connection name, `PROJECT:REGION:INSTANCE`.
    pub(super) fn is_cloud_sql(&self) -> bool {
        self.hosts.iter().any(|host| connection_names(host).next().is_some())
    }

    pub(super) fn is_named_in(&self, setting: &SettingName, text: &str) -> bool {
        let mentions = setting.find_hosts(text, |_| None);
        mentions.iter().any(|mention| self.has_host(&mention.host))
    }

    fn read_workload(
        &mut self,
        objects: &NamespaceObjects<'_>,
        draft: &Draft<'_>,
        store: &ImportedStore,
    ) -> Option<()> {
        let names = store.spec.services.iter();
        let members = Vec::from_iter(names.filter_map(|name| draft.services.get(name.as_str())));
        let (primary, replicas) = members.split_first()?;
        let pod = StoreServer::find(objects, &primary.name, primary)?;

        // Patroni's Service has no selector, and always leads to the primary.
        let namesake = objects.find("Service", &primary.name);
        let unselected = (namesake.is_object() && namesake["spec"]["selector"].is_null()).then_some(&primary.name);
        let candidates = unselected.into_iter().chain(&primary.addresses);
        let has_standbys = |name: &String| {
            let has_replicas = replicas.iter().any(|replica| replica.addresses.contains(name));
            has_replicas || pod.pods() > 1 && primary.addresses.contains(name)
        };
        let host = candidates.min_by_key(|name| {
            let service = objects.find("Service", name);
            (
                sql_port(service).is_none(),
                has_standbys(name),
                service["spec"]["clusterIP"] == "None",
            )
        })?;
        let service = objects.find("Service", host);
        self.port = sql_port(service).or(service["spec"]["ports"][0]["port"].as_u64());
        self.host = Some(host.clone());
        self.hosts.push(host.clone());
        self.hosts
            .extend(members.iter().flat_map(|member| member.addresses.clone()));
        if has_standbys(host) {
            let headless = pod
                .pod
                .object
                .at("spec.serviceName")
                .as_str()
                .filter(|name| !name.is_empty());
            self.pod_address = Some(match headless {
                Some(headless) => format!("{}-0.{headless}", pod.pod.name),
                None => "POD.HEADLESS-SERVICE".to_owned(),
            });
        }

        let image = pod.main.image();
        let libraries = pod.variable(&["SHARED_PRELOAD_LIBRARIES"]).unwrap_or_default();
        self.software = format!("{image} {libraries}");
        self.version = postgres_major(image);
        let volumes = pod.data_volumes();
        let sizes = volumes.iter().map(|it| it.claim.at("spec.resources.requests.storage"));
        self.gibibytes = sizes.filter_map(to_gibibytes).max();
        if image.contains("spilo") {
            self.skip_spilo_helpers();
        }
        let settings = ServerSettings::new(pod.views());
        let written = settings
            .find(&["shared_preload_libraries"])
            .map(|found| found.words.join(" "));
        let preloaded = format!("{libraries} {}", written.unwrap_or_default());
        self.keep_statement_statistics(&preloaded, |name| Some(settings.find(&[name])?.word(0).to_owned()));
        let mut texts = pod.views().flat_map(|view| view.scripts.iter().chain(&view.files));
        self.has_earthdistance = texts.any(|text| text.mentions(EARTHDISTANCE));

        let containers = read_containers(objects, primary);
        self.read_logins(
            containers
                .iter()
                .find(|it| it.name == pod.main.container.text("name"))?,
            image,
        );
        Some(())
    }

    /// Knows the variables of the official image, Bitnami's, Red Hat's, Spilo and Patroni.
    fn read_logins(&mut self, container: &ContainerInputs, image: &str) {
        let find = |names: &str| names.split(' ').find_map(|name| container.variable_or_file(name));
        self.unread_secret = container.unread_secrets.last().cloned();
        let default_user = (!container.has_hidden_variables).then(|| ReadValue::plain(SUPERUSER));
        self.user = find("POSTGRESQL_USERNAME POSTGRESQL_USER POSTGRES_USERNAME POSTGRES_USER").or(default_user);
        self.database = find("POSTGRESQL_DATABASE POSTGRES_DATABASE POSTGRES_DB");
        self.password = find("POSTGRESQL_PASSWORD POSTGRES_PASSWORD PGPASSWORD_SUPERUSER PATRONI_SUPERUSER_PASSWORD")
            .and_then(|value| value.secret);

        // The official image makes its one user the superuser, even under Bitnami's chart.
        let user = self.user.as_ref().and_then(ReadValue::public_text);
        let separate = find("POSTGRESQL_POSTGRES_PASSWORD POSTGRES_POSTGRES_PASSWORD POSTGRESQL_ADMIN_PASSWORD");
        self.admin = if image_program(image).starts_with("postgresql") && user != Some(SUPERUSER) {
            separate.and_then(|value| Some((SUPERUSER.to_owned(), value.secret?)))
        } else {
            user.map(str::to_owned).zip(self.password.clone())
        };
    }

    /// CloudNativePG preloads pg_stat_statements only for a cluster with one of its parameters, and otherwise drops the
    /// extension. `read` returns the source's value of a parameter.
    fn keep_statement_statistics(&mut self, preloaded: &str, read: impl Fn(&str) -> Option<String>) {
        if !preloaded.contains(STATISTICS) || self.skipped_extensions.contains(&STATISTICS) {
            return;
        }
        self.parameters.insert(format!("{STATISTICS}.track"), "top".into());
        for setting in ["max", "save", "track", "track_planning", "track_utility"] {
            let name = format!("{STATISTICS}.{setting}");
            // Anything else is a variable that a script fills in.
            let is_plain = |value: &String| !value.is_empty() && value.chars().all(|c| c.is_ascii_alphanumeric());
            if let Some(value) = read(&name).filter(is_plain) {
                self.parameters.insert(name, value.into());
            }
        }
    }

    /// Spilo creates these in every database, and Zalando's operator adds `pooler`.
    fn skip_spilo_helpers(&mut self) {
        self.skipped_schemas = &["metric_helpers", "user_management", "pooler"];
        // Spilo grants a function of pg_stat_statements that has other arguments from version 17 on.
        self.skipped_extensions = &["pg_stat_kcache", "pg_stat_statements", "set_user"];
    }

    fn read_zalando(&mut self, object: &Value) {
        let spec = &object["spec"];
        self.object = object.clone();
        self.host = Some(object.text("metadata.name").to_owned());
        self.version = major_version(&spec.at("postgresql.version").literal());
        self.gibibytes = to_gibibytes(spec.at("volume.size"));
        self.skip_spilo_helpers();
        // Spilo preloads TimescaleDB whether or not a database uses it, so only listed extensions count.
        for (_, database) in spec["preparedDatabases"].entries() {
            self.software += &database["extensions"].to_string();
        }
        self.has_earthdistance = self.software.contains(EARTHDISTANCE);

        if let Some((database, owner)) = spec["databases"].entries().next() {
            self.database = Some(ReadValue::plain(database));
            self.user = Some(ReadValue::plain(str_or_empty(owner)));
        }
        self.admin = self.password_of(SUPERUSER).map(|key| (SUPERUSER.to_owned(), key));
    }

    fn read_crunchy(&mut self, objects: &NamespaceObjects<'_>, name: &str) {
        let found = ["PostgresCluster", "PerconaPGCluster"].map(|kind| objects.find(kind, name));
        let object = found.into_iter().find(|it| it.is_object()).unwrap_or(&Value::Null);
        let spec = &object["spec"];
        self.object = object.clone();
        self.host = Some(format!("{name}-primary"));
        self.port = spec["port"].as_u64();
        self.version = major_version(&spec["postgresVersion"].literal());
        self.gibibytes = to_gibibytes(spec["instances"][0].at("dataVolumeClaimSpec.resources.requests.storage"));
        let parameters = spec.at("patroni.dynamicConfiguration.postgresql.parameters");
        let libraries = parameters.text("shared_preload_libraries");
        self.keep_statement_statistics(libraries, |name| Some(parameters.get(name)?.literal().into_owned()));
        self.software = format!("{} {libraries}", spec.text("image"));
        if spec["postGISVersion"].is_set() {
            self.software += " postgis";
        }
        if spec.at("proxy.pgBouncer").is_set() {
            self.skipped_schemas = &["pgbouncer"];
        }

        // Without `users`, the operator names one user and one database after the cluster.
        let users = spec["users"].items();
        let first = users.iter().find(|it| it["name"] != SUPERUSER).or(users.first());
        let user = first.map_or(name, |it| it.text("name"));
        self.user = Some(ReadValue::plain(user));
        self.database = self.crunchy_database(user).map(ReadValue::plain);
        self.admin = self.password_of(SUPERUSER).map(|key| (SUPERUSER.to_owned(), key));
        if users.iter().all(|it| it["name"] != SUPERUSER) {
            self.notes.push(format!(
                "The operator creates databases as {SUPERUSER}, and only their owner can make them read-only. Add \
                 `{{name: {SUPERUSER}}}` to `spec.users` of {name}, beside its present users, so that the operator \
                 creates the Secret of `migrateFrom.admin`."
            ));
        }
    }

    fn crunchy_database(&self, user: &str) -> Option<&str> {
        match self.object["spec"]["users"].items() {
            [] => self.object["metadata"]["name"].as_str(),
            users => users.iter().find(|it| it["name"] == user)?["databases"][0].as_str(),
        }
    }

    fn read_provider(&mut self, objects: &NamespaceObjects<'_>, store: &ImportedStore) {
        let resources = objects.files.terraform().resources.iter();
        let mut own = resources.filter(|resource| provider_name(resource) == store.name);
        let Some(resource) = own.find(|resource| resource.texts(VERSION_ATTRIBUTES).next().is_some()) else {
            return;
        };
        let size = resource
            .text("allocated_storage")
            .and_then(|size| size.parse::<u32>().ok());
        self.gibibytes = size.map(u64::from);
        let mut versions = resource.texts(VERSION_ATTRIBUTES);
        self.version = versions.find_map(|text| major_version(text.trim_start_matches("POSTGRES_")));
    }

    pub(super) fn password_of(&self, user: &str) -> Option<KeyInSecret> {
        let name = self.object.text("metadata.name");
        let secret = if self.run_by == Some(RunBy::Zalando) {
            format!("{}.{name}.{ZALANDO_SECRET}", user.replace('_', "-"))
        } else if self.run_by == Some(RunBy::Crunchy) {
            format!("{name}-pguser-{user}")
        } else if let Some((_, password)) = self.admin.as_ref().filter(|(admin, _)| admin == user) {
            return Some(password.clone());
        } else {
            let own = self.user.as_ref().and_then(|it| it.text.as_deref());
            return self.password.clone().filter(|_| own.is_none_or(|own| own == user));
        };
        Some(KeyInSecret::new(&secret, "password"))
    }

    /// The user whose password is in this key.
    pub(super) fn user_of(&self, password: &KeyInSecret) -> Option<ReadValue> {
        if self.password.as_ref() == Some(password) {
            return self.user.clone();
        }
        let admin = self.admin.as_ref().filter(|(_, key)| key == password);
        let user = admin.map(|(user, _)| user.clone());
        user.or_else(|| self.operator_user(&password.secret))
            .as_deref()
            .map(ReadValue::plain)
    }

    /// The user for whom the operator has made a Secret.
    fn operator_user(&self, secret: &str) -> Option<String> {
        let name = self.object["metadata"]["name"].as_str()?;
        if let Some(user) = secret.strip_prefix(&format!("{name}-pguser-")) {
            return Some(user.to_owned());
        }
        // Zalando's operator spells `_` as `-` in the names of Secrets.
        let spelled = secret.strip_suffix(&format!(".{name}.{ZALANDO_SECRET}"))?;
        let mut users = self.object["spec"]["users"].entries().map(|(user, _)| user.to_owned());
        let listed = users.find(|user| user.replace('_', "-") == spelled);
        Some(listed.unwrap_or_else(|| spelled.replace('-', "_")))
    }

    /// What the operator writes to a key of its Secret. It follows from the custom resource, and has no password.
    pub(super) fn operator_value(&self, entry: &KeyInSecret) -> Option<String> {
        let user = self.operator_user(&entry.secret)?;
        let host = self.host.clone()?;
        let database = self.crunchy_database(&user);
        match entry.key.trim_start_matches("pgbouncer-") {
            "user" | "username" => Some(user),
            "host" => Some(host),
            "dbname" => database.map(str::to_owned),
            "uri" => Some(format!(
                "postgresql://{user}:$(pguser.password)@{host}:5432/{}",
                database?
            )),
            "jdbc-uri" => Some(format!(
                "jdbc:postgresql://{host}:5432/{}?user={user}&password=$(pguser.password)",
                database?
            )),
            _ => None,
        }
    }
}

/// The port of a Service that leads to PostgreSQL, and not to its exporter.
fn sql_port(service: &Value) -> Option<u64> {
    let is_sql =
        |port: &&Value| port["port"] == 5432 || port["targetPort"] == 5432 || port.text("name").contains("sql");
    service["spec"]["ports"].items().iter().find(is_sql)?["port"].as_u64()
}

fn to_gibibytes(size: &Value) -> Option<u64> {
    let bytes = u64::try_from(quantity(size)? / 1_000_000_000).ok()?;
    Some(bytes.div_ceil(1 << 30).max(1))
}
