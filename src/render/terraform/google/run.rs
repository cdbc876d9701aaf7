//! A Cloud Run service with its account, its variables and its endpoint group.

use std::collections::BTreeMap;

use super::memorystore::{MemorystoreInstance, SecretManagerRef};
use super::{ProjectScope, Root, access, format_seconds};
use crate::blueprint::service::{LIVENESS, PROBE_TIMEOUT, READINESS, STARTUP};
use crate::blueprint::{ItemRef, Need, NeedTarget, Region, Service, google, names, raw};
use crate::path;
use crate::plan::google::{CloudRunDeployment, GoogleRegionPlan};
use crate::plan::urls::{self, Url};
use crate::render::hcl::{Expr, HclBlock, quote_string};
use crate::render::kubernetes::resilience_settings;

/// Cloud Run's own default, written out so that a plan shows it.
const CONCURRENCY: u32 = 80;
/// The seconds that an instance has to start where no probe says so.
const STARTUP_SECONDS: u64 = 240;

/// The value of a variable.
enum CloudRunEnvValue {
    Plain(Expr),
    Secret(SecretManagerRef),
}

/// A service's environment, and the grants that it depends on.
#[derive(Default)]
struct CloudRunSettings {
    values: BTreeMap<String, CloudRunEnvValue>,
    /// The ids of the secrets that it reads, by a name for the grant.
    secrets: BTreeMap<String, Expr>,
    grants: Vec<HclBlock>,
    is_in_network: bool,
}

impl CloudRunSettings {
    fn set_plain(&mut self, name: String, value: impl Into<Expr>) {
        self.values.insert(name, CloudRunEnvValue::Plain(value.into()));
    }

    fn set_secret(&mut self, name: String, label: String, secret: SecretManagerRef) {
        self.secrets.insert(label, secret.id.clone());
        self.values.insert(name, CloudRunEnvValue::Secret(secret));
    }
}

struct CloudRunBuilder<'a> {
    scope: ProjectScope<'a>,
    site: &'a GoogleRegionPlan<'a>,
    service: &'a Service,
    account: HclBlock,
    root: &'a mut Root,
    settings: CloudRunSettings,
}

/// Adds `service-NAME.tf`.
pub(crate) fn add_service(
    scope: ProjectScope<'_>,
    site: &GoogleRegionPlan<'_>,
    deployed: &CloudRunDeployment<'_>,
    stores: &BTreeMap<&str, MemorystoreInstance<'_>>,
    root: &mut Root,
) {
    let service = deployed.client.service;
    let region = &site.region.name;
    let name = google::service_name(&scope.blueprint.spec, &service.name);
    let account = access::service_account(scope, &service.name, &name, region);
    let mut builder = CloudRunBuilder {
        scope,
        site,
        service,
        account,
        root,
        settings: CloudRunSettings::default(),
    };
    builder.add_connections(deployed, stores);
    let CloudRunBuilder { account, settings, .. } = builder;
    let readers: Vec<HclBlock> = (settings.secrets.iter())
        .map(|(label, id)| {
            scope
                .resource(
                    "google_secret_manager_secret_iam_member",
                    &format!("{}_{label}", service.name),
                )
                .set("secret_id", id.clone())
                .set("role", "roles/secretmanager.secretAccessor")
                .set("member", scope.attribute(&account, "member"))
        })
        .collect();
    let least = Expr::code(format!(
        "lookup(var.min_instances, {}, {})",
        quote_string(&service.name),
        deployed.min_instances
    ));
    let (ingress, why) = if service.is_public() {
        (
            "INGRESS_TRAFFIC_INTERNAL_LOAD_BALANCER",
            "Anybody may call it, but not past the load balancer.",
        )
    } else {
        (
            "INGRESS_TRAFFIC_ALL",
            "Only the services that need it may call it, with an ID token of their account.",
        )
    };
    let block = scope
        .resource("google_cloud_run_v2_service", &service.name)
        .set("name", &name)
        .set("location", region)
        .set("deletion_protection", false)
        .comment_next(why)
        .set("ingress", ingress)
        .set("invoker_iam_disabled", service.is_public())
        .set_optional(
            "depends_on",
            (!readers.is_empty()).then(|| Expr::list(readers.iter().map(HclBlock::reference))),
        )
        .nest(HclBlock::new("scaling").set("min_instance_count", least))
        .nest(revision_template(scope, &site.region, service, &account, &settings))
        .nest(
            HclBlock::new("traffic")
                .with_comment("An apply undoes a rollback by hand, so correct the blueprint first.")
                .set("type", "TRAFFIC_TARGET_ALLOCATION_TYPE_LATEST")
                .set("percent", 100),
        );
    let group = service.is_public().then(|| {
        scope
            .resource("google_compute_region_network_endpoint_group", &service.name)
            .set("name", &name)
            .set("region", region)
            .set("network_endpoint_type", "SERVERLESS")
            .nest(HclBlock::new("cloud_run").set("service", scope.attribute(&block, "name")))
    });
    let minimum = HclBlock::variable(
        "min_instances",
        "map(number)",
        "Replaces the minimum of instances in an incident, by service.",
    );
    let subnet = HclBlock::variable(
        "subnetwork",
        "string",
        "Your subnet in this region. It needs at least a /26.",
    );
    let variables = [minimum.set("default", Expr::Object(Vec::new()))]
        .into_iter()
        .chain(settings.is_in_network.then(|| subnet.set("default", scope.network())));
    let blocks = variables
        .chain([account])
        .chain(readers)
        .chain([block])
        .chain(group)
        .chain(settings.grants);
    root.add_blocks(
        &format!("service-{}", service.name),
        &format!("{} on Cloud Run.", service.name),
        &path!["services", &service.name],
        blocks,
    );
}

impl CloudRunBuilder<'_> {
    fn add_connections(&mut self, deployed: &CloudRunDeployment<'_>, stores: &BTreeMap<&str, MemorystoreInstance<'_>>) {
        let own = &self.service.spec;
        let is_given = |name: &str| own.env.contains_key(name) || own.secrets.contains_key(name);
        let mut secrets = deployed.client.secret_variables();
        for connection in &deployed.client.connections {
            let need = &connection.need;
            let prefix = names::env_prefix(&connection.need.name);
            let known = connection.settings.iter().map(|(key, value)| (*key, value.clone()));
            for (key, value) in known.chain(resilience_settings(need, false)) {
                self.settings.set_plain(format!("{prefix}_{key}"), value);
            }
            if let Some((name, Url::Text(text))) = connection
                .url_variable(self.service)
                .filter(|(name, _)| !is_given(name))
            {
                // Cloud Run cannot put a password into a URL, so the whole URL is a secret then.
                if text.contains("$(") {
                    let password = secrets.remove(&format!("{prefix}_PASSWORD"));
                    secrets.insert(name, urls::url_secret(need.target, &need.name, password.as_ref()));
                } else {
                    self.settings.set_plain(name, text);
                }
            }
            let is_private = self
                .scope
                .blueprint
                .spec
                .external
                .get(need.name.as_str())
                .and_then(|item| item.private);
            self.settings.is_in_network |= matches!(need.target, NeedTarget::Redis | NeedTarget::Postgres)
                || need.is_declared_store()
                || is_private == Some(true);
            let instance = stores
                .get(need.name.as_str())
                .filter(|_| need.target == NeedTarget::Redis);
            if let Some(instance) = instance.filter(|_| !is_given(&format!("{prefix}_HOST"))) {
                let replaced = [
                    Some(format!("{prefix}_PASSWORD")),
                    need.spec.env.as_ref().map(ToString::to_string),
                ];
                secrets.retain(|name, _| is_given(name) || !replaced.contains(&Some(name.clone())));
                self.connect_memorystore(need, instance);
            } else if !self.connect_service(need) && !self.connect_bucket(need) {
                for key in connection
                    .unknown
                    .keys()
                    .filter(|key| !is_given(&format!("{prefix}_{key}")))
                {
                    self.root.add_note(format!(
                        "The blueprint gives no value for `{prefix}_{key}` of `{}`. Set it in the service's `env`.",
                        self.service.name
                    ));
                }
            }
        }
        for (name, value) in &own.env {
            self.settings.set_plain(name.to_string(), value.0.replace("$$(", "$("));
        }
        for (name, reference) in secrets {
            let id = google::secret_id(&reference);
            let project = self.scope.project;
            self.root.add_note(format!(
                "Create the secret `{id}` first, once for all regions: `gcloud secrets create {id} \
                 --project={project} --replication-policy=automatic --data-file=FILE`."
            ));
            self.settings.set_secret(
                name,
                format!("reads_{id}"),
                SecretManagerRef {
                    id: id.into(),
                    version: "latest".into(),
                },
            );
        }
    }

    fn connect_memorystore(&mut self, need: &Need, instance: &MemorystoreInstance<'_>) {
        let prefix = names::env_prefix(&need.name);
        for (key, value) in instance.connection_settings() {
            self.settings.set_plain(format!("{prefix}_{key}"), value);
        }
        if let Some(secret) = instance.add_password_secret(self.root) {
            self.settings
                .set_secret(format!("{prefix}_PASSWORD"), format!("{}_password", need.name), secret);
        }
        if let Some(name) = &need.spec.env {
            self.settings.set_secret(
                name.to_string(),
                format!("{}_url", need.name),
                instance.add_url_secret(self.root),
            );
        }
    }

    /// An internal service on Cloud Run. Its address is made of names, because two services may call each other.
    fn connect_service(&mut self, need: &Need) -> bool {
        let scope = self.scope;
        let spec = &self.scope.blueprint.spec;
        let region = &self.site.region.name;
        let callee = scope
            .blueprint
            .service(&need.name)
            .filter(|_| need.target == NeedTarget::Service);
        if !callee.is_some_and(|item| spec.creates_cloud_run(&item.spec) && !item.is_public()) {
            return false;
        }
        let project = HclBlock::labelled("data", &["google_project", "this"]).set("project_id", scope.project);
        let name = google::service_name(spec, &need.name);
        let prefix = names::env_prefix(&need.name);
        let host = [
            format!("{name}-").into(),
            project.attribute("number"),
            format!(".{region}.run.app").into(),
        ];
        let url = Expr::Joined(["https://".into()].into_iter().chain(host.clone()).collect());
        self.settings
            .set_plain(format!("{prefix}_HOST"), Expr::Joined(host.into()));
        self.settings.set_plain(format!("{prefix}_PORT"), "443");
        self.settings.set_plain(
            need.spec
                .env
                .as_ref()
                .map_or(format!("{prefix}_URL"), ToString::to_string),
            url,
        );
        self.root.add_blocks(
            "project",
            "The project's number is part of every service's address.",
            &path!["platform", "google"],
            [project],
        );
        let at = self
            .site
            .services
            .binary_search_by(|item| item.client.service.name.cmp(&need.name));
        let both = ProjectScope {
            always_on: scope.always_on && at.is_ok_and(|at| self.site.services[at].provisioned),
            ..scope
        };
        let invoker = both
            .resource(
                "google_cloud_run_v2_service_iam_member",
                &format!("{}_calls_{}", self.service.name, need.name),
            )
            .set("name", name)
            .set("location", region)
            .set("role", "roles/run.invoker")
            .set("member", scope.attribute(&self.account, "member"))
            .set(
                "depends_on",
                Expr::list([HclBlock::resource("google_cloud_run_v2_service", &need.name).reference()]),
            );
        self.settings.grants.push(invoker);
        true
    }

    fn connect_bucket(&mut self, need: &Need) -> bool {
        let storage =
            ItemRef::storage_name(&need.reference).and_then(|name| self.scope.blueprint.spec.storage.get(name));
        let Some(bucket) = storage
            .filter(|item| item.kind == raw::ObjectStorageKind::Gcs)
            .and_then(|item| item.bucket.as_ref())
        else {
            return false;
        };
        let label = format!("{}_uses_{}", self.service.name, need.name);
        let member = self.scope.attribute(&self.account, "member");
        let grant = access::grant_role(self.scope, &label, "roles/storage.objectUser".into(), member);
        self.settings
            .grants
            .push(grant.nest(access::prefix_condition(bucket, "")));
        true
    }
}

fn revision_template(
    scope: ProjectScope<'_>,
    region: &Region,
    service: &Service,
    account: &HclBlock,
    settings: &CloudRunSettings,
) -> HclBlock {
    let spec = &service.spec;
    let (cpu, memory) = google::instance_size(&service.spec.resources);
    let variable = |(name, value): (&String, &CloudRunEnvValue)| match value {
        CloudRunEnvValue::Plain(value) => HclBlock::new("env").set("name", name).set("value", value.clone()),
        CloudRunEnvValue::Secret(secret) => {
            let key = HclBlock::new("secret_key_ref")
                .set("secret", secret.id.clone())
                .set("version", secret.version.clone());
            HclBlock::new("env")
                .set("name", name)
                .nest(HclBlock::new("value_source").nest(key))
        }
    };
    let resources = HclBlock::new("resources")
        .set(
            "limits",
            Expr::object([
                ("cpu", (cpu.millis() / 1000).to_string()),
                ("memory", memory.kubernetes()),
            ]),
        )
        .comment_next("Subscriptions and connection pools need the processor between requests too.")
        .set("cpu_idle", false);
    let container = HclBlock::new("containers")
        .set("image", scope.blueprint.required_image_in(region, spec.image.as_ref()))
        .nest(
            HclBlock::new("ports")
                .set("name", "http1")
                .set("container_port", spec.port),
        )
        .nest(resources)
        .nest_all(probe_blocks(spec))
        .nest_all(settings.values.iter().map(variable));
    let interface = HclBlock::new("network_interfaces")
        .set("network", scope.network())
        .set("subnetwork", Expr::code("var.subnetwork"));
    let network = HclBlock::new("vpc_access")
        .set("egress", "PRIVATE_RANGES_ONLY")
        .nest(interface);
    HclBlock::new("template")
        .set("service_account", scope.attribute(account, "email"))
        .set(
            "max_instance_request_concurrency",
            spec.concurrency.unwrap_or(CONCURRENCY),
        )
        .comment_next("A WebSocket is one request. It ends after this time, and its client must connect again.")
        .set(
            "timeout",
            format_seconds(
                spec.route
                    .as_ref()
                    .map_or(300, |route| route.timeout.millis().div_ceil(1000)),
            ),
        )
        .nest(HclBlock::new("scaling").set("max_instance_count", service.max()))
        .nest_all(settings.is_in_network.then_some(network))
        .nest(container)
}

fn probe_blocks(spec: &raw::Service) -> Vec<HclBlock> {
    let handler = |path: Option<&raw::UrlPath>| match path {
        Some(path) => HclBlock::new("http_get").set("path", path.as_str()),
        None => HclBlock::new("tcp_socket").set("port", spec.port),
    };
    let written = |kind: &str, probe: &raw::Probe, failures: u32| {
        HclBlock::new(kind)
            .set_optional("initial_delay_seconds", probe.initial_delay.map(|delay| delay.secs()))
            .set("period_seconds", probe.period.secs())
            .set("timeout_seconds", probe.timeout.secs())
            .set("failure_threshold", probe.failures.unwrap_or(failures))
            .nest(handler(probe.http.as_ref()))
    };
    let probes = &spec.probes;
    let startup = match &probes.startup {
        Some(probe) => written(
            "startup_probe",
            probe,
            u32::try_from(STARTUP_SECONDS / probe.period.secs().max(1))
                .unwrap_or(1)
                .max(1),
        ),
        None => HclBlock::new("startup_probe")
            .set("period_seconds", STARTUP.period)
            .set("timeout_seconds", PROBE_TIMEOUT)
            .set("failure_threshold", STARTUP_SECONDS / u64::from(STARTUP.period))
            .nest(handler(probes.liveness.as_ref().and_then(|probe| probe.http.as_ref()))),
    };
    let readiness = probes.readiness.as_ref().map(|probe| {
        written("readiness_probe", probe, READINESS.failures)
            .with_comment("The load balancer leaves a region in which too many instances fail this.")
    });
    let liveness = probes
        .liveness
        .as_ref()
        .map(|probe| written("liveness_probe", probe, LIVENESS.failures));
    [startup].into_iter().chain(readiness).chain(liveness).collect()
}
