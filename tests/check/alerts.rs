//! Alerts together with their exporters and routes. `faults/schemas.txt` has more faults; here are their look-alikes.

use super::brownfield::levels;

fn alert(expression: &str) -> String {
    format!("groups: [{{name: a, rules: [{{alert: A, expr: '{expression}', labels: {{severity: critical}}}}]}}]")
}

#[test]
fn an_alert_fires_if_any_value_meets_it() {
    let exporter = "metrics: [{aws_namespace: AWS/EC2, aws_metric_name: CPUUtilization}]";
    for (expression, count) in [
        ("aws_ec2_cpuutilization_average > 90", 1),
        ("aws_ec2_cpuutilization_average offset 10m > 90", 0),
        ("max_over_time(aws_ec2_cpuutilization_average[5m]) > 90", 1),
        ("max_over_time(aws_ec2_cpuutilization_average[20m:]) > 90", 0),
        ("aws_rds_cpuutilization_average > 90", 0),
        (r#"sum(x{a="b"}) / sum(x) > 5"#, 1),
        (r#"sum(x{a="b"}) / sum(x) * 100 > 5"#, 0),
        (r#"sum(x{a="b"}) / sum(x offset 1d) > 5"#, 0),
        ("up < 0", 1),
        ("-up < 0", 0),
        ("(count(up) or vector(0)) == 0", 0),
    ] {
        assert_eq!(
            levels("AL119", &[("a.yml", &alert(expression)), ("b.yml", exporter)]).len(),
            count,
            "{expression}"
        );
    }
}

#[test]
fn the_first_route_that_matches_takes_the_alert() {
    for (first, count) in [
        ("match: {team: a}", 1),
        ("match: {team: a}, continue: true", 0),
        ("match: {env: staging}", 0),
        (r#"matchers: ['{team="a", severity!="critical"}']"#, 0),
        ("match_re: {severity: warning|critical}", 1),
        (
            "match: {team: a}, routes: [{match: {severity: critical}, receiver: pager}]",
            0,
        ),
    ] {
        let routes = format!(
            "route: {{receiver: chat, routes: [{{{first}}}, {{match: {{severity: critical}}, receiver: pager}}]}}\n\
             receivers: [{{name: chat, slack_configs: [{{}}]}}, {{name: pager, pagerduty_configs: [{{}}]}}]"
        );
        assert_eq!(
            levels("AL018", &[("a.yml", &alert("x")), ("b.yml", &routes)]).len(),
            count,
            "{first}"
        );
    }
}

#[test]
fn only_its_own_job_excuses_an_alert_on_up() {
    for (other, count) in [
        (&*alert(r#"absent(up{job="a"})"#), 0),
        (&alert(r#"absent(up{service="b"})"#), 1),
        (
            "scrape_configs:\n{% if a %}\n- job_name: a\n  static_configs: {{ hosts }}\n{% endif %}\n",
            0,
        ),
        ("scrape_configs: [{job_name: b, static_configs: []}]", 1),
    ] {
        assert_eq!(
            levels("AL001", &[("a.yml", &alert(r#"up{job="a"} == 0"#)), ("b", other)]).len(),
            count,
            "{other}"
        );
    }
}
