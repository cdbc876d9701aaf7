//! The rendered `secrets.sh`, with the real openssl and a stand-in for kubectl. The trial `secrets` of the real nodes
//! starts datastores with its values.

mod coverage;
mod reruns;
mod workstation;

use std::collections::BTreeMap;
use std::os::unix::fs::PermissionsExt;
use std::process::Command;

use serde_json::Value;

use crate::support::{RunResult, Shell};

/// A rendered blueprint, with the empty clusters `home`, `east` and `west`.
fn system(blueprint: &str) -> Shell {
    let shell = Shell::with_blueprint(blueprint).render();
    shell.write("bin/kubectl", include_str!("kubectl.sh"));
    std::fs::set_permissions(shell.path().join("bin/kubectl"), std::fs::Permissions::from_mode(0o755)).unwrap();
    bash(&shell, "mkdir -p clusters/{home,east,west}").exits(0);
    shell
}

fn bash(shell: &Shell, line: &str) -> RunResult {
    let path = format!("{}/bin:/usr/bin:/bin", shell.path().display());
    let mut command = Command::new("bash");
    command.args(["-c", line]).current_dir(shell.path());
    RunResult::new(line, command.env_clear().env("PATH", path).output().unwrap())
}

fn manifest(shell: &Shell, path: &str) -> Value {
    serde_yaml::from_str(&shell.read(&format!("{path}.yaml"))).unwrap()
}

#[track_caller]
fn value(shell: &Shell, path: &str, key: &str) -> String {
    let secret = manifest(shell, path);
    let encoded = secret["data"][key].as_str().unwrap();
    bash(shell, &format!("printf %s {encoded} | openssl base64 -d -A")).out
}

/// Changes or removes a key, as `kubectl edit` would.
fn set_value(shell: &Shell, path: &str, key: &str, text: Option<&str>) {
    let mut secret = manifest(shell, path);
    secret["data"].as_object_mut().unwrap().remove(key);
    if let Some(text) = text {
        shell.write("value", text);
        secret["data"][key] = bash(shell, "openssl base64 -A <value").out.trim().into();
    }
    shell.write(&format!("{path}.yaml"), &serde_yaml::to_string(&secret).unwrap());
}

fn snapshot(shell: &Shell, directory: &str) -> BTreeMap<String, String> {
    let files = shell.files(directory).into_iter();
    files.map(|file| (file.clone(), shell.read(&file))).collect()
}

const STARTER: &str = include_str!("../../../blueprints/minimal.yaml");

#[test]
fn the_starter_needs_one_command_and_no_value_is_printed_or_passed_as_an_argument() {
    let shell = system(STARTER);
    shell.write("key", "from/a+file\r\n");
    let command = "SECRET_BACKUP_STORE_ACCESS_KEY=from-a-variable SECRET_BACKUP_STORE_SECRET_KEY_FILE=key \
                   bash -x out/secrets.sh --apply";
    bash(&shell, &format!("{command} --dry-run kept")).exits(0);
    assert!(shell.files("clusters").is_empty() && !shell.exists("kept"));

    let run = bash(&shell, command).exits(0);
    assert_eq!(value(&shell, "clusters/home/backup-store", "secret-key"), "from/a+file");
    let login = manifest(&shell, "clusters/home/postgres-main-app");
    assert_eq!(login["type"], "kubernetes.io/basic-auth");
    assert_eq!(login["metadata"]["labels"]["cnpg.io/reload"], "true");
    let cluster = shell.object("out/home", "Cluster", "postgres-main");
    let username = value(&shell, "clusters/home/postgres-main-app", "username");
    assert_eq!(cluster["spec"]["bootstrap"]["initdb"]["owner"], username);

    let password = value(&shell, "clusters/home/postgres-main-app", "password");
    assert!(password.len() == 48 && password.bytes().all(|byte| byte.is_ascii_hexdigit()));
    let visible = [run.out, run.err, shell.read("calls")].concat();
    for secret in [
        password.as_str(),
        login["data"]["password"].as_str().unwrap(),
        "from-a-variable",
    ] {
        assert!(!visible.contains(secret), "{visible}");
    }

    bash(&shell, command).exits(0).lacks("stored");
    bash(&shell, "SECRET_BACKUP_STORE_ACCESS_KEY=other out/secrets.sh --apply").exits(3);

    set_value(&shell, "clusters/home/backup-store", "access-key", Some(""));
    bash(&shell, "out/secrets.sh --apply")
        .exits(1)
        .prints("backup-store/access-key in home is empty");
}

#[test]
fn the_readme_asks_for_renewals_only_if_the_script_signs_a_certificate() {
    let request = "Run the same command with `--renew` every month";
    let under_patroni = system(include_str!("blueprint.yaml"));
    assert!(under_patroni.read("out/README.md").contains(request));

    // CloudNativePG signs and renews its own certificates.
    assert!(!system(STARTER).read("out/README.md").contains(request));
}

#[test]
fn no_path_leads_into_the_rendered_output() {
    let shell = system(STARTER);
    bash(
        &shell,
        "ln -s out/home link; ln -s out/new dangling; mkdir kept; ln -s ../out kept/home",
    )
    .exits(0);
    let before = snapshot(&shell, "out");
    for line in [
        "out/secrets.sh --offline out/new/deeper",
        "cd out; ./secrets.sh --offline .",
        "out/secrets.sh --offline link/new",
        "out/secrets.sh --offline link/../new",
        "out/secrets.sh --offline dangling",
        "out/secrets.sh --offline absent/../out",
        "out/secrets.sh --offline kept",
        "TMPDIR=out out/secrets.sh --apply",
    ] {
        bash(&shell, line).exits(3);
    }
    assert_eq!(snapshot(&shell, "out"), before);
}

#[test]
fn a_secret_that_a_controller_owns_is_neither_completed_nor_exported() {
    let shell = system(STARTER);
    let owned = "metadata:\n  name: postgres-main-app\n  namespace: minimal\n  ownerReferences:\n  - kind: Other\n";
    shell.write("clusters/home/postgres-main-app.yaml", owned);
    bash(&shell, "out/secrets.sh --apply kept")
        .exits(1)
        .prints("a controller owns");
    assert_eq!(shell.read("clusters/home/postgres-main-app.yaml"), owned);
    assert!(!shell.exists("kept"));
}

#[test]
fn a_manifest_that_cannot_be_read_is_not_taken_for_a_missing_one() {
    let shell = system(STARTER);
    bash(&shell, "out/secrets.sh --offline first").exits(1);
    for damage in [
        "echo 'sops: {}' >>postgres-main-app.yaml",
        "echo 'stringData: {password: x}' >>postgres-main-app.yaml",
        "mv postgres-main-app.yaml postgres-main-app.enc.yaml",
        "mv postgres-main-app.yaml ..",
        ": >postgres-main-app.yaml",
    ] {
        bash(
            &shell,
            &format!("rm -rf kept; cp -R first kept; cd kept/home; {damage}"),
        )
        .exits(0);
        let before = snapshot(&shell, "kept");
        bash(&shell, "out/secrets.sh --offline kept").exits(3);
        assert_eq!(snapshot(&shell, "kept"), before);
    }
}

#[test]
fn clients_on_kubernetes_get_the_values_of_the_hosts() {
    let on_hosts = include_str!("../../../examples/data-in-two-regions/blueprint.yaml");
    let client = "postgres: {main: {tls: {secret: main-ca}}, catalog: null}
redis: null
policy: null
monitoring: {runbooks: 'https://runbooks.example.com', prometheus: {flavour: operator}}
services: {api: {image: 'registry.example.com/api:1', port: 8080, needs: {postgres.main: {}}}}";
    let shell = Shell::with_overlay(on_hosts, client).render();
    bash(&shell, "out/secrets.sh --offline kept")
        .exits(1)
        .prints("pass --hosts");
    assert!(!shell.exists("kept"));

    for key in ["near/id", "near/key", "far/id", "far/key"] {
        shell.write(&format!("hosts/passwords/{key}"), "issued");
    }
    bash(&shell, "out/global/machines/secrets.sh --no-vault hosts").exits(0);
    bash(&shell, "out/secrets.sh --offline --hosts hosts kept").exits(0);
    bash(&shell, "out/secrets.sh --offline --hosts hosts kept")
        .exits(0)
        .lacks("wrote");
    let password = shell.read("hosts/passwords/postgres-main/application-password");
    assert_eq!(
        value(&shell, "kept/west/postgres-main", "application-password"),
        password.trim()
    );
    let authority = shell.read("hosts/authorities/postgres-main/ca.crt");
    assert_eq!(value(&shell, "kept/west/main-ca", "ca.crt"), authority);
    shell.write("client.crt", &value(&shell, "kept/west/main-ca", "tls.crt"));
    bash(
        &shell,
        "openssl verify -CAfile hosts/authorities/postgres-main/ca.crt client.crt",
    )
    .exits(0);
}
