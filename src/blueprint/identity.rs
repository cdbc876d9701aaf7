//! The cloud identities that pods take on.

use super::raw::DestinationKind;

/// An IAM role of AWS.
#[derive(Debug, Clone, Copy)]
pub(crate) struct IamRoleArn<'a> {
    pub account: &'a str,
    /// The part between `role/` and the name, without the outer slashes.
    pub path: Option<&'a str>,
    pub name: &'a str,
}

impl<'a> IamRoleArn<'a> {
    /// Reads `arn:aws:iam::ACCOUNT:role/PATH/NAME`.
    pub(crate) fn parse(arn: &'a str) -> Option<Self> {
        let (account, rest) = arn
            .strip_prefix("arn:aws")?
            .split_once(":iam::")?
            .1
            .split_once(":role/")?;
        let (path, name) = rest
            .rsplit_once('/')
            .map_or((None, rest), |(path, name)| (Some(path), name));
        let is_account = account.len() == 12 && account.bytes().all(|b| b.is_ascii_digit());
        let is_name = (1..=64).contains(&name.len()) && !name.contains([':', '~']);
        (is_account && is_name).then_some(Self { account, path, name })
    }
}

/// Whether this is the client id of an Azure identity, which is a UUID.
pub(crate) fn is_azure_client_id(identity: &str) -> bool {
    identity.split('-').map(str::len).eq([8, 4, 4, 4, 12])
        && identity.bytes().all(|byte| byte == b'-' || byte.is_ascii_hexdigit())
}

impl super::Service {
    pub(crate) fn azure_client_id(&self) -> Option<&str> {
        self.spec
            .workload_identity
            .as_deref()
            .filter(|identity| is_azure_client_id(identity))
    }
}

/// The provider that an identity belongs to by its form, as the kind of its object store.
pub(crate) fn identity_provider(identity: &str) -> Option<DestinationKind> {
    let is_google = identity.contains('@') && identity.ends_with(".gserviceaccount.com");
    IamRoleArn::parse(identity)
        .map(|_| DestinationKind::S3)
        .or(is_google.then_some(DestinationKind::Gcs))
        .or(is_azure_client_id(identity).then_some(DestinationKind::AzureBlob))
}

/// The annotation that gives a ServiceAccount an identity for this kind of store.
pub(crate) const fn provider_annotation(kind: DestinationKind) -> Option<&'static str> {
    match kind {
        DestinationKind::S3 => Some("eks.amazonaws.com/role-arn"),
        DestinationKind::Gcs => Some("iam.gke.io/gcp-service-account"),
        DestinationKind::AzureBlob => Some("azure.workload.identity/client-id"),
        DestinationKind::Directory => None,
    }
}

/// The annotation that gives a ServiceAccount this identity.
pub(crate) fn annotation_key(identity: &str) -> Option<&'static str> {
    provider_annotation(identity_provider(identity)?)
}
