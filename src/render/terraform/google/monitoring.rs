//! Uptime checks, notification channels and alert policies.

use super::{ProjectScope, dashboard, format_seconds};
use crate::blueprint::raw::{Monitoring, Severity};
use crate::blueprint::{Service, google};
use crate::path;
use crate::plan::google::alerts::{self, GoogleAlertPolicy, GoogleAlertSubject};
use crate::plan::google::{ready_path, route_prefix, services_by_host};
use crate::render::hcl::{Expr, HclBlock};
use crate::render::terraform::roots::{GLOBAL, Root, Roots};

const TITLE: &str = "Cloud Monitoring. runbooks/google-monitoring.md explains each alert.";

/// The ids of the channels.
struct NotificationChannelIds {
    pager: Option<Expr>,
    mailbox: Option<Expr>,
}

pub(crate) fn add_monitoring(scope: ProjectScope<'_>, roots: &mut Roots) {
    let blueprint = scope.blueprint;
    let Some(monitoring) = blueprint.spec.cloud_monitoring() else {
        return;
    };
    let root = roots.root_mut(GLOBAL);
    let channels = add_channels(scope, root);
    for (host, services) in services_by_host(blueprint) {
        for service in services {
            root.add_blocks(
                "monitoring",
                TITLE,
                &path!["services", &service.name, "route"],
                [uptime_check(scope, host, service)],
            );
        }
    }
    for policy in alerts::alert_policies(blueprint) {
        if matches!(
            policy.subject,
            GoogleAlertSubject::Switch(_) | GoogleAlertSubject::Counter(_)
        ) {
            root.add_note(
                "Nothing here collects the metrics of switches and fallbacks. Your services must write them to \
                 Managed Service for Prometheus, or their alerts never fire.",
            );
        }
        root.add_blocks(
            "monitoring",
            TITLE,
            &policy.origin,
            [alert_policy(scope, monitoring, &policy, &channels)],
        );
    }
    if monitoring.dashboards {
        root.add_blocks(
            "dashboard",
            "The dashboard for an incident.",
            &path!["monitoring", "dashboards"],
            dashboard::dashboard_resources(scope),
        );
    }
}

fn add_channels(scope: ProjectScope<'_>, root: &mut Root) -> NotificationChannelIds {
    let system = &scope.blueprint.name;
    let at = path!["operations", "escalation"];
    let [pager, mailbox] = alerts::recipients(&scope.blueprint.spec.operations);
    let channel = |kind: &str, name: &str| {
        scope
            .resource("google_monitoring_notification_channel", kind)
            .set("display_name", format!("{system}: {name}"))
            .set("type", kind)
    };
    let pager = pager.and_then(|(name, contact)| {
        // A variable would be one more thing to find before an apply in an incident.
        let id = google::secret_id(contact.pagerduty.as_ref()?);
        let key = HclBlock::labelled("data", &["google_secret_manager_secret_version", "pagerduty"])
            .set("project", scope.project)
            .set("secret", &id);
        let block = channel("pagerduty", name.as_str())
            .nest(HclBlock::new("sensitive_labels").set("service_key", key.attribute("secret_data")));
        root.add_note(format!(
            "Store PagerDuty's integration key first, without a line break: `gcloud secrets create {id} \
             --project={} --replication-policy=automatic --data-file=FILE`.",
            scope.project
        ));
        root.stores_secret("PagerDuty's integration key");
        root.add_blocks("monitoring", TITLE, &at, [key, block.clone()]);
        Some(block.attribute("id"))
    });
    let mailbox = mailbox.and_then(|(name, contact)| {
        let block =
            channel("email", name.as_str()).set("labels", Expr::object([("email_address", contact.email.as_ref()?)]));
        root.add_blocks("monitoring", TITLE, &at, [block.clone()]);
        Some(block.attribute("id"))
    });
    NotificationChannelIds { pager, mailbox }
}

fn uptime_check(scope: ProjectScope<'_>, host: &str, service: &Service) -> HclBlock {
    // Without a path that is known to succeed, any answer of the service itself counts.
    let (path, classes) = ready_path(service).map_or_else(
        || (format!("{}/", route_prefix(service)), 2..=4),
        |path| (path.to_owned(), 2..=2),
    );
    let accepted = classes.map(|class| {
        HclBlock::new("accepted_response_status_codes").set("status_class", format!("STATUS_CLASS_{class}XX"))
    });
    let check = HclBlock::new("http_check")
        .set("path", path)
        .set("port", 443)
        .set("use_ssl", true)
        .set("validate_ssl", true);
    let labels = Expr::object([("host", host), ("project_id", scope.project)]);
    scope
        .resource("google_monitoring_uptime_check_config", &service.name)
        .set(
            "display_name",
            google::service_name(&scope.blueprint.spec, &service.name),
        )
        .set("period", "60s")
        .set("timeout", "10s")
        .nest(check.nest_all(accepted))
        .nest(
            HclBlock::new("monitored_resource")
                .set("type", "uptime_url")
                .set("labels", labels),
        )
}

fn alert_policy(
    scope: ProjectScope<'_>,
    monitoring: &Monitoring,
    policy: &GoogleAlertPolicy,
    channels: &NotificationChannelIds,
) -> HclBlock {
    let kind = policy.kind;
    let subject = policy.subject.title();
    let condition = if policy.reads_logs() {
        HclBlock::new("condition_matched_log").set("filter", &policy.query)
    } else {
        HclBlock::new("condition_prometheus_query_language")
            .set("query", &policy.query)
            .set("duration", format_seconds(policy.hold.secs()))
            .set("evaluation_interval", format_seconds(monitoring.interval.secs()))
            .comment_next("A new project has no data yet, and would refuse the query.")
            .set("disable_metric_validation", true)
    };
    let limit = HclBlock::new("alert_strategy").nest(HclBlock::new("notification_rate_limit").set("period", "3600s"));
    let page = format!("{}/{}", monitoring.runbooks.as_str().trim_end_matches('/'), kind.name);
    let documentation = HclBlock::new("documentation")
        .set("mime_type", "text/markdown")
        .set("content", format!("{} {}", kind.when, kind.means))
        .nest(HclBlock::new("links").set("display_name", "Runbook").set("url", page));
    let (severity, to) = match policy.severity {
        Severity::Critical => (Some("CRITICAL"), [&channels.pager, &channels.mailbox]),
        Severity::Warning => (Some("WARNING"), [&None, &channels.mailbox]),
        Severity::Info => (None, [&None, &None]),
    };
    scope
        .resource("google_monitoring_alert_policy", &format!("{} {subject}", kind.name))
        .set(
            "display_name",
            format!("{} {}: {subject}", scope.blueprint.name, kind.name),
        )
        .set("combiner", "OR")
        .set_optional("severity", severity)
        .set("notification_channels", Expr::list(to.into_iter().flatten().cloned()))
        .nest(
            HclBlock::new("conditions")
                .set("display_name", kind.name)
                .nest(condition),
        )
        .nest_all(policy.reads_logs().then_some(limit))
        .nest(documentation)
}
