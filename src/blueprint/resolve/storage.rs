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
    pub(super) fn check_storage(&mut self) {
        let spec = self.spec;
        for (name, bucket) in &spec.storage {
            let at = path!["storage", name];
            self.check_tier_exists(&at, bucket.tier.as_ref());
            match bucket.kind {
                Kind::Supabase => self.check_supabase_bucket(&at, bucket),
                Kind::S3 | Kind::Gcs => self.check_cloud_bucket(&at, name.as_str(), bucket),
            }
            self.check_copy_destinations(&at, &bucket.to, bucket.copy.is_some());
            let objectives = at.key("objectives");
            self.reject_if_written(
                &objectives,
                "priority",
                bucket.objectives.priority.is_some(),
                "a bucket has no pods",
            );
            let why = "`replicateTo` controls whether a bucket is replicated to another region";
            self.reject_if_written(&objectives, "strategy", bucket.objectives.strategy.is_some(), why);
        }
        self.check_distinct_buckets();
        for (name, destination) in &spec.backup {
            self.check_destination_versions(&path!["backup", name], destination);
        }
        for (name, source) in &spec.sources {
            self.check_source(&path!["sources", name], source);
        }
        for (name, service) in &spec.services {
            self.check_service_identity(&path!["services", name], service);
        }
    }

    fn reject_if_written(&mut self, at: &Path, field: &str, is_written: bool, why: &str) {
        if is_written {
            let problem = Diagnostic::error(
                "BP445",
                Place::Key(at.key(field)),
                format!("`{field}` has no effect here"),
            );
            self.problems
                .push(problem.rests_on(at.key("kind")).because(why).fix("leave it out"));
        }
    }

    fn report_bucket_error(&mut self, at: Path, title: &str, why: &str, fix: impl Into<String>) {
        self.problems.push(
            Diagnostic::error("BP446", Place::Value(at), title)
                .because(why)
                .fix(fix),
        );
    }

    fn check_supabase_bucket(&mut self, at: &Path, bucket: &ObjectStorage) {
        self.reject_if_written(
            at,
            "region",
            bucket.region.is_some(),
            "the bucket is in its project's region",
        );
        let why = "Supabase Storage keeps no versions and no replica; `copy` and `to` configure your own backups";
        self.reject_if_written(at, "versions", bucket.versions.is_some(), why);
        self.reject_if_written(at, "replicateTo", bucket.replicate_to.is_some(), why);
        self.reject_if_written(at, "replicaBucket", bucket.replica_bucket.is_some(), why);
        self.reject_if_written(at, "replicateWithin", bucket.replicate_within.is_some(), why);
        if bucket.copy.is_none() && !bucket.to.is_empty() {
            self.report_missing(
                at,
                "copy",
                "\"0 * * * *\"",
                "nothing is copied without a schedule",
                at.key("to"),
            );
        }
        if self.spec.platform.supabase.is_none() && !self.is_dropped(&path!["platform", "supabase"]) {
            let title = "the blueprint names no Supabase project";
            let why = "the bucket belongs to a project";
            self.report_bucket_error(at.key("kind"), title, why, "add `platform.supabase`");
        }
    }

    fn check_cloud_bucket(&mut self, at: &Path, name: &str, bucket: &ObjectStorage) {
        if bucket.bucket.is_none() {
            let example = format!("{}-{name}", self.spec.metadata.name);
            self.report_missing(
                at,
                "bucket",
                &example,
                "services and runbooks need its name",
                at.key("kind"),
            );
        }
        if bucket.region.is_none() {
            let example = self
                .regions
                .first()
                .map_or("us-east-1", |region| region.aws_region())
                .to_owned();
            self.report_missing(
                at,
                "region",
                &example,
                "a bucket stays in its region after a failover",
                at.key("kind"),
            );
        }
        let why = "the provider's versioning and replication protect this bucket better than a backup job: use \
                   `versions` and `replicateTo`";
        self.reject_if_written(at, "copy", bucket.copy.is_some(), why);
        self.reject_if_written(at, "to", bucket.copy.is_none() && !bucket.to.is_empty(), why);
        self.check_whole_days(at.key("versions"), bucket.versions);
        self.check_replication_time(at, bucket.replicate_within, bucket.replicate_to.is_some());
        let Some(to) = &bucket.replicate_to else {
            if !self.is_dropped(&at.key("replicateTo")) {
                self.reject_if_written(
                    at,
                    "replicaBucket",
                    bucket.replica_bucket.is_some(),
                    "`replicateTo` is not set",
                );
            }
            return;
        };
        let is_home = |home: &String| {
            home == to
                || self
                    .regions
                    .iter()
                    .any(|known| known.is_called(home) && known.is_called(to))
        };
        if bucket.region.as_ref().is_some_and(is_home) {
            let title = "the replica is in the bucket's own region";
            let why = "both would be lost together";
            self.report_bucket_error(at.key("replicateTo"), title, why, "name another region");
        }
        if bucket.kind == Kind::Gcs {
            let why = "Cloud Storage keeps one bucket, with one name, in both regions";
            return self.reject_if_written(at, "replicaBucket", bucket.replica_bucket.is_some(), why);
        }
        if bucket.replica_bucket.is_none() {
            let example = format!("{}-{to}", bucket.bucket_name(name));
            self.report_missing(
                at,
                "replicaBucket",
                &example,
                "S3 replicates into a second bucket",
                at.key("replicateTo"),
            );
        }
        if bucket.versions.is_none() {
            self.report_missing(
                at,
                "versions",
                "30d",
                "S3 replicates only buckets that keep versions",
                at.key("replicateTo"),
            );
        }
    }

    /// Lifecycle rules count in days.
    fn check_whole_days(&mut self, at: Path, time: Option<Duration>) {
        if let Some(time) = time.filter(|time| time.millis() == 0 || time.millis() % DAY != 0) {
            let fix = time
                .months_help()
                .unwrap_or_else(|| format!("use `{}d`", time.days().max(1)));
            self.report_bucket_error(
                at,
                "this is not a whole number of days",
                "a bucket expires versions by the day",
                fix,
            );
        }
    }

    fn check_replication_time(&mut self, at: &Path, time: Option<Duration>, is_replicated: bool) {
        if !is_replicated && !self.is_dropped(&at.key("replicateTo")) {
            self.reject_if_written(at, "replicateWithin", time.is_some(), "`replicateTo` is not set");
        } else if time.is_some_and(|time| time != REPLICATION_TIME) {
            let title = "the provider does not offer this replication time";
            let why = "S3 and Cloud Storage promise only 15 min";
            self.report_bucket_error(at.key("replicateWithin"), title, why, "use `15m`, or leave it out");
        }
    }

    /// Two entries with one bucket would give it two sets of rules.
    fn check_distinct_buckets(&mut self) {
        let spec = self.spec;
        let mut seen: BTreeMap<(u8, &str), Path> = BTreeMap::new();
        for (name, destination) in spec.backup.iter().filter(|(_, store)| store.endpoint.is_none()) {
            let kind = match destination.kind {
                DestinationKind::S3 => Kind::S3,
                DestinationKind::Gcs => Kind::Gcs,
                DestinationKind::AzureBlob | DestinationKind::Directory => continue,
            };
            for (field, bucket) in [
                ("bucket", &destination.bucket),
                ("replicaBucket", &destination.replica_bucket),
            ] {
                seen.extend(
                    bucket
                        .as_deref()
                        .map(|bucket| ((kind as u8, bucket), path!["backup", name, field])),
                );
            }
        }
        for (name, entry) in &spec.storage {
            let own = Some(entry.bucket_name(name.as_str()));
            for (field, bucket) in [("bucket", own), ("replicaBucket", entry.replica_bucket.as_deref())] {
                let at = path!["storage", name, field];
                let Some(bucket) = bucket else { continue };
                let Some(first) = seen.insert((entry.kind as u8, bucket), at.clone()) else {
                    continue;
                };
                self.problems.push(
                    Diagnostic::error(
                        "BP446",
                        Place::Value(at),
                        format!("the bucket `{bucket}` is used twice"),
                    )
                    .also(Place::Value(first), "also here")
                    .because("versions, replication and a restore apply to the whole bucket")
                    .fix("give each its own bucket"),
                );
            }
        }
    }

    fn check_destination_versions(&mut self, at: &Path, destination: &raw::Destination) {
        if destination.kind == DestinationKind::Directory {
            self.reject_if_written(
                at,
                "retention",
                destination.retention.is_some(),
                "a directory keeps no versions",
            );
        } else {
            self.check_whole_days(at.key("retention"), destination.retention);
        }
        if let Some((_, locked)) = destination
            .retention
            .zip(destination.immutable)
            .filter(|(kept, locked)| kept < locked)
        {
            let title = "`retention` is shorter than `immutable`";
            let why = "nothing can expire a locked version";
            self.report_bucket_error(at.key("retention"), title, why, format!("use `{locked}` or more"));
        }
        if matches!(destination.kind, DestinationKind::S3 | DestinationKind::Gcs) && destination.endpoint.is_none() {
            self.check_replication_time(at, destination.replicate_within, destination.replicate_to.is_some());
        } else {
            let why = "only S3 and Cloud Storage guarantee a replication time";
            self.reject_if_written(at, "replicateWithin", destination.replicate_within.is_some(), why);
        }
    }

    fn check_copy_destinations(&mut self, at: &Path, to: &[raw::Reference], is_scheduled: bool) {
        for (index, reference) in to.iter().enumerate() {
            self.check_reference(&at.key("to").index(index), reference.as_str(), &["backup"]);
        }
        let is_refused = self
            .problems
            .iter()
            .rev()
            .take(8)
            .any(|problem| problem.primary.place == Place::Key(at.key("copy")));
        if is_scheduled && to.is_empty() && !is_refused {
            self.report_missing(
                at,
                "to",
                "[backup.NAME]",
                "the backups need a destination",
                at.key("copy"),
            );
        }
    }

    fn check_source(&mut self, at: &Path, source: &raw::Source) {
        self.check_copy_destinations(at, &source.to, source.copy.is_some());
        if source.destination_name().is_some() {
            self.check_reference(&at.key("at"), &source.at, &["backup"]);
            let why = "the destination already defines the location and the retention of versions";
            self.reject_if_written(at, "region", source.region.is_some(), why);
            self.reject_if_written(at, "replicateTo", !source.replicate_to.is_empty(), why);
            self.reject_if_written(at, "retention", source.retention.is_some(), why);
        } else if let Some(region) = registry_region(&source.at) {
            self.reject_if_written(
                at,
                "region",
                source.region.is_some(),
                &format!("the address is in {region}"),
            );
        }
    }

    fn check_service_identity(&mut self, at: &Path, service: &raw::Service) {
        let Some(identity) = &service.workload_identity else {
            return;
        };
        if service.platform != raw::ServicePlatform::Kubernetes {
            return self.reject_if_written(at, "workloadIdentity", true, "it is an annotation of a ServiceAccount");
        }
        if crate::blueprint::identity::annotation_key(identity).is_none() {
            self.problems.push(
                Diagnostic::error(
                    "BP447",
                    Place::Value(at.key("workloadIdentity")),
                    "this is not an AWS, Google or Azure identity",
                )
                .fix(
                    "use `arn:aws:iam::ACCOUNT:role/NAME`, `NAME@PROJECT.iam.gserviceaccount.com`, or the \
                     client id of an Azure identity",
                ),
            );
        }
    }
}
