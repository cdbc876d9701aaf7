//! `global/images/`: the Containerfile and the build command of each image that no project publishes.

use std::collections::BTreeSet;

use serde::Serialize;

use super::{ArtifactKind, File, Jobs};
use crate::blueprint::published_images::PublishedImage;
use crate::blueprint::raw::{DestinationKind, Image};
use crate::blueprint::{Blueprint, Redis};
use crate::document::Path;
use crate::knowledge::image::{ImageName, image_program};
use crate::path;
use crate::plan::Plan;
use crate::plan::exports;

const DIRECTORY: &str = "global/images";
const POSTGRES: &str = include_str!("../../examples/images/postgres/Containerfile");
const PGBOUNCER: &str = include_str!("../../examples/images/pgbouncer/Containerfile");
const REDIS_BACKUP: &str = include_str!("../../examples/images/redis-backup/Containerfile");

/// A Containerfile. The order is that of the builds: the exporter is built on the image of PostgreSQL.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum ImageRecipe {
    Postgres,
    Pgbouncer,
    PgbackrestExporter,
    RedisBackup,
    ValkeyBackup,
    Jobs,
}

impl ImageRecipe {
    const fn name(self) -> &'static str {
        match self {
            Self::Postgres => "postgres",
            Self::Pgbouncer => "pgbouncer",
            Self::PgbackrestExporter => "pgbackrest-exporter",
            Self::RedisBackup => "redis-backup",
            Self::ValkeyBackup => "valkey-backup",
            Self::Jobs => "jobs",
        }
    }

    /// The template, and the text of the example that it includes.
    fn sources(self) -> (&'static str, String) {
        match self {
            Self::Postgres => ("images/example.txt.tera", POSTGRES.to_owned()),
            Self::Pgbouncer => ("images/example.txt.tera", PGBOUNCER.to_owned()),
            Self::PgbackrestExporter => ("images/pgbackrest-exporter.txt.tera", String::new()),
            Self::RedisBackup => ("images/redis-backup.txt.tera", REDIS_BACKUP.to_owned()),
            // The build checks the account, which has another name in Valkey's image.
            Self::ValkeyBackup => (
                "images/redis-backup.txt.tera",
                REDIS_BACKUP.replace(" redis)", " valkey)"),
            ),
            Self::Jobs => ("images/jobs.txt.tera", String::new()),
        }
    }
}

#[derive(Serialize)]
struct ImageBuild<'a> {
    #[serde(skip)]
    recipe: ImageRecipe,
    #[serde(skip)]
    origin: Path,
    field: String,
    directory: &'static str,
    base: String,
    tag: &'a str,
}

impl<'a> ImageBuild<'a> {
    fn new(recipe: ImageRecipe, origin: Path, image: &'a Image, base: String) -> Self {
        Self {
            recipe,
            field: origin.to_string(),
            origin,
            directory: recipe.name(),
            base,
            tag: without_digest(image),
        }
    }
}

#[derive(Serialize)]
struct ImagesPage<'a> {
    builds: &'a [ImageBuild<'a>],
}

#[derive(Serialize)]
struct ContainerfileContext<'a> {
    lines: Vec<&'a str>,
    azure: bool,
    google: bool,
}

pub(super) fn render_files(plan: &Plan<'_>, jobs: &mut Jobs<'_>) {
    let blueprint = plan.blueprint;
    let mut builds = patroni_builds(blueprint);
    builds.extend(blueprint.redis.iter().filter_map(redis_backup_build));
    builds.extend(job_build(blueprint));
    builds.sort_by_key(|build| build.recipe);
    if builds.is_empty() {
        return;
    }

    let recipes: BTreeSet<ImageRecipe> = builds.iter().map(|build| build.recipe).collect();
    for recipe in recipes {
        let (template, example) = recipe.sources();
        let users = builds.iter().filter(|build| build.recipe == recipe);
        let file = File {
            path: format!("{DIRECTORY}/{}/Containerfile", recipe.name()),
            kind: ArtifactKind::Text,
            region: None,
            template,
            origins: users.map(|build| build.origin.clone()).collect(),
        };
        let context = ContainerfileContext {
            // The opening comment says how to build the example in hagen's repository.
            lines: example.lines().skip_while(|line| line.starts_with('#')).collect(),
            azure: has_redis_backups_in(blueprint, DestinationKind::AzureBlob),
            google: has_redis_backups_in(blueprint, DestinationKind::Gcs),
        };
        jobs.push(file, &context);
    }

    let page = File {
        path: format!("{DIRECTORY}/README.md"),
        kind: ArtifactKind::Markdown,
        region: None,
        template: "images/README.md.tera",
        origins: builds.iter().map(|build| build.origin.clone()).collect(),
    };
    jobs.push(page, &ImagesPage { builds: &builds });
}

fn patroni_builds(blueprint: &Blueprint) -> Vec<ImageBuild<'_>> {
    let mut builds = Vec::new();
    let monitoring = blueprint.spec.prometheus();
    let mut exporter = monitoring.and_then(|monitoring| monitoring.exporters.pgbackrest.as_ref());
    for cluster in blueprint.postgres_in_pods() {
        let spec = &cluster.spec;
        let at = path!["postgres", cluster.name];
        let Some(image) = &spec.image else { continue };
        builds.push(ImageBuild::new(
            ImageRecipe::Postgres,
            at.key("image"),
            image,
            postgres_base(spec.version()),
        ));

        if let Some(pool) = spec.pool.image.as_ref().filter(|_| cluster.has_pool()) {
            let base = "docker.io/library/debian:13-slim".to_owned();
            builds.push(ImageBuild::new(
                ImageRecipe::Pgbouncer,
                at.key("pool").key("image"),
                pool,
                base,
            ));
        }
        // All clusters share one image of the exporter.
        if let Some(exporter) = exporter.take_if(|_| spec.backup.is_some()) {
            let origin = path!["monitoring", "exporters", "pgbackrest"];
            let base = without_digest(image).to_owned();
            builds.push(ImageBuild::new(ImageRecipe::PgbackrestExporter, origin, exporter, base));
        }
    }
    builds
}

/// Only tools of the server's engine and release can read its snapshots. The server's own image is no base in general,
/// because it may lack apt.
fn redis_backup_build(store: &Redis) -> Option<ImageBuild<'_>> {
    let image = store.spec.backup.as_ref()?.image.as_ref()?;
    let server = store.spec.image.as_ref().filter(|_| store.on_kubernetes())?.as_str();
    let program = image_program(server);
    let (recipe, repository) = if program.contains("valkey") {
        (ImageRecipe::ValkeyBackup, "docker.io/valkey/valkey")
    } else {
        (ImageRecipe::RedisBackup, "docker.io/library/redis")
    };

    // The tag of any other image is a version of its own. The latest release reads the snapshots of all earlier ones.
    let release = release_line(server).filter(|_| matches!(program, "redis" | "valkey"));
    let base = if server == PublishedImage::Redis.image() {
        server.to_owned()
    } else {
        format!("{repository}:{}", release.as_deref().unwrap_or("latest"))
    };
    Some(ImageBuild::new(
        recipe,
        path!["redis", store.name, "backup", "image"],
        image,
        base,
    ))
}

/// `7.2` for `redis:7.2.5-alpine`, if the tag starts with a release that hagen can run.
fn release_line(image: &str) -> Option<String> {
    let version = ImageName::parse(image).tag.trim_start_matches('v').split('-').next()?;
    let numbers: Vec<&str> = version.split('.').take(2).collect();
    let major: u8 = numbers.first()?.parse().ok()?;
    (major >= 7).then(|| numbers.join("."))
}

fn job_build(blueprint: &Blueprint) -> Option<ImageBuild<'_>> {
    let image = blueprint.spec.platform.job_image.as_ref()?;
    let all = exports::all_exports(blueprint);
    if all.is_empty() || !exports::in_pods(blueprint) {
        return None;
    }
    let base = postgres_base(exports::dump_version(&all));
    Some(ImageBuild::new(
        ImageRecipe::Jobs,
        path!["platform", "jobImage"],
        image,
        base,
    ))
}

/// The tag names the release of Debian, because another C library may sort text differently and so corrupt indexes.
fn postgres_base(version: u32) -> String {
    format!("docker.io/library/postgres:{version}-bookworm")
}

fn has_redis_backups_in(blueprint: &Blueprint, kind: DestinationKind) -> bool {
    let in_pods = blueprint.redis.iter().filter(|store| store.on_kubernetes());
    in_pods
        .filter_map(|store| store.spec.backup.as_ref())
        .flat_map(|backup| &backup.to)
        .filter_map(|reference| blueprint.spec.backup.get(reference.parts().1))
        .any(|destination| destination.kind == kind)
}

fn without_digest(image: &Image) -> &str {
    image.as_str().split('@').next().unwrap_or_default()
}
