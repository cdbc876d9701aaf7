//! The settings of Flux and Argo CD that may change although they deploy data.

use super::ValueEdit;
use crate::kubernetes::tree::ObjectTree;

/// These settings decide when and how long a deployer works, or what it reports.
const PACING_KEYS: &str = "cleanupOnFail commonMetadata crds createNamespace dependsOn disableHooks \
    disableOpenAPIValidation disableSchemaValidation disableWait disableWaitForJobs driftDetection goTemplate \
    goTemplateOptions healthCheckExprs healthChecks ignoreDifferences info interval managedNamespaceMetadata \
    maxHistory project recreate remediateLastFailure retries retry retryInterval selfHeal test timeout wait";
/// hagen compares the objects that result from these settings. `hazards::sources` stops another branch or repository.
const COMPARED_KEYS: &str = "chart chartRef components generators images patches path postBuild source sourceRef \
    sources valuesFrom";
/// The rules about pruning, ownership and replacement decide on these settings.
const RULED_KEYS: &str = "chartNameChangeStrategy deletionPolicy destination finalizers \
    preserveResourcesOnDeletion releaseName storageNamespace targetNamespace";
/// Argo CD's options that delete nothing.
const SYNC_OPTIONS: &str = "ApplyOutOfSyncOnly CreateNamespace Delete Prune PruneLast PrunePropagationPolicy \
    RespectIgnoreDifferences ServerSideApply SkipDryRunOnMissingResource Validate";

pub(super) fn is_harmless_setting(edit: &ValueEdit<'_>) -> bool {
    if [PACING_KEYS, COMPARED_KEYS, RULED_KEYS, SYNC_OPTIONS]
        .iter()
        .any(|keys| edit.is_below(keys))
    {
        return true;
    }
    let is_off = edit.after.is_null() || edit.after.literal() == "false";
    match edit.names[..] {
        // The rules about pruning and replacement know these two of a Kustomization.
        ["spec", "prune" | "force"] | [.., "automated"] | [.., "decryption", "provider"] if edit.after.is_set() => true,
        [.., "prune" | "force" | "allowEmpty" | "Force" | "Replace"] => is_off,
        [.., "remediation", "strategy"] => edit.after != "uninstall",
        [.., "install" | "upgrade", "strategy", _] => true,
        _ => edit.is_below("decryption") && edit.before.is_null(),
    }
}
