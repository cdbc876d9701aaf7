//! The roles for replication and for pods. IAM is global, so they are in the global root module.

use std::collections::BTreeMap;

use super::policy::{self, Account, allow_statement, bucket_arn, iam_statement, policy_document};
use crate::blueprint::{Blueprint, Region};
use crate::plan::aws::{IamWorkload, Queue, S3Store};
use crate::render::hcl::{Expr, HclBlock};
use crate::render::terraform::Roots;
use crate::render::terraform::roots::GLOBAL;

const TITLE: &str = "Roles in IAM.";

/// The characters that IAM allows a trust policy by default, and those of a statement without its ServiceAccounts.
const TRUST: (usize, usize) = (2048, 480);

fn with_policy(role: HclBlock, name: &str, statements: Vec<Expr>) -> [HclBlock; 2] {
    let policy = HclBlock::resource("aws_iam_role_policy", name)
        .set("name", "access")
        .set("role", role.attribute("name"));
    [role, policy.set("policy", policy_document(statements))]
}

pub(super) fn add_replication_role(account: Account<'_>, store: &S3Store<'_>, roots: &mut Roots) {
    let Some(replica) = store.replica else { return };
    let name = policy::replication_role(store.own);
    let source = bucket_arn(store.own);
    let service = [("Principal", Expr::object([("Service", "s3.amazonaws.com")]))];
    let role = HclBlock::resource("aws_iam_role", &name)
        .with_comment(format!("S3 copies {} to {}.", store.own.name, replica.name));
    let role = role.set("name", &name).set(
        "assume_role_policy",
        policy_document([iam_statement("Allow", &["sts:AssumeRole"], service)]),
    );
    let mut reads = vec![
        "s3:GetObjectVersionForReplication",
        "s3:GetObjectVersionAcl",
        "s3:GetObjectVersionTagging",
    ];
    reads.extend(
        store
            .lock_days
            .iter()
            .flat_map(|_| ["s3:GetObjectRetention", "s3:GetObjectLegalHold"]),
    );
    let mut statements = vec![
        allow_statement(&["s3:GetReplicationConfiguration", "s3:ListBucket"], [source.clone()]),
        allow_statement(&reads, [format!("{source}/*")]),
        allow_statement(
            &["s3:ReplicateObject", "s3:ReplicateDelete", "s3:ReplicateTags"],
            [format!("{}/*", bucket_arn(replica))],
        ),
    ];
    if store.has_key {
        statements.push(account.use_key(store.own, &["kms:Decrypt"]));
        statements.push(account.use_key(replica, &["kms:Encrypt", "kms:Decrypt", "kms:GenerateDataKey"]));
    }
    roots
        .root_mut(GLOBAL)
        .add_blocks("iam", TITLE, &store.origin, with_policy(role, &name, statements));
}

/// The statement that trusts some ServiceAccounts of one cluster, and the variable that names the cluster.
fn trust_statement(account: Account<'_>, region: &Region, subjects: &[String]) -> (HclBlock, Expr) {
    let description = format!(
        "The OIDC issuer URL of the cluster in {}. IAM must have an identity provider for it.",
        region.name
    );
    let variable = HclBlock::variable(&format!("oidc_issuer_{}", region.name), "string", &description);
    let issuer = || Expr::call("trimprefix", [variable.reference(), "https://".into()]);
    let provider = Expr::Joined(vec![
        account.iam_arn(region.aws_region(), "oidc-provider/").into(),
        issuer(),
    ]);
    let claims = Expr::call("formatlist", ["%s:%s".into(), issuer(), Expr::list(["aud", "sub"])]);
    let values = Expr::list(["sts.amazonaws.com".into(), Expr::list(subjects)]);
    let rest = [
        ("Principal", Expr::object([("Federated", provider)])),
        (
            "Condition",
            Expr::object([("StringEquals", Expr::call("zipmap", [claims, values]))]),
        ),
    ];
    let statement = iam_statement("Allow", &["sts:AssumeRoleWithWebIdentity"], rest);
    (variable, statement)
}

/// The pods may use the replica too, so a failover needs no change in IAM. They can delete no version.
fn bucket_grants(account: Account<'_>, store: &S3Store<'_>) -> Vec<Expr> {
    let mut keys = Vec::new();
    for prefix in &store.prefixes {
        let separator = if prefix.is_empty() { "" } else { "/" };
        keys.extend(
            store
                .buckets()
                .map(|bucket| format!("{}/{prefix}{separator}*", bucket_arn(bucket))),
        );
    }
    let objects = [
        "s3:GetObject",
        "s3:GetObjectVersion",
        "s3:PutObject",
        "s3:DeleteObject",
        "s3:AbortMultipartUpload",
    ];
    let mut all = vec![
        allow_statement(
            &["s3:ListBucket", "s3:ListBucketVersions", "s3:GetBucketLocation"],
            store.buckets().map(bucket_arn),
        ),
        allow_statement(&objects, keys),
    ];
    let with_keys = store.buckets().filter(|_| store.has_key);
    all.extend(with_keys.map(|bucket| account.use_key(bucket, &["kms:Decrypt", "kms:GenerateDataKey"])));
    all
}

/// The pods can neither purge nor delete a queue.
fn use_queues(workload: &IamWorkload<'_>) -> Option<Expr> {
    let actions = [
        "sqs:SendMessage",
        "sqs:ReceiveMessage",
        "sqs:DeleteMessage",
        "sqs:ChangeMessageVisibility",
        "sqs:GetQueueAttributes",
        "sqs:GetQueueUrl",
    ];
    let arn = |queue: &Queue<'_>| {
        format!(
            "arn:{}:sqs:{}:{}:{}",
            policy::arn_partition(queue.region),
            queue.region,
            queue.account,
            queue.name
        )
    };
    (!workload.queues.is_empty()).then(|| allow_statement(&actions, workload.queues.iter().map(arn)))
}

pub(super) fn add_workload_role(
    blueprint: &Blueprint,
    account: Account<'_>,
    workload: &IamWorkload<'_>,
    stores: &BTreeMap<String, S3Store<'_>>,
    roots: &mut Roots,
) {
    let name = workload.role.name;
    let root = roots.root_mut(GLOBAL);
    let subjects = workload
        .accounts
        .iter()
        .map(|item| format!("system:serviceaccount:{}:{item}", blueprint.namespace));
    let subjects: Vec<String> = subjects.collect();
    let (variables, trusted): (Vec<_>, Vec<_>) = blueprint
        .regions
        .iter()
        .map(|item| trust_statement(account, item, &subjects))
        .unzip();
    let role =
        HclBlock::resource("aws_iam_role", name).with_comment(format!("The pods that {} names.", workload.origin));
    let role = role
        .set("name", name)
        .set_optional("path", workload.role.path.map(|path| format!("/{path}/")));
    let statements = workload
        .stores
        .iter()
        .filter_map(|store| stores.get(store))
        .flat_map(|store| bucket_grants(account, store));
    let blocks = with_policy(
        role.set("assume_role_policy", policy_document(trusted)),
        name,
        statements.chain(use_queues(workload)).collect(),
    );
    root.add_blocks("iam", TITLE, &workload.origin, variables.into_iter().chain(blocks));
    root.add_note(
        "Create the clusters first; if a root module also has buckets, apply it with `-target=module.NAME` for now. \
         Create an OIDC provider in IAM for each cluster. `aws eks describe-cluster --name NAME --query \
         cluster.identity.oidc.issuer` prints an issuer. Keep the values in a file, because you cannot query them \
         from a lost region.",
    );
    root.add_note(
        "AWS takes changes to IAM and Route 53 only in us-east-1. While that region is down, existing roles and \
         records work, but this root module cannot be applied.",
    );
    let length = blueprint.regions.len() * (TRUST.1 + subjects.iter().map(|item| item.len() + 3).sum::<usize>());
    if length > TRUST.0 {
        root.add_note(format!(
            "The trust policy of `{name}` has about {length} characters, and IAM allows {} by default. Raise the \
             quota, or use several roles.",
            TRUST.0
        ));
    }
}
