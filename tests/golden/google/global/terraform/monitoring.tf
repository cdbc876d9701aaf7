# Cloud Monitoring. runbooks/google-monitoring.md explains each alert.
# hagen rendered this file. To change a value, change the blueprint or add a file named *_override.tf.

data "google_secret_manager_secret_version" "pagerduty" {
  project = "agent-network-prod"
  secret  = "pagerduty-routing-key"
}

resource "google_monitoring_notification_channel" "pagerduty" {
  project      = "agent-network-prod"
  display_name = "agent-network: on-call"
  type         = "pagerduty"

  sensitive_labels {
    service_key = data.google_secret_manager_secret_version.pagerduty.secret_data
  }
}

resource "google_monitoring_notification_channel" "email" {
  project      = "agent-network-prod"
  display_name = "agent-network: on-call"
  type         = "email"
  labels = {
    email_address = "on-call@example.com"
  }
}

resource "google_monitoring_uptime_check_config" "relay" {
  project      = "agent-network-prod"
  display_name = "agent-network-relay"
  period       = "60s"
  timeout      = "10s"

  http_check {
    path         = "/ready"
    port         = 443
    use_ssl      = true
    validate_ssl = true

    accepted_response_status_codes {
      status_class = "STATUS_CLASS_2XX"
    }
  }

  monitored_resource {
    type = "uptime_url"
    labels = {
      host       = "relay.example.com"
      project_id = "agent-network-prod"
    }
  }
}

resource "google_monitoring_alert_policy" "RegionErrorsHigh_relay" {
  project               = "agent-network-prod"
  display_name          = "agent-network RegionErrorsHigh: relay"
  combiner              = "OR"
  severity              = "CRITICAL"
  notification_channels = [google_monitoring_notification_channel.pagerduty.id, google_monitoring_notification_channel.email.id]

  conditions {
    display_name = "RegionErrorsHigh"

    condition_prometheus_query_language {
      query               = "sum by (location) (rate(run_googleapis_com:request_count{monitored_resource=\"cloud_run_revision\",project_id=\"agent-network-prod\",service_name=\"agent-network-relay\",response_code_class=\"5xx\"}[5m])) / sum by (location) (rate(run_googleapis_com:request_count{monitored_resource=\"cloud_run_revision\",project_id=\"agent-network-prod\",service_name=\"agent-network-relay\"}[5m])) > 0.05"
      duration            = "300s"
      evaluation_interval = "30s"

      # A new project has no data yet, and would refuse the query.
      disable_metric_validation = true
    }
  }

  documentation {
    mime_type = "text/markdown"
    content   = "More than 5% of a service's requests fail in one region. If the other regions work, take this one out of the load balancer."

    links {
      display_name = "Runbook"
      url          = "https://runbooks.example.org/RegionErrorsHigh"
    }
  }
}

resource "google_monitoring_alert_policy" "RegionUnready_relay" {
  project               = "agent-network-prod"
  display_name          = "agent-network RegionUnready: relay"
  combiner              = "OR"
  severity              = "CRITICAL"
  notification_channels = [google_monitoring_notification_channel.pagerduty.id, google_monitoring_notification_channel.email.id]

  conditions {
    display_name = "RegionUnready"

    condition_prometheus_query_language {
      query               = "sum by (location) (run_googleapis_com:container_instance_count_with_readiness{monitored_resource=\"cloud_run_revision\",project_id=\"agent-network-prod\",service_name=\"agent-network-relay\",readiness_status=\"UNHEALTHY\"}) / sum by (location) (run_googleapis_com:container_instance_count_with_readiness{monitored_resource=\"cloud_run_revision\",project_id=\"agent-network-prod\",service_name=\"agent-network-relay\"}) > 0.4"
      duration            = "120s"
      evaluation_interval = "30s"

      # A new project has no data yet, and would refuse the query.
      disable_metric_validation = true
    }
  }

  documentation {
    mime_type = "text/markdown"
    content   = "More than 40% of a service's instances in a region fail their readiness probe. The load balancer leaves such a region if another one is ready. Users may notice nothing, but the redundancy is gone."

    links {
      display_name = "Runbook"
      url          = "https://runbooks.example.org/RegionUnready"
    }
  }
}

resource "google_monitoring_alert_policy" "InstancesNearMaximum_relay" {
  project               = "agent-network-prod"
  display_name          = "agent-network InstancesNearMaximum: relay"
  combiner              = "OR"
  severity              = "WARNING"
  notification_channels = [google_monitoring_notification_channel.email.id]

  conditions {
    display_name = "InstancesNearMaximum"

    condition_prometheus_query_language {
      query               = "sum by (location) (run_googleapis_com:container_instance_count{monitored_resource=\"cloud_run_revision\",project_id=\"agent-network-prod\",service_name=\"agent-network-relay\"}) >= 0.9 * 100"
      duration            = "600s"
      evaluation_interval = "30s"

      # A new project has no data yet, and would refuse the query.
      disable_metric_validation = true
    }
  }

  documentation {
    mime_type = "text/markdown"
    content   = "A service runs at least 90% of its maximum of instances in a region. At the maximum, Cloud Run answers further requests with status 429."

    links {
      display_name = "Runbook"
      url          = "https://runbooks.example.org/InstancesNearMaximum"
    }
  }
}

resource "google_monitoring_alert_policy" "ErrorBudgetBurn14x_relay" {
  project               = "agent-network-prod"
  display_name          = "agent-network ErrorBudgetBurn14x: relay"
  combiner              = "OR"
  severity              = "CRITICAL"
  notification_channels = [google_monitoring_notification_channel.pagerduty.id, google_monitoring_notification_channel.email.id]

  conditions {
    display_name = "ErrorBudgetBurn14x"

    condition_prometheus_query_language {
      query               = "sum(rate(loadbalancing_googleapis_com:https_request_count{monitored_resource=\"https_lb_rule\",project_id=\"agent-network-prod\",backend_target_name=\"agent-network-relay\",response_code_class=\"500\"}[1h])) / sum(rate(loadbalancing_googleapis_com:https_request_count{monitored_resource=\"https_lb_rule\",project_id=\"agent-network-prod\",backend_target_name=\"agent-network-relay\"}[1h])) > 0.006624 and sum(rate(loadbalancing_googleapis_com:https_request_count{monitored_resource=\"https_lb_rule\",project_id=\"agent-network-prod\",backend_target_name=\"agent-network-relay\",response_code_class=\"500\"}[5m])) / sum(rate(loadbalancing_googleapis_com:https_request_count{monitored_resource=\"https_lb_rule\",project_id=\"agent-network-prod\",backend_target_name=\"agent-network-relay\"}[5m])) > 0.006624"
      duration            = "60s"
      evaluation_interval = "30s"

      # A new project has no data yet, and would refuse the query.
      disable_metric_validation = true
    }
  }

  documentation {
    mime_type = "text/markdown"
    content   = "Requests fail at 14.4 times the allowed rate, over 1 h and over 5 min. Users get errors now. Look for a release or a region that explains them."

    links {
      display_name = "Runbook"
      url          = "https://runbooks.example.org/ErrorBudgetBurn14x"
    }
  }
}

resource "google_monitoring_alert_policy" "ErrorBudgetBurn6x_relay" {
  project               = "agent-network-prod"
  display_name          = "agent-network ErrorBudgetBurn6x: relay"
  combiner              = "OR"
  severity              = "CRITICAL"
  notification_channels = [google_monitoring_notification_channel.pagerduty.id, google_monitoring_notification_channel.email.id]

  conditions {
    display_name = "ErrorBudgetBurn6x"

    condition_prometheus_query_language {
      query               = "sum(rate(loadbalancing_googleapis_com:https_request_count{monitored_resource=\"https_lb_rule\",project_id=\"agent-network-prod\",backend_target_name=\"agent-network-relay\",response_code_class=\"500\"}[6h])) / sum(rate(loadbalancing_googleapis_com:https_request_count{monitored_resource=\"https_lb_rule\",project_id=\"agent-network-prod\",backend_target_name=\"agent-network-relay\"}[6h])) > 0.00276 and sum(rate(loadbalancing_googleapis_com:https_request_count{monitored_resource=\"https_lb_rule\",project_id=\"agent-network-prod\",backend_target_name=\"agent-network-relay\",response_code_class=\"500\"}[30m])) / sum(rate(loadbalancing_googleapis_com:https_request_count{monitored_resource=\"https_lb_rule\",project_id=\"agent-network-prod\",backend_target_name=\"agent-network-relay\"}[30m])) > 0.00276"
      duration            = "300s"
      evaluation_interval = "30s"

      # A new project has no data yet, and would refuse the query.
      disable_metric_validation = true
    }
  }

  documentation {
    mime_type = "text/markdown"
    content   = "Requests fail at 6 times the allowed rate, over 6 h and over 30 min. Some users have had errors for hours."

    links {
      display_name = "Runbook"
      url          = "https://runbooks.example.org/ErrorBudgetBurn6x"
    }
  }
}

resource "google_monitoring_alert_policy" "ErrorBudgetBurn3x_relay" {
  project               = "agent-network-prod"
  display_name          = "agent-network ErrorBudgetBurn3x: relay"
  combiner              = "OR"
  severity              = "WARNING"
  notification_channels = [google_monitoring_notification_channel.email.id]

  conditions {
    display_name = "ErrorBudgetBurn3x"

    condition_prometheus_query_language {
      query               = "sum(rate(loadbalancing_googleapis_com:https_request_count{monitored_resource=\"https_lb_rule\",project_id=\"agent-network-prod\",backend_target_name=\"agent-network-relay\",response_code_class=\"500\"}[1d])) / sum(rate(loadbalancing_googleapis_com:https_request_count{monitored_resource=\"https_lb_rule\",project_id=\"agent-network-prod\",backend_target_name=\"agent-network-relay\"}[1d])) > 0.00138 and sum(rate(loadbalancing_googleapis_com:https_request_count{monitored_resource=\"https_lb_rule\",project_id=\"agent-network-prod\",backend_target_name=\"agent-network-relay\",response_code_class=\"500\"}[2h])) / sum(rate(loadbalancing_googleapis_com:https_request_count{monitored_resource=\"https_lb_rule\",project_id=\"agent-network-prod\",backend_target_name=\"agent-network-relay\"}[2h])) > 0.00138"
      duration            = "900s"
      evaluation_interval = "30s"

      # A new project has no data yet, and would refuse the query.
      disable_metric_validation = true
    }
  }

  documentation {
    mime_type = "text/markdown"
    content   = "Requests fail at 3 times the allowed rate, over 1 day and over 2 h. The objective will be missed unless somebody removes the cause."

    links {
      display_name = "Runbook"
      url          = "https://runbooks.example.org/ErrorBudgetBurn3x"
    }
  }
}

resource "google_monitoring_alert_policy" "RegionDown_relay_in_us-central1" {
  project               = "agent-network-prod"
  display_name          = "agent-network RegionDown: relay in us-central1"
  combiner              = "OR"
  severity              = "CRITICAL"
  notification_channels = [google_monitoring_notification_channel.pagerduty.id, google_monitoring_notification_channel.email.id]

  conditions {
    display_name = "RegionDown"

    condition_prometheus_query_language {
      query               = "(sum(max_over_time(run_googleapis_com:container_instance_count{monitored_resource=\"cloud_run_revision\",project_id=\"agent-network-prod\",service_name=\"agent-network-relay\",location=\"us-central1\"}[5m])) or vector(0)) == 0"
      duration            = "120s"
      evaluation_interval = "30s"

      # A new project has no data yet, and would refuse the query.
      disable_metric_validation = true
    }
  }

  documentation {
    mime_type = "text/markdown"
    content   = "A region has reported no instance of a service for 5 min, although some must always run. The region is lost, or the service was deleted or cannot start there. The load balancer does not notice a deleted service."

    links {
      display_name = "Runbook"
      url          = "https://runbooks.example.org/RegionDown"
    }
  }
}

resource "google_monitoring_alert_policy" "RegionDown_relay_in_europe-west1" {
  project               = "agent-network-prod"
  display_name          = "agent-network RegionDown: relay in europe-west1"
  combiner              = "OR"
  severity              = "CRITICAL"
  notification_channels = [google_monitoring_notification_channel.pagerduty.id, google_monitoring_notification_channel.email.id]

  conditions {
    display_name = "RegionDown"

    condition_prometheus_query_language {
      query               = "(sum(max_over_time(run_googleapis_com:container_instance_count{monitored_resource=\"cloud_run_revision\",project_id=\"agent-network-prod\",service_name=\"agent-network-relay\",location=\"europe-west1\"}[5m])) or vector(0)) == 0"
      duration            = "120s"
      evaluation_interval = "30s"

      # A new project has no data yet, and would refuse the query.
      disable_metric_validation = true
    }
  }

  documentation {
    mime_type = "text/markdown"
    content   = "A region has reported no instance of a service for 5 min, although some must always run. The region is lost, or the service was deleted or cannot start there. The load balancer does not notice a deleted service."

    links {
      display_name = "Runbook"
      url          = "https://runbooks.example.org/RegionDown"
    }
  }
}

resource "google_monitoring_alert_policy" "RedisMemoryHigh_bus" {
  project               = "agent-network-prod"
  display_name          = "agent-network RedisMemoryHigh: bus"
  combiner              = "OR"
  severity              = "WARNING"
  notification_channels = [google_monitoring_notification_channel.email.id]

  conditions {
    display_name = "RedisMemoryHigh"

    condition_prometheus_query_language {
      query               = "max by (region) (redis_googleapis_com:stats_memory_system_memory_usage_ratio{monitored_resource=\"redis_instance\",project_id=\"agent-network-prod\",instance_id=~\"(.*/)?agent-network-bus\"}) > 0.8"
      duration            = "600s"
      evaluation_interval = "30s"

      # A new project has no data yet, and would refuse the query.
      disable_metric_validation = true
    }
  }

  documentation {
    mime_type = "text/markdown"
    content   = "A Memorystore instance uses more than 80% of its system memory. At 100% it refuses writes. Slow subscribers and exports use that memory too."

    links {
      display_name = "Runbook"
      url          = "https://runbooks.example.org/RedisMemoryHigh"
    }
  }
}

resource "google_monitoring_alert_policy" "RedisDown_bus_in_us-central1" {
  project               = "agent-network-prod"
  display_name          = "agent-network RedisDown: bus in us-central1"
  combiner              = "OR"
  severity              = "CRITICAL"
  notification_channels = [google_monitoring_notification_channel.pagerduty.id, google_monitoring_notification_channel.email.id]

  conditions {
    display_name = "RedisDown"

    condition_prometheus_query_language {
      query               = "(sum(max_over_time(redis_googleapis_com:server_uptime{monitored_resource=\"redis_instance\",project_id=\"agent-network-prod\",instance_id=~\"(.*/)?agent-network-bus\",region=\"us-central1\"}[5m])) or vector(0)) == 0"
      duration            = "120s"
      evaluation_interval = "30s"

      # A new project has no data yet, and would refuse the query.
      disable_metric_validation = true
    }
  }

  documentation {
    mime_type = "text/markdown"
    content   = "A Memorystore instance has reported nothing for 5 min. A failover is shorter than that, so the instance or its region is lost."

    links {
      display_name = "Runbook"
      url          = "https://runbooks.example.org/RedisDown"
    }
  }
}

resource "google_monitoring_alert_policy" "RedisDown_bus_in_europe-west1" {
  project               = "agent-network-prod"
  display_name          = "agent-network RedisDown: bus in europe-west1"
  combiner              = "OR"
  severity              = "CRITICAL"
  notification_channels = [google_monitoring_notification_channel.pagerduty.id, google_monitoring_notification_channel.email.id]

  conditions {
    display_name = "RedisDown"

    condition_prometheus_query_language {
      query               = "(sum(max_over_time(redis_googleapis_com:server_uptime{monitored_resource=\"redis_instance\",project_id=\"agent-network-prod\",instance_id=~\"(.*/)?agent-network-bus\",region=\"europe-west1\"}[5m])) or vector(0)) == 0"
      duration            = "120s"
      evaluation_interval = "30s"

      # A new project has no data yet, and would refuse the query.
      disable_metric_validation = true
    }
  }

  documentation {
    mime_type = "text/markdown"
    content   = "A Memorystore instance has reported nothing for 5 min. A failover is shorter than that, so the instance or its region is lost."

    links {
      display_name = "Runbook"
      url          = "https://runbooks.example.org/RedisDown"
    }
  }
}

resource "google_monitoring_alert_policy" "RedisExportFailed_bus" {
  project               = "agent-network-prod"
  display_name          = "agent-network RedisExportFailed: bus"
  combiner              = "OR"
  severity              = "WARNING"
  notification_channels = [google_monitoring_notification_channel.email.id]

  conditions {
    display_name = "RedisExportFailed"

    condition_matched_log {
      filter = "severity>=ERROR AND (resource.labels.job_id=\"agent-network-bus-export\" OR (protoPayload.methodName:\"ExportInstance\" AND protoPayload.resourceName=~\"/instances/agent-network-bus$\"))"
    }
  }

  alert_strategy {
    notification_rate_limit {
      period = "3600s"
    }
  }

  documentation {
    mime_type = "text/markdown"
    content   = "Cloud Scheduler or Memorystore logs an error for an export. The newest backup is older than the schedule says."

    links {
      display_name = "Runbook"
      url          = "https://runbooks.example.org/RedisExportFailed"
    }
  }
}

resource "google_monitoring_alert_policy" "BucketReplicationLag_backup_exports" {
  project               = "agent-network-prod"
  display_name          = "agent-network BucketReplicationLag: backup.exports"
  combiner              = "OR"
  severity              = "WARNING"
  notification_channels = [google_monitoring_notification_channel.email.id]

  conditions {
    display_name = "BucketReplicationLag"

    condition_prometheus_query_language {
      query               = "min(last_over_time(storage_googleapis_com:replication_meeting_rpo{monitored_resource=\"gcs_bucket\",project_id=\"agent-network-prod\",bucket_name=\"agent-network-exports\"}[6h])) == 0"
      duration            = "300s"
      evaluation_interval = "30s"

      # A new project has no data yet, and would refuse the query.
      disable_metric_validation = true
    }
  }

  documentation {
    mime_type = "text/markdown"
    content   = "Cloud Storage reports that a bucket misses its replication target. If one of its regions is lost now, more of the newest objects are lost than planned."

    links {
      display_name = "Runbook"
      url          = "https://runbooks.example.org/BucketReplicationLag"
    }
  }
}

resource "google_monitoring_alert_policy" "BucketReplicationLag_backup_state" {
  project               = "agent-network-prod"
  display_name          = "agent-network BucketReplicationLag: backup.state"
  combiner              = "OR"
  severity              = "WARNING"
  notification_channels = [google_monitoring_notification_channel.email.id]

  conditions {
    display_name = "BucketReplicationLag"

    condition_prometheus_query_language {
      query               = "min(last_over_time(storage_googleapis_com:replication_meeting_rpo{monitored_resource=\"gcs_bucket\",project_id=\"agent-network-prod\",bucket_name=\"agent-network-terraform\"}[6h])) == 0"
      duration            = "300s"
      evaluation_interval = "30s"

      # A new project has no data yet, and would refuse the query.
      disable_metric_validation = true
    }
  }

  documentation {
    mime_type = "text/markdown"
    content   = "Cloud Storage reports that a bucket misses its replication target. If one of its regions is lost now, more of the newest objects are lost than planned."

    links {
      display_name = "Runbook"
      url          = "https://runbooks.example.org/BucketReplicationLag"
    }
  }
}

resource "google_monitoring_alert_policy" "PublicEndpointDown_relay_example_com" {
  project               = "agent-network-prod"
  display_name          = "agent-network PublicEndpointDown: relay.example.com"
  combiner              = "OR"
  severity              = "CRITICAL"
  notification_channels = [google_monitoring_notification_channel.pagerduty.id, google_monitoring_notification_channel.email.id]

  conditions {
    display_name = "PublicEndpointDown"

    condition_prometheus_query_language {
      query               = "count by (check_id) (monitoring_googleapis_com:uptime_check_check_passed{monitored_resource=\"uptime_url\",project_id=\"agent-network-prod\",host=\"relay.example.com\"} == 0) > 1"
      duration            = "60s"
      evaluation_interval = "30s"

      # A new project has no data yet, and would refuse the query.
      disable_metric_validation = true
    }
  }

  documentation {
    mime_type = "text/markdown"
    content   = "An uptime check fails from at least two places. Clients cannot connect. If no region has an alert, look at DNS, the certificate and the load balancer."

    links {
      display_name = "Runbook"
      url          = "https://runbooks.example.org/PublicEndpointDown"
    }
  }
}

resource "google_monitoring_alert_policy" "CertificateExpiresSoon_relay_example_com" {
  project               = "agent-network-prod"
  display_name          = "agent-network CertificateExpiresSoon: relay.example.com"
  combiner              = "OR"
  severity              = "WARNING"
  notification_channels = [google_monitoring_notification_channel.email.id]

  conditions {
    display_name = "CertificateExpiresSoon"

    condition_prometheus_query_language {
      query               = "min(monitoring_googleapis_com:uptime_check_time_until_ssl_cert_expires{monitored_resource=\"uptime_url\",project_id=\"agent-network-prod\",host=\"relay.example.com\"}) < 14"
      duration            = "900s"
      evaluation_interval = "30s"

      # A new project has no data yet, and would refuse the query.
      disable_metric_validation = true
    }
  }

  documentation {
    mime_type = "text/markdown"
    content   = "The certificate of a host has less than 14 days left. Google renews it earlier than that, so the renewal fails. Check that DNS points only to the load balancer."

    links {
      display_name = "Runbook"
      url          = "https://runbooks.example.org/CertificateExpiresSoon"
    }
  }
}

resource "google_monitoring_alert_policy" "DegradedModeOn_calendar-offline" {
  project               = "agent-network-prod"
  display_name          = "agent-network DegradedModeOn: calendar-offline"
  combiner              = "OR"
  severity              = "WARNING"
  notification_channels = [google_monitoring_notification_channel.email.id]

  conditions {
    display_name = "DegradedModeOn"

    condition_prometheus_query_language {
      query               = "max(relay_calendar_offline) > 0"
      duration            = "300s"
      evaluation_interval = "30s"

      # A new project has no data yet, and would refuse the query.
      disable_metric_validation = true
    }
  }

  documentation {
    mime_type = "text/markdown"
    content   = "The metric of a switch is above 0. Users get less than the full service until somebody turns the switch off."

    links {
      display_name = "Runbook"
      url          = "https://runbooks.example.org/DegradedModeOn"
    }
  }
}

resource "google_monitoring_alert_policy" "DegradedModeOn_canned-answers" {
  project               = "agent-network-prod"
  display_name          = "agent-network DegradedModeOn: canned-answers"
  combiner              = "OR"
  severity              = "WARNING"
  notification_channels = [google_monitoring_notification_channel.email.id]

  conditions {
    display_name = "DegradedModeOn"

    condition_prometheus_query_language {
      query               = "max(relay_agents_simple) > 0"
      duration            = "300s"
      evaluation_interval = "30s"

      # A new project has no data yet, and would refuse the query.
      disable_metric_validation = true
    }
  }

  documentation {
    mime_type = "text/markdown"
    content   = "The metric of a switch is above 0. Users get less than the full service until somebody turns the switch off."

    links {
      display_name = "Runbook"
      url          = "https://runbooks.example.org/DegradedModeOn"
    }
  }
}

resource "google_monitoring_alert_policy" "DegradedModeOn_long-tokens" {
  project               = "agent-network-prod"
  display_name          = "agent-network DegradedModeOn: long-tokens"
  combiner              = "OR"
  severity              = "WARNING"
  notification_channels = [google_monitoring_notification_channel.email.id]

  conditions {
    display_name = "DegradedModeOn"

    condition_prometheus_query_language {
      query               = "max(relay_tokens_extended) > 0"
      duration            = "300s"
      evaluation_interval = "30s"

      # A new project has no data yet, and would refuse the query.
      disable_metric_validation = true
    }
  }

  documentation {
    mime_type = "text/markdown"
    content   = "The metric of a switch is above 0. Users get less than the full service until somebody turns the switch off."

    links {
      display_name = "Runbook"
      url          = "https://runbooks.example.org/DegradedModeOn"
    }
  }
}
