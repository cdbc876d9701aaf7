//! Supabase, Vercel, and the dumps and copies of what they do not keep. `tests/conformance/exports` runs the scripts.

use crate::support::Shell;

const FASTAPI: &str = include_str!("../../blueprints/fastapi-supabase.yaml");
const VERCEL: &str = include_str!("../../blueprints/vercel-supabase.yaml");

fn paths(shell: &Shell) -> Vec<String> {
    shell
        .files("out")
        .iter()
        .map(|path| path.trim_start_matches("out/").to_owned())
        .collect()
}

/// The worst outage and loss of the database in a scenario.
fn worst_case(shell: &Shell, scenario: &str) -> (serde_json::Value, serde_json::Value) {
    let times: serde_json::Value = serde_json::from_str(&shell.read("out/recovery-times.json")).unwrap();
    let mut entries = times["times"].as_array().unwrap().iter();
    let entry = entries
        .find(|it| it["scenario"] == scenario && it["hits"] == "postgres.main")
        .unwrap();
    (entry["outage"].clone(), entry["loss"].clone())
}

#[test]
fn pods_reach_the_pooler_with_the_user_and_port_that_it_wants() {
    let url = |user: &str, host: &str| format!("postgresql://{user}:$(MAIN_PASSWORD)@{host}/postgres?sslmode=require");
    let file = "us-east-1/kubernetes/backend.yaml";
    let user = "postgres.abcdefghijklmnopqrst";
    Shell::with_overlay(FASTAPI, "").render().assert_contains(
        &format!("out/{file}"),
        &[&url(user, "aws-0-us-east-1.pooler.supabase.com:6543"), "port: 6543"],
    );
    let direct = "services: {backend: {needs: {postgres.main: {via: direct}}}}";
    Shell::with_overlay(FASTAPI, direct).render().assert_contains(
        &format!("out/{file}"),
        &[&url(user, "aws-0-us-east-1.pooler.supabase.com:5432"), "port: 5432"],
    );
    let unpooled =
        Shell::with_overlay(FASTAPI, &format!("{direct}\nplatform: {{supabase: {{pooler: null}}}}")).render();
    unpooled.assert_contains(
        &format!("out/{file}"),
        &[&url("postgres", "db.abcdefghijklmnopqrst.supabase.co:5432")],
    );
}

#[test]
fn terraform_adopts_the_projects_and_cannot_destroy_them() {
    let shell = Shell::with_overlay(FASTAPI, "").render();
    shell.assert_contains(
        "out/us-east-1/terraform/supabase.tf",
        &["id = \"abcdefghijklmnopqrst\"", "prevent_destroy = true"],
    );
    let function = [
        "/supabase/functions/auth-gateway/index.ts",
        "\"FASTAPI_ORIGIN_URL\" value = \"https://api.example.com\"",
    ];
    shell.assert_contains("out/us-east-1/terraform/functions.tf", &function);
    let shell = Shell::with_overlay(VERCEL, "platform: {supabase: {region: eu-west-1}}").render();
    shell.assert_contains(
        "out/global/terraform/vercel.tf",
        &[
            "prevent_destroy = true",
            "value_wo = var.postgres_main_url",
            "function_default_regions, \"dub1\")",
        ],
    );
    shell.assert_contains("out/global/terraform/switches.tf", &["key = \"EDGE_CONFIG\""]);
}

#[test]
fn jobs_are_cronjobs_with_kubernetes_and_workflows_without() {
    let shell = Shell::with_overlay(FASTAPI, "").render();
    shell.assert_contains(
        "out/us-east-1/kubernetes/50-postgres-main.yaml",
        &["name: dump-main", "name: test-dump-main", "port: 5432"],
    );
    shell.assert_contains(
        "out/us-east-1/kubernetes/50-secrets-keys.yaml",
        &["name: BACKEND_OPENAI_API_KEY"],
    );
    assert!(!paths(&shell).iter().any(|path| path.contains("workflows")));
    let shell = Shell::with_overlay(VERCEL, "").render();
    shell.assert_contains(
        "out/global/backups/workflows/dump-main.yaml",
        &["17 */6 * * *", "secrets.POSTGRES_MAIN_DUMP_URL"],
    );
    shell.assert_contains(
        "out/global/backups/workflows/copy-files.yaml",
        &["secrets.SUPABASE_S3_SECRET_KEY"],
    );
    assert!(
        !shell
            .read("out/global/backups/workflows/test-dump-main.yaml")
            .contains("DUMP_URL")
    );
    shell.assert_contains(
        "out/us-east-1/alerts/own-backups.rules.yaml",
        &["type=\"dump\"", "type=\"objects\"", "type=\"secrets\""],
    );
}

#[test]
fn no_page_names_a_program_that_the_system_lacks() {
    let stores = ["patronictl", "pgBackRest", "redis-cli"];
    for (blueprint, more) in [(FASTAPI, &["vercel "][..]), (VERCEL, &["kubectl", "run.sh"])] {
        let shell = Shell::with_overlay(blueprint, "").render();
        for path in paths(&shell)
            .iter()
            .filter(|path| path.starts_with("runbooks/") || *path == "README.md")
        {
            let text = shell.read(&format!("out/{path}"));
            assert_eq!(
                stores.iter().chain(more).find(|word| text.contains(**word)),
                None,
                "{path}"
            );
        }
    }
}

#[test]
fn only_a_dump_in_another_region_survives_the_project() {
    let (outage, loss) = worst_case(&Shell::with_overlay(VERCEL, "").render(), "region-loss");
    assert_eq!(
        (&loss["seconds"], &outage["verdict"]),
        (&(6 * 3600 + 600).into(), &"holds".into())
    );
    for overlay in [
        "postgres: {main: {backup: null}}",
        "backup: {offsite: {region: us-east-1}}",
    ] {
        assert_eq!(
            worst_case(&Shell::with_overlay(VERCEL, overlay).render(), "region-loss").1["bound"],
            "unbounded",
            "{overlay}"
        );
    }
    let elsewhere = Shell::with_overlay(FASTAPI, "platform: {supabase: {region: eu-west-1}}").render();
    assert_eq!(worst_case(&elsewhere, "region-loss").1["seconds"], 0);
}

#[test]
fn the_plan_decides_what_a_restore_loses() {
    let loss = |overlay| worst_case(&Shell::with_overlay(VERCEL, overlay).render(), "data-corruption").1;
    assert_eq!(loss("")["seconds"], 120);
    assert_eq!(loss("postgres: {main: {pointInTime: null}}")["seconds"], 6 * 3600 + 600);
    assert_eq!(
        loss("postgres: {main: {pointInTime: null, backup: null}}")["seconds"],
        86_400
    );
    let free = "postgres: {main: {pointInTime: null, backup: null}}\nplatform: {supabase: {plan: free}}";
    assert_eq!(loss(free)["bound"], "unbounded");
}

#[test]
fn the_providers_failures_are_assessed() {
    let shell = Shell::with_overlay(VERCEL, "").render();
    assert_eq!(worst_case(&shell, "dependency-loss").0["bound"], "unbounded");
    // Supabase states no failover time, so only the blueprint's own guess gives one.
    assert_eq!(
        worst_case(&Shell::with_overlay(VERCEL, "assessment: null").render(), "zone-loss").0["bound"],
        "unknown"
    );
    shell
        .run("assess b.yaml --explain bad-deployment")
        .prints("Vercel points the domains");
    shell
        .run("assess b.yaml --explain dependency-loss")
        .prints("Vercel ends its outage");
}

#[test]
fn a_recovery_leads_to_the_pages_of_the_providers() {
    let shell = Shell::with_overlay(FASTAPI, "");
    shell.run("recover plan b.yaml --lost us-east-1 -o dr").exits(0);
    assert!(shell.read("dr/README.md").contains("runbooks/supabase-lost.md"));
    // The project does not move with the services.
    assert!(
        shell
            .read("dr/joining/us-east-1/terraform/supabase.tf")
            .contains("\"us-east-1\"")
    );
    let shell = Shell::with_overlay(VERCEL, "").render();
    shell.assert_contains(
        "out/runbooks/region-us-east-1.md",
        &["(supabase-lost.md)", "| project.load |"],
    );
}

#[test]
fn without_the_projects_nothing_new_is_rendered() {
    let blueprint = "apiVersion: hagen.dev/v1\nkind: Blueprint\nmetadata: {name: shop}\n\
                     regions: {home: {role: primary}}\nservices: {web: {platform: vercel, port: 80}, hook: {platform: \
                     edge-function}}\npostgres: {main: {manager: supabase}}\n";
    let paths = paths(&Shell::with_overlay(blueprint, "").render());
    assert!(!paths.iter().any(|path| {
        ["terraform", "supabase", "vercel", "global/backups"]
            .iter()
            .any(|it| path.contains(it))
    }));
}
