//! Checks the values of `--restore`, `--at` and `--migrate`, and that a database can be restored or migrated.

use chrono::{DateTime, FixedOffset, SubsecRound};

use crate::blueprint::{Blueprint, Postgres};
use crate::cli::Failure;
use crate::env::clock;
use crate::kubernetes::tree::array_or_empty;
use crate::procedure::intent::{Intent, RestoreMoment, RestoreTarget};
use crate::procedure::taken_over::restored_without_image;
use crate::render::{datastore_restore_runbook, general_restore_runbook};

pub(super) fn parse_target(blueprint: &Blueprint, store: &str, at: &str) -> Result<RestoreTarget, Failure> {
    let cluster = find_cluster(blueprint, store.trim())?.name.clone();
    let at = at.trim();
    Ok(RestoreTarget {
        cluster,
        at: (at != "latest").then(|| parse_moment(at)).transpose()?,
    })
}

fn find_cluster<'a>(blueprint: &'a Blueprint, store: &str) -> Result<&'a Postgres, Failure> {
    let name = store.strip_prefix("postgres.").unwrap_or(store);
    let Some(cluster) = blueprint.postgres(name) else {
        return Err(Failure::new(format!(
            "`{}` is not a PostgreSQL cluster of this blueprint",
            store.escape_debug()
        ))
        .hint(other_datastore_hint(blueprint, store)));
    };
    if !cluster.is_self_hosted() || !cluster.on_kubernetes() {
        let page = datastore_restore_runbook(blueprint, &format!("postgres.{name}"));
        let page = page.as_deref().unwrap_or("data-corruption");
        return Err(Failure::new(format!(
            "a guided restore needs a cluster that hagen renders for Kubernetes; postgres.{name} runs elsewhere"
        ))
        .hint(format!("follow runbooks/{page}.md in the rendered output")));
    }
    if let Some(source) = blueprint.migration_source(name) {
        return Err(Failure::new(format!(
            "postgres.{name} still has `migrateFrom`, so its data is in {} and not in its backups",
            source.address(cluster)
        ))
        .hint("use the source's own backups; after a migration, first run `hagen recover commit` on its plan"));
    }
    refuse_other_backups(blueprint, cluster)?;
    if cluster.spec.backup.is_none() {
        return Err(Failure::new(format!(
            "postgres.{name} has no `backup`, so there is nothing to restore from"
        ))
        .hint("in an incident, take a snapshot of its volumes before any repair; for a drill, first add `backup`"));
    }
    Ok(cluster)
}

/// The cluster that `--migrate` names.
pub(super) fn find_new_cluster<'a>(blueprint: &'a Blueprint, store: &str) -> Result<&'a Postgres, Failure> {
    let name = store.strip_prefix("postgres.").unwrap_or(store);
    let Some(cluster) = blueprint.postgres(name) else {
        return Err(describe_unknown_cluster(blueprint, store));
    };
    if blueprint.migration_source(name).is_none() {
        return Err(Failure::new(format!(
            "postgres.{name} has no `migrateFrom`, so there is nothing to migrate"
        ))
        .hint(format!(
            "set `postgres.{name}.migrateFrom` to the server that has the data, then render and apply; \
                 `hagen explain 'postgres.*.migrateFrom'` lists the fields"
        )));
    }
    if cluster
        .spec
        .backup
        .as_ref()
        .is_some_and(|backup| backup.restore_generation.is_some())
    {
        return Err(Failure::new(format!(
            "postgres.{name} starts from a backup, but a migration needs an empty cluster"
        ))
        .hint(format!("remove `postgres.{name}.backup.restoreGeneration`")));
    }
    Ok(cluster)
}

fn describe_unknown_cluster(blueprint: &Blueprint, store: &str) -> Failure {
    let declared = store.strip_prefix("stores.").unwrap_or(store);
    let failure = Failure::new(if blueprint.declared_stores().any(|(name, _)| name == declared) {
        format!("stores.{declared} is an existing datastore, but --migrate names the new cluster")
    } else {
        format!(
            "`{}` is not a PostgreSQL cluster of this blueprint",
            store.escape_debug()
        )
    });

    let known: Vec<String> = blueprint
        .migrations()
        .map(|(cluster, _)| format!("postgres.{}", cluster.name))
        .collect();
    if known.is_empty() {
        failure.hint("add a CloudNativePG cluster with `migrateFrom` under `postgres`, and name that cluster")
    } else {
        failure.hint(format!("name {}", known.join(" or ")))
    }
}

/// Refuses a Cluster whose backups are set up in its `kubernetes` block, where hagen cannot read them.
fn refuse_other_backups(blueprint: &Blueprint, cluster: &Postgres) -> Result<(), Failure> {
    let spec = &blueprint.merged_cluster(cluster).block.spec;
    let name = &cluster.name;
    let lacks_backup = cluster.spec.backup.is_none();

    // A plugin may take backups without `isWALArchiver`. Beside `backup`, such a plugin does not hinder the restore.
    let plugin = array_or_empty(spec.field("plugins"))
        .iter()
        .filter(|plugin| plugin["enabled"] != false)
        .find(|plugin| lacks_backup || plugin["isWALArchiver"] == true);
    let method = if let Some(plugin) = plugin.and_then(|plugin| plugin["name"].as_str()) {
        format!("the plugin {}", plugin.escape_debug())
    } else if lacks_backup && spec.at("backup.volumeSnapshot").is_object() {
        "volume snapshots".to_owned()
    } else {
        return Ok(());
    };
    Err(Failure::new(format!(
        "postgres.{name} uses {method}, but a guided restore reads only the Barman archive of `backup`"
    ))
    .hint(format!(
        "restore your own backups into a new Cluster with `bootstrap.recovery`; for later restores, archive with \
         `postgres.{name}.backup` instead"
    )))
}

/// Refuses a recovery that would restore a database into the operator's default image.
pub(super) fn require_images(blueprint: &Blueprint, intent: &Intent) -> Result<(), Failure> {
    let Some(cluster) = restored_without_image(blueprint, intent).into_iter().next() else {
        return Ok(());
    };
    let name = &cluster.name;
    Err(Failure::new(format!(
        "postgres.{name} names no image, and the operator's default image may have another major version than the \
         backups"
    ))
    .hint(format!(
        "set `postgres.{name}.image` and `version` to what the instances ran; `kubectl --namespace {} get \
         clusters.postgresql.cnpg.io/{} --output=jsonpath={{.status.image}}` prints the image",
        blueprint.namespace,
        cluster.object()
    )))
}

/// What to do if `store` is not a PostgreSQL cluster. The hint names only a runbook that this blueprint has.
fn other_datastore_hint(blueprint: &Blueprint, store: &str) -> String {
    let advice = if let Some(page) = datastore_restore_runbook(blueprint, store) {
        format!("to restore {store}, follow runbooks/{page}.md in the rendered output")
    } else if let Some(page) = general_restore_runbook(blueprint) {
        format!("for other datastores, follow runbooks/{page}.md in the rendered output")
    } else {
        "this blueprint declares no database; declare an existing database under `stores` to get its runbook".to_owned()
    };

    let known: Vec<String> = blueprint
        .postgres
        .iter()
        .map(|other| format!("postgres.{}", other.name))
        .collect();
    if known.is_empty() {
        advice
    } else {
        format!("name {}; {advice}", known.join(" or "))
    }
}

/// Reads RFC 3339, and the forms in which PostgreSQL prints and logs a time.
fn parse_zoned(text: &str) -> Option<DateTime<FixedOffset>> {
    let text = text
        .to_uppercase()
        .replace("UTC", "Z")
        .replace("GMT", "Z")
        .replace('T', " ");
    ["%Y-%m-%d %H:%M:%S%.f %#z", "%Y-%m-%d %H:%M %#z"]
        .iter()
        .find_map(|form| DateTime::parse_from_str(&text, form).ok())
}

pub(super) fn parse_moment(text: &str) -> Result<RestoreMoment, Failure> {
    let shown = text.escape_debug();
    if parse_zoned(&format!("{text}Z")).is_some() {
        return Err(Failure::new(format!("the time `{shown}` has no time zone"))
            .hint(format!("use `{shown}Z` for UTC, or add the offset, such as `+01:00`")));
    }
    let Some(time) = parse_zoned(text).filter(|time| time.timestamp() > 0) else {
        return Err(Failure::new(format!("`{shown}` is not a time that hagen can read"))
            .hint("end it in Z or in an offset, as in 2026-03-02T14:05:00Z, or pass `latest`"));
    };
    let utc = time.naive_utc().trunc_subsecs(6);
    let moment = RestoreMoment {
        text: format!("{}T{}Z", utc.date(), utc.time()),
        seconds: time.timestamp().unsigned_abs(),
    };
    if moment.seconds > clock::seconds() {
        return Err(Failure::new(format!(
            "{} is in the future, so the database cannot be restored to that time",
            moment.text
        ))
        .hint("check the time zone, or pass `--at latest`"));
    }
    Ok(moment)
}
