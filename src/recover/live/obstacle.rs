//! Tells a silent region from a question that never left this computer: a login that waits, or a dead proxy.

use std::net::{TcpStream, ToSocketAddrs};
use std::path::Path;
use std::time::Duration;

use serde_json::{Value, json};

use crate::assess::region::SILENCE;
use crate::document::url::UrlParts;
use crate::env::process::{self, ProcessExit, ProcessOutput};
use crate::kubernetes::tree::array_or_empty;

/// The reason on this computer, if any, why a command got no answer.
pub(super) fn find_obstacle(words: &[String], ran: &ProcessOutput) -> Option<String> {
    match words {
        [program, _, context, _, _, ..] if program == "kubectl" => {
            let view = ["config", "view", "--minify", "--output=json"].map(str::to_owned);
            let view = process::run(&[&words[..5], &view].concat(), Path::new("."), &[], "", 2 * SILENCE);
            // Google's wrapper of kubectl logs in first, to choose a version.
            if view.exit == ProcessExit::TimedOut {
                return Some(format!(
                    "kubectl hangs at its start; use the context {context} in a terminal to log in"
                ));
            }
            let config: Value = serde_json::from_str(&view.stdout).ok()?;
            let cluster = &config["clusters"][0]["cluster"];
            let login = &config["users"][0]["user"]["exec"];
            let own = cluster["proxy-url"].as_str().map(str::to_owned);
            let proxy = own.or_else(|| proxy_for(cluster["server"].as_str()?));
            proxy
                .and_then(|proxy| check_proxy(&proxy))
                .or_else(|| check_login(context, login, cluster, ran))
        }
        // curl names the host that it could not reach.
        _ => ["https_proxy", "http_proxy", "all_proxy"]
            .into_iter()
            .filter_map(variable)
            .filter(|proxy| ran.stderr.contains(UrlParts::split(proxy).host_and_port().0))
            .find_map(|proxy| check_proxy(&proxy)),
    }
}

fn variable(name: &str) -> Option<String> {
    [name.to_uppercase(), name.to_owned()]
        .iter()
        .filter_map(|name| std::env::var(name).ok())
        .find(|it| !it.is_empty())
}

/// The proxy that the environment gives kubectl. Ranges in `NO_PROXY` are not read, which can only add a doubt.
fn proxy_for(server: &str) -> Option<String> {
    let url = UrlParts::split(server);
    let host = url.host_and_port().0;
    let exceptions = variable("no_proxy").unwrap_or_default();
    let covers = |name: &str| name == "*" || format!(".{host}").ends_with(&format!(".{}", name.trim_matches('.')));
    let is_loopback = host == "localhost" || host.starts_with("127.") || host == "[::1]";
    let is_direct = is_loopback || exceptions.split(',').map(str::trim).any(covers);
    variable(&format!("{}_proxy", url.scheme.unwrap_or("https"))).filter(|_| !is_direct)
}

fn check_proxy(proxy: &str) -> Option<String> {
    let url = UrlParts::split(proxy);
    let (host, port) = url.host_and_port();
    let usual = match url.scheme {
        Some("https") => "443",
        Some("http") | None => "80",
        Some(_) => "1080",
    };
    let address = format!("{host}:{}", port.unwrap_or(usual));
    let mut sockets = address.to_socket_addrs().into_iter().flatten();
    let listens = sockets.any(|socket| TcpStream::connect_timeout(&socket, Duration::from_secs(SILENCE)).is_ok());
    (!listens).then(|| format!("the proxy {address} does not answer"))
}

/// Runs the credential plugin as kubectl does. What it prints is a secret, and is dropped.
fn check_login(context: &str, login: &Value, cluster: &Value, ran: &ProcessOutput) -> Option<String> {
    let program = login["command"].as_str()?;
    let arguments = array_or_empty(&login["args"]).iter().filter_map(Value::as_str);
    let words: Vec<String> = [program].into_iter().chain(arguments).map(str::to_owned).collect();
    let spec = json!({"interactive": false, "cluster": {"server": cluster["server"]}});
    let request = json!({"apiVersion": login["apiVersion"], "kind": "ExecCredential", "spec": spec}).to_string();
    let own = array_or_empty(&login["env"])
        .iter()
        .filter_map(|it| Some((it["name"].as_str()?, it["value"].as_str()?)));
    let variables: Vec<(&str, &Path)> = own
        .chain([("KUBERNETES_EXEC_INFO", request.as_str())])
        .map(|(name, text)| (name, Path::new(text)))
        .collect();
    let fault = match process::run(&words, Path::new("."), &variables, "", SILENCE).exit {
        ProcessExit::Status(0) => return None,
        ProcessExit::TimedOut => format!("does not finish within {SILENCE} s"),
        // A kubectl that ended by itself would have reported a failed login.
        ProcessExit::Status(_) | ProcessExit::NotStarted if ran.exit != ProcessExit::TimedOut => return None,
        ProcessExit::Status(_) | ProcessExit::NotStarted => "fails when hagen runs it".to_owned(),
    };
    Some(format!(
        "the login of the context {context} ({program}) {fault}; use that context in a terminal to log in"
    ))
}
