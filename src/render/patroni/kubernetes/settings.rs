//! The Deployment that brings changed dynamic settings to the running cluster.
//!
//! It is no sidecar of the members, because they would get a sidecar only with a restart.

use serde::Serialize;
use serde_json::{Value, json};

use super::patroni::dcs_inputs;
use super::site::{self, PatroniPart, PatroniPodSite, TLS_DIR, read_only_mount, volume_mount};
use crate::blueprint::names;
use crate::blueprint::units::Duration;
use crate::render::Jobs;
use crate::render::kubernetes::common;
use crate::render::patroni::dcs;
use crate::render::patroni::settings::SettingsScript;

const CONFIG_DIR: &str = "/etc/patroni";

#[derive(Serialize)]
struct SettingsObjects {
    deployment: String,
    /// The name of the other objects.
    name: String,
    script: String,
    digest: String,
    image: String,
    env: Vec<Value>,
    tolerations: Value,
    mounts: Vec<Value>,
    volumes: Vec<Value>,
    policy: Value,
}

pub(super) fn render_file(site: &PatroniPodSite<'_>, jobs: &mut Jobs<'_>) {
    let cluster = site.cluster;
    let Some(image) = &cluster.spec.image else {
        return;
    };
    // With a hyphen, the objects of a cluster `user` would have the names of those of a cluster `user-settings`.
    let name = format!("{}.settings", site.object);

    let rest_url = |(_, host)| format!("{}://{host}:{}", site.scheme(), cluster.spec.ports.rest);
    let members = site.member_pods().into_iter().map(rest_url).collect();
    let script = SettingsScript::new(CONFIG_DIR, None, members);
    let script = jobs.render_fragment(SettingsScript::TEMPLATE, &script);
    let settings = dcs::bootstrap_section(&dcs_inputs(site));

    let mut mounts = vec![
        read_only_mount("script", "/opt/hagen"),
        read_only_mount("config", CONFIG_DIR),
        volume_mount("tmp", "/tmp"),
    ];
    let patroni_yml = json!([{"key": "patroni.yml", "path": "patroni.yml"}]);
    let mut volumes = vec![
        json!({"name": "script", "configMap": {"name": name, "defaultMode": 0o555}}),
        json!({"name": "config", "configMap": {"name": names::postgres_config(&cluster.name), "items": patroni_yml}}),
        json!({"name": "tmp", "emptyDir": {}}),
    ];
    if let Some(secret) = site.tls_secret() {
        mounts.push(read_only_mount("tls", TLS_DIR));
        volumes.push(site::authority_volume("tls", &secret));
    }

    let password = site::env_from_secret("PATRONI_RESTAPI_PASSWORD", &cluster.credentials.rest);
    let context = SettingsObjects {
        deployment: names::postgres_settings(&cluster.name),
        digest: site::config_digest(&format!("{settings}{script}")),
        script,
        image: site.blueprint.image_in(site.region, image.as_str()),
        env: vec![password],
        tolerations: common::node_loss_tolerations(Duration::from_secs(30)),
        mounts,
        volumes,
        policy: site.network_policy(&name, PatroniPart::Settings),
        name,
    };
    let template = "patroni/kubernetes/settings.yaml.tera";
    site.push(jobs, PatroniPart::Settings, template, context);
}
