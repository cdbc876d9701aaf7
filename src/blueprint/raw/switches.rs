//! Switches for degraded modes.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use super::Reference;
use crate::blueprint::ItemRef;
use crate::blueprint::units::Duration;

/// A switch that puts the system into a degraded mode.
#[derive(Debug, Clone, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
#[schemars(
    extend(
        "examples" = [{
            "does": "search is hidden",
            "when": "search fails for 5 minutes",
            "on": "flags set search off",
            "off": "flags set search on",
            "check": "flags is search off"
        }]
    )
)]
#[non_exhaustive]
pub struct Switch {
    /// The effect on users while the switch is on.
    #[schemars(regex(pattern = super::prose::PROSE))]
    #[schemars(extend("examples" = ["search is hidden"]))]
    #[serde(deserialize_with = "super::prose::joined")]
    pub does: String,
    /// The trigger: when to turn the switch on.
    #[schemars(regex(pattern = super::prose::PROSE))]
    #[schemars(extend("examples" = ["search fails for 5 minutes"]))]
    #[serde(deserialize_with = "super::prose::joined")]
    pub when: String,
    /// The shell command that turns it on. Pass secrets as variables.
    #[schemars(regex(pattern = super::prose::COMMAND))]
    #[schemars(extend("examples" = ["flags set search off"]))]
    #[serde(deserialize_with = "super::prose::joined")]
    pub on: String,
    /// The shell command that turns it off.
    #[schemars(regex(pattern = super::prose::COMMAND))]
    #[schemars(extend("examples" = ["flags set search on"]))]
    #[serde(deserialize_with = "super::prose::joined")]
    pub off: String,
    /// A shell command that succeeds only while the switch is on.
    #[schemars(regex(pattern = super::prose::COMMAND))]
    #[schemars(extend("examples" = ["flags is search off"]))]
    #[serde(deserialize_with = "super::prose::joined")]
    pub check: String,
    /// The item that stores the switch's state. It must work while the switch is needed.
    /// A service on Vercel means its Edge Config.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(extend("examples" = ["redis.cache"]))]
    pub lives_in: Option<Reference>,
    /// The switch is on while any of these datastores is being restored, for example to show a maintenance page.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[schemars(extend("examples" = [["postgres.main"]]))]
    pub during: Vec<Reference>,
    /// The time from the command until every instance follows it. Without it, that time is unknown.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(extend("examples" = ["30s"]))]
    pub takes: Option<Duration>,
    /// A gauge of your services that is 1 while the switch is on. An alert then says so.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(regex(pattern = r"^[a-zA-Z_:][a-zA-Z0-9_:]*$"))]
    #[schemars(extend("examples" = ["search_hidden"]))]
    pub metric: Option<String>,
}

impl Switch {
    /// The item whose outage takes the switch along. An Edge Config works while its service fails.
    pub(crate) fn fails_with(&self, spec: &super::Blueprint) -> Option<&str> {
        let home = self.lives_in.as_ref()?.as_str();
        let service = ItemRef::service_name(home).and_then(|name| spec.services.get(name));
        service
            .is_none_or(|service| service.platform != super::ServicePlatform::Vercel)
            .then_some(home)
    }

    pub(crate) fn commands_by_field(&self) -> [(&'static str, &str); 3] {
        [("on", &self.on), ("off", &self.off), ("check", &self.check)]
    }
}
