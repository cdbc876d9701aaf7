//! Files on hosts are rated by their settings, and a dump gets the same ratings as a tree.

use serde_json::{Value, json};

use crate::support::{Shell, sample, with_tree};

const HOSTS: &str = "apiVersion: hagen.dev/v1
kind: Blueprint
metadata: {name: shop}
regions:
  home: {role: primary, zones: [a, b, c]}
postgres:
  main:
    platform: hosts
    version: 16
    replication: synchronous
    parameters: {work_mem: 8MB}
    router: {port: 5000}
    hosts:
      pg-1: {address: 10.0.1.11, zone: a}
      pg-2: {address: 10.0.2.11, zone: b}
      pg-3: {address: 10.0.3.11, zone: c}
    backup: {full: '0 2 * * *', retention: 30d, to: [backup.store]}
    pool: {mode: transaction}
    tls: {enabled: false}
redis:
  queue:
    platform: hosts
    topology: sentinel
    memory: 2Gi
    backup: {snapshot: '0 * * * *', retention: 20d, to: [backup.store]}
    replicasPerShard: 2
    hosts:
      redis-1: {address: 10.0.1.21, zone: a}
      redis-2: {address: 10.0.2.21, zone: b}
      redis-3: {address: 10.0.3.21, zone: c}
    use: cache
    tls: {enabled: false}
backup:
  store: {kind: s3, bucket: shop-backups, region: eu-west-1}
  other: {kind: s3, bucket: shop-copies, region: eu-west-2}
";
const REDIS_BACKUP: &str = "out/home/redis/queue/backup.sh";

/// Each change as `SUBJECT AT RISK`.
fn ratings(shell: &Shell, arguments: &str) -> Vec<String> {
    let printed = shell
        .run(&format!("diff {arguments} --format json --exit-zero"))
        .exits(0)
        .out;
    let report: Value = serde_json::from_str(&printed).unwrap();
    let mut all = Vec::new();
    for difference in report["differences"].as_array().unwrap() {
        for change in difference["changes"].as_array().unwrap() {
            let risk = if change["rated"] == false {
                "unrated"
            } else {
                change["risk"].as_str().unwrap()
            };
            all.push(format!(
                "{} {} {risk}",
                difference["subject"].as_str().unwrap(),
                change["at"].as_str().unwrap()
            ));
        }
    }
    all
}

fn assert_rating(shell: &Shell, source: &str, expected: &str) {
    assert_has_rating(&ratings(shell, &format!("b.yaml --against {source}")), expected);
}

fn assert_has_rating(all: &[String], expected: &str) {
    assert!(
        all.iter().any(|rating| rating.ends_with(expected)),
        "{expected}: {all:#?}"
    );
}

fn edit_blueprint(shell: &Shell, old: &str, new: &str) {
    shell.write("b.yaml", HOSTS);
    shell.edit("b.yaml", old, new);
}

#[test]
fn a_destructive_edit_names_its_setting() {
    let shell = with_tree(HOSTS);
    let cases = [
        (
            "version: 16",
            "version: 17",
            "patroni.yml postgresql.data_dir data-loss",
        ),
        ("name: shop", "name: mall", "patroni.yml namespace data-loss"),
        ("  main:", "  orders:", "patroni.yml  data-loss"),
        ("30d", "2d", "global.repo1-retention-full data-loss"),
        ("0 2 * * *", "0 2 1 * *", "Timer.OnCalendar unrated"),
        ("20d", "2d", "backup.sh retention data-loss"),
        ("0 * * * *", "0 * * * 1-5", "Timer.OnCalendar data-loss"),
        ("shop-backups", "shop-new", "global.repo1-s3-bucket data-loss"),
        ("shop-backups", "shop-new", "backup.sh to.base data-loss"),
        ("backup: {snapshot", "# {snapshot", "backup.timer  data-loss"),
        ("backup: {full", "# {full", "parameters.archive_mode data-loss"),
        (": synchronous", ": asynchronous", "synchronous_mode data-loss"),
        ("work_mem", "vendor.cache", "parameters.vendor.cache unrated"),
        ("port: 5000", "port: 5100", "listen.primary.bind outage"),
        ("pg-3:", "pg-4:", "patroni.yml  failover"),
    ];
    for (old, new, expected) in sample(cases, 4) {
        edit_blueprint(&shell, old, new);
        assert_rating(&shell, "out", expected);
    }
}

#[test]
fn ordinary_edits_pass_the_gate() {
    let shell = with_tree(HOSTS);
    let cases = [
        ("30d", "60d"),
        ("20d", "60d"),
        ("0 * * * *", "*/30 * * * *"),
        ("8MB", "16MB"),
        ("0 2 * * *", "0 3 * * *"),
        ("20d, to: [backup.store", "20d, to: [backup.store, backup.other"),
        ("30d, to: [backup.store", "30d, to: [backup.store, backup.other"),
        (
            "10.0.3.11, zone: c}",
            "10.0.3.11, zone: c}\n      pg-4: {address: 10.0.1.12, zone: a}",
        ),
    ];
    for (old, new) in sample(cases, 4) {
        edit_blueprint(&shell, old, new);
        shell
            .run("diff b.yaml --against out --max-risk reload --verbose")
            .exits(0)
            .prints("@@ ");
    }
}

#[test]
fn a_lock_that_ends_the_pruning_and_a_renewed_manual_script_pass() {
    let shell = with_tree(HOSTS);
    let restore = "out/home/redis/queue/restore.sh";
    shell.write(restore, &(shell.read(restore) + "sync\n"));
    edit_blueprint(&shell, "region: eu-west-1", "region: eu-west-1, immutable: 25d");
    assert_rating(&shell, "out", "restore.sh commands metadata");
    assert_rating(&shell, "out", "backup.sh to.prune reload");
}

#[test]
fn the_command_that_fetches_wal_is_added_without_a_restart() {
    let shell = with_tree(HOSTS);
    shell.edit("out/home/patroni/main/pg-1/pgbackrest.conf", "\ncmd=", "\n# cmd=");
    assert_rating(&shell, "out", "pgbackrest.conf global.cmd reload");
}

#[test]
fn comments_are_harmless_and_foreign_commands_hide_no_known_risk() {
    let shell = with_tree(HOSTS);
    for file in shell.files("out/home").iter().filter(|file| !file.ends_with(".json")) {
        shell.write(file, &(shell.read(file) + "# it's a note\n"));
    }
    shell
        .run("diff b.yaml --against out --max-risk metadata")
        .exits(0)
        .prints("only comments");
    shell.write(REDIS_BACKUP, &(shell.read(REDIS_BACKUP) + "sync\n"));
    edit_blueprint(&shell, "20d", "2d");
    assert_rating(&shell, "out", "backup.sh commands unrated");
    assert_rating(&shell, "out", "backup.sh retention data-loss");
}

#[test]
fn unknown_settings_and_unreadable_files_are_unrated() {
    let shell = with_tree(HOSTS);
    for (file, line, at) in [
        ("patroni/main/pg-1/patroni.yml", "citus: {group: 1}", "citus.group"),
        ("patroni/main/pg-1/etcd.yml", "a: [", ""),
        ("patroni/main/pg-1/pgbouncer.ini", "%include other.ini", ""),
        (
            "patroni/main/pg-1/haproxy.cfg",
            "    disabled",
            "frontend.metrics.disabled",
        ),
        ("redis/queue/redis-1/redis.conf", "loadmodule a.so", "loadmodule"),
    ] {
        let path = format!("out/home/{file}");
        shell.write(&path, &format!("{}{line}\n", shell.read(&path)));
        assert_rating(&shell, "out", &format!("{file} {at} unrated"));
    }
}

#[test]
fn a_setting_shows_no_credential() {
    let shell = with_tree(HOSTS);
    for (file, lines) in [
        (
            "out/home/patroni/main/pg-1/pgbackrest.conf",
            "repo1-azure-key=c4nary\nrepo1-cipher-pass=c4nary\n",
        ),
        (
            "out/home/redis/queue/redis-1/sentinel.conf",
            "user a on >c4nary\nsentinel auth-pass queue c4nary\n",
        ),
    ] {
        shell.write(file, &(shell.read(file) + lines));
    }
    shell
        .run("diff b.yaml --against out --format json")
        .exits(1)
        .lacks("c4nary");
}

#[test]
fn protection_that_is_off_shows_alike_in_a_dump_and_a_tree() {
    const FILE: &str = "out/home/patroni/main/pg-1/patroni.yml";
    let shell = with_tree(HOSTS);
    let mut config: Value = serde_yaml::from_str(&shell.read(FILE)).unwrap();
    let dcs = &mut config["bootstrap"]["dcs"];
    dcs["pause"] = json!(true);
    dcs["synchronous_mode"] = json!(false);
    dcs["postgresql"]["parameters"]["fsync"] = json!("off");
    dcs["postgresql"]["parameters"]["archive_command"] = json!("/bin/true");
    shell.write("live.json", &dcs.to_string());
    shell.write(FILE, &config.to_string());
    let reports = ["out", "live.json"].map(|source| ratings(&shell, &format!("b.yaml --against {source}")));
    for expected in [
        "pause outage",
        "synchronous_mode brief-outage",
        "fsync data-loss",
        "archive_command data-loss",
    ] {
        for all in &reports {
            assert_has_rating(all, expected);
        }
    }
}

#[test]
fn a_redis_node_shows_protection_that_is_not_rendered() {
    let shell = with_tree(HOSTS);
    let config = shell.read("out/home/redis/queue/redis-1/redis.conf") + "replica-priority 0\nhz 10\n";
    let pairs = config
        .lines()
        .filter(|line| !line.starts_with('#'))
        .filter_map(|line| line.split_once(' '));
    let dump: String = pairs
        .flat_map(|(name, value)| [name, "\n", value.trim_matches('"'), "\n"])
        .collect();
    shell.write("node.txt", &dump);
    assert_rating(&shell, "node.txt", "replica-priority outage");
    shell.run("diff b.yaml --against node.txt").lacks("hz");
}

/// Fails for a new template of a script, or a new kind of file, until it has a rule.
#[test]
fn every_shipped_file_has_a_rule() {
    use hagen::render::{ArtifactKind, Selection};

    for (name, blueprint) in sample(crate::support::shipped(), 4) {
        let mut set = crate::support::render_blueprint(&blueprint);
        set.retain(|_, file| matches!(file.kind, ArtifactKind::Shell | ArtifactKind::Json | ArtifactKind::Text));
        let page = json!({"path": "a.md", "kind": "markdown", "family": "docs", "sha256": "", "from": []});
        let tree = hagen::state::Tree {
            source: "out".to_owned(),
            blueprint: blueprint.name.clone(),
            files: [(
                "a.md".to_owned(),
                (serde_json::from_value(page).unwrap(), String::new()),
            )]
            .into(),
            written: hagen::state::Written::Nowhere,
        };
        let mut state = hagen::state::State::default();
        state.deployed.push(hagen::state::Deployed::Tree(tree));
        let options = hagen::diff::Options {
            unmanaged: false,
            budget: 30,
        };
        for difference in hagen::diff::compare(&blueprint, &set, &Selection::default(), &state, options).differences {
            assert!(
                difference.risk() <= hagen::diff::Risk::Reload,
                "{name}: {}",
                difference.subject
            );
        }
    }
}

#[test]
fn a_bucket_without_terraform_keeps_its_protection() {
    let shell = Shell::with_blueprint(&HOSTS.replace("eu-west-1}", "eu-west-1, immutable: 14d}")).render();
    shell.edit("b.yaml", "immutable: 14d", "immutable: 1d");
    assert_rating(&shell, "out", "backup.store lock_hours data-loss");
}

#[test]
fn another_passphrase_cannot_read_the_backups() {
    let encrypted = "eu-west-1, encryption: aes-256-cbc, passphrase: {secret: backups, key: first}}";
    let shell = Shell::with_blueprint(&HOSTS.replace("eu-west-1}", encrypted)).render();
    shell.edit("b.yaml", "key: first", "key: second");
    assert_rating(&shell, "out", "secrets.sh word data-loss");
}

#[test]
fn a_reason_names_its_setting_apart_from_the_risk() {
    let shell = with_tree(HOSTS);
    edit_blueprint(&shell, "20d", "2d");
    shell
        .run("diff b.yaml --against out")
        .prints(" (setting: retention)")
        .lacks("[retention]");
}

#[test]
fn new_sentinels_with_a_new_primary_are_refused() {
    const FIRST_NODE: &str = "      redis-1: {address: 10.0.1.21, zone: a}\n";
    const NEW_NAME: &str = "      redis-0: {address: 10.0.1.20, zone: a}\n";
    const NEW_MACHINE: &str = "      redis-1: {address: 10.0.1.20, zone: a}\n";
    let blueprint = |first_node: &str, [a, b, c]: [u8; 3]| {
        let sentinels = format!(
            "    sentinel:
      hosts:
        watch-{a}: {{address: 10.0.1.{a}, zone: a}}
        watch-{b}: {{address: 10.0.2.{b}, zone: b}}
        watch-{c}: {{address: 10.0.3.{c}, zone: c}}
    use: cache
"
        );
        HOSTS
            .replace(FIRST_NODE, first_node)
            .replace("    use: cache\n", &sentinels)
    };
    let render_after = |first_node: &str, sentinels: [u8; 3]| {
        let shell = Shell::with_blueprint(&blueprint(FIRST_NODE, [31, 32, 33])).render();
        shell.write("b.yaml", &blueprint(first_node, sentinels));
        shell.run("render b.yaml -o out")
    };

    for first_node in [NEW_NAME, NEW_MACHINE] {
        render_after(first_node, [41, 42, 43])
            .prints("this edit can lose data")
            .prints("a second, empty primary");
    }
    render_after(NEW_NAME, [41, 42, 33]).exits(0);
    render_after(FIRST_NODE, [41, 42, 43]).exits(0);
}

#[test]
fn another_endpoint_at_azure_or_google_moves_the_backups_of_redis() {
    const STORE: &str = "store: {kind: s3, bucket: shop-backups, region: eu-west-1}";
    for (store, url) in [
        (
            "kind: azure-blob, account: shop, container: backups",
            "https://shop.old.example.com",
        ),
        ("kind: gcs, bucket: shop-backups", "https://old.example.com/storage/v1/"),
    ] {
        let destination = format!("store: {{{store}, endpoint: old.example.com, encryption: kms}}");
        let shell = Shell::with_blueprint(&HOSTS.replace(STORE, &destination)).render();
        shell.assert_contains(REDIS_BACKUP, &[url]);

        shell.edit("b.yaml", "old.example.com", "new.example.com");
        let all = ratings(&shell, "b.yaml --against out");
        let is_moved = |rating: &String| rating.contains("queue/backup.sh") && rating.ends_with("data-loss");
        assert!(all.iter().any(is_moved), "{all:#?}");
    }
}
