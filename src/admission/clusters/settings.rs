//! Checks what a cluster's block says about the database: its first start, replication, logins and backup schedule.

use std::collections::BTreeSet;

use super::review::ClusterReview;
use crate::blueprint::cloudnative::{REPLICATION, read_operator_schedule};
use crate::blueprint::raw::cluster_spec::KeptGroup;
use crate::blueprint::secrets;
use crate::document::Path;
use crate::knowledge::quantities::go_duration;
use crate::kubernetes::tree::{ObjectTree, str_or_empty};
use crate::path;

const HBA_REMOTE_TYPES: [&str; 5] = ["host", "hostssl", "hostnossl", "hostgssenc", "hostnogssenc"];
const HBA_DIRECTIVES: [&str; 3] = ["include", "include_if_exists", "include_dir"];

impl ClusterReview<'_> {
    pub(super) fn check_settings(&mut self) {
        self.check_bootstrap();
        self.check_initial_statements();
        self.check_external_clusters();
        self.check_standbys();
        self.check_roles();
        self.check_access_rules();
        self.check_schedule();
    }

    fn check_bootstrap(&mut self) {
        let (method, start) = self.merged.block.bootstrap();
        for (other, _) in self.spec("bootstrap").entries().filter(|(other, _)| *other != method) {
            let fix = format!("remove it, or remove `{method}`");
            self.refuse(
                &path!["spec", "bootstrap", other],
                "the operator takes only one bootstrap method",
                &fix,
            );
        }

        let at = path!["spec", "bootstrap", method];
        let source = start.text("source");
        let known = self.spec("externalClusters").items();
        if !source.is_empty() && known.iter().all(|other| other["name"] != source) {
            let fix = "add an entry with this name to `spec.externalClusters`";
            self.refuse(&at.key("source"), "this source is not defined", fix);
        }

        // These names reach URLs, scripts and SQL, and have not passed the format of `database` and `user`.
        let is_plain = |c: char| c.is_ascii_alphanumeric() || "_-.".contains(c);
        for field in ["database", "owner"] {
            if start[field]
                .as_str()
                .is_some_and(|name| name.is_empty() || !name.chars().all(is_plain))
            {
                let fix = "use letters, digits, `_`, `-` and `.`";
                self.refuse(&at.key(field), "hagen cannot use this name in URLs and scripts", fix);
            }
        }
        if let Some(secret) = start["secret"]["name"].as_str() {
            self.check_secret_name(&at.key("secret"), secret);
        }
    }

    fn check_secret_name(&mut self, at: &Path, name: &str) {
        let is_allowed = |c: char| c.is_ascii_lowercase() || c.is_ascii_digit() || c == '-';
        let is_valid = |part: &str| !part.is_empty() && part.trim_matches('-') == part && part.chars().all(is_allowed);
        if !name.split('.').all(is_valid) {
            let fix = "use lower-case letters, digits, `-` and `.`, with a letter or a digit at each end";
            self.refuse(at, "no Secret can have this name", fix);
        }
    }

    fn check_initial_statements(&mut self) {
        for (key, statements) in self.spec("bootstrap.initdb").entries() {
            for (index, statement) in statements.items().iter().enumerate() {
                if !secrets::find_in_text(str_or_empty(statement)).is_empty() {
                    self.report_credential(&path!["spec", "bootstrap", "initdb", key].index(index));
                }
            }
        }
    }

    fn check_external_clusters(&mut self) {
        let written = self.written;
        let Some(cross) = &written.cross_region else { return };
        for (index, other) in self.spec("externalClusters").items().iter().enumerate() {
            if cross.endpoints.contains_key(other.text("name")) {
                self.refuse(
                    &path!["spec", "externalClusters"].index(index).key("name"),
                    "`crossRegion` renders an entry with the name of this region",
                    "rename this entry, and the `source` that refers to it",
                );
            }
        }
    }

    fn check_standbys(&mut self) {
        let members = u64::from(self.written.member_count());
        let most = self.spec("maxSyncReplicas").as_u64().unwrap_or(0);
        let synchronous = self.spec("postgresql.synchronous");
        let others = synchronous["standbyNamesPre"].items().len() + synchronous["standbyNamesPost"].items().len();

        let title = "a commit would wait for more standbys than there are";
        let fix = "lower it, or raise `members`";
        if synchronous["number"].as_u64() >= Some(members + others as u64) {
            self.refuse_if_written("spec.postgresql.synchronous.number", title, fix);
        }
        if most >= members {
            self.refuse_if_written("spec.maxSyncReplicas", title, fix);
        }
        if self.spec("minSyncReplicas").as_u64() > Some(most) {
            let title = "`minSyncReplicas` is above `maxSyncReplicas`";
            self.refuse_if_written("spec.minSyncReplicas", title, "lower it, or raise `maxSyncReplicas`");
        }
        if most > 0 {
            let title = "the operator refuses `synchronous` beside `maxSyncReplicas`";
            self.refuse_if_written("spec.postgresql.synchronous", title, "remove one of them");
        }
        if members == 1 && self.spec("primaryUpdateStrategy") == "supervised" {
            let title = "a supervised update needs a standby";
            self.refuse_if_written("spec.primaryUpdateStrategy", title, "remove it, or raise `members`");
        }
    }

    fn check_roles(&mut self) {
        let cluster = self.merged.cluster;
        let is_kept = self.merged.keeps(KeptGroup::Settings);
        let mut names = BTreeSet::from(["postgres", "streaming_replica"]);
        let mut secrets = BTreeSet::new();
        if !is_kept {
            names.extend([REPLICATION, cluster.user.as_str()]);
            secrets.insert(cluster.credentials.application.secret.as_str());
        }
        if cluster.spec.cross_region.is_some() {
            names.insert(REPLICATION);
            secrets.insert(cluster.credentials.replication.secret.as_str());
        }

        for (index, role) in self.spec("managed.roles").items().iter().enumerate() {
            let at = path!["spec", "managed", "roles"].index(index);
            let Some(name) = role["name"].as_str() else { continue };
            if !(1..=63).contains(&name.len()) || name.contains(char::is_control) {
                self.refuse(
                    &at.key("name"),
                    "no role can have this name",
                    "use 1 to 63 characters on one line",
                );
            } else if !names.insert(name) || name.starts_with("pg_") || name.starts_with("cnpg_") {
                let title = format!("the role `{name}` is reserved, or defined already");
                self.refuse(&at.key("name"), &title, "choose another name");
            }
            if role["connectionLimit"].as_i64().is_some_and(|limit| limit < -1) {
                self.refuse(
                    &at.key("connectionLimit"),
                    "this limit is negative",
                    "use `-1` for no limit",
                );
            }

            let Some(secret) = role["passwordSecret"]["name"].as_str() else {
                continue;
            };
            self.check_secret_name(&at.key("passwordSecret"), secret);
            if !is_kept && !secrets.insert(secret) {
                let title = "this Secret contains the `username` of another role";
                self.refuse(&at.key("passwordSecret"), title, "give each role its own Secret");
            }
        }
    }

    fn check_access_rules(&mut self) {
        for (index, entry) in self.spec("postgresql.pg_hba").items().iter().enumerate() {
            let at = path!["spec", "postgresql", "pg_hba"].index(index);
            let text = str_or_empty(entry);
            let is_valid = if self.merged.keeps(KeptGroup::Settings) {
                // The operator copies an entry into the file, so it may contain whatever the file may.
                text.replace("\\\n", "").lines().all(is_hba_line)
            } else {
                is_hba_rule(text) && !text.contains(|c: char| c.is_control() && c != '\t')
            };
            if !secrets::find_in_text(text).is_empty() {
                self.report_credential(&at);
            } else if !is_valid {
                let fix = "use one line of the form `hostssl DATABASE ROLE ADDRESS METHOD`";
                self.refuse(&at, "this is not a rule of pg_hba.conf", fix);
            }
        }
    }

    /// Verdicts and alerts would otherwise rely on `backup.full`, which this schedule replaces.
    fn check_schedule(&mut self) {
        let schedule = str_or_empty(self.merged.block.scheduled_backup.spec.field("schedule"));
        let period = schedule.strip_prefix("@every ").and_then(go_duration);
        if period.is_none() && read_operator_schedule(schedule).is_none() {
            self.refuse_if_written(
                "scheduledBackup.spec.schedule",
                "hagen cannot derive the times of this schedule",
                "remove it and set `backup.full`, or use six fields that start with the second: `0 0 2 * * *`",
            );
        }
    }
}

fn is_hba_rule(line: &str) -> bool {
    let words: Vec<&str> = line.split_whitespace().collect();
    match words.first() {
        Some(&"local") => words.len() >= 4,
        Some(kind) => words.len() >= 5 && HBA_REMOTE_TYPES.contains(kind),
        None => false,
    }
}

/// Whether a line is blank, a comment, a directive or a rule.
fn is_hba_line(line: &str) -> bool {
    let first = line.split_whitespace().next();
    first.is_none_or(|word| word.starts_with('#') || HBA_DIRECTIVES.contains(&word)) || is_hba_rule(line)
}
