//! Tells a silent region from a question that never left this computer: a login that waits, or a dead proxy.

use std::net::{TcpStream, ToSocketAddrs};
use std::path::Path;
use std::time::Duration;

use serde_json::{Value, json};

use crate::assess::region::SILENCE;
use crate::document::url::UrlParts;
use crate::env::process::{self, ProcessExit, ProcessOutput};
use crate::knowledge::proxy::ProxyConvention;
use crate::kubernetes::tree::array_or_empty;

/// The reason on this computer, if any, why a command got no answer.
pub(super) fn find_obstacle(words: &[String], ran: &ProcessOutput) -> Option<String> {
    match words {
        // The first five words of a call of kubectl are the program and its global options.
        [program, _, context, _, _, ..] if program == "kubectl" => find_kubectl_obstacle(&words[..5], context, ran),
        _ => find_curl_obstacle(ran),
    }
}

/// Checks what kubectl needs before it can reach a cluster: its own start, the proxy and the login. `kubectl` is the
/// program with the options that select the `context`.
fn find_kubectl_obstacle(kubectl: &[String], context: &str, ran: &ProcessOutput) -> Option<String> {
    let arguments = ["config", "view", "--minify", "--output=json"].map(str::to_owned);
    let view = process::run(&[kubectl, &arguments].concat(), Path::new("."), &[], "", 2 * SILENCE);

    // `config view` only reads a file. It can still hang, because Google's wrapper of kubectl logs in first, to choose
    // a version.
    if view.exit == ProcessExit::TimedOut {
        return Some(format!(
            "kubectl hangs at its start; use the context {context} in a terminal to log in"
        ));
    }

    // `--minify` leaves only the cluster and the user of the context.
    let config: Value = serde_json::from_str(&view.stdout).ok()?;
    let cluster = &config["clusters"][0]["cluster"];
    let login = &config["users"][0]["user"]["exec"];

    // The proxy comes first: a login that uses a dead proxy fails too, and logging in again would not help.
    let proxy_fault = cluster_proxy(cluster).and_then(|proxy| check_proxy(&proxy));
    proxy_fault.or_else(|| check_login(context, login, cluster, ran))
}

/// The proxy through which kubectl reaches a cluster of its kubeconfig. `proxy-url` overrides the environment.
fn cluster_proxy(cluster: &Value) -> Option<String> {
    if let Some(proxy) = cluster["proxy-url"].as_str() {
        return Some(proxy.to_owned());
    }

    // `server` may omit the scheme, which decides between `HTTPS_PROXY` and `HTTP_PROXY`.
    let server = UrlParts::split(cluster["server"].as_str()?);
    let url = format!("{}://{}", server.scheme.unwrap_or("https"), server.rest);
    let variable = ProxyConvention::Kubectl.choose_variable(&url)?;
    Some(variable.value)
}

/// Checks the proxies that curl's error mentions. curl names the host that it could not reach, so a proxy that the
/// error does not name has either answered or was not used.
fn find_curl_obstacle(ran: &ProcessOutput) -> Option<String> {
    let is_named_in_error = |proxy: &String| ran.stderr.contains(UrlParts::split(proxy).host_and_port().0);

    ["https_proxy", "http_proxy", "all_proxy"]
        .into_iter()
        .filter_map(read_variable)
        .filter(is_named_in_error)
        .find_map(|proxy| check_proxy(&proxy))
}

/// The value of an environment variable in upper or lower case, unless it is empty.
fn read_variable(name: &str) -> Option<String> {
    [name.to_uppercase(), name.to_owned()]
        .iter()
        .filter_map(|name| std::env::var(name).ok())
        .find(|value| !value.is_empty())
}

/// Describes the proxy, without its password, if it accepts no connection.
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
