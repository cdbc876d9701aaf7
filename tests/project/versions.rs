//! The manual, the lab and the rendered README agree with the table of supported versions.

use std::fmt::Write as _;
use std::path::Path;

use crate::support::{Shell, assert_snapshot};

const TABLE: &str = include_str!("../../src/plan/versions.tsv");
const HEADER: &str = "| Program | Oldest supported | Newest tested | Note |\n|---|---|---|---|\n";

/// The files of the lab that cannot read the table: the id, the file, and the text before the version.
const PINS: [(&str, &str, &str); 20] = [
    ("kubernetes", "controlplane/go.mod", "k8s.io/kubernetes v"),
    ("cloudnative-pg", "crds.tsv", "/cloudnative-pg\tv"),
    ("barman-plugin", "crds.tsv", "/plugin-barman-cloud\tv"),
    ("prometheus-operator", "crds.tsv", "/prometheus-operator\tv"),
    ("gateway-api", "crds.tsv", "/gateway-api\tv"),
    ("istio", "crds.tsv", "istio.io/api\tv"),
    ("cert-manager", "crds.tsv", "/cert-manager\tv"),
    ("external-secrets", "crds.tsv", "/external-secrets\tv"),
    ("keda", "crds.tsv", "/keda/v2\tv"),
    ("patroni", "requirements.txt", "psycopg3]=="),
    ("patroni", "python/postgres.py", "\nPATRONI = \""),
    ("ansible", "ansible.txt", "ansible-core=="),
    ("alertmanager", "amtool/go.mod", "/alertmanager v"),
    ("kube-state-metrics", "kube-state/go.mod", "/kube-state-metrics/v2 v"),
    ("blackbox-exporter", "blackbox/go.mod", "/blackbox_exporter v"),
    ("postgres-exporter", "exporters/go.mod", "/postgres_exporter v"),
    ("pgbouncer-exporter", "exporters/go.mod", "/pgbouncer_exporter v"),
    (
        "terraform-supabase",
        "terraform/supabase.json",
        "\"provider_version\": \"",
    ),
    ("terraform-vercel", "terraform/vercel.json", "\"provider_version\": \""),
    ("cloudnative-pg", "../../../schemas/README.md", "/cloudnative-pg | v"),
];

fn rows() -> impl Iterator<Item = Vec<&'static str>> {
    TABLE
        .lines()
        .filter(|line| !line.starts_with('#'))
        .map(|line| line.split('\t').collect())
}

/// The columns with the record of the tests, and with the advice for users.
const RECORD: usize = 5;
const ADVICE: usize = 6;
const IMAGE: usize = 7;

/// The table, with these columns as its notes.
fn markdown_table(note_columns: &[usize]) -> String {
    let mut table = HEADER.to_owned();
    for row in rows() {
        let oldest = row[2]
            .split('.')
            .take(2)
            .collect::<Vec<_>>()
            .join(".")
            .replace('-', "unknown");
        let tested = row[3].replace('-', "none");
        let depth = if row[4] == "schema" { " (schemas only)" } else { "" };
        let cells = note_columns.iter().filter_map(|column| row.get(*column).copied());
        let note = Vec::from_iter(cells.filter(|cell| !cell.is_empty())).join(" ");
        writeln!(table, "| {} | {oldest} | {tested}{depth} | {note} |", row[1]).unwrap();
    }
    table
}

#[test]
fn the_manual_has_the_table() {
    let page = Path::new(env!("CARGO_MANIFEST_DIR")).join("docs/versions.md");
    let text = std::fs::read_to_string(&page).unwrap();
    let (introduction, _) = text.split_once(HEADER).unwrap();
    assert_snapshot(&page, &format!("{introduction}{}", markdown_table(&[RECORD, ADVICE])));
}

#[test]
fn the_manual_names_every_published_image() {
    for image in rows().filter_map(|row| row.get(IMAGE).copied()) {
        let name = image.split('@').next().unwrap();
        assert!(include_str!("../../docs/render.md").contains(name), "{name}");
    }
}

#[test]
fn the_lab_pins_the_tested_versions() {
    let lab = Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/conformance/lab");
    for (id, file, prefix) in PINS {
        let tested = rows().find(|row| row[0] == id).unwrap()[3];
        let text = std::fs::read_to_string(lab.join(file)).unwrap();
        let pins: Vec<&str> = text.split(prefix).skip(1).collect();
        assert!(
            !pins.is_empty() && pins.iter().all(|pin| pin.starts_with(tested)),
            "{file} must pin {id} {tested}"
        );
    }
}

#[test]
fn a_rendered_readme_lists_the_programs_that_its_system_uses() {
    let table = markdown_table(&[ADVICE]);
    let row = |name: &str| {
        table
            .lines()
            .find(|line| line.starts_with(&format!("| {name} |")))
            .unwrap()
    };
    let on_kubernetes = ["Kubernetes", "CloudNativePG", "Barman Cloud plugin"];
    let on_hosts = ["Patroni", "etcd", "Redis"];
    for (blueprint, used, unused) in [
        (include_str!("../../blueprints/minimal.yaml"), on_kubernetes, on_hosts),
        (
            include_str!("../../blueprints/loopback-hosts.yaml"),
            on_hosts,
            on_kubernetes,
        ),
    ] {
        let shell = Shell::with_blueprint(blueprint);
        shell.run("render b.yaml -o out").exits(0);
        let readme = shell.read("out/README.md");
        assert!(used.iter().all(|name| readme.contains(row(name))), "{readme}");
        assert!(!unused.iter().any(|name| readme.contains(row(name))), "{readme}");
        assert!(!readme.contains(" ran."), "a record of hagen's tests: {readme}");
    }
}
