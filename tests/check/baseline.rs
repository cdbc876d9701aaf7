//! `hagen check` in a repository that has findings already: one block for each kind, a baseline, and what a change
//! brought.

use serde_json::Value;

use super::TINY;
use crate::support::{RunResult, Shell};

const CHECK: &str = "check --files k8s --baseline old.txt";

/// A version that Kubernetes has removed (K8109): an error that every reader understands. Then another one, and the one
/// to write.
const OLD: &str = "extensions/v1beta1";
const LATER: &str = "networking.k8s.io/v1beta1";
const NOW: &str = "networking.k8s.io/v1";

fn ingress(name: &str, version: &str) -> String {
    format!("apiVersion: {version}\nkind: Ingress\nmetadata:\n  name: {name}\nspec:\n  ingressClassName: web\n")
}

/// A directory with two objects that have the same fault, in two files.
fn outdated_ingresses() -> Shell {
    let shell = Shell::new();
    shell.write("k8s/a.yaml", &ingress("a", OLD));
    shell.write("k8s/b.yaml", &ingress("b", OLD));
    shell
}

fn git(shell: &Shell, arguments: &str) {
    shell.git(arguments).exits(0);
}

fn json(text: &str) -> Value {
    serde_json::from_str(text).unwrap()
}

#[test]
fn a_fault_in_many_places_is_one_block_and_every_place_for_programs() {
    let shell = Shell::new();
    for number in 0..9 {
        shell.write(&format!("k8s/{number}.yaml"), &ingress(&format!("web-{number}"), OLD));
    }
    shell.write("k8s/latest.yaml", &ingress("other", LATER));
    let printed = shell.run("check --files k8s").exits(1).err;
    assert_eq!(printed.matches("error[K8109]").count(), 1, "{printed}");
    assert!(
        printed.contains("more places in") && printed.contains("and 6 more") && printed.contains("10 errors\n"),
        "{printed}"
    );
    assert!(printed.contains("`--verbose` names every place"), "{printed}");
    let all = shell.run("check --files k8s --verbose").exits(1).err;
    assert_eq!(all.matches("error[K8109]").count(), 1, "{all}");
    assert!(
        (0..9).all(|number| all.contains(&format!("k8s/{number}.yaml:1"))),
        "{all}"
    );
    assert!(!all.contains("`--verbose`"), "{all}");
    let page = shell.run("check --files k8s --format markdown").exits(1).out;
    assert_eq!(page.matches("| ❌ `K8109`").count(), 1, "{page}");
    assert_eq!(
        json(&shell.run("check --files k8s --format json").exits(1).out)["findings"]
            .as_array()
            .unwrap()
            .len(),
        10
    );
    assert_eq!(
        shell
            .run("check --files k8s --format github")
            .exits(1)
            .out
            .lines()
            .count(),
        10
    );
}

#[test]
fn errors_come_first_and_two_faults_of_one_rule_are_both_reported() {
    let shell = Shell::new();
    shell.write(
        "conf/redis.conf",
        "port 6379\nbind 0.0.0.0\nprotected-mode no\nappendonly no\n",
    );
    shell.write("conf/pod.yaml", &ingress("a", OLD));
    let printed = shell.run("check --files conf --verbose").exits(1).err;
    let first = printed
        .lines()
        .find(|line| line.starts_with("warning["))
        .map(|line| printed.find(line).unwrap());
    let last = printed.rfind("\nerror[").map_or(0, |at| at + 1);
    assert!(first.is_none_or(|first| last < first), "{printed}");
    // The suggested replacement differs by kind.
    shell.write("k8s/a.yaml", &ingress("a", OLD));
    shell.write(
        "k8s/b.yaml",
        "apiVersion: policy/v1beta1\nkind: PodDisruptionBudget\nmetadata: {name: b}\nspec: {maxUnavailable: 1}\n",
    );
    let findings = json(&shell.run("check --files k8s --format json --fail-on off").exits(0).out);
    let of_rule = |finding: &&Value| finding["id"] == "K8109";
    let findings = findings["findings"].as_array().unwrap();
    let fixes: Vec<&str> = findings
        .iter()
        .filter(of_rule)
        .map(|finding| finding["fix"].as_str().unwrap())
        .collect();
    let printed = shell.run("check --files k8s --fail-on off").exits(0).err;
    assert!(
        fixes.len() == 2 && fixes.iter().all(|fix| printed.contains(fix)),
        "{fixes:?}\n{printed}"
    );
    // Errors with different messages each have their own excerpt.
    assert_eq!(printed.matches("[K8109]").count(), 2, "{printed}");
}

#[test]
fn only_what_is_new_fails_whatever_moved_in_the_meantime() {
    let shell = outdated_ingresses();
    let printed = shell.run(CHECK).exits(2).err;
    assert!(
        printed.contains("old.txt: it does not exist") && printed.contains("--baseline old.txt --write-baseline"),
        "{printed}"
    );
    let printed = shell.run(&format!("{CHECK} --write-baseline")).exits(0).err;
    assert!(
        printed.contains("recorded") && printed.contains("nothing new"),
        "{printed}"
    );
    let written = shell.read("old.txt");
    assert!(
        written.contains("\nk8s/a.yaml K8109 Ingress/a:apiVersion\n"),
        "{written}"
    );
    // Lines that move, another layout, the line ends of Windows, a neighbour with another name, a file with another
    // name.
    let moved = format!(
        "# why\n\n{}",
        ingress("a", OLD).replace("metadata:\n  name: a", "metadata: {name: a}")
    );
    shell.write("k8s/a.yaml", &moved.replace('\n', "\r\n"));
    std::fs::rename(shell.path().join("k8s/b.yaml"), shell.path().join("k8s/renamed.yaml")).unwrap();
    let printed = shell.run(CHECK).exits(0).err;
    assert!(
        printed.contains("nothing new, ") && printed.contains("in the baseline") && !printed.contains("K8109"),
        "{printed}"
    );
    shell.write("old.txt", &written.replace('\n', "\r\n"));
    shell.run(CHECK).exits(0);
    // From another directory, and of a part only.
    shell
        .run(&format!(
            "check --files {0}/k8s --baseline {0}/old.txt",
            shell.path().display()
        ))
        .exits(0);
    let printed = shell
        .run("check --files k8s/a.yaml --baseline ./k8s/../old.txt")
        .exits(0)
        .err;
    assert!(!printed.contains("no longer"), "{printed}");
    // The same fault once more, in the same file.
    shell.write("k8s/a.yaml", &format!("{moved}---\n{}", ingress("c", OLD)));
    let printed = shell.run(CHECK).exits(1).err;
    assert!(
        printed.contains("`c`") && !printed.contains("`a`") && printed.contains("1 error"),
        "{printed}"
    );
    shell.write("k8s/a.yaml", &format!("{moved}---\n{}", ingress("a", OLD)));
    assert!(
        shell.run(CHECK).exits(1).err.contains("1 error"),
        "two equal ones are counted"
    );
}

#[test]
fn fixed_findings_are_reported_and_a_new_file_has_the_same_bytes() {
    let shell = outdated_ingresses();
    shell.run(&format!("{CHECK} --write-baseline")).exits(0);
    let written = shell.read("old.txt");
    shell.run(&format!("{CHECK} --write-baseline")).exits(0);
    assert_eq!(shell.read("old.txt"), written);
    // Recording one part again leaves the others unchanged.
    shell
        .run("check --files k8s/b.yaml --baseline old.txt --write-baseline")
        .exits(0);
    assert_eq!(shell.read("old.txt"), written);
    shell.write("k8s/b.yaml", &ingress("b", NOW));
    shell.write("k8s/c.yaml", &ingress("c", OLD));
    let printed = shell.run(CHECK).exits(1).err;
    assert!(
        printed.contains("1 line no longer applies (K8109 k8s/b.yaml)"),
        "{printed}"
    );
    assert!(
        printed.contains("`hagen check --files k8s --baseline old.txt --write-baseline` rewrites it"),
        "{printed}"
    );
    let printed = shell.run(&format!("{CHECK} --write-baseline")).exits(0).err;
    assert!(printed.contains("1 of them new"), "{printed}");
    assert!(!shell.read("old.txt").contains("b.yaml") && shell.read("old.txt").contains("c.yaml"));
}

#[test]
fn a_baseline_holds_no_secret_and_is_no_input() {
    let shell = Shell::new();
    let secret = "9f2cB7swordfish";
    shell.write(
        "conf/redis.conf",
        &format!("port 6379\nrequirepass {secret}\nmasterauth {secret}\n"),
    );
    shell.write(
        "conf/patroni.yml",
        &format!(
            "scope: main\nname: a\npostgresql:\n  connect_address: a:5432\n  authentication:\n    \
             superuser: {{username: postgres, password: {secret}}}\n"
        ),
    );
    shell
        .run("check --files conf --baseline conf/old.yaml --write-baseline")
        .exits(0);
    let written = shell.read("conf/old.yaml");
    assert!(written.contains("PG022") && !written.contains("swordfish"), "{written}");
    let printed = shell.run("check --files conf --baseline conf/old.yaml").exits(0).err;
    assert!(printed.contains("2 files read\n"), "{printed}");
}

#[test]
fn piped_manifests_are_checked_and_have_a_baseline() {
    let shell = Shell::new();
    shell.write("built", super::brownfield::OLD);
    let piped = |line: &str| {
        let input = std::fs::File::open(shell.path().join("built")).unwrap();
        RunResult::new(line, shell.command(line).stdin(input).output().unwrap())
    };
    piped("check --files -")
        .exits(1)
        .prints("error[K8109]")
        .prints("--> -:1:");
    piped("check --files - --baseline old.txt --write-baseline").exits(0);
    piped("check --files - --baseline old.txt")
        .exits(0)
        .prints("nothing new");
    shell
        .run("check --files - built")
        .exits(2)
        .prints("standard input is empty");
    piped("check --files - --since HEAD")
        .exits(2)
        .prints("use `--baseline`");
}

#[test]
fn broken_yaml_without_an_extension_is_reported_at_its_line() {
    let shell = Shell::new();
    shell.write("k8s/built", "apiVersion: v1\nkind: Service\nspec: [a\nb: 1\n");
    shell.write(
        "k8s/account.yaml",
        "apiVersion: v1\nkind: ServiceAccount\nmetadata: {name: a}\n",
    );
    let input = std::fs::File::open(shell.path().join("k8s/built")).unwrap();
    let line = "check --files -";
    RunResult::new(line, shell.command(line).stdin(input).output().unwrap())
        .exits(1)
        .prints("error[BP001]")
        .prints("--> -:4:");
    shell
        .run("check --files k8s/built k8s/account.yaml")
        .exits(1)
        .prints("--> k8s/built:4:");
    shell.run("check --files k8s --verbose").exits(1).prints("error[BP001]");
    shell.write("k8s/kustomization.yaml", "resources: [built]\n");
    shell.run("check --files k8s").exits(1).prints("error[BP001]");
}

#[test]
fn a_piped_manifest_in_a_markdown_fence_is_reported_at_its_line() {
    let shell = Shell::new();
    shell.write("copied", &format!("```yaml\n{}```\n", ingress("a", NOW)));
    let line = "check --files -";
    let input = std::fs::File::open(shell.path().join("copied")).unwrap();
    RunResult::new(line, shell.command(line).stdin(input).output().unwrap())
        .exits(1)
        .prints("error[BP001]")
        .prints("--> -:1:");
}

#[test]
fn a_fix_is_noticed_beside_a_foreign_file_that_is_not_yaml() {
    let shell = outdated_ingresses();
    shell.write("k8s/boot.yaml", "#cloud-config\npackages: [a\nb: 1\n");
    shell.run(&format!("{CHECK} --write-baseline")).exits(0);
    shell.write("k8s/a.yaml", &ingress("a", NOW));
    shell.run(CHECK).exits(0).prints("1 line no longer applies");
}

#[cfg(unix)]
#[test]
fn a_baseline_without_an_end_is_refused() {
    outdated_ingresses()
        .run("check --files k8s --baseline /dev/zero")
        .exits(2)
        .prints("larger than 64 MiB");
}

#[test]
fn a_file_that_is_no_baseline_is_neither_obeyed_nor_written_over() {
    let shell = outdated_ingresses();
    shell.run(&format!("{CHECK} --write-baseline")).exits(0);
    let written = shell.read("old.txt");
    let conflict = written.replacen("k8s/a", "<<<<<<< HEAD\nk8s/a", 1) + "=======\n>>>>>>> other\n";
    for (text, printed) in [
        ("", "the file is empty"),
        ("{\"findings\": []}", "this is not a baseline of hagen"),
        (
            &written.replace("baseline 1", "baseline 7"),
            "a newer hagen wrote it (format 7)",
        ),
        (&conflict, "old.txt:4: the file has merge conflict markers"),
        (
            &format!("{written}what is this\n"),
            ": this line does not have the baseline format",
        ),
    ] {
        shell.write("old.txt", text);
        let err = shell.run(CHECK).exits(2).err;
        assert!(err.contains(printed) && err.contains("\nhelp: "), "{text}: {err}");
    }
    shell.write("old.txt", &conflict);
    shell.run(&format!("{CHECK} --write-baseline")).exits(0);
    assert_eq!(shell.read("old.txt"), written);
    let manifest = shell.read("k8s/a.yaml");
    let printed = shell
        .run("check --files k8s --baseline k8s/a.yaml --write-baseline")
        .exits(2)
        .err;
    assert!(printed.contains("would be overwritten"), "{printed}");
    assert_eq!(shell.read("k8s/a.yaml"), manifest);
    shell.run("check --files k8s --write-baseline").exits(2);
}

#[test]
fn formats_for_programs_name_what_was_there_before_and_mark_it() {
    let shell = outdated_ingresses();
    shell.run(&format!("{CHECK} --write-baseline")).exits(0);
    shell.write("k8s/c.yaml", &ingress("c", OLD));
    let report = json(
        &shell
            .run(&format!(
                "{CHECK} --format json --format sarif=s.json --format junit=j.xml"
            ))
            .exits(1)
            .out,
    );
    let findings = report["findings"].as_array().unwrap();
    let of = |state: &str| findings.iter().filter(|f| f["baselineState"] == state).count() as u64;
    assert_eq!(
        (of("new"), report["summary"]["errors"].as_u64()),
        (1, Some(1)),
        "{report}"
    );
    assert_eq!(report["summary"]["known"].as_u64().unwrap(), of("unchanged"));
    let sarif = json(&shell.read("s.json"));
    for result in sarif["runs"][0]["results"].as_array().unwrap() {
        let is_new = result["baselineState"] == "new";
        assert_eq!(
            result["suppressions"].as_array().unwrap().is_empty(),
            is_new,
            "{result}"
        );
    }
    let junit = shell.read("j.xml");
    assert!(
        junit.contains("failures=\"1\"") && junit.contains("<skipped message=\"it was there before\"/>"),
        "{junit}"
    );
    assert_eq!(
        shell
            .run(&format!("{CHECK} --format concise"))
            .exits(1)
            .out
            .lines()
            .count(),
        1
    );
}

#[test]
fn a_blueprint_has_a_baseline_too_and_may_share_it_with_files() {
    let shell = outdated_ingresses();
    let over = "apiVersion: hagen.dev/v1\nkind: Overlay\nredis:\n  sessions:\n    eviction: allkeys-lru\n";
    shell.write("b/base.yaml", TINY);
    shell.write("b/over.yaml", over);
    shell.run("check b").exits(1);
    shell.run("check b --baseline old.txt --write-baseline").exits(0);
    shell.run(&format!("{CHECK} --write-baseline")).exits(0);
    let written = shell.read("old.txt");
    assert!(
        written.contains("b/over.yaml RD008 redis.sessions.eviction\n") && written.contains("k8s/a.yaml K8109"),
        "{written}"
    );
    for line in [
        "check b --baseline old.txt",
        CHECK,
        "check --files k8s --files b --baseline old.txt",
    ] {
        let printed = shell.run(line).exits(0).err;
        assert!(
            !printed.contains("RD008") && !printed.contains("no longer"),
            "{line}: {printed}"
        );
    }
    shell.write(
        "b/over.yaml",
        &format!("{over}services: {{api: {{autoscale: {{cpu: 70%}}}}}}\n"),
    );
    let printed = shell.run("check b --baseline old.txt --fail-on warning").exits(1).err;
    assert!(printed.contains("K8012") && !printed.contains("RD008"), "{printed}");
    // An invalid blueprint must be fixed; it cannot enter the baseline.
    shell.write("b/over.yaml", &format!("{over}nonsense: 1\n"));
    let printed = shell.run("check b --baseline old.txt --write-baseline").exits(1).err;
    assert!(
        printed.contains("no baseline is written") && shell.read("old.txt") == written,
        "{printed}"
    );
}

/// A budget, and the pods that it is for.
fn write_budget(shell: &Shell, pods: &str) {
    let budget = "apiVersion: policy/v1\nkind: PodDisruptionBudget\nmetadata: {name: d}\nspec:\n  maxUnavailable: 1\n  \
                  unhealthyPodEvictionPolicy: AlwaysAllow\n  selector: {matchLabels: {app: d}}\n";
    shell.write("k8s/budget.yaml", budget);
    shell.write(
        "k8s/d.yaml",
        &format!(
            "apiVersion: apps/v1\nkind: Deployment\nmetadata: {{name: d}}\nspec:\n  replicas: 3\n  \
             selector: {{matchLabels: {{app: {pods}}}}}\n  template:\n    metadata: {{labels: {{app: {pods}}}}}\n    \
             spec:\n      containers: [{{name: d, image: \"nginx:1.27\"}}]\n"
        ),
    );
}

#[test]
fn a_run_over_a_part_of_the_files_removes_no_line() {
    let shell = outdated_ingresses();
    write_budget(&shell, "e");
    shell.run(&format!("{CHECK} --write-baseline")).exits(0);
    let written = shell.read("old.txt");
    let line = "k8s/budget.yaml K8038 ";
    assert!(
        written.contains(line) && written.contains("\n# Looked at, files: k8s\n"),
        "{written}"
    );
    let part = "check --files k8s/budget.yaml --baseline old.txt";
    assert!(
        !shell
            .run("check --files k8s/budget.yaml --format concise")
            .exits(0)
            .out
            .contains("K8038")
    );
    assert!(!shell.run(part).exits(0).err.contains("no longer"));
    shell.run(&format!("{part} --write-baseline")).exits(0);
    assert_eq!(shell.read("old.txt"), written);
    // One that an older hagen wrote does not say what was looked at: then all its files must be read.
    shell.write("old.txt", &written.replace("# Looked at, files: k8s\n", ""));
    assert!(!shell.run(part).exits(0).err.contains("no longer"));
    write_budget(&shell, "d");
    assert!(shell.run(CHECK).exits(0).err.contains("no longer appl"));
    shell.run(&format!("{CHECK} --write-baseline")).exits(0);
    assert!(!shell.read("old.txt").contains(line));
}

#[test]
fn a_file_that_cannot_be_read_fails_and_keeps_its_lines() {
    let shell = outdated_ingresses();
    shell.run(&format!("{CHECK} --write-baseline")).exits(0);
    let written = shell.read("old.txt");
    shell.write("k8s/a.yaml", &format!("{}  x: [\n", ingress("a", OLD)));
    let printed = shell.run(CHECK).exits(1).err;
    assert!(
        printed.contains("error[BP001]") && !printed.contains("no longer"),
        "{printed}"
    );
    shell.run(&format!("{CHECK} --write-baseline")).exits(1);
    assert_eq!(shell.read("old.txt"), written);
    shell.run(CHECK).exits(1);
    // Only the change that caused a finding fails on it, in whichever file that change was.
    git(&shell, "init --quiet");
    git(&shell, "add .");
    git(&shell, "commit --quiet -m first");
    shell.run("check --files k8s --since HEAD").exits(0);
    shell.write("k8s/a.yaml", &format!("{}  x: [\n", ingress("other", OLD)));
    shell.run("check --files k8s --since HEAD").exits(1);
}

/// A repository with findings on `main`, and a branch that begins there.
fn repository() -> Shell {
    let shell = outdated_ingresses();
    write_budget(&shell, "d");
    git(&shell, "init --quiet");
    git(&shell, "add .");
    git(&shell, "commit --quiet -m first");
    git(&shell, "checkout --quiet -b change");
    shell
}

const SINCE: &str = "check --files k8s --since main --fail-on warning";

#[test]
fn since_a_revision_only_what_the_change_brought_counts() {
    let shell = repository();
    let printed = shell.run(SINCE).exits(0).err;
    assert!(
        printed.contains("nothing new, ") && printed.contains(" there before"),
        "{printed}"
    );
    // Lines that move and a file that is renamed bring nothing.
    shell.write("k8s/a.yaml", &format!("# why\n{}", ingress("a", OLD)));
    git(&shell, "mv k8s/b.yaml k8s/renamed.yaml");
    shell.run(SINCE).exits(0);
    // A fault whose line was changed is still old. A fault in a file that git does not know yet is new.
    shell.write("k8s/a.yaml", &ingress("a", LATER));
    shell.write("k8s/new.yaml", &ingress("new", OLD));
    let printed = shell.run(SINCE).exits(1).err;
    assert!(
        !printed.contains("`a`") && printed.contains("k8s/new.yaml:1") && printed.contains("1 error, "),
        "{printed}"
    );
    git(&shell, "add .");
    git(&shell, "commit --quiet -m second");
    assert!(shell.run(SINCE).exits(1).err.contains("1 error, "));
    // A deletion causes a finding in another file.
    git(&shell, "reset --quiet --hard main");
    shell.write("k8s/d.yaml", &shell.read("k8s/d.yaml").replace("app: d", "app: e"));
    let printed = shell.run(SINCE).exits(1).err;
    assert!(
        printed.contains("K8038") && printed.contains("k8s/budget.yaml:"),
        "{printed}"
    );
}

#[test]
fn what_others_did_since_is_not_the_changes() {
    let shell = repository();
    git(&shell, "checkout --quiet main");
    shell.write("k8s/a.yaml", &ingress("a", NOW));
    git(&shell, "commit --quiet -a -m mended");
    git(&shell, "checkout --quiet change");
    shell.run(SINCE).exits(0);
    // With a baseline each of the two is enough, once a reviewer has accepted its new line.
    shell.write("k8s/new.yaml", &ingress("new", OLD));
    shell.run(&format!("{CHECK} --write-baseline")).exits(0);
    shell
        .run(&format!("{CHECK} --since main"))
        .exits(1)
        .prints("hides that with a new line in the baseline");
    let printed = shell
        .run(&format!("{CHECK} --since main --fail-on warning --accept-waivers"))
        .exits(0)
        .err;
    assert!(!printed.contains("no longer"), "{printed}");
}

#[test]
fn a_blueprint_is_held_against_its_revision_too() {
    let shell = Shell::new();
    shell.write("b/base.yaml", TINY);
    let over = "apiVersion: hagen.dev/v1\nkind: Overlay\nredis:\n  sessions:\n    eviction: allkeys-lru\n";
    shell.write("b/over.yaml", over);
    git(&shell, "init --quiet");
    git(&shell, "add .");
    git(&shell, "commit --quiet -m first");
    shell.run("check b").exits(1);
    shell.run("check b --since HEAD").exits(0);
    shell.write(
        "b/more.yaml",
        "apiVersion: hagen.dev/v1\nkind: Overlay\nservices: {api: {autoscale: {cpu: 70%}}}\n",
    );
    let printed = shell.run("check b --since HEAD --fail-on warning").exits(1).err;
    assert!(printed.contains("K8012") && !printed.contains("RD008"), "{printed}");
    shell.write("b/more.yaml", "apiVersion: hagen.dev/v1\nkind: Overlay\nnonsense: 1\n");
    shell.run("check b --since HEAD").exits(1);
}

#[test]
fn a_revision_that_cannot_be_compared_with_says_what_to_do() {
    let shell = repository();
    for (revision, printed) in [
        ("nope", "there is no revision `nope`"),
        ("--since=-x", "it names no revision"),
    ] {
        let line = if revision.starts_with("--") {
            format!("check --files k8s {revision}")
        } else {
            format!("check --files k8s --since {revision}")
        };
        let err = shell.run(&line).exits(2).err;
        assert!(err.contains(printed) && err.contains("\nhelp: "), "{err}");
    }
    git(&shell, "checkout --quiet main");
    shell.write("k8s/new.yaml", &ingress("new", OLD));
    git(&shell, "add .");
    git(&shell, "commit --quiet -m second");
    git(
        &shell,
        &format!("clone --quiet --depth 1 file://{} shallow", shell.path().display()),
    );
    let printed = shell.run("check --files shallow/k8s --since HEAD~1").exits(2).err;
    assert!(printed.contains("fetch-depth: 0"), "{printed}");
    let outside = Shell::new();
    outside.write("k8s/a.yaml", &ingress("a", OLD));
    let printed = outside.run("check --files k8s --since main").exits(2).err;
    assert!(
        printed.contains("not a git repository") && printed.contains("git checkout"),
        "{printed}"
    );
    outside.run("check - --since main").exits(2);
}

/// The page for teams that begin: its commands run, in their order, and its baseline is what is written.
#[test]
fn the_page_for_those_who_begin_is_true() {
    // The later sections need a `.hagen.yaml`.
    let (page, _) = include_str!("../../docs/pull-requests.md")
        .split_once("## Other CI systems")
        .unwrap();
    let shell = repository();
    git(&shell, "branch origin/main");
    let commands: Vec<&str> = page
        .lines()
        .filter_map(|line| line.strip_prefix("hagen "))
        .filter(|command| command.starts_with("check "))
        .collect();
    assert!(commands.len() >= 3, "{commands:?}");
    for command in commands {
        shell.run(command).exits(0);
    }
    let written = shell.read("hagen-baseline.txt");
    let shown = page.split("```text\n").nth(1).unwrap().split("```").next().unwrap();
    for line in shown.lines() {
        assert!(
            written.lines().any(|other| other == line),
            "the page shows what is not written: {line:?}\n{written}"
        );
    }
}
