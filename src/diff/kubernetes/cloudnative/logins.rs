//! Rates changes to who can log in to a Cluster: the services' login in `bootstrap`, and the managed roles.

use serde_json::Value;

use super::reload_rating;
use crate::blueprint::cloudnative::{EVERY_MEMBER, FENCED};
use crate::diff::kubernetes::containers::renamed_role_rating;
use crate::diff::kubernetes::subject::ChangedField;
use crate::diff::{Risk, RiskRating, content};
use crate::kubernetes::tree::ObjectTree;

/// The part of `bootstrap` that the operator keeps reading after the first start, with its defaults.
pub(super) struct ApplicationLogin<'a> {
    pub database: &'a str,
    pub owner: &'a str,
    /// `None` if the operator generates the Secret.
    secret: Option<&'a str>,
}

impl<'a> ApplicationLogin<'a> {
    pub(super) fn of(cluster: &'a Value) -> Self {
        let written = |path: &str| {
            let methods = cluster.at("spec.bootstrap").entries();
            methods
                .map(|(_, method)| method.text(path))
                .find(|text| !text.is_empty())
        };
        let database = written("database").unwrap_or("app");
        Self {
            database,
            owner: written("owner").unwrap_or(database),
            secret: written("secret.name"),
        }
    }
}

pub(super) fn rate_bootstrap(field: &ChangedField<'_>, keys: &[&str]) -> RiskRating {
    // The stopped Cluster of a lost region may be rendered without `bootstrap`.
    if field.new["metadata"]["annotations"][FENCED] == EVERY_MEMBER {
        return RiskRating::new(Risk::None, "this field has no effect while every instance is fenced");
    }

    // A restore names the same login under another method, so the field's own values do not tell.
    let old = ApplicationLogin::of(field.old);
    let new = ApplicationLogin::of(field.new);
    match keys {
        [_] | [_, "database"] if old.database != new.database => content::settings::other_database(),
        [_] | [_, "owner"] if old.owner != new.owner => renamed_role_rating(),
        [_] | [_, "secret", ..] if old.secret != new.secret => rate_secret(field.subject.name, old.secret, new.secret),
        [
            "initdb",
            "postInitSQL" | "postInitTemplateSQL" | "postInitApplicationSQL",
        ] => RiskRating::new(
            Risk::None,
            "the operator runs these statements only in a new, empty Cluster",
        )
        .by("run the grants and your own statements on the primary; an existing database needs no archive guard"),
        _ => RiskRating::new(
            Risk::None,
            "the operator reads this field only for a Cluster that has no volumes yet",
        )
        .by("to start from other data, follow \"Data is wrong or gone\" in the runbooks"),
    }
}

fn rate_secret(cluster: &str, old: Option<&str>, new: Option<&str>) -> RiskRating {
    let generated = format!("{cluster}-app");
    let old_name = old.unwrap_or(&generated);
    match new {
        Some(name) if name == old_name => RiskRating::unrated(format!(
            "the operator stops generating the Secret `{name}`, and hagen cannot tell whether you provide it with the \
             same password and keys"
        )),
        Some(name) => RiskRating::unrated(format!(
            "the operator sets the login's password from the Secret `{name}`; unless `{old_name}` contains the same \
             password, the clients that read it are refused"
        )),
        None => RiskRating::new(
            Risk::Outage,
            "the operator generates the login's Secret, and clients with another password are refused",
        )
        .by(format!("set `credentials.application` to the Secret `{old_name}`")),
    }
}

pub(super) fn rate_roles(field: &ChangedField<'_>, keys: &[&str]) -> Option<RiskRating> {
    if locks_out_role(field) {
        return Some(RiskRating::new(
            Risk::Outage,
            "a role is dropped or loses its login, so its clients are refused",
        ));
    }
    let is_harmless = match keys {
        // The operator leaves a role alone once the list no longer has it.
        [] => !field.is_replaced() && !sets_owner_password(field),
        ["comment"] => true,
        ["login" | "createdb" | "createrole" | "inherit" | "replication"] => field.after == true,
        ["inRoles"] => field.is_added() || field.only_adds_items(),
        _ => false,
    };
    is_harmless.then(reload_rating)
}

fn find_role<'a>(cluster: &'a Value, name: &str) -> &'a Value {
    let mut roles = cluster.at("spec.managed.roles").items().iter();
    roles.find(|role| role["name"] == name).unwrap_or(&Value::Null)
}

fn locks_out_role(field: &ChangedField<'_>) -> bool {
    let owner = ApplicationLogin::of(field.old).owner;
    field.new.at("spec.managed.roles").items().iter().any(|role| {
        let before = find_role(field.old, role.text("name"));
        let had_login = before["login"] == true || before.is_null() && role["name"] == owner;
        let is_dropped = role["ensure"] == "absent" && before["ensure"] != "absent";
        let loses_password = role["disablePassword"] == true && before["disablePassword"] != true;
        is_dropped || had_login && (role["login"] != true || loses_password)
    })
}

/// Whether a new entry gives the services' role the password of another Secret.
fn sets_owner_password(field: &ChangedField<'_>) -> bool {
    let login = ApplicationLogin::of(field.new);
    let secret = find_role(field.new, login.owner).at("passwordSecret.name").as_str();
    find_role(field.old, login.owner).is_null() && secret.is_some() && secret != login.secret
}
