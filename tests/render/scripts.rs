//! Rendered scripts, run with stand-ins for the programs that they call.

use std::collections::{BTreeMap, BTreeSet};
use std::os::unix::fs::PermissionsExt;
use std::path::Path;
use std::process::{Command, Output};

use hagen::blueprint::load::{Input, parse};
use serde::Deserialize;
use serde_json::Value;

use crate::support::{blueprint, render_once, sample};

/// The text of a script in a ConfigMap of a rendered file.
fn script(text: &str, name: &str) -> String {
    let objects = serde_yaml::Deserializer::from_str(text).map(|object| Value::deserialize(object).unwrap());
    objects
        .into_iter()
        .find_map(|object| object["data"][name].as_str().map(str::to_owned))
        .unwrap()
}

fn write_stub(directory: &Path, name: &str, reply: &str) {
    let path = directory.join(name);
    std::fs::write(&path, format!("#!/bin/sh\necho '{reply}'\n")).unwrap();
    std::fs::set_permissions(&path, std::fs::Permissions::from_mode(0o755)).unwrap();
}

#[test]
fn a_member_in_a_pod_does_not_start_with_a_patroni_that_ignores_its_files() {
    let set = render_once(&blueprint("agentic-platform"));
    let (_, members) = set
        .into_iter()
        .find(|(_, artifact)| artifact.text.contains("  start.sh: "))
        .unwrap();
    // The script must not find this machine's own PostgreSQL or its data.
    let start = script(&members.text, "start.sh")
        .replace("$bin/postgres", "postgres")
        .replace("=/var/lib/", "=var/");
    for (version, starts) in [
        ("patroni 3.0.2", false),
        ("patroni 3.10.1", false),
        ("patroni 4.0.0", true),
        ("patroni 10.1", true),
        ("command failed", false),
    ] {
        let directory = tempfile::tempdir().unwrap();
        write_stub(directory.path(), "patroni", version);
        write_stub(directory.path(), "postgres", "");
        write_stub(directory.path(), "pgbackrest", "pgBackRest 2.45");
        let path = format!("{}:/usr/bin:/bin", directory.path().display());
        let done = Command::new("/bin/sh")
            .args(["-c", &start])
            .current_dir(directory.path())
            .env("PATH", path)
            .output()
            .unwrap();
        assert_eq!(
            done.status.success(),
            starts,
            "{version}: {}",
            String::from_utf8_lossy(&done.stderr)
        );
    }
}

/// The files of a blueprint with its overlays, by path. A text that is no valid blueprint has none.
fn tree(texts: &[&str], environment: Option<&str>) -> BTreeMap<String, String> {
    let input = |(at, text): (usize, &&str)| Input {
        name: format!("{at}.yaml"),
        text: (*text).to_owned(),
        directory: None,
    };
    let files = parse(texts.iter().enumerate().map(input).collect());
    let Some(blueprint) = files.load(0, environment).blueprint else {
        return BTreeMap::new();
    };
    let set = render_once(&blueprint);
    set.into_iter().map(|(path, artifact)| (path, artifact.text)).collect()
}

/// Every script that a blueprint of the repository renders as a file: its text, and one of its paths.
fn all_scripts() -> BTreeMap<String, String> {
    let root = Path::new(env!("CARGO_MANIFEST_DIR"));
    let mut all = BTreeMap::new();
    for (directory, depth) in [("blueprints", 1), ("examples", 2), ("tests/conformance/blueprints", 9)] {
        for entry in walkdir::WalkDir::new(root.join(directory))
            .max_depth(depth)
            .sort_by_file_name()
        {
            let file = entry.unwrap().into_path();
            if file.extension().is_some_and(|extension| extension == "yaml") {
                let files = tree(&[&std::fs::read_to_string(&file).unwrap()], None);
                assert!(
                    !files.is_empty() || !file.ends_with("blueprint.yaml"),
                    "{}",
                    file.display()
                );
                all.extend(
                    files
                        .into_iter()
                        .filter(|(path, _)| path.ends_with(".sh"))
                        .map(|(path, text)| (text, path)),
                );
            }
        }
    }
    // No blueprint of the repository is in the middle of a move to CloudNativePG.
    let next = "apiVersion: hagen.dev/v1\nkind: Overlay\npostgres:
  main: {parameters: {wal_level: logical}}
  next:
    manager: cloudnative-pg
    follows: postgres.main
    image: ghcr.io/cloudnative-pg/postgresql:17.12-standard-trixie
    pool: {mode: session}
    storage: {size: 10Gi}\n";
    let path = "east/cloudnative-pg/next/move.sh";
    let mut moving = tree(
        &[include_str!("../conformance/blueprints/own/recover.yaml"), next],
        None,
    );
    all.insert(moving.remove(path).unwrap(), path.to_owned());
    all
}

/// A sample of `scripts` in which no file name is missing, so that a new script is tried without the full sweep.
fn sample_with_every_name(scripts: BTreeMap<String, String>) -> BTreeMap<String, String> {
    let mut names = BTreeSet::new();
    let mut chosen = scripts.clone();
    chosen.retain(|_, path| names.insert(path.rsplit('/').next().unwrap().to_owned()));
    chosen.extend(sample(scripts, 8));
    chosen
}

/// The file names of the scripts that only read, and therefore need no dry run.
const CHANGE_NOTHING: [&str; 1] = ["router-check.sh"];

#[test]
fn every_script_explains_itself_and_refuses_what_it_does_not_know_before_it_does_anything() {
    let scripts = all_scripts();
    assert!(scripts.len() > 100, "{}", scripts.len());
    let scripts = sample_with_every_name(scripts);
    let scratch = tempfile::tempdir().unwrap();
    let [programs, home, calls] = ["programs", "home", "calls"].map(|name| scratch.path().join(name));
    std::fs::create_dir(&programs).unwrap();
    std::fs::create_dir(&home).unwrap();
    // Any word of a script may be a program, so each gets a stand-in that notes the call.
    let recorder = scratch.path().join("recorder");
    std::fs::write(
        &recorder,
        format!("#!/bin/sh\necho \"${{0##*/}} $*\" >>'{}'\n", calls.display()),
    )
    .unwrap();
    std::fs::set_permissions(&recorder, std::fs::Permissions::from_mode(0o755)).unwrap();
    let words = |text: &'_ str| -> BTreeSet<String> {
        text.split(|c: char| !c.is_ascii_alphanumeric() && !"-_".contains(c))
            .map(str::to_owned)
            .collect()
    };
    let lines: BTreeSet<&str> = scripts.keys().flat_map(|text| text.lines()).collect();
    let mut names: BTreeSet<String> = lines
        .into_iter()
        .flat_map(words)
        .map(|word| word.to_lowercase())
        .collect();
    names.retain(|name| name.starts_with(|c: char| c.is_ascii_lowercase()) && name.len() < 40);
    names
        .iter()
        .for_each(|name| std::os::unix::fs::symlink(&recorder, programs.join(name)).unwrap());

    let mut faults = BTreeSet::new();
    let mut tried = BTreeSet::new();
    for (text, path) in &scripts {
        let name = path.rsplit('/').next().unwrap();
        let file = home.join(name);
        std::fs::write(&file, text).unwrap();
        let shell = if text.lines().next().unwrap().ends_with("bash") {
            "/bin/bash"
        } else {
            "/bin/sh"
        };
        let mut run = |arguments: &[&str], status: i32| {
            let mut command = Command::new(shell);
            command.arg(&file).args(arguments).current_dir(&home).env_clear();
            let done = command
                .env("PATH", &programs)
                .env("HOME", &home)
                .env("TMPDIR", &home)
                .output()
                .unwrap();
            let out = String::from_utf8(done.stdout).unwrap();
            let err = String::from_utf8(done.stderr).unwrap();
            let called = std::fs::read_to_string(&calls).unwrap_or_default();
            let wrote = std::fs::read_dir(&home).unwrap().count() > 1;
            // Help goes to stdout, and errors to stderr.
            let speaks = if status == 0 {
                out.len() > 80 && err.is_empty()
            } else {
                out.is_empty() && !err.is_empty()
            };
            if done.status.code() != Some(status) || !speaks || !called.is_empty() || wrote {
                faults.insert(format!(
                    "{path} {arguments:?}: {}, wrote: {wrote}, called: {called:?}, {err}",
                    done.status
                ));
                std::fs::write(&calls, "").unwrap();
            }
            out
        };
        let help = run(&["--help"], 0);
        assert_eq!(run(&["-h"], 0), help, "{path}");
        run(&["--no-such-option"], 2);
        // The copies for other hosts read their arguments in the same way.
        let flags: Vec<String> = words(&help)
            .into_iter()
            .filter(|word| word.len() > 2 && word.starts_with("--"))
            .collect();
        if tried.insert((name, shell, flags.clone())) {
            run(&["one", "two", "three", "four", "five"], 2);
            run(&["--no-such-option", "one", "-h", "two"], 0);
            for flag in flags.iter().filter(|flag| *flag != "--help") {
                run(&[flag, "--help"], 0);
                // The flag may take the first one as its value.
                run(&[flag, "--no-such-option", "--no-such-option"], 2);
            }
        }
        let reads_it = text
            .lines()
            .any(|line| !line.trim_start().starts_with('#') && line.contains("--dry-run"));
        if (reads_it && help.contains("--dry-run")) == CHANGE_NOTHING.contains(&name) {
            faults.insert(format!("{path} must either offer --dry-run or stand in CHANGE_NOTHING"));
        }
        std::fs::remove_file(&file).unwrap();
    }
    assert!(faults.is_empty(), "{faults:#?}");
}

#[test]
fn first_boot_goes_on_where_root_may_not_change_a_share_and_changes_nothing_the_second_time() {
    let scratch = tempfile::tempdir().unwrap();
    let programs = scratch.path().join("programs");
    let host = scratch.path().join("host");
    let text = include_str!("../../blueprints/loopback-hosts.yaml").replace("/tmp/hagen-loopback", "/tmp/HOST");
    let files = tree(&[&text], None);
    let (_, text) = files
        .iter()
        .find(|(path, text)| path.ends_with("/first-boot.sh") && text.contains("0750 shared"))
        .unwrap();
    // The script must not knock at a port of this machine.
    let text = text
        .replace("/tmp/HOST", host.to_str().unwrap())
        .replace("/dev/tcp/", "/dev/null/");
    let file = scratch.path().join("first-boot.sh");
    std::fs::write(&file, text).unwrap();
    std::fs::create_dir(&programs).unwrap();
    let stand_in = |name: &str, body: &str| {
        std::fs::write(programs.join(name), format!("#!/bin/sh\n{body}\n")).unwrap();
        std::fs::set_permissions(programs.join(name), std::fs::Permissions::from_mode(0o755)).unwrap();
    };
    let run = |arguments: &[&str]| {
        let path = format!("{}:/usr/bin:/bin", programs.display());
        let Output { stdout, stderr, .. } = Command::new("/bin/bash")
            .arg(&file)
            .args(arguments)
            .env("PATH", path)
            .output()
            .unwrap();
        let printed = String::from_utf8([stdout, stderr].concat()).unwrap();
        // This host lacks its files, so a run that reaches the end counts them.
        assert!(printed.contains("to fix before the first start"), "{printed}");
        printed
    };
    ["curl", "pg_lsclusters", "patroni", "etcd", "pgbackrest"]
        .iter()
        .for_each(|name| stand_in(name, "exit 1"));
    // The caller is root, and every account is the one that runs this test.
    stand_in("id", "[ $# = 1 ] && echo 0 || exec /usr/bin/id -u");
    stand_in("runuser", "shift 3; exec \"$@\"");
    assert!(run(&["--dry-run"]).contains("would create") && !host.exists());
    assert!(!run(&[]).contains("cannot") && host.join("backups").is_dir());

    let calls = scratch.path().join("calls");
    for name in ["mkdir", "chown", "chmod"] {
        stand_in(
            name,
            &format!(
                "echo \"$0\" >>'{}'; echo 'Operation not permitted' >&2; exit 1",
                calls.display()
            ),
        );
    }
    assert!(!run(&[]).contains("cannot") && !run(&["--dry-run"]).contains("would") && !calls.exists());

    // Now the directories belong to somebody else, and chown fails as it does with root squash.
    stand_in("id", "[ $# = 1 ] && echo 0 || echo 4711");
    assert!(!run(&[]).contains("cannot write"));
    stand_in(
        "runuser",
        "shift 3; case $* in 'test -w '*/backups/*) exit 1 ;; esac; exec \"$@\"",
    );
    let printed = run(&[]);
    let complaint = format!("postgres (uid 4711) cannot write to {}/backups/", host.display());
    assert!(
        printed.contains(&complaint) && printed.contains("on the file server"),
        "{printed}"
    );
}

#[test]
fn a_standby_region_has_the_limits_of_the_primary_one_whichever_is_larger() {
    const LIMITS: [&str; 6] = [
        "max_connections",
        "max_locks_per_transaction",
        "max_prepared_transactions",
        "max_replication_slots",
        "max_wal_senders",
        "max_worker_processes",
    ];
    let text = include_str!("../conformance/blueprints/loopback-regions.yaml").replace(
        "{shared_buffers: 32MB}",
        "{max_connections: 150, max_locks_per_transaction: 128, max_prepared_transactions: 5, max_worker_processes: \
         12}",
    ) + "  lost:\n    regions: {east: {lost: true}, west: {role: primary}}\n";
    let mut found = BTreeSet::new();
    for environment in [None, Some("exchanged"), Some("lost")] {
        let files = tree(&[&text], environment);
        assert!(
            files.contains_key("west/patroni/ledger/west-1/patroni.yml"),
            "{environment:?}"
        );
        for (_, text) in files.iter().filter(|(path, _)| path.ends_with("/patroni.yml")) {
            let file: Value = serde_yaml::from_str(text).unwrap();
            found.insert(LIMITS.map(|name| file["bootstrap"]["dcs"]["postgresql"]["parameters"][name].as_u64()));
        }
    }
    assert_eq!(found, BTreeSet::from([[150, 128, 5, 12, 12, 12].map(Some)]));
}
