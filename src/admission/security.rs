//! Holds a merged pod against the namespace's Pod Security level, and against itself.

use serde_json::Value;

use super::review::BlockReview;
use crate::blueprint::pod_fields::CONTAINER_LISTS;
use crate::blueprint::pod_security::find_violations;
use crate::diagnostics::{Diagnostic, Place};
use crate::document::{Path, Step};
use crate::kubernetes::tree::array_or_empty;
use crate::path;

impl BlockReview<'_> {
    /// `pod` is the merged pod's `spec`.
    pub(super) fn check_security(&mut self, pod: &Value) {
        if !self.check_security_level(pod) {
            return;
        }
        for list in CONTAINER_LISTS {
            for (index, container) in array_or_empty(&pod[list]).iter().enumerate() {
                let at = self.block_field(pod, &path![list].index(index).key("securityContext"));
                self.check_security_context(&at, &container["securityContext"], &pod["securityContext"]);
            }
        }
    }

    /// The field of the block for a field of the merged pod. hagen's own items come first in each list.
    fn block_field(&self, pod: &Value, field: &Path) -> Path {
        let [Step::Key(list), Step::Index(index), rest @ ..] = field.steps() else {
            return path!["pod"].join(field.steps());
        };
        let own = array_or_empty(&pod[list])
            .len()
            .saturating_sub(self.merge.fields.pod.list(list).len());
        index
            .checked_sub(own)
            .map_or_else(|| path!["container"], |index| path!["pod", list].index(index))
            .join(rest)
    }

    /// Returns whether the level admits the pod.
    fn check_security_level(&mut self, pod: &Value) -> bool {
        let level = self.merge.blueprint.pod_security_level();
        let mut violations = find_violations(pod);
        // `hostNetwork` is refused at every level.
        violations.retain(|violation| violation.needs > level && violation.at != path!["hostNetwork"]);
        for violation in &violations {
            let field = self.block_field(pod, &violation.at);
            let (place, subject, other_fix) = if self.is_written(&field) {
                (self.place(&field), "this setting", "remove it")
            } else {
                let profile = path!["services", self.merge.service.name, "security", "profile"];
                (
                    Place::Key(profile),
                    "the image's own user and capabilities",
                    "use the profile `hardened`",
                )
            };
            let title = format!("the Pod Security level `{}` does not admit {subject}", level.name());
            let problem = Diagnostic::error("BP643", place, title)
                .because("the API server would accept the workload, and then refuse each of its pods")
                .fix(format!(
                    "set `platform.podSecurity: {}`, or {other_fix}",
                    violation.needs.name()
                ));
            self.problems.push(problem);
        }
        violations.is_empty()
    }

    fn check_security_context(&mut self, at: &Path, context: &Value, pod_context: &Value) {
        let setting = |key: &str| context.get(key).unwrap_or(&pod_context[key]);
        if setting("runAsUser") == 0 && setting("runAsNonRoot") == true {
            let at = if context["runAsUser"] == 0 {
                at.clone()
            } else {
                path!["pod", "securityContext"]
            };
            let fix = "set `runAsNonRoot: false` beside it, or `security.profile: image`";
            self.reject(
                &at.key("runAsUser"),
                "the kubelet does not start a container as root under `runAsNonRoot`",
                fix,
            );
        }
        if context["privileged"] == true && context["allowPrivilegeEscalation"] == false {
            let fix = "set `allowPrivilegeEscalation: true` beside it";
            self.reject(
                &at.key("privileged"),
                "a privileged container cannot forbid privilege escalation",
                fix,
            );
        }
    }
}
