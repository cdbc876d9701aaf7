//! Kubernetes objects of the namespace and of the services, per region: everything below `REGION/kubernetes/` that
//! is not a data store's.
//!
//! One file for the namespace, one for the secrets, one for each service with all of its objects, one for the edge,
//! one for what the mesh shares. Files that no service can be named after begin with a digit.

pub(crate) mod common;
pub(crate) mod fence;
pub(crate) mod flows;
pub(crate) mod stores;
pub(crate) mod test_restore;

mod adopted;
mod block;
mod block_pod;
mod composed;
mod connections;
mod dns;
mod edge;
mod epoch_policy;
mod file;
mod gates;
mod job;
mod mesh;
mod mounts;
mod namespace;
mod network;
mod rate_limits;
mod release;
mod secrets;
mod service;
mod traffic;
mod variables;
mod workload;

pub(super) use connections::resilience_settings;
pub(super) use namespace::render_file as render_namespace;
pub(super) use release::script_path as release_script;
pub(crate) use service::adopted_objects;

use super::Jobs;
use crate::plan::Plan;

pub(crate) use edge::NETWORK_BALANCER;

/// The items with which `admission` validates a `kubernetes` block as it will be rendered.
pub(crate) mod blocks {
    pub(crate) use super::block::{ALB_ATTRIBUTES, parse_attributes};
    pub(crate) use super::block_pod::{PodMerge, is_tcp};
    pub(crate) use super::edge::route_annotations;
    pub(crate) use super::workload::DerivedPod;
}

/// All files of this part of the output.
pub(crate) fn render_files(plan: &Plan<'_>, jobs: &mut Jobs<'_>) {
    let blueprint = plan.blueprint;
    jobs.each(&plan.regions, |region_plan, jobs| {
        if !region_plan.on_kubernetes {
            return;
        }
        namespace::render_file(blueprint, region_plan.region, jobs);
        secrets::render_file(blueprint, region_plan, jobs);
        edge::render_file(blueprint, region_plan.region, jobs);
        mesh::render_file(blueprint, region_plan.region, jobs);
        service::render_files(blueprint, region_plan, jobs);
        release::render_script(blueprint, region_plan, jobs);
    });
}

#[cfg(test)]
mod tests {
    use super::{common, network};
    use crate::blueprint::Blueprint;
    use crate::plan::Plan;
    use crate::render::{Engine, Family, Selection};

    /// A blueprint of two regions with these services; `IMAGE` stands for an image.
    pub(super) fn sample_blueprint(services: &str) -> Blueprint {
        with_edge("{mesh: {kind: istio}}", services)
    }

    /// The same with another edge.
    fn with_edge(edge: &str, services: &str) -> Blueprint {
        let image = format!("example.com/a:1@sha256:{}", "0".repeat(64));
        let text = format!(
            "apiVersion: hagen.dev/v1\nkind: Blueprint\nmetadata: {{name: test}}\nstrategy: active-active\nregions:\n  \
             aa: {{role: primary, zones: [a, b, c]}}\n  bb: {{role: secondary, zones: [d, e, f], warm: 0%}}\n\
             edge: {edge}\nservices:{}\n",
            services.replace("IMAGE", &image)
        );
        let spec = serde_yaml::from_str(&text).unwrap();
        crate::blueprint::resolve::resolve(spec, None, &[]).0.unwrap()
    }

    fn render_texts(blueprint: &Blueprint) -> std::collections::BTreeMap<String, String> {
        let selection = Selection {
            only: vec![Family::Kubernetes],
            ..Selection::default()
        };
        let engine = Engine::embedded().unwrap();
        let set = crate::render::render(blueprint, &engine, &selection).unwrap();
        set.into_iter().map(|(path, artifact)| (path, artifact.text)).collect()
    }

    #[test]
    fn an_autoscaler_owns_the_replicas_and_a_cold_region_has_neither() {
        let blueprint =
            sample_blueprint("\n  api: {image: IMAGE, port: 80, replicas: {min: 3, max: 9}, autoscale: {cpu: 60%}}");
        let files = render_texts(&blueprint);
        let warm = &files["aa/kubernetes/api.yaml"];
        let cold = &files["bb/kubernetes/api.yaml"];
        assert!(warm.contains("kind: HorizontalPodAutoscaler") && !warm.contains("\n  replicas:"));
        assert!(!cold.contains("kind: HorizontalPodAutoscaler") && cold.contains("\n  replicas: 0"));
    }

    #[test]
    fn nothing_limits_a_pod_that_nobody_limits() {
        let files = render_texts(&sample_blueprint(
            "\n  free: {image: IMAGE, port: 80}\n  asks: {image: IMAGE, port: 80, resources: {requests: {memory: \
             512Mi}}}\n  small: {image: IMAGE, port: 80, resources: {limits: {memory: 64Mi}}}",
        ));
        let resources = |name: &str| {
            let text = &files[&format!("aa/kubernetes/{name}.yaml")];
            let text = text
                .split("          resources:\n")
                .nth(1)
                .unwrap()
                .split("          securityContext")
                .next();
            text.unwrap().split_whitespace().collect::<Vec<_>>().join(" ")
        };
        assert_eq!(resources("free"), "requests: cpu: '100m' memory: '128Mi'");
        assert_eq!(
            resources("asks"),
            "requests: cpu: '100m' memory: '512Mi' limits: memory: '512Mi'"
        );
        assert_eq!(
            resources("small"),
            "requests: cpu: '100m' memory: '64Mi' limits: memory: '64Mi'"
        );
    }

    #[test]
    fn variable_references_go_into_the_container_env() {
        let files = render_texts(&sample_blueprint(
            "\n  api: {image: IMAGE, port: 80, env: {URL: \"http://$(USER):$(PASSWORD)@x\", USER: me, TEXT: \
             \"$$(USER)\"}, secrets: {PASSWORD: {secret: api, key: password}}}",
        ));
        // Ignore the YAML writer's quoting.
        let text = files["aa/kubernetes/api.yaml"].replace('\'', "");
        let (config, pod) = text.split_once("\nkind: Deployment").unwrap();
        assert!(
            config.contains("  TEXT: $(USER)\n  USER: me\n") && !config.contains("URL:"),
            "{config}"
        );
        let env = pod.split("          env:\n").nth(1).unwrap();
        assert!(
            env.find("name: PASSWORD") < env.find("value: http://$(USER):$(PASSWORD)@x"),
            "{env}"
        );
    }

    #[test]
    fn only_the_mesh_retries() {
        let needs = |need: &str| {
            let services = format!(
                "\n  api: {{image: IMAGE, port: 80}}\n  web: {{image: IMAGE, port: 81, needs: {{services.api: \
                 {need}}}}}"
            );
            let files = render_texts(&with_edge("{mesh: {dataPlane: cni}}", &services));
            (
                files["aa/kubernetes/api.yaml"].clone(),
                files["aa/kubernetes/web.yaml"].clone(),
            )
        };
        let safe = "retryOn: reset-before-request,connect-failure,refused-stream";
        let (unset, _) = needs("{timeout: 9s}");
        assert!(unset.contains("attempts: 1\n") && unset.contains(safe) && !unset.contains("perTryTimeout"));
        let (none, _) = needs("{timeout: 9s, retries: 0}");
        assert!(none.contains("attempts: 0\n") && !none.contains("retryOn"));
        let (written, caller) = needs("{timeout: 9s, retries: 2, perTry: 3s}");
        assert!(written.contains("attempts: 2\n") && written.contains(safe) && written.contains("perTryTimeout: '3s'"));
        assert!(caller.contains("API_TIMEOUT_MS") && !caller.contains("RETRIES") && !caller.contains("TRY_TIMEOUT"));
    }

    #[test]
    fn waypoint_timeouts_use_the_gateway_api() {
        let files = render_texts(&sample_blueprint(
            "\n  api: {image: IMAGE, port: 80, exposure: public, route: {host: a.example.com}}\n  \
             web: {image: IMAGE, port: 81, needs: {services.api: {timeout: 9s}}}",
        ));
        let api = &files["aa/kubernetes/api.yaml"];
        assert!(
            api.contains("kind: HTTPRoute") && api.contains("request: '9s'") && !api.contains("kind: VirtualService")
        );
        // The route from the outside has the name of the service.
        assert!(api.contains("name: 'mesh.api'") || api.contains("name: mesh.api"));
    }

    #[test]
    fn caller_limits_do_not_affect_other_callers() {
        let limits = |plane: &str, other: &str| {
            let services = format!(
                "\n  api: {{image: IMAGE, port: 80}}\n  web: {{image: IMAGE, port: 81, needs: {{services.api: \
                 {{bulkhead: 3, breaker: {{failures: 1, open: 9m}}}}}}}}{other}"
            );
            let files = render_texts(&with_edge(&format!("{{mesh: {{dataPlane: {plane}}}}}"), &services));
            assert!(files["aa/kubernetes/web.yaml"].contains("API_BULKHEAD: '3'"));
            let api = &files["aa/kubernetes/api.yaml"];
            assert!(!api.contains("http2MaxRequests"));
            (
                api.contains("consecutive5xxErrors: 1\n"),
                api.contains("consecutive5xxErrors: 5\n"),
            )
        };
        let job = "\n  job: {image: IMAGE, port: 82, needs: {services.api: {}}}";
        for plane in ["cni", "ambient"] {
            assert_eq!(limits(plane, ""), (true, false));
            assert_eq!(limits(plane, job), (false, true));
        }
    }

    #[test]
    fn one_listener_takes_in_all_hosts_of_the_certificate() {
        let files = render_texts(&sample_blueprint(
            "\n  one: {image: IMAGE, port: 80, exposure: public, route: {host: a.example.com}}\n  \
             two: {image: IMAGE, port: 81, exposure: public, route: {host: b.example.com}}",
        ));
        let edge = &files["aa/kubernetes/20-edge.yaml"];
        assert_eq!(edge.matches("protocol: HTTPS").count(), 1);
        assert_eq!(edge.matches("sectionName: https\n").count(), 2);
        assert!(!edge.contains("hostname:"));
    }

    #[test]
    fn googles_load_balancers_reach_the_pods() {
        let ingress = |class: &str| {
            let services = "\n  api: {image: IMAGE, port: 80, exposure: public, route: {host: a.example.com}}";
            let files = render_texts(&with_edge(&format!("{{gateway: {{class: {class}}}}}"), services));
            assert!(!files["aa/kubernetes/20-edge.yaml"].contains("NetworkPolicy"));
            files["aa/kubernetes/api.yaml"].clone()
        };
        let global = ingress("gke-l7-global-external-managed");
        let regional = ingress("gke-l7-rilb");
        assert!(global.contains("130.211.0.0/22") && !global.contains("10.0.0.0/8"));
        // Requests come from the proxy-only subnet, whose range is one's own.
        assert!(regional.contains("35.191.0.0/16") && regional.contains("10.0.0.0/8"));
    }

    #[test]
    fn a_proxy_and_a_service_live_as_long_as_somebody_waits() {
        let files = render_texts(&sample_blueprint(
            "\n  api: {image: IMAGE, port: 80, exposure: public, route: {host: a.example.com, timeout: 40s}}\n  \
             web: {image: IMAGE, port: 81, needs: {services.api: {timeout: 50s}}}",
        ));
        let text_of = |file: &str| &files[&format!("aa/kubernetes/{file}.yaml")];
        for (proxy, longest) in [("20-edge", 40), ("30-mesh", 50)] {
            assert!(text_of(proxy).contains(&format!(r#"{{"terminationDrainDuration":"{longest}s"}}"#)));
            assert!(text_of(proxy).contains(&format!("terminationGracePeriodSeconds: {}", 15 + longest + 5)));
            assert!(text_of(proxy).contains("sleep:") && text_of(proxy).contains("seconds: 15"));
        }
        assert!(text_of("api").contains("terminationGracePeriodSeconds: 65"));
    }

    #[test]
    fn a_network_balancer_gets_the_minutes_that_it_takes() {
        let services =
            "\n  api: {image: IMAGE, port: 80, exposure: public, route: {host: a.example.com, timeout: 40s}}";
        let mut blueprint = sample_blueprint(services);
        blueprint.regions[0].spec.provider = Some(crate::blueprint::raw::Provider::Aws);
        let files = render_texts(&blueprint);
        let gate = "elbv2.k8s.aws/pod-readiness-gate-inject";
        assert!(files["aa/kubernetes/00-namespace.yaml"].contains(gate));
        assert!(!files["bb/kubernetes/00-namespace.yaml"].contains(gate));
        let edge = &files["aa/kubernetes/20-edge.yaml"];
        // Two minutes until it sends nothing new, 15 s until the controller tells it to, and the longest request.
        assert!(edge.contains("seconds: 135\n") && edge.contains("terminationGracePeriodSeconds: 180\n"));
        assert!(edge.contains("deregistration_delay.timeout_seconds=175") && edge.contains("maxUnavailable: 0\n"));
    }

    #[test]
    fn dependencies_are_allowed_in_both_policies() {
        let blueprint = sample_blueprint(
            "\n  api: {image: IMAGE, port: 80}\n  web: {image: IMAGE, port: 81, needs: {services.api: {}}}",
        );
        let plan = Plan::new(&blueprint);
        let policy = |name: &str| {
            let client = plan.regions[0]
                .clients
                .iter()
                .find(|client| client.service.name == name)
                .unwrap();
            serde_json::to_value(network::service_policy(&blueprint, blueprint.primary(), client)).unwrap()
        };
        let api = policy("api");
        let web = policy("web");
        let pods =
            |name: &str| common::pod_peer(&common::pod_selector(&blueprint, common::ObjectIdentity::service(name)));
        assert_eq!(api["ingress"][0]["peers"][0], pods("web"));
        assert_eq!(web["egress"][0]["peers"][0], pods("api"));
        assert_eq!(api["ingress"][0]["ports"], web["egress"][0]["ports"]);
    }
}
