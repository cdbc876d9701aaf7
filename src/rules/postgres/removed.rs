//! Parameters that releases of PostgreSQL have removed, and which release a file is for.

use super::config_files::text_at;
use crate::document::Node;

/// The oldest release that a blueprint may name.
const OLDEST: u32 = 13;

/// The name, the first release without it (Patroni, available_parameters/0_postgres.yml), and what took its place.
const REMOVED: [(&str, &str, Option<&str>); 15] = [
    ("checkpoint_segments", "9.5", Some("max_wal_size")),
    ("db_user_namespace", "17", None),
    ("force_parallel_mode", "16", Some("debug_parallel_query")),
    ("krb_srvname", "9.4", None),
    ("min_parallel_relation_size", "10", Some("min_parallel_table_scan_size")),
    ("old_snapshot_threshold", "17", None),
    ("operator_precedence_warning", "14", None),
    ("promote_trigger_file", "16", None),
    ("replacement_sort_tuples", "11", None),
    ("sql_inheritance", "10", None),
    ("stats_temp_directory", "15", None),
    ("trace_recovery_messages", "17", None),
    ("vacuum_cleanup_index_scale_factor", "14", None),
    ("vacuum_defer_cleanup_age", "16", None),
    ("wal_keep_segments", "13", Some("wal_keep_size")),
];

/// Returns the removing release and the replacement if `version` lacks the parameter. Defaults to the oldest supported
/// version.
pub(super) fn find_removal(name: &str, version: Option<u32>) -> Option<(&'static str, Option<&'static str>)> {
    let (_, release, instead) = REMOVED
        .into_iter()
        .find(|(known, ..)| known.eq_ignore_ascii_case(name))?;
    // The releases of 9 are not told apart.
    (version.unwrap_or(OLDEST) >= release.parse().unwrap_or(10)).then_some((release, instead))
}

/// The major version that the image or the directories of a server name.
pub(super) fn detect_version(tree: &Node) -> Option<u32> {
    const PATHS: [&[&str]; 5] = [
        &["spec", "imageName"],
        &["postgresql", "bin_dir"],
        &["postgresql", "data_dir"],
        &["data_directory"],
        &["hba_file"],
    ];
    const BEFORE: [&str; 5] = ["postgresql/", "postgresql:", "postgis:", "pgsql-", "pgsql/"];
    if let Some(major) =
        text_at(tree, &["spec", "postgresVersion"]).or(text_at(tree, &["spec", "postgresql", "version"]))
    {
        return major.split('.').next()?.parse().ok();
    }
    let texts = PATHS.into_iter().filter_map(|path| text_at(tree, path));
    let behind = texts.flat_map(|text| BEFORE.into_iter().filter_map(move |word| text.rsplit_once(word)));
    behind
        .filter_map(|(_, text)| text.split(|c: char| !c.is_ascii_digit()).next()?.parse().ok())
        .find(|major| (9..40).contains(major))
}
