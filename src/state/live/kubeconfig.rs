//! Connects to a cluster as kubectl does.
//!
//! kube's own loader rejects a `KUBECONFIG` list with a missing file and a `NO_PROXY` with an empty entry. It also
//! compares `NO_PROXY` with the proxy instead of the cluster.

use std::env;
use std::io::ErrorKind;
use std::path::PathBuf;
use std::time::Duration;

use anyhow::{anyhow, bail};
use kube::config::{ExecAuthCluster, Kubeconfig, KubeconfigError};
use kube::{Client, Config};
use rustls::pki_types::CertificateDer;
use rustls::pki_types::pem::PemObject as _;
use secrecy::ExposeSecret;

use super::super::SourceError;
use super::proxy::ProxyChoice;
use super::{error_chain, login_plugin};
use crate::knowledge::proxy::ProxyConvention;

/// Builds the client of the named context, the current one, or the pod that hagen runs in. `hint` says how to select
/// another context.
pub(super) async fn build_client(
    source: &str,
    context: Option<&str>,
    hint: &str,
    timeout: Duration,
) -> Result<(Client, Option<ProxyChoice>), SourceError> {
    let (mut config, proxy_url) = load_config(context).map_err(|why| SourceError::new(source, why, hint))?;
    let proxy = choose_proxy(&config, proxy_url.as_deref())
        .map_err(|why| SourceError::new(source, why, "correct that setting, or remove it to connect directly"))?;
    login_plugin::log_in(&mut config.auth_info, timeout)
        .await
        .map_err(|why| {
            SourceError::new(
                source,
                why,
                "log in with kubectl first; raise `--timeout` if the login needs more time",
            )
        })?;
    // Such a token would make the client panic.
    let token = config.auth_info.token.as_ref().map(ExposeSecret::expose_secret);
    if token.is_some_and(|token| token.chars().any(char::is_control)) {
        let why =
            "the token in the kubeconfig contains a line break or another character that is invalid in an HTTP header";
        return Err(SourceError::new(source, why, hint));
    }
    config.proxy_url = proxy.as_ref().map(|proxy| proxy.url.clone());
    config.connect_timeout = Some(timeout);
    config.read_timeout = Some(timeout);
    let client = Client::try_from(config).map_err(|error| SourceError::new(source, error_chain(&error), hint))?;
    Ok((client, proxy))
}

/// `proxy-url` wins over the environment, including `NO_PROXY`.
fn choose_proxy(config: &Config, proxy_url: Option<&str>) -> anyhow::Result<Option<ProxyChoice>> {
    let proxy = match proxy_url.filter(|url| !url.is_empty()) {
        Some(url) => Some(ProxyChoice::parse("`proxy-url`", url)?),
        None => ProxyChoice::from_environment(ProxyConvention::Kubectl, &config.cluster_url.to_string())?,
    };
    if let Some(proxy) = proxy
        .as_ref()
        .filter(|proxy| proxy.is_socks() && proxy.url.to_string().contains('@'))
    {
        bail!(
            "{} has a login, which hagen's Kubernetes client cannot send to a SOCKS proxy",
            proxy.setting
        );
    }
    Ok(proxy)
}

/// The name of the context that a client uses. Without a kubeconfig there is none, even if one is named.
pub(crate) fn context_name(context: Option<&str>) -> Option<String> {
    let file = merge_files(&kubeconfig_paths()).ok()??;
    context.map(str::to_owned).or(file.current_context)
}

fn kubeconfig_paths() -> Vec<PathBuf> {
    match env::var_os("KUBECONFIG").filter(|list| !list.is_empty()) {
        Some(list) => env::split_paths(&list).collect(),
        None => Vec::from_iter(env::home_dir().map(|home| home.join(".kube").join("config"))),
    }
}

/// The configuration of a context, and the `proxy-url` of its cluster.
fn load_config(context: Option<&str>) -> anyhow::Result<(Config, Option<String>)> {
    let list = env::var_os("KUBECONFIG").unwrap_or_default();
    match merge_files(&kubeconfig_paths())? {
        Some(file) => select_context(&file, context),
        // Never fall back to the pod's own cluster if a kubeconfig was named: it could be the wrong one.
        None if !list.is_empty() => bail!("no file of KUBECONFIG exists: {}", list.display()),
        None => match Config::incluster() {
            Ok(config) => Ok((config, None)),
            Err(_) => bail!("there is no kubeconfig: KUBECONFIG is not set, and ~/.kube/config does not exist"),
        },
    }
}

/// Skips missing files. The first file that sets something wins.
fn merge_files(paths: &[PathBuf]) -> anyhow::Result<Option<Kubeconfig>> {
    let mut merged: Option<Kubeconfig> = None;
    for path in paths {
        let mut file = match Kubeconfig::read_from(path) {
            Ok(file) => file,
            Err(KubeconfigError::ReadConfig(error, _)) if error.kind() == ErrorKind::NotFound => continue,
            // The parser quotes the lines around a fault, which may hold a key.
            Err(KubeconfigError::Parse(_)) => {
                bail!(
                    "{} is not a valid kubeconfig; `kubectl config view` names the fault",
                    path.display()
                )
            }
            Err(error) => bail!(error_chain(&error)),
        };
        // kubectl writes `current-context: ""` into a file that selects none.
        file.current_context.take_if(|name| name.is_empty());
        merged = Some(merged.unwrap_or_default().merge(file)?);
    }
    Ok(merged)
}

fn select_context(file: &Kubeconfig, name: Option<&str>) -> anyhow::Result<(Config, Option<String>)> {
    let Some(name) = name.or(file.current_context.as_deref()) else {
        bail!("the kubeconfig has no current context")
    };
    let context = file
        .contexts
        .iter()
        .find(|item| item.name == name)
        .and_then(|item| item.context.as_ref());
    let Some(context) = context else {
        bail!("the kubeconfig has no context `{name}`")
    };
    let cluster = file
        .clusters
        .iter()
        .find(|item| item.name == context.cluster)
        .and_then(|item| item.cluster.as_ref());
    let Some(cluster) = cluster else {
        bail!("the kubeconfig has no cluster `{}`", context.cluster)
    };
    let invalid = |field: &str| {
        anyhow!(
            "the cluster `{}` in the kubeconfig has no valid `{field}`",
            context.cluster
        )
    };
    let server = cluster.server.as_deref().and_then(|url| url.parse().ok());
    let mut config = Config::new(server.ok_or_else(|| invalid("server"))?);
    // This conversion reads the authority from its file or from Base64.
    let loaded = ExecAuthCluster::try_from(cluster).map_err(|error| anyhow!(error_chain(&error)))?;
    if let Some(pem) = &loaded.certificate_authority_data {
        let certificates = CertificateDer::pem_slice_iter(pem).map(|item| item.map(|der| der.to_vec()));
        config.root_cert = Some(
            certificates
                .collect::<Result<_, _>>()
                .map_err(|_| invalid("certificate-authority"))?,
        );
    }
    config.accept_invalid_certs = cluster.insecure_skip_tls_verify.unwrap_or(false);
    config.tls_server_name.clone_from(&cluster.tls_server_name);
    if let Some(namespace) = &context.namespace {
        config.default_namespace.clone_from(namespace);
    }
    let user = file
        .auth_infos
        .iter()
        .find(|item| Some(&item.name) == context.user.as_ref());
    config.auth_info = user.and_then(|item| item.auth_info.clone()).unwrap_or_default();
    if let Some(plugin) = config
        .auth_info
        .exec
        .as_mut()
        .filter(|plugin| plugin.provide_cluster_info)
    {
        plugin.cluster = Some(loaded);
    }
    Ok((config, cluster.proxy_url.clone()))
}
