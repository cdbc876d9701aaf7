//! ARNs and policy documents.

use sha2::{Digest, Sha256};

use crate::plan::aws::S3Bucket;
use crate::render::hcl::Expr;

/// The id of an AWS account.
#[derive(Clone, Copy)]
pub(crate) struct Account<'a>(pub &'a str);

/// The second part of every ARN in a region.
pub(crate) fn arn_partition(region: &str) -> &'static str {
    match region {
        _ if region.starts_with("cn-") => "aws-cn",
        _ if region.starts_with("us-gov-") => "aws-us-gov",
        _ => "aws",
    }
}

pub(crate) fn bucket_arn(bucket: S3Bucket<'_>) -> String {
    format!("arn:{}:s3:::{}", arn_partition(bucket.region), bucket.name)
}

/// The alias of a bucket's key. An alias has no dots, and a bucket has no underscores.
pub(crate) fn key_alias(bucket: S3Bucket<'_>) -> String {
    format!("alias/s3/{}", bucket.name.replace('.', "_"))
}

/// The role that replicates a bucket. The name of a role has at most 64 characters.
pub(crate) fn replication_role(bucket: S3Bucket<'_>) -> String {
    if bucket.name.len() <= 52 {
        return format!("{}-replication", bucket.name);
    }
    let hash: String = Sha256::digest(bucket.name)
        .iter()
        .take(4)
        .map(|byte| format!("{byte:02x}"))
        .collect();
    format!("{}-{hash}-replication", &bucket.name[..43])
}

impl Account<'_> {
    pub(crate) fn iam_arn(self, region: &str, resource: &str) -> String {
        format!("arn:{}:iam::{}:{resource}", arn_partition(region), self.0)
    }

    pub(crate) fn kms_arn(self, region: &str, resource: &str) -> String {
        format!("arn:{}:kms:{region}:{}:{resource}", arn_partition(region), self.0)
    }

    /// Allows the use of a bucket's key. Its id is known only in its own root module, so the alias selects it.
    pub(crate) fn use_key(self, bucket: S3Bucket<'_>, actions: &[&str]) -> Expr {
        let by_alias = iam_condition("ForAnyValue:StringEquals", "kms:ResourceAliases", key_alias(bucket));
        iam_statement(
            "Allow",
            actions,
            [
                ("Resource", self.kms_arn(bucket.region, "key/*").into()),
                ("Condition", by_alias),
            ],
        )
    }
}

pub(crate) fn iam_condition(test: &str, key: &str, value: impl Into<Expr>) -> Expr {
    Expr::object([(test, Expr::object([(key, value)]))])
}

pub(crate) fn iam_statement<const N: usize>(effect: &str, actions: &[&str], rest: [(&str, Expr); N]) -> Expr {
    let head = [
        ("Effect", Expr::from(effect)),
        ("Action", Expr::list(actions.iter().copied())),
    ];
    Expr::object(head.into_iter().chain(rest))
}

pub(crate) fn allow_statement(actions: &[&str], resources: impl IntoIterator<Item = String>) -> Expr {
    iam_statement("Allow", actions, [("Resource", Expr::list(resources))])
}

pub(crate) fn policy_document(statements: impl IntoIterator<Item = Expr>) -> Expr {
    Expr::call(
        "jsonencode",
        [Expr::object([
            ("Version", "2012-10-17".into()),
            ("Statement", Expr::list(statements)),
        ])],
    )
}
