//! The script that gives roles new passwords, the same on hosts and in pods.

use serde::Serialize;

use super::dcs;
use crate::blueprint::Postgres;

/// The login that takes turns with another one: two passwords at once are two logins.
pub(crate) fn alternate_login(user: &str) -> String {
    user.strip_suffix("_b")
        .filter(|first| !first.is_empty())
        .map_or_else(|| format!("{user}_b"), str::to_owned)
}

/// Template context of `login.sh`.
#[derive(Serialize)]
pub(crate) struct LoginScript {
    cluster: String,
    psql: String,
    database: String,
    run: String,
    port: u16,
    superuser: &'static str,
    /// Roles that are not service logins.
    keep: String,
}

impl LoginScript {
    pub(crate) const TEMPLATE: &'static str = "patroni/login.sh.tera";

    /// For a member with PostgreSQL's programs in `bin` and its socket in `run`.
    pub(crate) fn new(cluster: &Postgres, bin: &str, run: &str, port: u16) -> Self {
        Self {
            cluster: cluster.name.clone(),
            psql: format!("{bin}/psql"),
            database: cluster.database.clone(),
            run: run.to_owned(),
            port,
            superuser: dcs::SUPERUSER,
            keep: [dcs::SUPERUSER, dcs::REPLICATION, dcs::REWIND, dcs::MONITORING].join(" "),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::alternate_login;

    #[test]
    fn logins_take_turns() {
        assert_eq!(alternate_login("shop"), "shop_b");
        assert_eq!(alternate_login(&alternate_login("shop")), "shop");
    }
}
