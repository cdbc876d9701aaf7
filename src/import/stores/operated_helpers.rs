//! Imports the pods without data that an operator's store relies on: poolers, Sentinels and the operator itself.

use std::collections::BTreeSet;

use serde_json::Value;

use super::conversion::{MAX_COUNT, StoreConversion};
use super::mentions::find_mentioned;
use super::pod_groups::LabelledItems;
use crate::blueprint::raw::Name;
use crate::blueprint::raw::declared_stores::{HelperRole, StoreHelper, StoreSpread};
use crate::import::draft::Draft;
use crate::import::naming::unique_name;
use crate::import::objects::{NamespaceObjects, array_or_empty, str_or_empty};
use crate::import::origins::Origin;
use crate::import::places::{is_ready, pod_place};
use crate::knowledge::image::image_program;
use crate::scan::objects::{list_at, text_at};
use crate::scan::stores::model::{DataStore, StoreDuty, StorePodRole, StorePods, StoreRunner};

/// The images without which CloudNativePG starts no failover (F-CN-125), and their names in sentences.
const CONTROLLERS: [(&str, &str); 2] = [
    ("cloudnative-pg", "CloudNativePG's operator"),
    ("plugin-barman-cloud", "the Barman Cloud plugin"),
];
/// The keys of Crunchy's Secrets that lead to the pooler.
const POOLER_KEYS: [&str; 3] = ["pgbouncer-host", "pgbouncer-uri", "pgbouncer-jdbc-uri"];

pub(super) struct HelperSources<'a> {
    objects: &'a NamespaceObjects<'a>,
    pods: &'a LabelledItems<'a, &'a Value>,
    /// The hosts of pooled stores that workloads name.
    mentioned: BTreeSet<&'a str>,
    /// The Deployments and pods of each of `CONTROLLERS`, in any namespace.
    controllers: &'a [Vec<Value>; 2],
}

impl<'a> HelperSources<'a> {
    pub(super) fn new(
        objects: &'a NamespaceObjects<'a>,
        pods: &'a LabelledItems<'a, &'a Value>,
        stores: &[&'a DataStore<'a>],
        draft: &Draft<'_>,
    ) -> Self {
        let pooled = stores
            .iter()
            .copied()
            .filter(|it| it.pods.iter().any(|pods| pods.part == StorePodRole::Pooler));
        let hosts = pooled.flat_map(|store| store.services.iter().map(|it| it.name.as_str()).chain(POOLER_KEYS));
        let all = || {
            objects
                .cluster
                .of_kind("Deployment")
                .chain(objects.cluster.of_kind("Pod"))
        };
        let find = |(image, _)| all().filter(|object| runs_program(object, image)).cloned().collect();
        let controllers = objects.cluster.controllers.get_or_init(|| CONTROLLERS.map(find));
        Self {
            objects,
            pods,
            mentioned: find_mentioned(objects, draft, &hosts.collect()),
            controllers,
        }
    }

    pub(super) fn add_helpers(&self, own: &mut StoreConversion<'_>) {
        let store = own.store;
        for group in &store.pods {
            match group.part {
                StorePodRole::Members => {}
                StorePodRole::Pooler => self.add_pooler(own, group),
                StorePodRole::Sentinels => self.add_sentinels(own, group),
            }
        }
        if store.runner == StoreRunner::CloudNativePg {
            let mut plugins = store
                .object
                .into_iter()
                .flat_map(|object| list_at(object.node, &["spec", "plugins"]));
            let has_plugin = plugins.any(|plugin| text_at(plugin, &["parameters", "barmanObjectName"]).is_some());
            let needed = &self.controllers[..=usize::from(has_plugin)];
            // Without any such helper, the assessment itself states the assumption about the operator.
            let skipped = usize::from(needed.iter().all(Vec::is_empty));
            for (names, found) in CONTROLLERS.into_iter().zip(needed).skip(skipped) {
                self.add_controller(own, names, found);
            }
        }
    }

    /// With pods in the sources, only those that are ready count.
    fn count_pods(&self, role: HelperRole, wanted: Option<u32>, pods: &[&Value]) -> StoreHelper {
        let ready = pods.iter().filter(|pod| is_ready(pod));
        let places: Vec<_> = ready.filter_map(|pod| pod_place(self.objects, pod)).collect();
        let members = if pods.is_empty() {
            wanted
        } else {
            Some(places.len() as u32)
        };
        StoreHelper {
            role,
            members: members.map(|it| it.min(MAX_COUNT)),
            places,
            spread: StoreSpread::default(),
        }
    }

    fn read_group(&self, own: &StoreConversion<'_>, role: HelperRole, group: &StorePods<'_>) -> (StoreHelper, Origin) {
        let pods = self.pods.of_group(own.store.runner, group);
        let mut helper = self.count_pods(role, group.count.map(|count| count.value), &pods);
        helper.spread = group.spread.map(StoreSpread::from).unwrap_or_default();
        let field = group.count.map_or("", |count| count.field);
        (
            helper,
            group
                .object
                .map_or_else(|| own.origin(field), |it| Origin::new(it.kind(), it.name(), field)),
        )
    }

    fn add_pooler(&self, own: &mut StoreConversion<'_>, group: &StorePods<'_>) {
        let store = own.store;
        let name = group.hosts.first().map_or("", String::as_str);
        let is_named = |host: &str| self.mentioned.contains(host);
        let is_used = is_named(name) || store.runner == StoreRunner::Crunchy && POOLER_KEYS.into_iter().any(is_named);
        let (helper, origin) = self.read_group(own, HelperRole::Proxy, group);
        let is_off = helper.members == Some(0);
        if !is_used && (is_off || store.services.iter().any(|service| is_named(&service.name))) {
            own.assume(&format!(
                "no client connects through the pooler {name}, since none names it"
            ));
            return;
        }
        own.assume(&format!("all clients connect through the pooler {name}"));
        let paused = store
            .switched_off
            .iter()
            .filter(|at| at.value == StoreDuty::Pooling)
            .find(|at| {
                let whole = group.object.map(|pooler| pooler.node.span);
                whole.is_some_and(|it| it.file == at.span.file && (it.start..it.end).contains(&at.span.start))
            });
        match paused {
            Some(at) => own.stop(Origin::new(origin.kind, origin.name, at.field).advice("set it to false")),
            None if is_off => own.stop(origin.advice("get a pod of the pooler ready")),
            None => insert_helper(
                own,
                name,
                helper,
                origin.advice("run 2 or more poolers, [[in different zones|on different nodes]]"),
            ),
        }
    }

    fn add_sentinels(&self, own: &mut StoreConversion<'_>, group: &StorePods<'_>) {
        let (helper, origin) = self.read_group(own, HelperRole::Sentinels, group);
        let running = helper.members.unwrap_or(1);
        let quorum = own.store.sentinel_option("quorum").map_or(0, |quorum| quorum.value);
        let needed = quorum.max(group.count.map_or(running, |count| count.value) / 2 + 1);
        if running < needed {
            own.stop_failover(origin.advice(format!("get {needed} Sentinels ready; now there are {running}")));
            return;
        }
        if needed > running / 2 + 1 {
            own.spec
                .unread
                .push(format!("a failover needs {needed} of its {running} running Sentinels"));
        }
        own.assume("clients ask the Sentinels, or its operator keeps running to move the primary's Service");
        insert_helper(
            own,
            "sentinels",
            helper,
            origin.advice("run 3 Sentinels, [[in 3 zones|on 3 nodes]]"),
        );
    }

    fn add_controller(&self, own: &mut StoreConversion<'_>, (name, title): (&str, &str), found: &[Value]) {
        let (pods, deployments): (Vec<&Value>, Vec<&Value>) = found.iter().partition(|object| object["kind"] == "Pod");
        let Some(object) = deployments.first().or(pods.first()) else {
            own.assume(&format!(
                "{title}, which a failover needs and the sources do not show, keeps running"
            ));
            return;
        };
        let replicas = object["spec"]["replicas"]
            .as_u64()
            .and_then(|count| count.try_into().ok());
        let helper = self.count_pods(HelperRole::Operator, replicas, &pods);
        let field = if deployments.is_empty() { "" } else { "spec.replicas" };
        let origin = Origin::new(
            str_or_empty(&object["kind"]),
            str_or_empty(&object["metadata"]["name"]),
            field,
        );
        match helper.members {
            Some(0) => own.stop_failover(origin.advice("get one of its pods ready: no failover starts without it")),
            _ => insert_helper(
                own,
                name,
                helper,
                origin.advice("run 2 replicas, [[in different zones|on different nodes]]"),
            ),
        }
    }
}

fn insert_helper(own: &mut StoreConversion<'_>, name: &str, helper: StoreHelper, origin: Origin) {
    let name = unique_name(name, |name| own.spec.helpers.contains_key(name));
    // Advice counts only for the exact field that a result names.
    for field in ["", ".members", ".spread.nodes", ".spread.zones"] {
        own.origins.push((format!("helpers.{name}{field}"), origin.clone()));
    }
    own.spec.helpers.insert(Name::new(name), helper);
}

/// Whether an object is a pod or a Deployment of a program.
fn runs_program(object: &Value, program: &str) -> bool {
    let pod = match str_or_empty(&object["kind"]) {
        "Pod" => object,
        "Deployment" => &object["spec"]["template"],
        _ => return false,
    };
    let images = array_or_empty(&pod["spec"]["containers"])
        .iter()
        .map(|container| str_or_empty(&container["image"]));
    let mut names = images.map(image_program);
    let labels = &pod["metadata"]["labels"];
    labels["cnpg.io/cluster"].is_null()
        && (labels["app.kubernetes.io/name"] == program || names.any(|it| it == program))
}
