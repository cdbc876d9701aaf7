//! S3 refuses the requests of a pgBackRest repository.
//!
//! # What it finds
//!
//! `repoN-s3-region` is not the region in the AWS endpoint. Or a repository in an opt-in region, such as
//! `eu-central-2`, has `repoN-s3-key-type=web-id` without `repoN-s3-sts-host`; that is a warning, because a setting of
//! the account can make it work.
//!
//! # Why it matters
//!
//! Archiving and backups fail from the start, and WAL fills the disk. By default, tokens of the global STS endpoint
//! are not valid in opt-in regions.
//!
//! # Example
//!
//! ```text
//! repo1-s3-region=eu-central-2
//! repo1-s3-key-type=web-id
//! ```
//!
//! # Fix
//!
//! Name one region in both options. Set `repoN-s3-sts-host=sts.REGION.amazonaws.com`, which needs a release from
//! July 2026 or later, or make the account's global STS tokens valid in all regions.
//!
//! # Source
//!
//! pgBackRest, configuration (`repo-s3-region`, `repo-s3-sts-host`).

use crate::rules::prelude::*;
use crate::scan::chain::pgbackrest::{RepositoryOptions, literal_option, parse_repositories};

pub(crate) static RULE: Rule = Rule {
    id: "BK184",
    name: "s3-refuses-pgbackrest",
    group: Group::Backup,
    level: Level::Error,
    security: false,
    fields: &[],
    check: Check::Files(find_refused_repositories),
};

/// Every region that AWS opened after these is opt-in.
const DEFAULT_REGIONS: &str = "ap-northeast-1 ap-northeast-2 ap-northeast-3 ap-south-1 ap-southeast-1 ap-southeast-2 \
    ca-central-1 eu-central-1 eu-north-1 eu-west-1 eu-west-2 eu-west-3 sa-east-1 us-east-1 us-east-2 us-west-1 \
    us-west-2";

fn find_refused_repositories(view: &View<'_>, findings: &mut Vec<Diagnostic>) {
    for (number, repository) in view.of(Kind::Pgbackrest).flat_map(parse_repositories) {
        findings.extend(check_repository(view, number, &repository));
    }
}

fn is_region(text: &str) -> bool {
    let [area, _, .., last] = text.split('-').collect::<Vec<_>>()[..] else {
        return false;
    };
    area.len() == 2 && area != "s3" && last.parse::<u8>().is_ok()
}

fn check_repository(view: &View<'_>, number: u32, repository: &RepositoryOptions<'_>) -> Option<Diagnostic> {
    let region = literal_option(repository, "s3-region").filter(|region| is_region(region))?;
    let endpoint = literal_option(repository, "s3-endpoint")?.strip_suffix(".amazonaws.com")?;
    if let Some(other) = endpoint.split('.').find(|part| is_region(part) && *part != region) {
        let at = Place::Span(repository.get("s3-region")?.value.span);
        return Some(
            RULE.finding(at, format!("the region of repo{number} is not that of its endpoint"))
                .also(
                    Place::Span(repository.get("s3-endpoint")?.value.span),
                    format!("in `{}`", other.escape_debug()),
                )
                .because("S3 refuses a request that is signed for another region")
                .fix("use the bucket's region in both options"),
        );
    }
    if literal_option(repository, "s3-key-type") != Some("web-id")
        || repository.contains_key("s3-sts-host")
        || DEFAULT_REGIONS.split(' ').any(|known| known == region)
    {
        return None;
    }
    let at = Place::Span(repository.get("s3-key-type")?.value.span);
    let region = region.escape_debug();
    let mut finding = RULE
        .finding(
            at,
            format!("repo{number} asks the global STS, whose tokens `{region}` refuses"),
        )
        .because("by default, an opt-in region accepts only tokens from a regional STS endpoint")
        .fix(format!(
            "set `repo{number}-s3-sts-host=sts.{region}.amazonaws.com`, or run `aws iam \
             set-security-token-service-preferences --global-endpoint-token-version v2Token`"
        ));
    view.mark_doubted(&mut finding, "the account may already issue tokens for all regions");
    Some(finding)
}
