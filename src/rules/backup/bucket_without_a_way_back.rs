//! A bucket keeps no previous versions.
//!
//! # What it finds
//! An entry of `storage` has neither `versions` nor a `copy`, or its versions expire before `operations.noticeCorruption` has passed.
//! In Terraform's output: a bucket of S3 has no versioning, or one of Cloud Storage has neither that nor soft deletion.
//!
//! # Why it matters
//! No backup of a database contains the objects. A replica does not help, because it copies every overwrite.
//!
//! # Example
//! ```yaml
//! storage:
//!   images: {kind: s3, bucket: shop-images, region: us-east-1}
//! ```
//!
//! # Fix
//! Set `versions: 30d`. Supabase Storage keeps no versions, so set `copy` and `to` there.
//!
//! # Source
//! R-BK-21, F-MS-171.

use crate::assess::survival::backup::expires_unnoticed;
use crate::blueprint::raw::ObjectStorageKind;
use crate::rules::prelude::*;
use crate::scan::stores::providers::read_buckets;

pub(crate) static RULE: Rule = Rule {
    id: "BK170",
    name: "bucket-without-a-way-back",
    group: Group::Backup,
    level: Level::Warning,
    security: false,
    fields: &["storage.*.versions", "storage.*.copy"],
    check: Check::Both(find_buckets_without_versions, find_buckets_without_versions_in_files),
};

fn find_buckets_without_versions(blueprint: &Blueprint, findings: &mut Vec<Diagnostic>) {
    let notice = blueprint.spec.operations.notice_corruption;
    for (name, bucket) in blueprint
        .spec
        .storage
        .iter()
        .filter(|(_, bucket)| bucket.copy.is_none())
    {
        let at = path!["storage", name];
        if bucket.versions.is_none() {
            let fix = match bucket.kind {
                ObjectStorageKind::Supabase => "set `copy: \"0 * * * *\"` and `to: [backup.NAME]`",
                _ => "set `versions: 30d`",
            };
            let finding = RULE.finding(
                Place::Key(at),
                format!("a deleted object in `{name}` cannot be recovered"),
            );
            findings.push(
                finding
                    .because("the blueprint gives the bucket no versioning and no backup (R-BK-21)")
                    .fix(fix),
            );
        } else if let Some((kept, notice)) = bucket
            .versions
            .zip(notice)
            .filter(|(kept, notice)| expires_unnoticed(*kept, *notice))
        {
            findings.push(
                RULE.finding(
                    Place::Value(at.key("versions")),
                    format!("the versions of `{name}` expire before damage is noticed"),
                )
                .worse_if_lower(kept)
                .also(
                    Place::Value(path!["operations", "noticeCorruption"]),
                    "damage may go unnoticed this long",
                )
                .because(format!("the last good version is gone after {kept:#}"))
                .fix(format!("set it to more than `{notice}`")),
            );
        }
    }
}

fn find_buckets_without_versions_in_files(files: &View<'_>, findings: &mut Vec<Diagnostic>) {
    for bucket in read_buckets(files) {
        let Some(setting) = bucket.keeps_versions.filter(|keeps| !keeps.value) else {
            continue;
        };
        let mut finding = RULE
            .finding(
                setting.place(),
                format!("a deleted object in `{}` cannot be recovered", bucket.name),
            )
            .because("the bucket keeps no previous versions (R-BK-21)")
            .fix(format!("enable versioning with `{}`", setting.field));
        files.mark_doubted(&mut finding, "the objects may be disposable, or copied elsewhere");
        findings.push(finding);
    }
}
