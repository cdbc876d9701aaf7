//! Refuses the fields of `postgres.NAME.kubernetes` that would undo a guarantee, or that the operator would reject.

use std::collections::BTreeSet;

use super::workloads::MEMBER;
use crate::blueprint::cloudnative::REPLICATION;
use crate::blueprint::cluster_spec::{CnpgBlock, CnpgFields, CnpgPlacement, TaintComparison};
use crate::blueprint::{Blueprint, Postgres, credential, secrets};
use crate::diagnostics::{Diagnostic, Place};
use crate::document::Path;
use crate::kubernetes::node_selection::{NODE_LOSS_TAINTS, NodeLabel};
use crate::path;

/// Selectors, identities and GitOps tools read the labels and annotations of these domains.
const RESERVED_DOMAINS: [&str; 6] = [
    "app.kubernetes.io",
    "argocd.argoproj.io",
    "azure.workload.identity",
    "cnpg.io",
    "hagen.dev",
    "kustomize.toolkit.fluxcd.io",
];
const HBA_TYPES: [&str; 6] = ["local", "host", "hostssl", "hostnossl", "hostgssenc", "hostnogssenc"];

fn refusal(at: Path, title: &str, fix: &str) -> Diagnostic {
    Diagnostic::error("BP664", Place::Value(at), title).fix(fix)
}

pub(super) fn check_clusters(blueprint: &Blueprint) -> Vec<Diagnostic> {
    let mut problems = Vec::new();
    for cluster in blueprint.cnpg_clusters() {
        let block = blueprint.extensions().cnpg_block(&cluster.name);
        check_node_counts(blueprint, cluster, block, &mut problems);
        let Some(CnpgBlock { spec, .. }) = block else { continue };
        let at = path!["postgres", &cluster.name, "kubernetes", "spec"];
        check_placement(&at.key("affinity"), &spec.affinity, &mut problems);
        check_roles(&at.key("managed").key("roles"), cluster, spec, &mut problems);
        check_texts(&at, spec, &mut problems);
        let request = cluster.spec.resources.as_ref().unwrap_or(&MEMBER).cpu;
        if spec
            .resources
            .limits
            .cpu
            .is_some_and(|limit| limit.millis() < request.millis())
        {
            let at = at.key("resources").key("limits").key("cpu");
            problems.push(refusal(
                at,
                "the CPU limit is below the request",
                &format!("set it to `{request}` or more"),
            ));
        }
    }
    problems
}

fn check_placement(at: &Path, placement: &CnpgPlacement, problems: &mut Vec<Diagnostic>) {
    for key in placement.node_selector.keys() {
        if matches!(
            NodeLabel::from_key(key.as_str()),
            NodeLabel::Host | NodeLabel::Zone | NodeLabel::Region
        ) {
            let title = "this selector pins the instances and every restored copy to one node, zone or region";
            problems.push(refusal(
                at.key("nodeSelector").key(key.as_str()),
                title,
                "select the label of a node pool",
            ));
        }
    }
    for (index, toleration) in placement.tolerations.iter().enumerate() {
        let at = at.key("tolerations").index(index);
        if NODE_LOSS_TAINTS.contains(&toleration.key.as_str()) {
            problems.push(refusal(
                at.key("key"),
                "this toleration would keep pods on a lost node",
                "remove it",
            ));
        } else if toleration.operator == Some(TaintComparison::Exists) && toleration.value.is_some() {
            problems.push(refusal(
                at.key("value"),
                "`Exists` takes no value",
                "remove `value` or `operator`",
            ));
        }
    }
}

fn check_roles(at: &Path, cluster: &Postgres, spec: &CnpgFields, problems: &mut Vec<Diagnostic>) {
    let mut names = BTreeSet::from(["postgres", "streaming_replica", REPLICATION, cluster.user.as_str()]);
    let mut secrets: BTreeSet<_> = cluster.login_secrets().map(|(login, _)| &login.secret).collect();
    for (index, role) in spec.managed.roles.iter().enumerate() {
        let name = role.name.as_str();
        if !names.insert(name) || name.starts_with("pg_") || name.starts_with("cnpg_") {
            let title = format!("the role `{name}` is reserved, or defined already");
            problems.push(refusal(at.index(index).key("name"), &title, "choose another name"));
        }
        if role
            .password_secret
            .as_ref()
            .is_some_and(|secret| !secrets.insert(&secret.name))
        {
            let title = "this Secret contains the `username` of another role";
            problems.push(refusal(
                at.index(index).key("passwordSecret"),
                title,
                "give each role its own Secret",
            ));
        }
    }
}

fn check_texts(at: &Path, spec: &CnpgFields, problems: &mut Vec<Diagnostic>) {
    let metadata = &spec.inherited_metadata;
    let labels = metadata.labels.keys().map(|key| ("labels", key.as_str()));
    for (map, key) in labels.chain(metadata.annotations.keys().map(|key| ("annotations", key.as_str()))) {
        if key
            .split_once('/')
            .is_some_and(|(domain, _)| RESERVED_DOMAINS.contains(&domain))
        {
            let at = at.key("inheritedMetadata").key(map).key(key);
            problems.push(refusal(
                at,
                &format!("`{key}` belongs to hagen or to a controller"),
                "remove it",
            ));
        }
    }
    let mut credentials = Vec::new();
    for (parent, map, labels) in [
        ("inheritedMetadata", "labels", &metadata.labels),
        ("affinity", "nodeSelector", &spec.affinity.node_selector),
    ] {
        for (key, value) in labels {
            if credential::is_credential_name(key.as_str()) && credential::is_literal(value.as_str()) {
                credentials.push(at.key(parent).key(map).key(key.as_str()));
            }
        }
    }
    for (index, line) in spec.postgresql.pg_hba.iter().enumerate() {
        let at = at.key("postgresql").key("pg_hba").index(index);
        let words: Vec<&str> = line.split_whitespace().collect();
        let least = if words.first() == Some(&"local") { 4 } else { 5 };
        if words.len() < least || !HBA_TYPES.contains(&words[0]) {
            let fix = "use the form `hostssl DATABASE ROLE ADDRESS METHOD`";
            problems.push(refusal(at, "PostgreSQL would not start with this line", fix));
        } else if !secrets::find_in_text(line).is_empty() {
            credentials.push(at);
        }
    }
    for (key, statements) in spec.init_sql() {
        let secret = statements
            .iter()
            .enumerate()
            .filter(|(_, text)| !secrets::find_in_text(text).is_empty());
        credentials.extend(secret.map(|(index, _)| at.key("bootstrap").key("initdb").key(key).index(index)));
    }
    for at in credentials {
        let title = format!("`{at}` appears to contain a credential");
        let fix = "remove it; a role gets its password from `passwordSecret` in `managed.roles`";
        problems.push(Diagnostic::error("BP014", Place::Value(at), title).fix(fix));
    }
}

/// Each member needs its own node, and no zone takes more than its share of the members.
fn check_node_counts(
    blueprint: &Blueprint,
    cluster: &Postgres,
    block: Option<&CnpgBlock>,
    problems: &mut Vec<Diagnostic>,
) {
    for region in blueprint.regions.iter().filter(|region| cluster.role(region).is_some()) {
        let members = cluster.member_count(region);
        let share = members.div_ceil(region.spec.zones.len().max(1));
        let (at, places) = if let Some(counted) = block.and_then(|block| block.counted_nodes(region)) {
            let places = counted.values().map(|nodes| share.min(*nodes)).sum();
            (path!["postgres", &cluster.name, "kubernetes", "eligibleNodes"], places)
        } else if let Some(nodes) = region.spec.nodes.filter(|_| !blueprint.has_zone_labels(region)) {
            (path!["regions", &region.name, "nodes", "count"], nodes.count as usize)
        } else {
            continue;
        };
        if places < members {
            let title = format!(
                "only {places} of {members} instances of `{}` can start in {}",
                cluster.name, region.name
            );
            problems.push(
                Diagnostic::error("BP665", Place::Key(at), title)
                    .because(format!(
                        "each instance needs its own node, and a zone takes at most {share}"
                    ))
                    .fix(format!(
                        "provide {share} in each of {}, or lower `members`",
                        region.spec.zones.join(", ")
                    )),
            );
        }
    }
}
