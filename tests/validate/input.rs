//! Input files: encodings, confusable characters and sizes.

use crate::support::Shell;

const MINIMAL: &str = include_str!("../conformance/blueprints/patroni-minimal.yaml");

/// A text as the bytes of UTF-16 behind a byte-order mark.
fn encode_utf16(text: &str, bytes: fn(u16) -> [u8; 2]) -> Vec<u8> {
    [0xfeff]
        .into_iter()
        .chain(text.encode_utf16())
        .flat_map(bytes)
        .collect()
}

fn write(shell: &Shell, name: &str, bytes: &[u8]) {
    std::fs::write(shell.path().join(name), bytes).unwrap();
}

#[test]
fn a_blueprint_says_the_same_in_every_encoding() {
    let shell = Shell::new();
    let text = format!("# für Ærø\n{MINIMAL}");
    shell.write("plain.yaml", &text);
    let wanted = shell.run("validate --resolved plain.yaml").exits(0).out;
    for (name, bytes) in [
        ("marked.yaml", format!("\u{feff}{text}").into_bytes()),
        ("little.yaml", encode_utf16(&text, u16::to_le_bytes)),
        ("big.yaml", encode_utf16(&text.replace('\n', "\r\n"), u16::to_be_bytes)),
    ] {
        write(&shell, name, &bytes);
        let result = shell.run(&format!("validate --resolved {name}")).exits(0);
        assert_eq!(result.out.replace(name, "plain.yaml"), wanted, "{name}");
    }
}

#[test]
fn hand_written_files_policies_and_dumps_are_read_in_utf_16() {
    let shell = Shell::new();
    let object = "apiVersion: apps/v1\nkind: Deployment\nmetadata: {name: a, namespace: x}\nspec:\n  replicas: 1\n  \
                  selector: {matchLabels: {app: a}}\n  template:\n    metadata: {labels: {app: a}}\n    \
                  spec: {containers: [{name: a, image: \"nginx:latest\"}]}\n";
    shell.write("plain/a.yaml", object);
    std::fs::create_dir(shell.path().join("wide")).unwrap();
    write(&shell, "wide/a.yaml", &encode_utf16(object, u16::to_le_bytes));
    let found = |directory: &str| {
        let out = shell.run(&format!("check --files {directory} --format concise")).out;
        out.replace(&format!("{directory}/"), "")
    };
    assert!(found("plain").contains("K8"), "{}", found("plain"));
    assert_eq!(found("wide"), found("plain"));
    // A Windows shell writes this for `kubectl get … > dump.yaml`.
    shell.write("blueprint.yaml", MINIMAL);
    shell.run("render blueprint.yaml -o out").exits(0);
    let dump = shell.read("out/home/kubernetes/api.yaml");
    shell.write("plain.yaml", &dump);
    write(&shell, "wide.yaml", &encode_utf16(&dump, u16::to_le_bytes));
    let [plain, wide] = ["plain", "wide"].map(|name| {
        shell
            .run(&format!("diff blueprint.yaml --against {name}.yaml"))
            .exits(1)
            .out
    });
    assert!(plain == wide && !plain.contains("Deployment minimal/api "), "{wide}");
}

#[test]
#[cfg(feature = "rego")]
fn a_policy_is_read_in_utf_16() {
    let shell = Shell::with_blueprint(MINIMAL);
    let policy = "package main\nimport rego.v1\ndeny contains \"never so\" if { input.kind == \"Deployment\" }\n";
    write(&shell, "own.rego", &encode_utf16(policy, u16::to_le_bytes));
    let printed = shell.run("check --policy own.rego b.yaml").exits(1).err;
    assert!(printed.contains("never so"), "{printed}");
}

#[test]
fn a_fixed_file_keeps_its_encoding() {
    let shell = Shell::new();
    let text = MINIMAL.replace("    port: 8080\n", "    port: 8080\n    autoscale: {cpu: 70%}\n");
    shell.write("plain.yaml", &text);
    write(&shell, "wide.yaml", &encode_utf16(&text, u16::to_le_bytes));
    shell.run("check --fix plain.yaml");
    shell.run("check --fix wide.yaml");
    let fixed = shell.read("plain.yaml");
    assert_ne!(fixed, text);
    assert_eq!(
        std::fs::read(shell.path().join("wide.yaml")).unwrap(),
        encode_utf16(&fixed, u16::to_le_bytes)
    );
}

#[test]
fn a_mark_that_a_server_takes_for_text_is_found() {
    let shell = Shell::new();
    write(&shell, "redis.conf", "\u{feff}port 6379\nappendonly yes\n".as_bytes());
    let printed = shell.run("check --files redis.conf").exits(1).err;
    assert!(
        printed.contains("error[BP300]") && printed.contains("without a byte-order mark"),
        "{printed}"
    );
    // The API server consumes the byte order mark, so an entry of the object has none.
    let map = "\u{feff}apiVersion: v1\nkind: ConfigMap\nmetadata: {name: a, namespace: b}\ndata:\n  \
               redis.conf: |\n    port 6379\n    appendonly yes\n";
    write(&shell, "map.yaml", map.as_bytes());
    let printed = shell.run("check --files map.yaml").err;
    assert!(!printed.contains("BP300"), "{printed}");
}

#[test]
fn a_confusable_character_is_named_as_the_cause() {
    let shell = Shell::new();
    let port = "    port: 8080\n";
    let line = MINIMAL.lines().position(|line| line == port.trim_end()).unwrap() + 1;
    let at_port = |other: &str| MINIMAL.replace(port, other);
    for (text, place, cause) in [
        (
            format!("```yaml\n{MINIMAL}```\n"),
            "1:1".to_owned(),
            "a Markdown code fence",
        ),
        (
            format!("{MINIMAL}```\n"),
            format!("{}:1", MINIMAL.lines().count() + 1),
            "a Markdown code fence",
        ),
        (
            at_port("\u{a0}\u{a0}\u{a0}\u{a0}port: 8080\n"),
            format!("{line}:1"),
            "a no-break space",
        ),
        (
            at_port("    port:\u{a0}8080\n"),
            format!("{line}:10"),
            "a no-break space",
        ),
        (
            at_port("    port: 8080\u{a0}\n"),
            format!("{line}:11"),
            "a no-break space",
        ),
        (
            at_port("    “port”: 8080\n"),
            format!("{line}:5"),
            "a typographic quote",
        ),
        (
            MINIMAL.replace("size: 20Gi", "size:\u{a0}20Gi"),
            String::new(),
            "a no-break space",
        ),
        (
            MINIMAL.replace("role: primary", "role: “primary”"),
            String::new(),
            "a typographic quote",
        ),
        (
            MINIMAL
                .replace("nothing is kept", "“nothing”: is kept")
                .replace("\"a start", "“a start"),
            String::new(),
            "a typographic quote",
        ),
    ] {
        shell.write("b.yaml", &text);
        let printed = shell.run("validate b.yaml").exits(1).err;
        assert!(
            printed.contains(cause) && printed.contains(&format!("b.yaml:{place}")),
            "{cause} at {place}: {printed}"
        );
        assert!(printed.ends_with("1 error\n"), "{printed}");
    }
    // In a text they are what was meant.
    shell.write(
        "b.yaml",
        &MINIMAL.replace("{name: minimal}", "{name: minimal, description: “Größe” – 5\u{a0}GiB}"),
    );
    shell.run("validate b.yaml").exits(0);
}

#[test]
fn what_would_take_long_is_refused_at_once_and_says_the_limit() {
    let shell = Shell::new();
    let environments = (0..101)
        .map(|n| format!("  e{n}: {{objectives: {{rto: 1h}}}}\n"))
        .collect::<String>();
    shell.write("many.yaml", &format!("{MINIMAL}environments:\n{environments}"));
    let printed = shell.run("validate many.yaml").exits(1).err;
    assert!(
        printed.contains("error[BP301]: 101 environments") && printed.contains("64 MiB"),
        "{printed}"
    );
    shell.write(
        "many.yaml",
        &format!(
            "{MINIMAL}environments:\n{}",
            environments.replace("  e0: {objectives: {rto: 1h}}\n", "")
        ),
    );
    shell.run("validate many.yaml").exits(0);
    shell.write("large.yaml", &format!("{MINIMAL}{}", "# more\n".repeat(700_000)));
    let printed = shell.run("validate large.yaml").exits(1).err;
    assert!(printed.contains("the file is larger than 4 MiB"), "{printed}");
    shell.write(
        "deep.yaml",
        &format!("{MINIMAL}deep: {}{}\n", "[".repeat(70), "]".repeat(70)),
    );
    let printed = shell.run("validate deep.yaml").exits(1).err;
    assert!(
        printed.contains("error[BP001]") && printed.contains("at most 64 levels deep"),
        "{printed}"
    );
}

#[test]
fn a_mistake_in_a_very_long_line_has_its_place_and_no_excerpt() {
    let shell = Shell::new();
    let line = format!(
        "metadata: {{name: minimal, description: ü,{}onwer: me}}",
        " ".repeat(9000)
    );
    shell.edit("good.yaml", "metadata: {name: minimal}", &line);
    shell
        .run("validate good.yaml")
        .exits(1)
        .prints("good.yaml:5:9042")
        .prints("did you mean `owner`")
        .lacks("^^^");
}
