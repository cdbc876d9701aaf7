//! A committed tree through merges, and through checkouts with other line ends.

use std::sync::LazyLock;

use super::{API, BLUEPRINT, CHECK, LOCK, RENDER, branch, commit, repository, restore_repository, service};
use crate::support::{Recording, Shell, sample};

/// Two branches that change one rendered file: partly on other lines, partly on the same one, the checksum of its
/// settings.
fn conflicting_branches() -> Shell {
    static BRANCHES: LazyLock<Recording> = LazyLock::new(|| Recording::of(&create_conflicting_branches()));
    restore_repository(&BRANCHES)
}

fn create_conflicting_branches() -> Shell {
    let shell = repository();
    branch(&shell, "one", "api-a", "first");
    branch(&shell, "two", "api-z", "second");
    shell
}

#[track_caller]
fn is_as_new(shell: &Shell) {
    shell.run("render ha/blueprint.yaml -o new").exits(0);
    shell.git("diff --no-index ha/out new").exits(0);
}

#[test]
fn changes_of_neighbouring_files_merge_without_a_conflict() {
    let shell = repository();
    branch(&shell, "one", "api:1.0.0", "api:1.0.1");
    assert_eq!(
        shell.git(&format!("diff --numstat main -- {LOCK}")).exits(0).out,
        format!("1\t1\t{LOCK}\n")
    );
    branch(&shell, "two", "cart:1.0.0", "cart:2.0.0");
    branch(
        &shell,
        "three",
        "services:\n",
        &format!("services:\n{}", service("billing")),
    );
    for other in ["one", "two"] {
        shell.git(&format!("merge --no-edit {other}")).exits(0);
        shell.run(CHECK).exits(0);
    }
}

#[test]
fn render_resolves_the_conflicts_of_every_way_to_merge() {
    let ways = [
        "merge one",
        "-c merge.conflictStyle=diff3 merge one",
        "rebase one",
        "cherry-pick one",
        "merge --squash one",
    ];
    for way in sample(ways, 2) {
        let shell = conflicting_branches();
        shell.git(way).exits(1);
        assert!(
            shell.read(LOCK).contains("<<<<<<<") && shell.read(API).contains("<<<<<<<"),
            "{way}"
        );
        shell.run(CHECK).exits(1).prints("merge conflicts").lacks("edited");
        shell
            .run_in("ha", "render blueprint.yaml -o out")
            .exits(0)
            .prints("git add out");
        is_as_new(&shell);
    }
}

#[test]
fn render_repairs_a_merge_that_somebody_settled_another_way() {
    for steps in [
        &["merge one", "checkout --theirs ha/out/hagen.lock.json"][..],
        &["merge one", "commit -a -m markers"],
        &["merge --no-edit -X theirs one", "commit --allow-empty -m later"],
    ] {
        let shell = conflicting_branches();
        steps.iter().for_each(|step| drop(shell.git(step)));
        shell.run(CHECK).exits(1).lacks("edited");
        shell.run(RENDER).exits(0);
        is_as_new(&shell);
    }
}

#[test]
fn a_conflict_in_the_blueprint_is_named_and_what_loses_it_leaves_the_tree() {
    let shell = repository();
    for name in ["billing", "books"] {
        branch(&shell, name, "services:\n", &format!("services:\n{}", service(name)));
    }
    shell.git("merge billing").exits(1);
    shell
        .run(RENDER)
        .exits(1)
        .prints("a merge left a conflict here")
        .prints("blueprint.yaml:10");
    shell.git(&format!("checkout --ours {BLUEPRINT}")).exits(0);
    shell.run(RENDER).exits(0).prints("1 removed");
    is_as_new(&shell);
}

#[test]
fn an_edit_by_hand_is_seen_through_a_merge() {
    let edits = [("periodSeconds: 5", "periodSeconds: 77"), ("  Z: second\n", "")];
    for (is_committed, (old, new)) in [(true, edits[0]), (false, edits[0]), (false, edits[1])] {
        let shell = conflicting_branches();
        if is_committed {
            shell.edit(API, old, new);
            commit(&shell);
        }
        shell.git("merge one").exits(1);
        if !is_committed {
            shell.edit(API, old, new);
        }
        shell.run(RENDER).exits(2).prints("api.yaml was changed by hand");
        shell.run(&format!("{RENDER} --force")).exits(0);
        is_as_new(&shell);
    }
}

#[test]
fn a_value_that_is_set_back_by_hand_after_a_merge_is_an_edit() {
    let shell = repository();
    branch(&shell, "one", "api:1.0.0", "api:1.0.1");
    shell.git("checkout -q main").exits(0);
    shell.git("merge --no-ff --no-edit one").exits(0);
    shell.edit(API, "api:1.0.1", "api:1.0.0");
    shell.run(RENDER).exits(2).prints("changed by hand");
}

#[test]
fn a_value_that_a_branch_set_back_by_hand_is_an_edit_in_the_merge() {
    let shell = conflicting_branches();
    shell.edit(API, "second", "api-z");
    commit(&shell);
    shell.git("merge one").exits(1);
    shell.run(RENDER).exits(2).prints("changed by hand");
}

#[test]
fn a_file_that_git_merges_under_its_new_name_is_made_anew() {
    let shell = repository();
    branch(&shell, "one", "  api:", "  web:");
    branch(&shell, "two", "api:1.0.0", "api:2.0.0");
    shell.git("merge one").exits(1);
    shell.run(RENDER).exits(0);
    is_as_new(&shell);
}

#[test]
fn force_gets_past_a_damaged_lock() {
    let shell = repository();
    shell.edit(LOCK, "\"files\"", "=======\n\"files\"");
    shell.run(RENDER).exits(2).prints("--force");
    shell.run(&format!("{RENDER} --force")).exits(0);
    is_as_new(&shell);
}

#[test]
fn line_ends_of_windows_make_no_difference() {
    for has_attributes in [true, false] {
        let shell = repository();
        shell.write(
            "ha/templates/docs/readme.md.tera",
            include_str!("../../templates/docs/readme.md.tera"),
        );
        if !has_attributes {
            shell.git("rm -q ha/out/.gitattributes").exits(0);
        }
        commit(&shell);
        shell.git("clone -q -c core.autocrlf=true . windows").exits(0);
        assert!(shell.read(&format!("windows/{BLUEPRINT}")).contains('\r'));
        assert_eq!(shell.read(&format!("windows/{API}")).contains('\r'), !has_attributes);
        let run = |line: &str| {
            shell
                .run_in("windows", &format!("{line} --templates ha/templates"))
                .exits(0)
        };
        run(CHECK);
        run("diff ha/blueprint.yaml --against ha/out git:HEAD").prints("no difference");
        shell.edit(&format!("windows/{BLUEPRINT}"), "cart-a", "other");
        run(RENDER).prints(": 1 changed");
        assert_eq!(shell.read(&format!("windows/{API}")), shell.read(API));
    }
}

#[test]
fn the_attributes_of_a_team_stay_its_own() {
    let shell = repository();
    shell.write("ha/out/.gitattributes", "* -text\n");
    shell.run(CHECK).exits(0);
    shell.run(&format!("{RENDER} --force")).exits(0);
    assert_eq!(shell.read("ha/out/.gitattributes"), "* -text\n");
}
