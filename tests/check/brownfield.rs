//! Hand-written systems, read as a whole: the rules report exactly the marked lines.
//!
//! The fixtures of `tests/rules` try one rule each. Here all rules look at all files of a system together, as `check
//! --files` does: what one file says is an answer to what another leaves open, and a rule that finds too much shows.

use std::collections::BTreeSet;
use std::path::Path;

use hagen::diagnostics::{Level, Place};
use hagen::rules;
use hagen::scan::FileSet;

use crate::support::{Shell, fixture, marks};

/// Returns the file name, line and id of each finding in a directory.
fn finding_locations(path: &Path) -> BTreeSet<(String, usize, String)> {
    let read = |file: &Path| std::fs::read_to_string(file).unwrap();
    let texts = fixture(path)
        .into_iter()
        .map(|file| (file.display().to_string(), read(&file)));
    let file_set = FileSet::read(texts);
    assert!(
        file_set.problems.is_empty() && file_set.unknown.is_empty(),
        "{:?} {:?}",
        file_set.problems,
        file_set.unknown
    );
    let place = |finding: hagen::diagnostics::Diagnostic| {
        let Place::Span(span) = finding.primary.place else {
            panic!("{}: a place in a file", finding.id)
        };
        let source = &file_set.sources[span.file as usize];
        let file = Path::new(&source.name)
            .file_name()
            .unwrap()
            .to_string_lossy()
            .into_owned();
        (file, source.position(span.start).line, finding.id.into_owned())
    };
    rules::check_files(&file_set).into_iter().map(place).collect()
}

#[test]
fn what_is_marked_in_files_that_grew_by_hand_is_found_and_nothing_else() {
    let root = Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/brownfield");
    let mut failures = Vec::new();
    for entry in std::fs::read_dir(root).unwrap() {
        let path = entry.unwrap().path();
        let found = finding_locations(&path);
        let expected = marks(&path);
        assert!(!expected.is_empty(), "{}: nothing is marked", path.display());
        failures.extend(
            expected
                .difference(&found)
                .map(|(file, line, id)| format!("{file}:{line}: {id} is not found")),
        );
        failures.extend(
            found
                .difference(&expected)
                .map(|(file, line, id)| format!("{file}:{line}: {id} is not marked")),
        );
    }
    assert!(failures.is_empty(), "{}", failures.join("\n"));
}

#[test]
fn objects_without_a_line_between_them_are_one_problem() {
    let text = "apiVersion: v1\nkind: Namespace\nmetadata: {name: a}\n".repeat(2);
    let file_set = FileSet::read([("a.yaml".to_owned(), text.clone())]);
    let titles: Vec<&str> = file_set.problems.iter().map(|problem| &*problem.title).collect();
    assert_eq!(titles, ["two documents are glued together"]);
    let file_set = FileSet::read([("a.yaml".to_owned(), text + "spec: {finalizers: []}\n")]);
    assert_eq!(file_set.problems[0].title, "the first lines of the object are repeated");
}

#[test]
fn neither_an_empty_receiver_nor_a_chat_pages() {
    for (receiver, level) in [
        ("{name: a}", Level::Warning),
        ("{name: a, slack_configs: [{channel: a}]}", Level::Warning),
    ] {
        let text =
            format!("route: {{receiver: a, routes: [{{match: {{severity: page}}}}]}}\nreceivers: [{receiver}]\n");
        let found = hagen::rules::check_files(&FileSet::read([("a.yaml".to_owned(), text)]));
        assert_eq!(
            found.iter().find(|found| found.id == "AL018").map(|found| found.level),
            Some(level)
        );
    }
}

/// The levels of what a rule finds in some files.
pub fn levels(id: &str, files: &[(&str, &str)]) -> Vec<Level> {
    let file_set = FileSet::read(
        files
            .iter()
            .map(|(name, text)| (format!("./{name}"), (*text).to_owned())),
    );
    assert!(file_set.problems.is_empty(), "{:?}", file_set.problems);
    rules::check_files(&file_set)
        .iter()
        .filter(|found| found.id == id)
        .map(|found| found.level)
        .collect()
}

/// A Deployment behind a load balancer, with more fields of its container and of its pod.
pub fn web(replicas: u32, container: &str, pod: &str) -> String {
    format!(
        "apiVersion: apps/v1\nkind: Deployment\nmetadata: {{name: web}}\nspec:\n  replicas: {replicas}\n  \
         selector: {{matchLabels: {{app: web}}}}\n  template:\n    metadata: {{labels: {{app: web}}}}\n    \
         spec: {{containers: [{{name: web, image: 'shop/web:1', {container}}}], {pod}}}\n---\n\
         apiVersion: v1\nkind: Service\nmetadata: {{name: web}}\n\
         spec: {{type: LoadBalancer, selector: {{app: web}}, ports: [{{port: 80}}]}}\n"
    )
}

#[test]
fn a_volume_for_one_node_weighs_by_its_class_and_its_node() {
    let of = |id, class: &str, pod: &str| {
        let claim = format!(
            "apiVersion: v1\nkind: PersistentVolumeClaim\nmetadata: {{name: a}}\n\
             spec: {{accessModes: [ReadWriteOnce], storageClassName: {class}}}\n"
        );
        let pod = format!("volumes: [{{name: a, persistentVolumeClaim: {{claimName: a}}}}], {pod}");
        levels(id, &[("a.yaml", &web(1, "", &pod)), ("b.yaml", &claim)])
    };
    assert_eq!(of("K8102", "gp3", ""), [Level::Warning]);
    assert_eq!(of("K8102", "nfs", ""), [Level::Info]);
    assert_eq!(of("K8102", "gp3", "nodeName: a"), []);
    assert_eq!(of("K8105", "gp3", "nodeName: a"), [Level::Info]);
}

#[test]
fn a_retired_controller_is_one_warning() {
    let text =
        "apiVersion: networking.k8s.io/v1\nkind: Ingress\nmetadata: {name: a}\nspec: {ingressClassName: nginx}\n";
    assert_eq!(
        levels("K8031", &[("prod/a.yaml", text), ("prod/b.yaml", text)]),
        [Level::Warning, Level::Info]
    );
}

#[test]
fn a_password_that_may_be_in_use_is_no_info() {
    for (password, level) in [
        ("admin123", Level::Info),
        ("123abc", Level::Info),
        ("9174abc", Level::Warning),
        ("cache_password_1", Level::Info),
        ("MyPassword2024", Level::Warning),
        ("Shop@admin1", Level::Warning),
        ("P@ssw0rd#7", Level::Warning),
        ("riverbankotters123", Level::Warning),
        ("otter123", Level::Warning),
        ("compass-rose", Level::Error),
        ("BLUE_HERON", Level::Error),
        ("80417753", Level::Error),
    ] {
        let text = format!("port 6379\nrequirepass {password}\n");
        assert_eq!(levels("PG022", &[("redis.conf", &text)]), [level], "{password}");
    }
}

#[test]
fn a_removed_parameter_is_judged_by_the_version() {
    let of = |version: &str, name: &str| {
        let text = format!("data_directory = '/var/lib/postgresql/{version}'\n{name} = 8\n");
        levels("PG106", &[("postgresql.conf", &text)])
    };
    assert_eq!(of("13", "wal_keep_segments"), [Level::Error]);
    assert_eq!(of("12", "wal_keep_segments"), []);
    assert_eq!(of("data", "checkpoint_segments"), [Level::Warning]);
    assert_eq!(of("data", "old_snapshot_threshold"), []);
    assert_eq!(
        levels(
            "PG106",
            &[("a.yml", "scope: a\npostgresql: {parameters: {wal_keep_segments: 8}}\n")]
        ),
        []
    );
}

#[test]
fn a_missing_archive_is_an_error_where_it_is_certain() {
    let off = "data_directory = /data\narchive_mode = off\n";
    let backups = "[main]\npg1-path=/data\n";
    let files = [
        ("a/postgresql.conf", off),
        ("a/pgbackrest.conf", backups),
        ("b/postgresql.conf", "archive_mode = off\n"),
    ];
    assert_eq!(levels("PG014", &files), [Level::Error]);
    assert_eq!(
        levels("PG014", &[("postgresql.conf", "archive_mode = on\n")]),
        [Level::Warning]
    );
}

#[test]
fn of_a_condition_in_a_template_the_first_branch_is_read() {
    let text = "scope: a\npostgresql:\n  parameters:\n{% if fast %}\n    fsync: 'off'\n\
                {% else %}\n    fsync: 'ä'\n{% endif %}\n";
    assert_eq!(levels("PG101", &[("patroni.yml.j2", text)]), [Level::Warning]);
    assert!(
        FileSet::read([("patroni.yml.j2".to_owned(), text.replace("{% endif %}", ""))])
            .files
            .is_empty()
    );
}

#[test]
fn other_languages_and_recorded_terminals_are_no_configuration() {
    let files = [
        ("haproxy.tf", "a = 1\n"),
        ("ports", "port = 1\nport = 2\n"),
        ("typed", "\u{1b}[m\nfrontend a\nfrontend b\n"),
    ];
    assert!(
        FileSet::read(files.map(|(name, text)| (name.to_owned(), text.to_owned())))
            .files
            .is_empty()
    );
    let settings =
        "wal_level = replica\nmax_wal_senders = 5\nshared_buffers = 1GB\nhot_standby = on\nmax_connections = 9\n";
    let is_read = |name: &str| !FileSet::read([(name.to_owned(), settings.to_owned())]).files.is_empty();
    assert!(is_read("tuning.conf") && !["Setup.pm", "manual.sgml", "query.out"].into_iter().any(is_read));
}

#[test]
fn backups_of_another_database_excuse_no_dump() {
    let script = ("backup.sh", "#!/bin/sh\npg_dump -h shop -f /backup/a.sql\n");
    assert_eq!(
        levels("BK011", &[script, ("pgbackrest.conf", "[wiki]\npg1-path=/a\n")]).len(),
        1
    );
    assert_eq!(
        levels("BK011", &[script, ("pgbackrest.conf", "[shop]\npg1-path=/a\n")]),
        []
    );
}

#[test]
fn removal_by_age_behind_a_good_dump_warns_where_it_may_take_the_root() {
    for (how, level) in [("-delete", Level::Info), ("-type d -exec rm -rf {} +", Level::Warning)] {
        let text = format!("#!/bin/sh\nset -e\npg_dump -f /backup/a/b.sql\nfind /backup -mtime +7 {how}\n");
        assert_eq!(levels("BK005", &[("backup.sh", &text)]), [level]);
    }
}

#[test]
fn pods_may_share_a_volume_on_nfs() {
    let pods = web(3, "", "volumes: [{name: a, persistentVolumeClaim: {claimName: a}}]");
    let claim =
        "apiVersion: v1\nkind: PersistentVolumeClaim\nmetadata: {name: a}\nspec: {accessModes: [ReadWriteOnce]}\n";
    let volume = "apiVersion: v1\nkind: PersistentVolume\nmetadata: {name: a}\nspec: {nfs: {server: a, path: /a}}\n";
    let files = [("a.yaml", &*pods), ("b.yaml", claim), ("c.yaml", volume)];
    assert_eq!(levels("K8102", &files[..2]), [Level::Error]);
    assert_eq!(levels("K8102", &files), [Level::Info]);
}

#[test]
fn one_image_is_one_warning_but_each_database_needs_requests() {
    let stores = |count: u32| {
        let one = |at| {
            web(1, "", "")
                .replace("shop/web:1", "postgres")
                .replace("web", &format!("db{at}"))
        };
        (0..count).map(one).collect::<Vec<_>>().join("---\n")
    };
    assert_eq!(
        levels("K8002", &[("a.yaml", &stores(2))]),
        [Level::Warning, Level::Info]
    );
    assert_eq!(levels("K8104", &[("a.yaml", &stores(1))]), [Level::Warning]);
    assert_eq!(levels("K8104", &[("a.yaml", &stores(5))]), [Level::Warning; 5]);
}

#[test]
fn eviction_of_what_may_be_a_cache_is_a_warning() {
    let text = "appendonly yes\nmaxmemory 1gb\nmaxmemory-policy allkeys-lru\n";
    assert_eq!(levels("RD008", &[("redis.conf", text)]), [Level::Warning]);
}

#[test]
fn a_redis_for_each_pod_may_be_meant() {
    let text = web(2, "args: ['localhost:6379']}, {name: cache, image: 'redis:7'", "");
    assert_eq!(levels("RD101", &[("a.yaml", &text)]), [Level::Info]);
    assert_eq!(
        levels("RD101", &[("a.yaml", &text.replace("shop/web", "shop/exporter"))]),
        [Level::Error]
    );
}

#[test]
fn velero_excuses_get_all_where_it_takes_everything() {
    let script = ("backup.sh", "#!/bin/sh\nkubectl get all -A -o yaml >/backup/all.yaml\n");
    for (namespace, count) in [("'*'", 0), ("wiki", 1)] {
        let schedule = format!(
            "apiVersion: velero.io/v1\nkind: Schedule\nmetadata: {{name: a}}\n\
             spec: {{template: {{includedNamespaces: [{namespace}]}}}}\n"
        );
        assert_eq!(levels("BK010", &[script, ("a.yaml", &schedule)]).len(), count);
    }
}

#[test]
fn a_quorum_needs_a_budget_more_than_a_crowd_of_workers() {
    for (pods, level) in [(3, Level::Warning), (50, Level::Info)] {
        let text = web(pods, "", "")
            .replace("Deployment", "StatefulSet")
            .replace("LoadBalancer", "ClusterIP");
        for id in ["K8007", "K8103"] {
            assert_eq!(levels(id, &[("a.yaml", &text)]), [level], "{id}");
        }
    }
}

#[test]
fn a_placeholder_is_not_an_invalid_address() {
    for (value, count) in [("serverIP", 0), ("localhost", 1), ("VIP.example.org", 1)] {
        let set = format!(r#"{{"Name": "a.example.org", "Type": "A", "ResourceRecords": [{{"Value": "{value}"}}]}}"#);
        let text = format!(r#"{{"Changes": [{{"Action": "UPSERT", "ResourceRecordSet": {set}}}]}}"#);
        assert_eq!(levels("DN101", &[("a.json", &text)]).len(), count, "{value}");
    }
    for (host, count) in [("10.0.x.x", 0), ("10.0.1.1", 1), ("x1", 1)] {
        let text = format!("scope: a\npostgresql: {{}}\netcd3: {{hosts: '{host}:2379,{host}:2379'}}\n");
        assert_eq!(levels("PG111", &[("patroni.yml", &text)]).len(), count, "{host}");
    }
}

#[test]
fn an_image_is_judged_by_its_new_name() {
    let text = web(1, "", "").replace("shop/web", "changeme/web");
    for (name, count) in [("shop/web", 0), ("changeme/web", 1)] {
        let overlay = format!("resources: [a.yaml]\nimages: [{{name: changeme/web, newName: {name}}}]\n");
        assert_eq!(
            levels("RD003", &[("a.yaml", &text), ("kustomization.yaml", &overlay)]).len(),
            count,
            "{name}"
        );
    }
}

#[test]
fn advice_depends_on_what_a_container_runs() {
    let probe = "livenessProbe: {httpGet: {port: 80}, initialDelaySeconds: 100}";
    for (id, pods, image, fields, count) in [
        ("K8024", 1, "shop/web:1", "", 1),
        ("K8024", 1, "kibana:8", "", 0),
        ("K8020", 2, "kibana:8", "", 0),
        ("K8017", 1, "jenkins:2", probe, 0),
        ("K8017", 1, "elasticsearch:8", probe, 1),
        ("K8002", 1, "shop/kubectl", "command: [kubectl], args: [wait]", 0),
        ("K8002", 1, "shop/kubectl", "command: [kubectl, apply]", 1),
    ] {
        let text = web(pods, fields, "").replace("shop/web:1", image);
        assert_eq!(levels(id, &[("a.yaml", &text)]).len(), count, "{id} {image}");
    }
}

#[test]
fn who_may_call_nobody_needs_no_names() {
    for (ports, count) in [("{port: 53}", 0), ("{port: 6443}", 0), ("{port: 53}, {port: 443}", 1)] {
        let policy = format!(
            "---\napiVersion: networking.k8s.io/v1\nkind: NetworkPolicy\nmetadata: {{name: a}}\n\
             spec: {{podSelector: {{}}, policyTypes: [Egress], egress: [{{ports: [{ports}]}}]}}\n"
        );
        assert_eq!(
            levels("K8039", &[("a.yaml", &(web(1, "", "") + &policy))]).len(),
            count,
            "{ports}"
        );
    }
}

#[test]
fn a_placeholder_counts_while_one_overlay_keeps_it() {
    let files = [
        (
            "base/a.yaml",
            "apiVersion: v1\nkind: Secret\nmetadata: {name: a}\nstringData: {key: changeme}\n",
        ),
        ("base/kustomization.yaml", "resources: [a.yaml]\n"),
        (
            "one/kustomization.yaml",
            "resources: [../base]\nsecretGenerator: [{name: a, behavior: replace}]\n",
        ),
        ("two/kustomization.yaml", "resources: [../base]\n"),
    ];
    assert_eq!(levels("RD003", &files[..3]), []);
    assert_eq!(levels("RD003", &files), [Level::Warning]);
}

#[test]
fn targets_that_are_written_down_stay_beside_discovered_ones() {
    let jobs = "scrape_configs:\n- job_name: 'a'\n  static_configs: []\n- job_name: b\n  dns_sd_configs: []\n";
    for (job, count) in [("a", 0), ("b", 1), ("c", 1)] {
        let text = format!("groups:\n- name: a\n  rules:\n  - alert: Down\n    expr: up{{job=\"{job}\"}} == 0\n");
        assert_eq!(
            levels("AL001", &[("rules.yml", &text), ("prometheus.yml", jobs)]).len(),
            count,
            "{job}"
        );
    }
}

#[test]
fn servers_that_are_filled_in_later_may_lead_to_the_leader() {
    for (servers, count) in [("<members>", 0), ("server a a:8080 check", 1)] {
        let text = format!("listen a\n  bind :5000\n  option httpchk\n  {servers}\n");
        let files = [("patroni.yml", "scope: a\npostgresql: {}\n"), ("haproxy.cfg", &text)];
        assert_eq!(levels("PG024", &files).len(), count, "{servers}");
    }
}

#[test]
fn an_assumption_is_no_error() {
    assert_eq!(
        levels("K8033", &[("a.yaml", include_str!("../rules/K8033/fail.yaml"))])
            .iter()
            .min(),
        Some(&Level::Warning)
    );
    assert!(levels("K8033", &[("a.yaml", include_str!("../rules/K8033/fail-config.yaml"))]).contains(&Level::Warning));
}

/// An object of a version that Kubernetes 1.25 removed.
pub const OLD: &str =
    "apiVersion: policy/v1beta1\nkind: PodDisruptionBudget\nmetadata: {name: a}\nspec: {minAvailable: 1}\n";

#[test]
fn saved_terminal_output_is_named_and_does_not_block() {
    for (first, last, status, printed) in [
        (
            "me@host:~$ kubectl get pdb a -o yaml",
            "  resourceVersion: '7'\n",
            0,
            "info[BP001]",
        ),
        ("$ cat a.yaml", "", 0, "saved terminal output"),
        ("a stray line", "", 1, "error[BP001]"),
    ] {
        let shell = Shell::new();
        shell.write("a.yaml", &format!("{first}\n{OLD}{last}"));
        shell
            .run("check --files a.yaml --verbose")
            .exits(status)
            .prints(printed);
    }
}

#[test]
fn chart_values_with_the_sections_of_a_blueprint_are_none() {
    let shell = Shell::new();
    for (name, text) in [
        ("values-eu.yaml", "services: {a: {port: 80}}\n"),
        ("a.yaml", "redis: {enabled: true}\n"),
    ] {
        shell.write(name, text);
        shell
            .run(&format!("check {name}"))
            .exits(1)
            .prints("check --files")
            .lacks("BP008");
    }
}

#[test]
fn a_removed_version_blocks_unless_it_is_exported_or_replaced() {
    assert_eq!(
        levels("K8109", &[("a.yaml", &OLD.replace("name: a", "name: a, uid: b"))]),
        [Level::Warning]
    );
    for (path, level) in [("/apiVersion", Level::Warning), ("/spec", Level::Error)] {
        let overlay = format!(
            "resources: [a.yaml]\npatches: [{{target: {{name: a}}, patch: '[{{op: replace, path: {path}}}]'}}]\n"
        );
        assert_eq!(
            levels("K8109", &[("a.yaml", OLD), ("kustomization.yaml", &overlay)]),
            [level]
        );
    }
}

#[test]
fn a_budget_is_missed_where_pods_are_apart_but_not_in_a_listing() {
    let of = |pod| web(2, "resources: {requests: {cpu: 1}}", pod);
    let apart = "affinity: {podAntiAffinity: {requiredDuringSchedulingIgnoredDuringExecution: \
                 [{topologyKey: kubernetes.io/hostname, labelSelector: {matchLabels: {app: web}}}]}}";
    assert_eq!(levels("K8007", &[("a.yaml", &of(apart))]), [Level::Warning]);
    let pod = "---\n{apiVersion: v1, kind: Pod, metadata: {name: a, ownerReferences: [{name: web}]}}\n";
    assert_eq!(levels("K8007", &[("a.yaml", &(of("") + pod))]), []);
}

#[test]
fn a_missing_object_blocks_only_beside_one_of_a_similar_name() {
    for (id, version, kind, spec) in [
        (
            "K8040",
            "networking.k8s.io/v1",
            "Ingress",
            "defaultBackend: {service: {name: NAME}}",
        ),
        (
            "K8038",
            "policy/v1",
            "PodDisruptionBudget",
            "selector: {matchLabels: {app: NAME}}",
        ),
        (
            "K8038",
            "autoscaling/v2",
            "HorizontalPodAutoscaler",
            "scaleTargetRef: {apiVersion: apps/v1, kind: Deployment, name: NAME}",
        ),
    ] {
        for (name, level) in [("webb", Level::Error), ("billing", Level::Warning)] {
            let object =
                format!("---\napiVersion: {version}\nkind: {kind}\nmetadata: {{name: NAME}}\nspec: {{{spec}}}\n");
            let text = web(2, "", "") + &object.replace("NAME", name);
            assert_eq!(levels(id, &[("a.yaml", &text)]), [level], "{kind} {name}");
        }
    }
}

#[test]
fn an_address_that_all_workloads_get_may_be_unused() {
    let caller = |name| web(1, "envFrom: [{configMapRef: {name: all}}]", "").replace("web", name);
    let rest = web(1, "", "")
        + "---\n{apiVersion: v1, kind: ConfigMap, metadata: {name: all}, data: {URL: 'http://web'}}\n---\n\
           {apiVersion: networking.k8s.io/v1, kind: NetworkPolicy, metadata: {name: a}, spec: {podSelector: {}}}\n";
    let files = [
        ("a.yaml", &*rest),
        ("b.yaml", &*caller("cart")),
        ("c.yaml", &*caller("mail")),
    ];
    assert_eq!(levels("K8039", &files[..2]), [Level::Warning]);
    assert_eq!(levels("K8039", &files), [Level::Warning; 2]);
}

#[test]
fn advice_on_alerts_needs_evidence() {
    let pager = "route: {receiver: a}\nreceivers: [{name: a, pagerduty_configs: [{}]}]\n";
    let chat = pager.replace("pagerduty", "slack");
    for (id, expression, beside, level) in [
        ("AL002", "up{job=\"queue\"} == 0", "", Level::Warning),
        ("AL002", "up == 0", "", Level::Info),
        ("AL012", "up == 0", pager, Level::Warning),
        ("AL012", "up == 0", &*chat, Level::Warning),
        ("AL018", "up == 0", &*chat, Level::Warning),
        ("AL021", "redis_up == 0", "", Level::Warning),
        ("AL021", "node_load1 > 9", "rule_files: [a.yml]\n", Level::Warning),
        ("AL021", "node_load1 > 9", "", Level::Warning),
    ] {
        let text = format!(
            "groups: [{{name: a, rules: [{{alert: BrokerDown, expr: '{expression}', labels: {{severity: page}}}}]}}]"
        );
        assert_eq!(
            levels(id, &[("a.yml", &text), ("b.yml", beside)]),
            [level],
            "{id} {expression} {beside}"
        );
    }
}

#[test]
fn a_quorum_blocks_nothing_because_more_sentinels_may_run() {
    for quorum in [1, 3] {
        let text = format!("sentinel monitor a 10.0.0.1 6379 {quorum}\n");
        assert_eq!(
            levels("RD025", &[("sentinel-1.conf", &text), ("sentinel-2.conf", &text)]),
            [Level::Warning; 2]
        );
    }
}

#[test]
fn a_batch_that_creates_records_is_one_warning() {
    let changes = ["_a", "b", "c"].map(|name| {
        format!(r#"{{"Action": "CREATE", "ResourceRecordSet": {{"Name": "{name}", "SetIdentifier": "a"}}}}"#)
    });
    let text = format!(r#"{{"Changes": [{}]}}"#, changes.join(","));
    assert_eq!(
        levels("DN002", &[("a.json", &text)]),
        [Level::Info, Level::Warning, Level::Info]
    );
    assert_eq!(
        levels("DN002", &[("a.json", &text.replace("SetIdentifier", "Type"))]),
        [Level::Info; 3]
    );
}

#[test]
fn an_ignored_parameter_is_a_warning_if_the_server_lacks_its_value() {
    for (own, level) in [
        (
            "hot_standby: 'on', max_wal_senders: 5, max_connections: 200",
            Level::Info,
        ),
        ("hot_standby: 'on', max_wal_senders: 20", Level::Warning),
        ("max_connections: 100", Level::Warning),
        ("wal_level: logical", Level::Warning),
    ] {
        let shared = "bootstrap: {dcs: {postgresql: {parameters: {max_connections: 200}}}}";
        let text = format!("{shared}\npostgresql: {{parameters: {{{own}}}}}\n");
        assert_eq!(levels("PG003", &[("a.yml", &text)]), [level], "{own}");
    }
}

#[test]
fn a_file_with_sections_is_no_postgresql_conf() {
    for (head, count) in [("", 1), ("[database]\n", 0)] {
        let text = format!("{head}wal_level=replica\nmax_replication_slots=4\n");
        assert_eq!(FileSet::read([("setup.env".to_owned(), text)]).files.len(), count);
    }
}

#[test]
fn a_webhook_that_is_no_url_is_no_secret() {
    for (field, count) in [
        ("slack_api_url: Adresse_eintragen", 0),
        ("smtp_auth_password: senha-aqui", 0),
        ("slack_api_url: 'https://chat.invalid/h/q7Zk2'", 1),
    ] {
        let text = format!("global: {{{field}}}\nroute: {{receiver: a}}\nreceivers: [{{name: a}}]\n");
        assert_eq!(levels("PG022", &[("a.yml", &text)]).len(), count, "{field}");
    }
}

#[test]
fn a_client_is_no_database_and_a_server_template_is_a_server() {
    let restore = |line: &str| {
        let pod = format!(
            "{{metadata: {{labels: {{a: b}}}}, spec: {{containers: [{{name: a, image: 'postgres:17', command: [sh, \
             -c, '{line}']}}]}}}}"
        );
        let text = format!(
            "apiVersion: apps/v1\nkind: Deployment\nmetadata: {{name: ledger}}\n\
             spec: {{selector: {{matchLabels: {{a: b}}}}, template: {pod}}}\n"
        );
        levels("K8104", &[("a.yaml", &text)])
    };
    assert_eq!(restore("psql -f all.sql"), [Level::Info]);
    assert_eq!(restore("psql -f all.sql; exec postgres"), [Level::Warning]);

    let patroni = "scope: main\nname: one\nrestapi: {listen: '10.0.0.1:8008'}\npostgresql: {data_dir: /data}\n";
    let routed = |check: &str| {
        let proxy = format!("listen main\n  bind :5000\n  option httpchk\n  server-template pg 3 db:5432 {check}\n");
        ["PG024", "PG180"]
            .iter()
            .all(|id| levels(id, &[("patroni.yml", patroni), ("haproxy.cfg", &proxy)]).is_empty())
    };
    assert!(routed("check port 8008") && !routed(""));
}
