//! A service needs a datastore, but none of its variables leads there.
//!
//! # What it finds
//! A service on Kubernetes needs a datastore. No variable takes the address from that dependency, and no variable or argument
//! names its host. The service cannot be expected to read hagen's own variable, such as `MAIN_HOST`, for one of these reasons:
//!
//! - It is adopted, or keeps its `variables`.
//! - It has `security.profile: image`, as third-party images do.
//! - A general variable, such as `DB_HOST` or `DATABASE_URL`, names another datastore.
//! - The datastore has `migrateFrom`, so the service is older than that variable.
//! - It overrides hagen's variable.
//! - The blueprint has no address for the datastore, and the rendered Terraform does not create it.
//!
//! With `migrateFrom`, the rule also finds a service that takes the host from the dependency, but not a password, user,
//! database or port that the cutover changes. It also finds a file with such a value or with the address: the file in a
//! variable such as `DB_PASSWORD_FILE`, or a mount of the source's password.
//!
//! hagen does not read your ConfigMaps and Secrets here. It assumes that they hold the address of a datastore that it does not run,
//! or of a CloudNativePG Cluster that it has taken over.
//!
//! # Why it matters
//! The application keeps using its former database, while the backups, alerts and verdicts describe a database that it never opens.
//! An address in your own ConfigMap or Secret does not follow a regional failover.
//!
//! # Example
//! ```yaml
//! services:
//!   web:
//!     needs: {postgres.main: {}}
//!     kubernetes:
//!       keep: [variables]
//!       container: {envFrom: [{configMapRef: {name: web-settings}}]}
//! ```
//!
//! # Fix
//! Set the variable that the image reads, and do the same for its login:
//! `env: {DB_HOST: {from: postgres.main, text: "{host}"}}`. For a whole URL, set `env: DATABASE_URL` in the dependency.
//! If the image does read `MAIN_HOST`, set that name in the same way.
//!
//! If the data is still in another PostgreSQL, set `migrateFrom` in the same change, and then run `hagen recover plan
//! --migrate`. For any datastore other than CloudNativePG, copy the data yourself before you change the variable.
//!
//! # Source
//! Kubernetes, "Define Environment Variables for a Container".

use crate::knowledge::setting::SettingName;
use crate::plan::wiring::{
    CutoverCause, CutoverGap, UnwiredCause, UnwiredNeed, address_placeholder, describe_move, find_wiring_gaps,
};
use crate::rules::prelude::*;

pub(crate) static RULE: Rule = Rule {
    id: "RT103",
    name: "no-variable-reaches-the-datastore",
    group: Group::Resilience,
    level: Level::Warning,
    security: false,
    fields: &["services.*.needs", "services.*.env"],
    check: Check::Blueprint(find_unwired_needs),
};

fn find_unwired_needs(blueprint: &Blueprint, findings: &mut Vec<Diagnostic>) {
    let gaps = find_wiring_gaps(blueprint);
    findings.extend(gaps.cutover.iter().filter_map(|gap| login_finding(blueprint, gap)));
    for gap in gaps.unwired {
        let label = match &gap.cause {
            UnwiredCause::NoVariables => "sets no variable in an imported workload".to_owned(),
            UnwiredCause::OwnNames(name) => format!("sets `{name}`, but nothing shows that the image reads it"),
            UnwiredCause::Overridden(name) => format!("would set `{name}`, but the service overrides it"),
            UnwiredCause::NoAddress(reason) => format!("sets no host, because {reason}"),
        };
        let finding = RULE.finding(Place::Key(gap.field()), gap.describe()).label(label);

        if matches!(gap.cause, UnwiredCause::NoAddress(_)) {
            let fix = format!(
                "add the `endpoint` of `{}`, or pass its address in `env` or `secrets`",
                gap.need.reference
            );
            findings.push(finding.because("the pods cannot connect without an address").fix(fix));
        } else {
            findings.push(with_wiring_advice(blueprint, gap, finding));
        }
    }
}

fn login_finding(blueprint: &Blueprint, gap: &CutoverGap<'_>) -> Option<Diagnostic> {
    match &gap.cause {
        CutoverCause::Login(parts) => Some(unmapped_login(gap, parts)),
        CutoverCause::File { part, reader } => stale_file(blueprint, gap, part, reader.as_ref()),
        // RT104 reports these causes.
        CutoverCause::NeedsSource(_) | CutoverCause::SourceSecret(_) | CutoverCause::EarlyHost(_) => None,
    }
}

fn stale_file(
    blueprint: &Blueprint,
    gap: &CutoverGap<'_>,
    part: &str,
    reader: Option<&SettingName>,
) -> Option<Diagnostic> {
    let cluster = &gap.cluster;
    let removal = match reader {
        Some(SettingName::Variable(name)) => format!("set `{name}` to \"\""),
        Some(setting) => format!("remove the file from {setting}"),
        None => "remove the source's Secret from this volume".to_owned(),
    };
    let mut fix = format!("pass the {part} in a variable that comes from `{cluster}`, and {removal}");
    if part == "password" {
        let login = &blueprint
            .postgres(cluster.strip_prefix("postgres.")?)?
            .credentials
            .application;
        fix += &format!(
            "; if the program reads only a file, give the Secret `{}` the source's password, and mount its key `{}` \
             instead",
            login.secret, login.key
        );
    }
    let finding = RULE
        .finding(Place::Key(gap.at.clone()), gap.describe())
        .label("the cutover changes no file")
        .because("a file usually overrides a variable, so the service keeps the source's value after the cutover")
        .fix(fix);
    Some(finding)
}

fn unmapped_login(gap: &CutoverGap<'_>, parts: &[&str]) -> Diagnostic {
    let cluster = &gap.cluster;
    let entry = |part: &&str| {
        format!(
            "YOUR_{}: {{from: {cluster}, text: \"{{{part}}}\"}}",
            part.to_uppercase()
        )
    };
    let entries = Vec::from_iter(parts.iter().map(entry)).join(", ");
    RULE.finding(Place::Key(gap.at.clone()), gap.describe())
        .label("`migrateFrom` and the new cluster have different values")
        .because("the source's values work until the cutover of `--migrate`, and then the service cannot log in")
        .fix(format!(
            "replace each variable that has the source's value: `env: {{{entries}}}`"
        ))
}

fn with_wiring_advice(blueprint: &Blueprint, gap: UnwiredNeed<'_>, mut finding: Diagnostic) -> Diagnostic {
    let store = &gap.need.reference;
    let mut reason = format!("the backups and verdicts of `{store}` do not cover data that is written elsewhere");
    let mut alternative = String::new();
    if let Some(rival) = gap.rival {
        if gap.service.existing_clusters.contains(store) {
            alternative =
                format!("; if that host leads to the Cluster, add it to `{store}.kubernetes.observed.services`");
        }
        finding = finding.also(Place::Value(rival), "names another host");
    } else if !gap.unread.is_empty() {
        let objects = Vec::from_iter(gap.unread.iter().map(|name| format!("`{name}`")));
        reason += &format!("; hagen has not read {}, which may hold an address", objects.join(", "));
    }

    let placeholder = address_placeholder(blueprint, store);
    let edit = format!(
        "give the service the variable that its image reads: \
         `env: {{YOUR_VARIABLE: {{from: {store}, text: \"{placeholder}\"}}}}`; do the same for the login"
    );
    finding
        .because(reason)
        .fix(describe_move(blueprint, store, &edit) + &alternative)
}
