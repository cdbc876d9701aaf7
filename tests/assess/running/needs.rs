//! Dependencies of imported workloads, and the references that cannot be followed.

use serde_json::{Value, json};

use super::{assess_dump, import_dump, with_dump};

fn object(version: &str, kind: &str, name: &str, rest: &str) -> String {
    format!("---\n{{apiVersion: {version}, kind: {kind}, metadata: {{name: {name}, namespace: shop}}, {rest}}}\n")
}

fn service(name: &str, spec: &str) -> String {
    object("v1", "Service", name, &format!("spec: {{{spec}}}"))
}

fn workload(kind: &str, name: &str, container: &str, pod: &str) -> String {
    let pod = format!("{{containers: [{{name: main, {container}}}], {pod}}}");
    let template = format!("{{metadata: {{labels: {{app: {name}, release: shop}}}}, spec: {pod}}}");
    object(
        "apps/v1",
        kind,
        name,
        &format!("spec: {{selector: {{matchLabels: {{app: {name}}}}}, template: {template}}}"),
    )
}

fn client(name: &str, container: &str) -> String {
    workload("Deployment", name, &format!("image: example.com/app, {container}"), "")
}

fn server(name: &str, container: &str) -> String {
    client(name, container) + &service(name, &format!("selector: {{app: {name}}}, ports: [{{port: 80}}]"))
}

fn postgres(container: &str) -> String {
    workload("StatefulSet", "db", &format!("image: 'postgres:17', {container}"), "")
        + &service("db", "selector: {app: db}, ports: [{port: 5432}]")
}

fn variable(name: &str, value: &str) -> String {
    format!("env: [{}]", json!({"name": name, "value": value}))
}

fn secret_variable(name: &str, secret: &str, key: &str) -> String {
    format!("env: [{{name: {name}, valueFrom: {{secretKeyRef: {{name: {secret}, key: {key}}}}}}}]")
}

fn needs(blueprint: &Value, name: &str) -> String {
    assert!(blueprint["services"][name].is_object(), "no {name}");
    let all = blueprint["services"][name]["needs"].as_object().into_iter().flatten();
    Vec::from_iter(all.map(|(need, _)| need.trim_start_matches("services."))).join(" ")
}

fn unread(blueprint: &Value, name: &str) -> String {
    let all = blueprint["services"][name]["adopted"]["unread"]
        .as_array()
        .into_iter()
        .flatten();
    Vec::from_iter(all.filter_map(Value::as_str)).join("; ")
}

/// Gives each text to a workload of its own, and compares that workload's needs and unread references.
#[track_caller]
fn assert_texts(others: &str, texts: &[(&str, &str)], expected: &str, reason: &str) {
    let mut dump = others.to_owned();
    for (at, (key, text)) in texts.iter().enumerate() {
        let name = format!("case{at}");
        let container = "image: example.com/app, volumeMounts: [{name: c, mountPath: /etc/app}]";
        dump += &workload(
            "Deployment",
            &name,
            container,
            &format!("volumes: [{{name: c, configMap: {{name: {name}}}}}]"),
        );
        dump += &object("v1", "ConfigMap", &name, &format!("data: {}", json!({*key: text})));
    }
    let blueprint = import_dump(&with_dump(&dump), "");
    let results = texts.iter().enumerate().map(|(at, text)| {
        (
            text,
            needs(&blueprint, &format!("case{at}")),
            unread(&blueprint, &format!("case{at}")),
        )
    });
    let wrong: Vec<_> = results
        .filter(|(_, needs, unread)| {
            needs != expected || !unread.contains(reason) || unread.is_empty() != reason.is_empty()
        })
        .collect();
    assert!(wrong.is_empty(), "{wrong:#?}");
}

#[test]
fn a_host_is_found_in_any_syntax() {
    let texts = [
        ("a.yaml", "database:\n  name: x\n  host: orders # the writer\n"),
        ("a.yaml", "hosts:\n  - localhost\n  - orders\n"),
        ("a.yaml", "host: ${DB_HOST:orders}\n"),
        ("a.ini", "[database]\nHOST = orders:5432\n"),
        ("a.toml", "servers = [\n  \"orders\",\n]\n"),
        ("a.json", r#"{"db":{"user":"x","hostName":"orders","port":5432}}"#),
        ("a.xml", "<db><host>orders</host></db>"),
        (
            "a.conf",
            "upstream pool {\n  server orders;\n}\nproxy_pass http://pool;\n",
        ),
        ("a.php", "<?php\ndefine('DB_HOST', 'orders');\n"),
        ("a.php", "$c = ['dbhost' => 'orders'];\n"),
        ("a.py", "name = os.getenv('DB_HOST', 'orders')\n"),
        (
            "a.properties",
            "url=jdbc:postgresql://localhost:5432,orders/x?user=a@b\n",
        ),
        ("DSN", "user=x host=orders dbname=y"),
        ("DSN", "app:1234@tcp(orders:3306)/x"),
        ("DSN", "Server=orders,1433;Database=x"),
        ("DATABASE_URL", "postgres://app:a/b#c@orders/x"),
        ("BILLING", "orders"),
        ("ARGS", "--auth-host=orders"),
        ("a.sh", "until nc -z -w 2 orders $PORT; do sleep 1; done"),
        ("a.sh", "pg_isready -U x -h orders"),
        ("a.sh", "psql -h \"${PRIMARY_DB:-orders}\""),
        ("a.sh", "run $ORDERS_SERVICE_HOST"),
    ];
    assert_texts(&server("orders", ""), &texts, "orders", "");
}

#[test]
fn names_comments_and_public_sites_are_no_dependencies() {
    let texts = [
        ("POSTGRES_DB", "orders"),
        ("NO_PROXY", "orders,orders.shop.svc,orders:80"),
        ("DATABASE_URL", "postgres://orders:1234@localhost/orders"),
        ("BACKUP_URL", "s3://orders/daily"),
        ("API_URL", "https://orders.example.com/orders"),
        (
            "a.yaml",
            "# host: orders\nname: orders\nport: 1 # http://orders\nimage: orders:80\nhost: 0.0.0.0\n",
        ),
        ("a.php", "/*\n http://orders\n*/\n// http://orders\n"),
        (
            "a.sh",
            "if [ -n \"$DB_HOST\" ]; then\n  port \"$HOSTNAME\" \"REDIS\"\nfi",
        ),
        ("STATSD_HOST", "shop-statsd"),
        ("POSTGRES_INITDB_ARGS", "--auth-host=scram-sha-256"),
        ("a.yaml", "initdb:\n  - auth-host: md5\n"),
        ("a.py", "host = settings.primary\n"),
        (
            "a.conf",
            "server_name orders;\nroot /srv/orders;\nproxy_set_header Host $host;\n",
        ),
        (
            "a.sh",
            "psql -h localhost orders\nchown app:1000 /data\necho the host is döwn",
        ),
    ];
    assert_texts(&server("orders", ""), &texts, "", "");
}

#[test]
fn every_name_of_a_workload_leads_to_it() {
    let others = postgres("")
        + &service("peers", "clusterIP: None, selector: {app: db}")
        + &service(
            "writer",
            "clusterIP: 10.96.0.7, selector: {app: db, role: master}, ports: [{port: 5432}]",
        )
        + &service("alias", "type: ExternalName, externalName: db.shop.svc.cluster.local");
    let hosts = [
        "db.shop",
        "db.shop.svc.cluster.local.",
        "peers",
        "db-0.peers.shop.svc",
        "writer",
        "10.96.0.7",
        "alias",
    ];
    assert_texts(&others, &hosts.map(|host| ("HOST", host)), "db", "");
}

#[test]
fn a_host_that_leads_nowhere_is_unread() {
    let others = server("orders", "") + &service("empty", "selector: {app: gone}, ports: [{port: 80}]");
    for (texts, reason) in [
        (
            [("HOST", "orders.billing"), ("X", "orders.ops.svc.cluster.local")],
            "another namespace",
        ),
        ([("HOST", "empty"), ("X", "http://empty.shop")], "no known workload"),
        ([("HOST", "gone"), ("X", "http://gone")], "without a Service"),
    ] {
        assert_texts(&others, &texts, "", reason);
    }
    assert_texts(
        &others,
        &[
            ("X", "mysql://a.example.com/x"),
            ("a.yaml", "database:\n  host: a.example.com\n"),
        ],
        "stores.a",
        "",
    );
}

#[test]
fn variables_are_expanded_and_secret_values_stay_hidden() {
    let dump = server("orders", "")
        + &client("web", &(variable("NAME", "ord") + ", args: ['--to=http://$(NAME)ers']"))
        + &client(
            "worker",
            &format!(
                "envFrom: [{{secretRef: {{name: s}}}}], {}",
                variable("A", "redis://$(NAME)")
            ),
        )
        + &object(
            "v1",
            "Secret",
            "s",
            "stringData: {NAME: hidden, URL: 'http://u:hidden@orders', HOST: hidden2}",
        );
    (with_dump(&dump).run("import dump.yaml").exits(0).lacks("hidden"))
        .prints("It needs services.orders (evidence: the command of container main).")
        .prints("It needs services.orders (evidence: stringData.URL of Secret s).")
        .prints("It needs stores.worker-store (evidence: variable A).");
}

#[test]
fn a_secret_without_values_leads_to_its_store_and_never_back() {
    let shared = "envFrom: [{configMapRef: {name: shared}}]";
    let dump = postgres(&format!(
        "{shared}, {}",
        secret_variable("POSTGRES_PASSWORD", "all", "db-password")
    )) + &server(
        "api",
        &format!("{shared}, {}", secret_variable("PASSWORD", "all", "db-password")),
    ) + &server("web", &secret_variable("SESSION_KEY", "all", "session"))
        + &client("worker", &secret_variable("QUEUE_URL", "all", "queue"))
        + &object("v1", "ConfigMap", "shared", "data: {WEB_URL: 'http://web'}")
        + &object(
            "postgresql.cnpg.io/v1",
            "Cluster",
            "books",
            "spec: {instances: 3, storage: {size: 1Gi}}",
        )
        + &server("books", &secret_variable("DATABASE_URL", "books-app", "uri"))
        + &client("report", &variable("HOSTS", "books-ro,books"));
    let blueprint = import_dump(&with_dump(&dump), "");
    let expected = [
        ("db", ""),
        ("api", "db web"),
        ("web", ""),
        ("books", "stores.books"),
        ("report", "books stores.books"),
    ];
    for (name, expected) in expected {
        assert_eq!(
            [needs(&blueprint, name), unread(&blueprint, name)],
            [expected, ""],
            "{name}"
        );
    }
    assert!(unread(&blueprint, "worker").starts_with("the key queue of Secret all was not read"));
}

#[test]
fn only_a_policy_with_specific_peers_shows_a_call() {
    let policy = |name, own, direction, side, peer| {
        let rule = format!("{direction}: [{{{side}: [{{podSelector: {{matchLabels: {{{peer}}}}}}}]}}]");
        let spec = format!("spec: {{podSelector: {{matchLabels: {{{own}}}}}, {rule}}}");
        object("networking.k8s.io/v1", "NetworkPolicy", name, &spec)
    };
    let dump = ["a", "b", "c"].map(|name| client(name, "")).concat()
        + &policy("in", "app: b", "ingress", "from", "app: a")
        + &policy("out", "app: b", "egress", "to", "app: a")
        + &policy("wide-in", "app: c", "ingress", "from", "release: shop")
        + &policy("wide-out", "app: c", "egress", "to", "release: shop");
    // The two call each other, and neither has a port.
    let blueprint = import_dump(&with_dump(&dump), "");
    assert_eq!(["a", "b", "c"].map(|name| needs(&blueprint, name)), ["b", "a", ""]);
}

#[test]
fn an_unread_reference_keeps_a_workload_and_its_callers_unjudged_until_an_overlay_clears_it() {
    let dump = server("api", "envFrom: [{secretRef: {name: env}}]") + &client("web", &variable("API", "http://api"));
    let shell = with_dump(&dump);
    shell.run("import dump.yaml -o b.yaml").exits(0);
    let overlay =
        |name: &str, text: &str| shell.write(name, &format!("apiVersion: hagen.dev/v1\nkind: Overlay\n{text}"));
    overlay(
        "zones.yaml",
        "regions: {main: {zones: [a, b, c], nodes: {count: 6, cpu: '8', memory: 32Gi}}}",
    );
    overlay("clear.yaml", "services: {api: {adopted: {unread: []}}}");
    shell
        .run("assess b.yaml")
        .prints("Not checked: some dependencies of 2 workloads.");
    shell
        .run("assess b.yaml --verbose")
        .prints("api: Secret env was not read")
        .prints("web: it depends on");
    shell
        .run("assess b.yaml zones.yaml --lose zone=a")
        .exits(1)
        .prints("Unknown: services.api, services.web.");
    shell
        .run("assess b.yaml zones.yaml clear.yaml --lose zone=a")
        .prints("Everything keeps running or fails over automatically.");
    let listed = &assess_dump(&shell, "")["unreadReferences"];
    assert_eq!(
        [&listed[1]["item"], &listed[1]["source"]],
        ["services.web", "services.api.adopted.unread"]
    );
}

#[test]
fn a_store_without_a_caller_is_named() {
    for (host, expected) in [("localhost", json!(["stores.db"])), ("db", json!([]))] {
        let shell = with_dump(&(postgres("") + &client("web", &variable("DB_HOST", host))));
        assert_eq!(assess_dump(&shell, "")["uncalledStores"], expected);
    }
}

#[test]
fn encoded_options_seeds_and_one_line_upstreams_name_hosts() {
    let texts = [
        ("REDIS_URL", "ioredis://eyJob3N0IjoicmVkaXMifQ=="),
        ("CASSANDRA_SEEDS", "redis"),
        ("a.conf", "upstream u { server redis; }"),
    ];
    assert_texts(&server("redis", ""), &texts, "redis", "");
    assert_texts("", &texts[..2], "stores.redis", "");
}

#[test]
fn an_srv_name_counts_as_its_host() {
    let texts = [
        (
            "a.sh",
            "query --endpoint=dnssrv+_grpc._tcp.orders.shop.svc.cluster.local",
        ),
        ("a.yaml", "stores:\n  - dnssrvnoa+_grpc._tcp.orders\n"),
        ("LOOKUP", "_sip._udp.orders.shop.svc"),
    ];
    assert_texts(&server("orders", ""), &texts, "orders", "");
    assert_texts("", &texts, "", "names orders");
    assert_texts("", &[("LOOKUP", "_sip._udp.example.com")], "", "");
}

#[test]
fn a_config_map_that_a_flag_or_variable_names_is_read() {
    let namespace = "env: [{name: NS, valueFrom: {fieldRef: {fieldPath: metadata.namespace}}}]";
    let cases = [
        ("args: [--configmap, settings]".to_owned(), "db"),
        ("command: [sh, -c, 'run --configmap=settings']".to_owned(), "db"),
        (format!("args: ['--configmap=$(NS)/settings'], {namespace}"), "db"),
        (variable("CONFIG_MAP_NAME", "settings"), "db"),
        ("args: [--configmap=other/settings]".to_owned(), ""),
        ("args: [--election-id=settings]".to_owned(), ""),
    ];
    let mut dump = postgres("") + &object("v1", "ConfigMap", "settings", "data: {config: 'host: db'}");
    dump.extend(
        cases
            .iter()
            .enumerate()
            .map(|(at, (container, _))| client(&format!("case{at}"), container)),
    );
    let blueprint = import_dump(&with_dump(&dump), "");
    for (at, (container, expected)) in cases.iter().enumerate() {
        assert_eq!(needs(&blueprint, &format!("case{at}")), *expected, "{container}");
    }
}

#[test]
fn the_answer_to_a_loss_names_the_gaps() {
    let shell = with_dump(&(postgres("") + &client("web", "") + &object("example.com/v1", "Queue", "q", "spec: {}")));
    shell
        .run("assess --from dump.yaml --lose region=main")
        .prints("db: no client is known")
        .prints("Queue");
}
