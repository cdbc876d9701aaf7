//! Expands the variables of Argo CD's build environment, such as `$ARGOCD_APP_NAME`, in the value of a Helm parameter.

use crate::knowledge::placeholders::placeholder;
use crate::kubernetes::tree::ObjectTree;

/// The characters that are a whole name after `$`, as in a shell.
const SPECIAL_NAMES: &str = "*#$@!?-0123456789";

/// Expands `$NAME` and `${NAME}` for one `source` of an Application, as Go's `os.Expand` does.
pub(super) fn expand_build_variables<T: ObjectTree>(written: &str, application: &T, source: &T) -> String {
    let mut expanded = String::new();
    let mut rest = written;
    while let Some((before, after)) = rest.split_once('$') {
        expanded.push_str(before);
        if let Some((name, after_name)) = split_variable(after) {
            expanded.push_str(&look_up(name, application, source));
            rest = after_name;
        } else {
            expanded.push('$');
            rest = after;
        }
    }
    expanded + rest
}

/// Splits the text after a `$` into the name of a variable and the rest. `None` if no variable starts there.
fn split_variable(text: &str) -> Option<(&str, &str)> {
    if let Some(body) = text.strip_prefix('{') {
        // Go drops a `${` that is never closed.
        return Some(body.split_once('}').unwrap_or(("", body)));
    }
    if text.starts_with(|first| SPECIAL_NAMES.contains(first)) {
        return Some(text.split_at(1));
    }

    let end = text.find(|c: char| !c.is_ascii_alphanumeric() && c != '_');
    let (name, rest) = text.split_at(end.unwrap_or(text.len()));
    (!name.is_empty()).then_some((name, rest))
}

fn look_up<T: ObjectTree>(name: &str, application: &T, source: &T) -> String {
    let value = match name {
        "$" => "$",
        "ARGOCD_APP_NAME" => application.text("metadata.name"),
        "ARGOCD_APP_NAMESPACE" => application.text("spec.destination.namespace"),
        "ARGOCD_APP_PROJECT_NAME" => application.text("spec.project"),
        "ARGOCD_APP_SOURCE_PATH" => source.text("path"),
        "ARGOCD_APP_SOURCE_REPO_URL" => source.text("repoURL"),
        "ARGOCD_APP_SOURCE_TARGET_REVISION" => source.text("targetRevision"),
        // Argo CD resolves the revision when it syncs.
        "ARGOCD_APP_REVISION" | "ARGOCD_APP_REVISION_SHORT" | "ARGOCD_APP_REVISION_SHORT_8" => {
            return placeholder(name);
        }
        // Argo CD replaces any other variable with nothing.
        _ => "",
    };
    value.to_owned()
}
