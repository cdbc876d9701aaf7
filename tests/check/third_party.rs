//! A public image has addresses in its own variables, and reads none of hagen's timeouts and circuit breakers.

use serde_json::Value;

use crate::support::{RunResult, Shell, sample};

const MINIMAL: &str = include_str!("../../blueprints/minimal.yaml");
const MAIL: &str = "external: {mail: {url: 'smtp://smtp.example.com:587', critical: false}}";
const OTHER: &str = "other: {image: 'example/other:1.0', port: 9000}";

fn write_overlay(shell: &Shell, name: &str, text: &str) {
    shell.write(name, &format!("apiVersion: hagen.dev/v1\nkind: Overlay\n{text}\n"));
}

fn system(overlay: &str) -> Shell {
    let shell = Shell::new();
    shell.write("b.yaml", MINIMAL);
    write_overlay(&shell, "o.yaml", overlay);
    shell
}

fn check(overlay: &str) -> RunResult {
    system(overlay)
        .run("check b.yaml o.yaml --fail-on warning")
        .lacks("error[BP")
}

fn api(fields: &str, rest: &str) -> String {
    format!("services: {{api: {{{fields}}}}}\n{rest}")
}

#[test]
fn timeouts_and_breakers_are_asked_only_of_a_service_that_uses_them() {
    check(&api("needs: {external.mail: {}}", MAIL))
        .exits(0)
        .lacks("RT017")
        .lacks("TG101");
    check(&api("needs: {external.mail: {retries: 1}}", MAIL)).prints("no timeout and no breaker");
    check(&api("needs: {external.mail: {timeout: 5s}}", MAIL)).prints("with no breaker");

    let image = "security: {profile: image}, needs: {external.mail: {timeout: 5s}}";
    check(&api(image, &format!("{MAIL}\nplatform: {{podSecurity: baseline}}"))).lacks("RT017");
    check(&api("needs: {external.mail: {}}", &MAIL.replace("false", "true")))
        .prints("with neither a fallback nor a promised availability");
}

#[test]
fn a_stated_timeout_that_misses_the_rto_is_reported() {
    let image = "security: {profile: image}, needs: {external.mail: {timeout: 2h}}";
    check(&api(image, &format!("{MAIL}\nplatform: {{podSecurity: baseline}}"))).prints("TG001");
}

#[test]
fn a_mesh_applies_timeouts_only_between_services() {
    let needs = "needs: {services.other: {fallback: external.mail, retries: 1}, external.mail: {}}";
    let services = format!("services: {{api: {{{needs}}}, {OTHER}}}\n{MAIL}");
    check(&format!("{services}\nedge: {{mesh: {{kind: istio}}}}"))
        .prints("RT012")
        .lacks("RT017");
    check(&services.replace(", retries: 1", "")).lacks("RT012");
}

#[test]
fn a_waiver_of_the_withheld_advice_stays_used() {
    let waiver = "# hagen: waive RT017 reason=\"The image has no breaker.\" owner=platform until=2099-01-01";
    check(&format!(
        "services:\n  api:\n    needs:\n      external.mail: {{}}  {waiver}\n{MAIL}"
    ))
    .lacks("BP174");
}

#[test]
fn assess_makes_the_own_timeout_a_condition() {
    let overlay = api("needs: {external.mail: {}}", MAIL);
    system(&overlay)
        .run("assess b.yaml o.yaml")
        .prints("the application's own timeout")
        .lacks("UNKNOWN");

    let slow = "assessment: {constants: {application-timeout: {worst: 2h, basis: measured, date: 2026-12-01}}}";
    check(&format!("{overlay}\n{slow}")).prints("TG001");
}

#[test]
fn pasting_the_fix_gives_a_clean_check() {
    let cases = [
        (
            "GITEA__mailer__SMTP_ADDR: mx.example.com, GITEA__mailer__SMTP_PORT: '465'",
            "smtp://mx.example.com:465",
        ),
        ("SMTP_SERVER: mx.example.com", "smtp://mx.example.com:587"),
        (
            "OIDC_TOKEN_URI: 'https://id.example.com/token'",
            "https://id.example.com:443",
        ),
        ("LDAP_URL: 'ldaps://dc.corp'", "ldaps://dc.corp:636"),
        ("REPORTS_URL: 'jdbc:mysql://10.1.2.3/reports'", "mysql://10.1.2.3:3306"),
        (
            "REPORTS_DSN: 'host=pg.example.com port=5433 user=app'",
            "tcp://pg.example.com:5433",
        ),
        (
            "KAFKA_BROKERS: 'a.example.com:9092,b.example.com:9092'",
            "tcp://a.example.com:9092",
        ),
        (
            "OTEL_EXPORTER_OTLP_ENDPOINT: 'http://otel.tracing:4317'",
            "http://otel.tracing:4317",
        ),
        (
            "HTTPS_PROXY: 'http://squid.corp:3128', API_URL: 'https://a.example.com'",
            "http://squid.corp:3128",
        ),
    ];
    for (variables, url) in sample(cases, 4) {
        let shell = system(&api(&format!("env: {{{variables}}}"), ""));
        let output = shell.command("check b.yaml o.yaml --format json").output().unwrap();
        let report: Value = serde_json::from_slice(&output.stdout).unwrap();
        let mut findings = report["findings"].as_array().unwrap().iter();
        let fix = findings.find(|it| it["id"] == "RT105").expect(variables)["fix"]
            .as_str()
            .unwrap();
        assert!(fix.contains(url), "{fix}");

        let quoted = Vec::from_iter(fix.split('`').skip(1).step_by(2));
        let pasted = api(
            &format!("needs: {{{}}}", quoted[3]),
            &format!("external: {{{}}}", quoted[1]),
        );
        write_overlay(&shell, "fix.yaml", &pasted);
        shell.run("check b.yaml o.yaml fix.yaml --fail-on warning").exits(0);
    }
}

#[test]
fn addresses_that_the_pod_does_not_call_are_left_alone() {
    let overlay = "services:
  api:
    env:
      HTTP_ADDR: 0.0.0.0:3000
      CACHE_URL: redis://localhost:6379
      ROOT_URL: https://git.example.com:3443/
      BASE_URL: https://git.example.com
      LOCAL_URL: http://api:8080
      KC_HOSTNAME: id.example.com
      CORS_ORIGINS: https://api.example.com
      OIDC_REDIRECT_URI: https://git.example.com/callback
      OIDC_AUTH_URI: https://id.example.com/auth
      NEXT_PUBLIC_API_URL: https://api.example.com
      TERMS_URL: https://example.com/terms?next=http://a.b.svc
      NO_PROXY: a.tools.svc,10.0.0.0/8
      SMTP_FROM_ADDRESS: Git <git@example.com>
      SMTP_DOMAIN: example.com
      RUNNER_IMAGE: registry.example.com:5000/runner:22
      ES_ENABLED: 'false'
      ES_HOST: es.search.svc";
    check(overlay).lacks("RT105");
}

#[test]
fn both_ends_of_a_connection_count() {
    let unconfined = "kubernetes: {keep: [network]}, env: {SMTP_HOST: mx.example.com, PEER_URL: 'http://other:9000'}";
    let overlay = format!("services: {{api: {{{unconfined}}}, {OTHER}}}\nplatform: {{sharedNamespace: true}}");
    check(&overlay).prints("add `services.other: {}`").lacks("reaching `mx");
    check(&overlay.replace("port: 9000", "port: 9000, kubernetes: {keep: [network]}")).lacks("RT105");
    check(&overlay.replace("env:", "needs: {services.other: {}}, env:")).lacks("RT105");
}

#[test]
fn a_dependency_opens_only_its_own_port_and_pods() {
    let fields = "needs: {external.mail: {}}, env: {SMTP_HOST: smtp.example.com, SMTP_PORT: '465'}";
    check(&api(fields, MAIL)).prints("smtp.example.com:465");
    check(&api("env: {SMTP_HOST: smtp.example.com}", MAIL)).prints("add `external.mail: {}`");
    check(&api("env: {DB_HOST: postgres-main-rw}", "")).prints("`via: direct`");
    check(&api("env: {DB_HOST: old-postgresql}", ""))
        .prints("RT104")
        .lacks("RT105");
}

#[test]
fn a_sidecar_counts_and_its_password_stays_hidden() {
    let variable = "{name: MAIL_URL, value: 'smtps://bot:Zq8vK2xw9Lp@mx.example.com'}";
    let fields = format!("kubernetes: {{pod: {{containers: [{{name: mail, image: 'a/b:1', env: [{variable}]}}]}}}}");
    system(&api(&fields, ""))
        .run("check b.yaml o.yaml")
        .lacks("Zq8vK2xw9Lp");
    check(&api(&fields.replace("Zq8vK2xw9Lp", "$(PASSWORD)"), "")).prints("`mx.example.com:465` in `MAIL_URL`");
}
