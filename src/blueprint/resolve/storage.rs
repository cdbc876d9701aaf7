//! Checks buckets, sources and the identities of the services that use buckets.

use std::collections::BTreeMap;

use super::Resolver;
use crate::blueprint::raw::{self, DestinationKind, ObjectStorage, ObjectStorageKind as Kind};
use crate::blueprint::storage::{REPLICATION_TIME, registry_region};
use crate::blueprint::units::Duration;
use crate::diagnostics::{Diagnostic, Place};
use crate::document::Path;
use crate::path;

const DAY: u64 = 86_400_000;

impl Resolver<'_> {
    pub(super) fn storage(&mut self) {
        let spec = self.spec;
        for (name, bucket) in &spec.storage {
            let at = path!["storage", name];
            self.tier(&at, bucket.tier.as_ref());
            match bucket.kind {
                Kind::Supabase => self.bucket_at_supabase(&at, bucket),
                Kind::S3 | Kind::Gcs => self.bucket_in_a_cloud(&at, name.as_str(), bucket),
            }
            self.copies_go_to(&at, &bucket.to, bucket.copy.is_some());
            let objectives = at.key("objectives");
            self.without_meaning(&objectives, "priority", bucket.objectives.priority.is_some(), "a bucket has no pods");
            let why = "`replicateTo` decides what another region has of a bucket";
            self.without_meaning(&objectives, "strategy", bucket.objectives.strategy.is_some(), why);
        }
        self.buckets_are_distinct();
        for (name, destination) in &spec.backup {
            self.versions_of_destination(&path!["backup", name], destination);
        }
        for (name, source) in &spec.sources {
            self.source(&path!["sources", name], source);
        }
        for (name, service) in &spec.services {
            self.service_identity(&path!["services", name], service);
        }
    }

    fn without_meaning(&mut self, at: &Path, field: &str, is_written: bool, why: &str) {
        if is_written {
            let problem =
                Diagnostic::error("BP445", Place::Key(at.key(field)), format!("`{field}` has no effect here"));
            self.problems.push(problem.rests_on(at.key("kind")).because(why).fix("leave it out"));
        }
    }

    fn impossible_bucket(&mut self, at: Path, title: &str, why: &str, fix: impl Into<String>) {
        self.problems.push(Diagnostic::error("BP446", Place::Value(at), title).because(why).fix(fix));
    }

    fn bucket_at_supabase(&mut self, at: &Path, bucket: &ObjectStorage) {
        self.without_meaning(at, "region", bucket.region.is_some(), "the bucket lies with its project");
        let why = "Supabase Storage keeps no versions and no replica; `copy` and `to` make your own copies";
        self.without_meaning(at, "versions", bucket.versions.is_some(), why);
        self.without_meaning(at, "replicateTo", bucket.replicate_to.is_some(), why);
        self.without_meaning(at, "replicaBucket", bucket.replica_bucket.is_some(), why);
        self.without_meaning(at, "replicateWithin", bucket.replicate_within.is_some(), why);
        if bucket.copy.is_none() && !bucket.to.is_empty() {
            self.missing(at, "copy", "\"0 * * * *\"", "nothing is copied without a schedule", at.key("to"));
        }
        if self.spec.platform.supabase.is_none() && !self.is_unread(&path!["platform", "supabase"]) {
            let (title, why) = ("the blueprint names no Supabase project", "the bucket belongs to a project");
            self.impossible_bucket(at.key("kind"), title, why, "add `platform.supabase`");
        }
    }

    fn bucket_in_a_cloud(&mut self, at: &Path, name: &str, bucket: &ObjectStorage) {
        if bucket.bucket.is_none() {
            let example = format!("{}-{name}", self.spec.metadata.name);
            self.missing(at, "bucket", &example, "services and runbooks need its name", at.key("kind"));
        }
        if bucket.region.is_none() {
            let example = self.regions.first().map_or("us-east-1", |region| region.aws_region()).to_owned();
            self.missing(at, "region", &example, "a bucket stays in its region after a failover", at.key("kind"));
        }
        let why = "the provider copies this bucket better than a job can: use `versions` and `replicateTo`";
        self.without_meaning(at, "copy", bucket.copy.is_some(), why);
        self.without_meaning(at, "to", bucket.copy.is_none() && !bucket.to.is_empty(), why);
        self.whole_days(at.key("versions"), bucket.versions);
        self.replication_time(at, bucket.replicate_within, bucket.replicate_to.is_some());
        let Some(to) = &bucket.replicate_to else {
            if !self.is_unread(&at.key("replicateTo")) {
                self.without_meaning(at, "replicaBucket", bucket.replica_bucket.is_some(), "`replicateTo` is not set");
            }
            return;
        };
        let is_home =
            |home: &String| home == to || self.regions.iter().any(|it| it.is_called(home) && it.is_called(to));
        if bucket.region.as_ref().is_some_and(is_home) {
            let (title, why) = ("the replica lies in the bucket's own region", "both would be lost together");
            self.impossible_bucket(at.key("replicateTo"), title, why, "name another region");
        }
        if bucket.kind == Kind::Gcs {
            let why = "Cloud Storage keeps one bucket, with one name, in both regions";
            return self.without_meaning(at, "replicaBucket", bucket.replica_bucket.is_some(), why);
        }
        if bucket.replica_bucket.is_none() {
            let example = format!("{}-{to}", bucket.bucket_of(name));
            self.missing(at, "replicaBucket", &example, "S3 replicates into a second bucket", at.key("replicateTo"));
        }
        if bucket.versions.is_none() {
            self.missing(at, "versions", "30d", "S3 replicates only buckets that keep versions", at.key("replicateTo"));
        }
    }

    /// Lifecycle rules count in days.
    fn whole_days(&mut self, at: Path, time: Option<Duration>) {
        if let Some(time) = time.filter(|time| time.millis() == 0 || time.millis() % DAY != 0) {
            let fix = time.months_help().unwrap_or_else(|| format!("write `{}d`", time.days().max(1)));
            self.impossible_bucket(at, "this is no whole number of days", "a bucket expires versions by the day", fix);
        }
    }

    fn replication_time(&mut self, at: &Path, time: Option<Duration>, is_replicated: bool) {
        if !is_replicated && !self.is_unread(&at.key("replicateTo")) {
            self.without_meaning(at, "replicateWithin", time.is_some(), "`replicateTo` is not set");
        } else if time.is_some_and(|time| time != REPLICATION_TIME) {
            let (title, why) = ("the provider does not sell this time", "S3 and Cloud Storage promise only 15 minutes");
            self.impossible_bucket(at.key("replicateWithin"), title, why, "write `15m`, or leave it out");
        }
    }

    /// Two entries with one bucket would give it two sets of rules.
    fn buckets_are_distinct(&mut self) {
        let spec = self.spec;
        let mut seen: BTreeMap<(u8, &str), Path> = BTreeMap::new();
        for (name, destination) in spec.backup.iter().filter(|(_, it)| it.endpoint.is_none()) {
            let kind = match destination.kind {
                DestinationKind::S3 => Kind::S3,
                DestinationKind::Gcs => Kind::Gcs,
                DestinationKind::AzureBlob | DestinationKind::Directory => continue,
            };
            for (field, bucket) in [("bucket", &destination.bucket), ("replicaBucket", &destination.replica_bucket)] {
                seen.extend(bucket.as_deref().map(|bucket| ((kind as u8, bucket), path!["backup", name, field])));
            }
        }
        for (name, entry) in &spec.storage {
            let own = Some(entry.bucket_of(name.as_str()));
            for (field, bucket) in [("bucket", own), ("replicaBucket", entry.replica_bucket.as_deref())] {
                let (at, Some(bucket)) = (path!["storage", name, field], bucket) else { continue };
                let Some(first) = seen.insert((entry.kind as u8, bucket), at.clone()) else { continue };
                self.problems.push(
                    Diagnostic::error("BP446", Place::Value(at), format!("the bucket `{bucket}` is used twice"))
                        .also(Place::Value(first), "also here")
                        .because("versions, replication and a restore apply to the whole bucket")
                        .fix("give each its own bucket"),
                );
            }
        }
    }

    fn versions_of_destination(&mut self, at: &Path, destination: &raw::Destination) {
        if destination.kind == DestinationKind::Directory {
            self.without_meaning(at, "retention", destination.retention.is_some(), "a directory keeps no versions");
        } else {
            self.whole_days(at.key("retention"), destination.retention);
        }
        if let Some((_, locked)) =
            destination.retention.zip(destination.immutable).filter(|(kept, locked)| kept < locked)
        {
            let (title, why) = ("`retention` is shorter than `immutable`", "nothing can expire a locked version");
            self.impossible_bucket(at.key("retention"), title, why, format!("write `{locked}` or more"));
        }
        if matches!(destination.kind, DestinationKind::S3 | DestinationKind::Gcs) && destination.endpoint.is_none() {
            self.replication_time(at, destination.replicate_within, destination.replicate_to.is_some());
        } else {
            let why = "only S3 and Cloud Storage promise a time";
            self.without_meaning(at, "replicateWithin", destination.replicate_within.is_some(), why);
        }
    }

    fn copies_go_to(&mut self, at: &Path, to: &[raw::Reference], is_scheduled: bool) {
        for (index, reference) in to.iter().enumerate() {
            self.reference(&at.key("to").index(index), reference.as_str(), &["backup"]);
        }
        let is_refused = self.problems.iter().rev().take(8).any(|it| it.primary.place == Place::Key(at.key("copy")));
        if is_scheduled && to.is_empty() && !is_refused {
            self.missing(at, "to", "[backup.NAME]", "the copies need a destination", at.key("copy"));
        }
    }

    fn source(&mut self, at: &Path, source: &raw::Source) {
        self.copies_go_to(at, &source.to, source.copy.is_some());
        if source.destination().is_some() {
            self.reference(&at.key("at"), &source.at, &["backup"]);
            let why = "the destination says where it lies and how long it keeps versions";
            self.without_meaning(at, "region", source.region.is_some(), why);
            self.without_meaning(at, "replicateTo", !source.replicate_to.is_empty(), why);
            self.without_meaning(at, "retention", source.retention.is_some(), why);
        } else if let Some(region) = registry_region(&source.at) {
            self.without_meaning(at, "region", source.region.is_some(), &format!("the address lies in {region}"));
        }
    }

    fn service_identity(&mut self, at: &Path, service: &raw::Service) {
        let Some(identity) = &service.workload_identity else { return };
        if service.platform != raw::ServicePlatform::Kubernetes {
            return self.without_meaning(at, "workloadIdentity", true, "it is an annotation of a ServiceAccount");
        }
        if crate::blueprint::identity::annotation(identity).is_none() {
            self.problems.push(
                Diagnostic::error(
                    "BP447",
                    Place::Value(at.key("workloadIdentity")),
                    "this is no identity of AWS or Google",
                )
                .fix("write `arn:aws:iam::ACCOUNT:role/NAME` or `NAME@PROJECT.iam.gserviceaccount.com`"),
            );
        }
    }
}
