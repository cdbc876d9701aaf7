//! Connects to AWS as its command line does: with its credentials, proxies and trusted authorities.

use std::collections::BTreeMap;
use std::sync::{Mutex, PoisonError};
use std::time::Duration;
use std::{env, fs};

use anyhow::{anyhow, bail};
use aws_config::timeout::TimeoutConfig;
use aws_config::{BehaviorVersion, Region, SdkConfig};
use aws_sdk_route53::config::{ProvideCredentials as _, SharedCredentialsProvider};
use aws_smithy_http_client::proxy::ProxyConfig;
use aws_smithy_http_client::tls::rustls_provider::CryptoMode;
use aws_smithy_http_client::tls::{Provider, TlsContext, TrustStore};
use aws_smithy_http_client::{Connector, ConnectorBuilder};
use aws_smithy_runtime_api::client::http::{
    HttpConnector, HttpConnectorFuture, SharedHttpClient, SharedHttpConnector, http_client_fn,
};
use aws_smithy_runtime_api::client::orchestrator::HttpRequest;
use aws_smithy_runtime_api::client::result::ConnectorError;
use data_encoding::BASE64;
use rustls::RootCertStore;
use rustls::pki_types::CertificateDer;
use rustls::pki_types::pem::PemObject as _;

use super::error_chain;
use super::proxy::ProxyChoice;
use crate::knowledge::proxy::ProxyConvention;

/// Loads the configuration and logs in once, so that no retry starts a slow `credential_process` again.
pub(super) async fn load_config(timeout: Duration) -> anyhow::Result<SdkConfig> {
    let client = build_http_client(
        TlsContext::builder()
            .with_trust_store(load_trust_store().await?)
            .build()?,
    );
    let timeouts = TimeoutConfig::builder()
        .operation_attempt_timeout(timeout)
        .connect_timeout(timeout)
        .build();
    let loader = || {
        aws_config::defaults(BehaviorVersion::latest())
            .http_client(client.clone())
            .timeout_config(timeouts.clone())
    };
    let mut config = loader().load().await;
    if config.region().is_none() {
        // Route 53 is in no region, but it and STS need a partition.
        config = loader().region(Region::new("us-east-1")).load().await;
    }
    let Some(provider) = config.credentials_provider() else {
        bail!("there are no AWS credentials")
    };
    let Ok(credentials) = tokio::time::timeout(timeout, provider.provide_credentials()).await else {
        bail!(
            "the AWS login (`credential_process`, SSO or a role) did not finish within {timeout:?}; raise `--timeout`"
        )
    };
    let credentials = credentials.map_err(|error| anyhow!(error_chain(&error)))?;
    Ok(config
        .into_builder()
        .credentials_provider(SharedCredentialsProvider::new(credentials))
        .build())
}

/// A bundle replaces the authorities of the system.
async fn load_trust_store() -> anyhow::Result<TrustStore> {
    // The login reports a malformed profile.
    let profile = aws_config::profile::load(&Default::default(), &Default::default(), &Default::default(), None).await;
    let variable = |name: &'static str| Some((name, env::var(name).ok().filter(|path| !path.is_empty())?));
    let bundle = variable("AWS_CA_BUNDLE")
        .or_else(|| {
            Some((
                "`ca_bundle` of the AWS profile",
                profile.ok()?.get("ca_bundle")?.to_owned(),
            ))
        })
        .or_else(|| variable("REQUESTS_CA_BUNDLE"));
    let Some((setting, path)) = bundle else {
        return Ok(TrustStore::default());
    };
    let pem = fs::read(&path).map_err(|error| anyhow!("{setting} names {path}, which cannot be read: {error}"))?;
    // The SDK panics on a certificate that it cannot parse, and large bundles have some.
    let usable: Vec<String> = CertificateDer::pem_slice_iter(&pem)
        .map_while(Result::ok)
        .filter(|der| RootCertStore::empty().add(der.clone()).is_ok())
        .map(|der| {
            format!(
                "-----BEGIN CERTIFICATE-----\n{}\n-----END CERTIFICATE-----\n",
                BASE64.encode(&der)
            )
        })
        .collect();
    if usable.is_empty() {
        bail!("{setting} names {path}, which contains no certificate in PEM form");
    }
    Ok(TrustStore::empty().with_pem_certificate(usable.concat()))
}

fn build_http_client(tls: TlsContext) -> SharedHttpClient {
    // The SDK asks for a connector at every request, and each connector has its own pool of connections.
    let by_timeouts = Mutex::new(BTreeMap::new());
    http_client_fn(move |settings, components| {
        let build = || {
            let mut builder = Connector::builder().connector_settings(settings.clone());
            builder.set_sleep_impl(components.sleep_impl());
            SharedHttpConnector::new(ProxyRouter {
                builder,
                tls: tls.clone(),
                by_proxy: Mutex::default(),
            })
        };
        let mut routers = by_timeouts.lock().unwrap_or_else(PoisonError::into_inner);
        routers
            .entry((settings.connect_timeout(), settings.read_timeout()))
            .or_insert_with(build)
            .clone()
    })
}

/// Chooses the proxy for each request, because the login and Route 53 have different hosts.
#[derive(Debug)]
struct ProxyRouter {
    builder: ConnectorBuilder,
    tls: TlsContext,
    by_proxy: Mutex<BTreeMap<Option<String>, Connector>>,
}

impl ProxyRouter {
    fn send_request(&self, request: HttpRequest) -> anyhow::Result<HttpConnectorFuture> {
        let is_container_login = env::var("AWS_CONTAINER_CREDENTIALS_FULL_URI")
            .is_ok_and(|url| url.trim_end_matches('/') == request.uri().trim_end_matches('/'));
        let proxy =
            ProxyChoice::from_environment(ProxyConvention::AwsCli, request.uri())?.filter(|_| !is_container_login);
        let config = match &proxy {
            Some(proxy) if proxy.is_socks() => bail!("{} names a SOCKS proxy; AWS needs an HTTP proxy", proxy.setting),
            Some(proxy) => ProxyConfig::all(proxy.url.to_string())?,
            None => ProxyConfig::disabled(),
        };
        let build = || {
            let builder = self.builder.clone().proxy_config(config);
            builder
                .tls_provider(Provider::Rustls(CryptoMode::Ring))
                .tls_context(self.tls.clone())
                .build()
        };
        let mut connectors = self.by_proxy.lock().unwrap_or_else(PoisonError::into_inner);
        let setting = proxy.as_ref().map(|proxy| proxy.setting.clone());
        let response = connectors.entry(setting).or_insert_with(build).call(request);
        let Some(route) = proxy.map(|proxy| proxy.description()) else {
            return Ok(response);
        };
        Ok(HttpConnectorFuture::new(async move {
            response
                .await
                .map_err(|error| ConnectorError::io(format!("{} ({route})", error_chain(&error)).into()))
        }))
    }
}

impl HttpConnector for ProxyRouter {
    fn call(&self, request: HttpRequest) -> HttpConnectorFuture {
        self.send_request(request)
            .unwrap_or_else(|why| HttpConnectorFuture::ready(Err(ConnectorError::user(why.into()))))
    }
}
