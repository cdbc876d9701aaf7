//! Checks the fields that decide how services reach Redis and what they may do there: `router` and `allowCommands`.

use super::Resolver;
use crate::blueprint::raw;
use crate::blueprint::redis_commands::{SERVER_COMMANDS, find_withheld_command, withheld_commands};
use crate::blueprint::redis_router::supports_router;
use crate::blueprint::vendor::Vendor;
use crate::diagnostics::{Diagnostic, Place, nearest};
use crate::document::Path;

impl Resolver<'_> {
    pub(super) fn check_redis_access(&mut self, at: &Path, spec: &raw::Redis) {
        // An environment with another topology may switch an inherited router off.
        let wants_router = spec.router.as_ref().is_some_and(|router| router.enabled != Some(false));
        if wants_router && !supports_router(spec) {
            self.problems.push(unsupported_router(at, spec));
        }

        let field = at.key("auth").key("allowCommands");
        let has_users = spec.auth.enabled && Vendor::for_redis(spec).is_none();
        if !has_users && !spec.auth.allow_commands.is_empty() {
            self.problems.push(
                Diagnostic::warning("BP758", Place::Key(field), "`allowCommands` has no effect")
                    .because("hagen defines users only for a Redis that it runs itself, with `auth.enabled`")
                    .fix("leave `allowCommands` out"),
            );
            return;
        }
        for (index, command) in spec.auth.allow_commands.iter().enumerate() {
            self.problems
                .extend(check_command(Place::Value(field.index(index)), command));
        }
    }
}

fn unsupported_router(at: &Path, spec: &raw::Redis) -> Diagnostic {
    let fix = if spec.is_sentinel() {
        "leave `router` out and use clients that support Sentinel, or set `platform: kubernetes`"
    } else {
        "leave `router` out"
    };
    let title = "hagen renders a router only for `topology: sentinel` on Kubernetes";
    Diagnostic::error("BP755", Place::Key(at.key("router")), title)
        .rests_on(at.key("topology"))
        .rests_on(at.key("platform"))
        .fix(fix)
}

fn check_command(place: Place, written: &str) -> Option<Diagnostic> {
    let Some(command) = find_withheld_command(written) else {
        let fix = match nearest(&written.to_ascii_lowercase(), withheld_commands()) {
            Some(near) => format!("did you mean `{near}`?"),
            None => format!(
                "remove it; services already have every ordinary command, and can also get: {}",
                Vec::from_iter(withheld_commands()).join(", ")
            ),
        };
        return Some(
            Diagnostic::error("BP756", place, "`allowCommands` does not accept this command")
                .because("it lists only commands that services lack; an unknown name would stop Redis from starting")
                .fix(fix),
        );
    };

    SERVER_COMMANDS.contains(&command).then(|| {
        Diagnostic::warning(
            "BP757",
            place,
            format!("services may run the administrative command `{command}`"),
        )
        .because("such commands can disturb failovers and backups, or reveal the replication password")
        .fix("remove it, or waive this check if the application needs the command")
    })
}
