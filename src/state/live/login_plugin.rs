//! Runs the `exec` plugin of a kubeconfig. kube would run it three times without a time limit, and print its
//! environment and output if it fails.

use std::io::{self, IsTerminal as _};
use std::process::Stdio;
use std::time::Duration;

use anyhow::{anyhow, bail};
use data_encoding::BASE64;
use kube::config::{AuthInfo, ExecConfig, ExecInteractiveMode};
use serde_json::{Value, json};
use tokio::process::Command;

/// Replaces the user's plugin by the token or certificate that it prints.
pub(super) async fn log_in(user: &mut AuthInfo, timeout: Duration) -> anyhow::Result<()> {
    let has_certificate = user.client_certificate.is_some() || user.client_certificate_data.is_some();
    let has_key = user.client_key.is_some() || user.client_key_data.is_some();
    let has_login =
        has_certificate && has_key || user.token.is_some() || user.token_file.is_some() || user.password.is_some();
    let Some(plugin) = user.exec.take().filter(|_| !has_login) else {
        return Ok(());
    };
    let Some(program) = &plugin.command else {
        bail!("`exec` in the kubeconfig has no `command`")
    };
    let child = build_command(program, &plugin).spawn().map_err(|error| {
        let hint = plugin
            .install_hint
            .as_ref()
            .map(|hint| format!("; {}", hint.trim()))
            .unwrap_or_default();
        anyhow!("cannot start the login plugin `{program}`: {error}{hint}")
    })?;
    let output = tokio::time::timeout(timeout, child.wait_with_output())
        .await
        .map_err(|_| anyhow!("the login plugin `{program}` did not finish within {timeout:?}"))??;
    if !output.status.success() {
        let reason = String::from_utf8_lossy(&output.stderr);
        bail!(
            format!("the login plugin `{program}` failed ({}) {reason}", output.status)
                .trim_end()
                .to_owned()
        );
    }
    // kubectl accepts YAML too.
    let answer: Value = serde_json::from_slice(&output.stdout)
        .or_else(|_| serde_yaml::from_slice(&output.stdout))
        .unwrap_or_default();
    let field = |name: &str| answer["status"][name].as_str().filter(|text| !text.is_empty());
    user.token = field("token").map(Into::into);
    if let Some(certificate) = field("clientCertificateData")
        && let Some(key) = field("clientKeyData")
    {
        let encode = |pem: &str| BASE64.encode(format!("{pem}\n").as_bytes());
        user.client_certificate_data = Some(encode(certificate));
        user.client_key_data = Some(encode(key).into());
    } else if user.token.is_none() {
        bail!("the login plugin `{program}` printed no ExecCredential with a token or a certificate");
    }
    Ok(())
}

fn build_command(program: &str, plugin: &ExecConfig) -> Command {
    let is_interactive = plugin.interactive_mode != Some(ExecInteractiveMode::Never) && io::stdin().is_terminal();
    let mut request =
        json!({"apiVersion": plugin.api_version, "kind": "ExecCredential", "spec": {"interactive": is_interactive}});
    if let Some(cluster) = &plugin.cluster {
        request["spec"]["cluster"] = json!(cluster);
    }
    let mut command = Command::new(program);
    command
        .args(plugin.args.iter().flatten())
        .envs(
            plugin
                .env
                .iter()
                .flatten()
                .filter_map(|entry| entry.get("name").zip(entry.get("value"))),
        )
        .env("KUBERNETES_EXEC_INFO", request.to_string())
        .stdin(if is_interactive {
            Stdio::inherit()
        } else {
            Stdio::null()
        })
        .stdout(Stdio::piped())
        // A person must see the prompts. But a pipeline would wait for any process that inherited its pipe.
        .stderr(if is_interactive || io::stderr().is_terminal() {
            Stdio::inherit()
        } else {
            Stdio::piped()
        })
        .kill_on_drop(true);
    command
}
