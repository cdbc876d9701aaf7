//! A Prometheus that throttles, answers in part, or needs a login.

use std::sync::OnceLock;
use std::time::{Duration, Instant};

use serde_json::json;

use super::live::{run_with, with_platform};
use super::stand_in::{header, response, serve};
use crate::support::RunResult;

fn compare_rules(url: &str) -> RunResult {
    let line = format!("diff b.yaml --only alerts --live prometheus --endpoint prometheus={url}");
    run_with(&with_platform(), "", &line)
}

#[test]
fn throttling_is_awaited() {
    for status in ["429 Too Many Requests", "503 Service Unavailable\r\nRetry-After: 2"] {
        let first_request = OnceLock::new();
        let url = serve(move |_| {
            if first_request.get_or_init(Instant::now).elapsed() < Duration::from_millis(1500) {
                return response(status, &json!({}));
            }
            response("200 OK", &json!({"data": {"groups": []}}))
        });
        compare_rules(&url).exits(1).prints("to be added");
    }
}

#[test]
fn throttling_beyond_the_timeout_is_an_error() {
    for time in ["3600", "Fri, 01 Jan 2100 00:00:00 GMT"] {
        let url = serve(move |_| response(&format!("503 Service Unavailable\r\nRetry-After: {time}"), &json!({})));
        compare_rules(&url).exits(2).prints("would exceed `--timeout`");
    }
}

#[test]
fn a_partial_answer_shows_no_rule_as_missing() {
    let url = serve(|_| {
        response(
            "200 OK",
            &json!({"data": {"groups": []}, "warnings": ["ruler-1 is down"]}),
        )
    });
    compare_rules(&url)
        .exits(2)
        .prints("ruler-1 is down")
        .lacks("to be added");
}

#[test]
fn recover_sends_the_same_login_as_diff() {
    let url = serve(|head| {
        if header(head, "authorization") != Some("c4nary") || header(head, "x-scope-orgid") != Some("shop") {
            return response("401 Unauthorized", &json!({}));
        }
        response("200 OK", &json!({"data": {"result": []}}))
    });
    let login = "HAGEN_PROMETHEUS_AUTHORIZATION=c4nary HAGEN_PROMETHEUS_TENANT=shop";
    let shell = with_platform();
    run_with(&shell, login, "recover plan b.yaml --lost us-east-1 -o dr").exits(0);
    assert!(!shell.read("dr/plan.json").contains("c4nary"));

    let report = format!("recover report dr --prometheus {url}");
    run_with(&shell, "KUBECONFIG=missing", &report).exits(2).prints("401");
    run_with(&shell, &format!("KUBECONFIG=missing {login}"), &report)
        .exits(0)
        .lacks("c4nary");
}
