//! The pages of buckets and sources, and the script that returns a bucket in S3 to an earlier moment.

use serde::Serialize;

use super::guide::Guide;
use super::scenario::{self, runbook_file};
use crate::blueprint::Blueprint;
use crate::blueprint::raw::{Name, ObjectStorage, ObjectStorageKind, SourceContent};
use crate::blueprint::storage::{self, CopyLocation};
use crate::path;
use crate::render::{ArtifactKind, File, Jobs};

#[derive(Serialize)]
struct BucketPage<'a> {
    name: &'a str,
    s3: bool,
    bucket: &'a str,
    region: &'a str,
    /// For how many days versions stay.
    days: Option<u64>,
    replica: Option<&'a str>,
    replica_region: Option<&'a str>,
    within: Option<String>,
}

#[derive(Serialize)]
struct Sources<'a> {
    sources: Vec<SourceRow<'a>>,
    /// The required kinds of content that no source declares.
    undeclared: Vec<&'static str>,
    has_state: bool,
}

#[derive(Serialize)]
struct SourceRow<'a> {
    name: &'a str,
    holds: &'static str,
    at: String,
    /// The source's region, then those of its replicas and copies.
    regions: Vec<&'a str>,
    copies: Vec<String>,
    copy: Option<&'a str>,
    retention: Option<String>,
    restore: Option<&'a str>,
}

/// The pages of Supabase and of a Google Cloud project cover their own buckets.
fn buckets_with_pages(blueprint: &Blueprint) -> impl Iterator<Item = (&Name, &ObjectStorage)> {
    blueprint.spec.storage.iter().filter(|(_, bucket)| match bucket.kind {
        ObjectStorageKind::S3 => true,
        ObjectStorageKind::Gcs => blueprint.spec.platform.google.is_none(),
        ObjectStorageKind::Supabase => false,
    })
}

pub(super) fn guide_links(blueprint: &Blueprint) -> impl Iterator<Item = Guide> {
    let of_buckets = buckets_with_pages(blueprint).map(|(name, _)| Guide {
        link: format!("bucket-{name}.md"),
        title: format!("The bucket {name}"),
        symptom: Some("Its objects are wrong or gone, or it does not answer.".to_owned()),
        scenarios: vec![scenario::CORRUPTION],
    });
    of_buckets.chain((!blueprint.spec.sources.is_empty()).then(|| Guide {
        link: "sources.md".to_owned(),
        title: "What the system is rebuilt from".to_owned(),
        symptom: Some("You need code, images, configuration, Terraform state or secrets.".to_owned()),
        scenarios: Vec::new(),
    }))
}

pub(super) fn render_pages(blueprint: &Blueprint, jobs: &mut Jobs<'_>) {
    for (name, bucket) in buckets_with_pages(blueprint) {
        let context = BucketPage {
            name: name.as_str(),
            s3: bucket.kind == ObjectStorageKind::S3,
            bucket: bucket.bucket_name(name.as_str()),
            region: bucket.home_region(blueprint),
            days: bucket.versions.map(|time| time.secs() / 86_400),
            replica: bucket.replica_bucket.as_deref(),
            replica_region: bucket
                .replicate_to
                .as_deref()
                .map(|to| storage::provider_region(blueprint, to)),
            within: bucket.replicate_within.map(|time| time.to_string()),
        };
        let file = |template| runbook_file(&format!("bucket-{name}"), template, vec![path!["storage", name]]);
        jobs.push(file("runbooks/bucket.md.tera"), &context);
        if context.s3 && context.days.is_some() {
            let path = format!("runbooks/bucket-{name}.sh");
            jobs.push(
                File {
                    path,
                    kind: ArtifactKind::Shell,
                    ..file("runbooks/bucket.sh.tera")
                },
                &context,
            );
        }
    }
    if !blueprint.spec.sources.is_empty() {
        jobs.push(
            runbook_file("sources", "runbooks/sources.md.tera", vec![path!["sources"]]),
            &sources_context(blueprint),
        );
    }
}

/// A destination as people look for it.
fn describe_destination(blueprint: &Blueprint, name: &str) -> String {
    let Some(target) = blueprint.spec.backup.get(name) else {
        return name.to_owned();
    };
    let path = target.path.as_ref().map_or("", |path| path.as_str());
    let own = target
        .bucket
        .as_deref()
        .or(target.container.as_deref())
        .unwrap_or_default();
    let replica = target
        .replica_bucket
        .as_ref()
        .map(|bucket| format!(", replica {bucket}{path}"))
        .unwrap_or_default();
    format!("backup.{name} ({own}{path}{replica})")
}

fn sources_context(blueprint: &Blueprint) -> Sources<'_> {
    use SourceContent as C;
    let spec = &blueprint.spec;
    let sources = spec.sources.iter().map(|(name, source)| {
        let kept = source
            .destination_name()
            .and_then(|name| spec.backup.get(name)?.retention);
        let places = storage::source_locations(spec, name.as_str(), source);
        SourceRow {
            name: name.as_str(),
            holds: source.holds.display_name(),
            at: source
                .destination_name()
                .map_or_else(|| source.at.clone(), |name| describe_destination(blueprint, name)),
            regions: places
                .into_iter()
                .map(|CopyLocation { region, .. }| region.unwrap_or("unknown"))
                .collect(),
            copies: source
                .to
                .iter()
                .map(|to| describe_destination(blueprint, to.parts().1))
                .collect(),
            copy: source.copy.as_ref().map(|schedule| schedule.as_str()),
            retention: source.retention.or(kept).map(|time| time.to_string()),
            restore: source.restore.as_deref(),
        }
    });
    let has = |content: C| spec.sources.values().any(|source| source.holds == content);
    let needed = [C::Code, C::Configuration, C::Secrets].into_iter();
    let needed = needed.chain(
        spec.services
            .values()
            .any(|service| service.image.is_some())
            .then_some(C::Images),
    );
    Sources {
        sources: sources.collect(),
        undeclared: needed.filter(|content| !has(*content)).map(C::display_name).collect(),
        has_state: has(C::TerraformState),
    }
}
