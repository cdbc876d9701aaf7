//! Both scripts on a workstation that interrupts them, or that has the openssl of macOS.

use super::{STARTER, bash, system};
use crate::support::Shell;

const ON_HOSTS: &str = "apiVersion: hagen.dev/v1
kind: Blueprint
metadata: {name: shop}
regions: {home: {role: primary, zones: [a, b, c]}}
redis:
  jobs:
    platform: hosts
    topology: sentinel
    replicasPerShard: 2
    use: queue
    memory: 64Mi
    tls: {certificates: /etc/hagen/tls}
    backup: {snapshot: '0 * * * *', to: [backup.store]}
    hosts:
      r-1: {address: 10.1.1.1, zone: a}
      r-2: {address: 10.1.2.1, zone: b}
      r-3: {address: 10.1.3.1, zone: c}
backup: {store: {kind: gcs, bucket: shop-backups, accessKey: {secret: google, key: key}}}
";
const MAKE: &str = "out/global/machines/secrets.sh --no-vault hosts";

/// The three ways in which LibreSSL 3.3 differs.
const LIBRESSL: &str = r#"case " $* " in
*" -partial_chain "*) exit 1 ;;
" genpkey "*) set -- "$@" -pkeyopt ec_param_enc:explicit ;;
*" -sha256 "*) ;;
" x509 -req "* | " req "*) set -- "$@" -sha1 ;;
esac
exec /usr/bin/openssl "$@""#;

fn add_program(shell: &Shell, name: &str, body: &str) {
    shell.write(&format!("bin/{name}"), &format!("#!/bin/sh\n{body}\n"));
    bash(shell, &format!("chmod +x bin/{name}")).exits(0);
}

fn hosts_with_a_google_key() -> Shell {
    let shell = system(ON_HOSTS);
    shell.write("hosts/passwords/google/key", "{\n  \"type\": \"service_account\"\n}\n");
    shell
}

#[test]
fn an_interrupted_run_leaves_no_secret_under_another_name() {
    let shell = system(STARTER);
    let hidden = |shell: &Shell| bash(shell, "find kept -type f ! -name '*.yaml'").out;
    let interrupt = |signal: &str| {
        let body = format!("case \"$*\" in *kept/*) kill -{signal} $PPID; exit 1 ;; esac\nexec /bin/mv \"$@\"");
        add_program(&shell, "mv", &body);
        bash(&shell, "TMPDIR=$PWD/bin out/secrets.sh --offline kept; rm bin/mv").exits(0);
    };

    interrupt("TERM");
    assert_eq!(hidden(&shell), "");

    interrupt("KILL");
    assert!(hidden(&shell).contains(".partial."));
    bash(&shell, "out/secrets.sh --offline kept").prints("which an interrupted run left");
    assert_eq!(hidden(&shell), "");
}

#[test]
fn the_openssl_of_macos_makes_certificates_that_servers_accept_and_keeps_them() {
    let shell = hosts_with_a_google_key();
    add_program(&shell, "openssl", LIBRESSL);
    bash(&shell, MAKE).exits(0);
    let describe = "find hosts/machines -name '*.crt' -exec openssl x509 -noout -text -in {} ';'";
    bash(&shell, describe)
        .prints("ecdsa-with-SHA256")
        .lacks("SHA1")
        .lacks("Field Type");
    bash(&shell, MAKE).exits(0).lacks("issue the certificate");
}

#[test]
fn a_certificate_with_sha_1_is_issued_again() {
    let shell = hosts_with_a_google_key();
    let weakened = "sed 's/-days 397 -sha256/-days 397 -sha1/' -i.good out/global/machines/secrets.sh";
    bash(&shell, &format!("{weakened} && {MAKE}")).exits(0);
    bash(&shell, "mv out/global/machines/secrets.sh{.good,}").exits(0);
    bash(&shell, MAKE).exits(0).prints("issue the certificate");
}

#[test]
fn a_google_key_of_several_lines_reaches_the_backup_of_redis() {
    let shell = hosts_with_a_google_key();
    bash(&shell, MAKE).exits(0);
    let read = ". \"$(find hosts/machines -name backup.env)\"; echo \"$BACKUP_1_GOOGLE_KEY\"";
    bash(&shell, read).prints("{  \"type\": \"service_account\"}");
}
