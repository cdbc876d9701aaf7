//! A restore script cannot load the dump that the backup script writes.
//!
//! # What it finds
//!
//! A script fetches a dump from a bucket to which no script uploads it, gives an archive (`pg_dump -Fc`) to `psql`, or
//! gives plain SQL to `pg_restore`. The name of the dump links the scripts: `shop-$(date +%F).dump` matches
//! `shop-$1.dump`. A name that begins with a variable links nothing.
//!
//! # Why it matters
//!
//! A restore script runs rarely, so a change to the backup breaks it unnoticed.
//!
//! # Example
//!
//! ```text
//! pg_dump -Fc -f "/backup/shop-$(date +%F).dump" shop
//! psql -f "/backup/shop-$1.dump" shop
//! ```
//!
//! # Fix
//!
//! Use the bucket and the format of the backup, and run the restore regularly.
//!
//! # Source
//!
//! PostgreSQL, pg_dump (`--format`).

use std::collections::{BTreeMap, BTreeSet};

use crate::rules::prelude::*;
use crate::scan::chain::address::literal;
use crate::scan::dumps::{DumpCommand, find_dumps, find_program, is_remote_copy};
use crate::scan::scripts::{Script, restore_scripts};
use crate::scan::shell::ScriptCommand;
use crate::scan::shell::expansion::basename;

pub(crate) static RULE: Rule = Rule {
    id: "BK191",
    name: "restore-does-not-fit-the-dump",
    group: Group::Backup,
    level: Level::Warning,
    security: false,
    fields: &[],
    check: Check::Files(find_mismatched_restores),
};

/// All dumps with one name. `None` in a set is a value that the files do not show.
struct NamedDumps {
    first: Place,
    buckets: BTreeSet<Option<String>>,
    loaders: BTreeSet<Option<&'static str>>,
}

type DumpsByName = BTreeMap<String, NamedDumps>;

fn find_mismatched_restores(view: &View<'_>, findings: &mut Vec<Diagnostic>) {
    let dumps = index_dumps(view);
    if dumps.is_empty() {
        return;
    }
    for script in restore_scripts(view) {
        let runs = script.commands();
        let copies: Vec<_> = runs.iter().filter(|run| is_remote_copy(run.words)).collect();
        let mut origins = BTreeMap::new();
        for run in copies {
            let words: Vec<String> = run.words.iter().map(|word| script.expand_certain(&word.text)).collect();
            if let Some([source, target]) = words
                .windows(2)
                .find(|pair| pair[0].contains("://") && !pair[1].starts_with('-'))
            {
                findings.extend(check_bucket(view, script.place(run.start, run.end), source, &dumps));
                origins.insert(target.clone(), source.clone());
            }
        }
        findings.extend(
            runs.iter()
                .find_map(|run| check_loader(view, &script, run, &origins, &dumps)),
        );
    }
}

fn index_dumps(view: &View<'_>) -> DumpsByName {
    let mut index = DumpsByName::new();
    for script in view.scripts() {
        let runs = script.commands();
        let uploads = runs.iter().filter(|run| is_remote_copy(run.words));
        let buckets: BTreeSet<_> = uploads
            .map(|run| {
                run.words
                    .iter()
                    .rev()
                    .find_map(|word| bucket_of(&script.expand_certain(&word.text)))
            })
            .collect();
        for dump in find_dumps(&runs).iter().filter(|dump| dump.tool.starts_with("pg_dump")) {
            let Some(name) = dump
                .output_path()
                .and_then(|path| name_pattern(&script.expand_certain(path)))
            else {
                continue;
            };
            let first = script.place(dump.run.start, dump.run.end);
            let named = index.entry(name).or_insert_with(|| NamedDumps {
                first,
                buckets: BTreeSet::new(),
                loaders: BTreeSet::new(),
            });
            named.buckets.extend(buckets.iter().cloned());
            named.loaders.insert(loader_of(dump));
        }
    }
    index
}

/// Returns `shop-*.dump` for `/backup/shop-$day.dump`.
fn name_pattern(path: &str) -> Option<String> {
    let name = basename(path);
    let Some((start, rest)) = name.split_once(['$', '`', '{']) else {
        return name.contains('.').then(|| name.to_owned());
    };
    let (_, extension) = rest.split_once('.')?;
    (!start.is_empty()).then(|| format!("{start}*.{extension}"))
}

fn bucket_of(url: &str) -> Option<String> {
    let rest = url.strip_prefix("s3://").or_else(|| url.strip_prefix("gs://"))?;
    literal(rest.split('/').next()?).map(str::to_owned)
}

fn loader_of(dump: &DumpCommand<'_>) -> Option<&'static str> {
    // A variable or joined switches (`-vFc`) may give the format.
    let may_hide = dump
        .arguments
        .iter()
        .any(|word| word.text.starts_with(['$', '{']) || word.text.starts_with('-') && word.text.contains('F'));
    match dump.option_value("-F", "--format") {
        Some("c" | "custom" | "d" | "directory" | "t" | "tar") => Some("pg_restore"),
        Some("p" | "plain") => Some("psql"),
        Some(_) => None,
        None => (!may_hide).then_some("psql"),
    }
}

fn check_bucket(view: &View<'_>, at: Place, source: &str, dumps: &DumpsByName) -> Option<Diagnostic> {
    let read = bucket_of(source)?;
    let named = dumps.get(&name_pattern(source)?)?;
    // An unknown bucket sorts first.
    let written = named.buckets.first()?.as_ref()?;
    if named.buckets.contains(&Some(read.clone())) {
        return None;
    }
    let mut finding = RULE
        .finding(at, format!("no script uploads this dump to `{}`", read.escape_debug()))
        .also(named.first.clone(), "writes a dump of that name")
        .because("the restore finds no dump there, or only old ones")
        .fix(format!(
            "read from the bucket of the backup, `{}`",
            written.escape_debug()
        ));
    view.mark_doubted(&mut finding, "the dumps may be replicated to this bucket");
    Some(finding)
}

fn check_loader(
    view: &View<'_>,
    script: &Script<'_>,
    run: &ScriptCommand<'_>,
    origins: &BTreeMap<String, String>,
    dumps: &DumpsByName,
) -> Option<Diagnostic> {
    let (used, arguments) = find_program(run.words, &["psql", "pg_restore"])?;
    let input = run
        .redirects
        .iter()
        .filter(|redirect| redirect.operator == "<")
        .map(|redirect| &redirect.target);
    let named = input.chain(arguments.iter().rev()).find_map(|word| {
        let path = script.expand_certain(word.text.trim_start_matches("--file="));
        dumps.get(&name_pattern(origins.get(&path).unwrap_or(&path))?)
    })?;
    let needed = named
        .loaders
        .first()
        .copied()?
        .filter(|_| !named.loaders.contains(&Some(used)))?;
    let mut finding = RULE
        .finding(
            script.place(run.start, run.end),
            format!("`{used}` cannot read the format of this dump"),
        )
        .also(named.first.clone(), "writes a dump of that name")
        .because("`psql` reads only plain SQL, and `pg_restore` only the other formats")
        .fix(format!("load it with `{needed}`"));
    view.mark_doubted(&mut finding, "only the name of the dump links the two commands");
    Some(finding)
}
