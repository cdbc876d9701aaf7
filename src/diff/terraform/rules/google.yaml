# Google Cloud. common.yaml describes the form.

# What holds data.
- types: >-
    google_sql_database_instance google_sql_database google_redis_instance google_redis_cluster
    google_memorystore_instance google_storage_bucket google_spanner_instance google_spanner_database
    google_bigquery_dataset google_bigquery_table google_bigtable_instance google_bigtable_table google_alloydb_cluster
    google_alloydb_backup google_firestore_database google_filestore_instance google_filestore_backup
    google_compute_disk google_compute_region_disk google_compute_snapshot google_backup_dr_backup_vault
    google_pubsub_topic google_pubsub_subscription google_artifact_registry_repository google_secret_manager_secret
    google_container_cluster
  create: new
  delete: store-deleted
  replace: store-replaced
  rules:
    name project region location secret_id: {any: store-replaced}
    enable_drop_protection delete_protection_state: *guard
    delete_contents_on_destroy: {higher: unprotected, lower: safer}
    max_time_travel_hours message_retention_duration: *retention

- types: google_sql_database_instance
  computed: settings.version
  rules:
    database_version: {older: downgrade, major: major-upgrade, minor: restart}
    master_instance_name: {set: demotion, unset: promotion, any: store-replaced}
    settings.tier: {any: resize}
    settings.disk_size: {lower: store-replaced, higher: more-capacity}
    settings.availability_type: {lower: last-standby, higher: restart}
    settings.deletion_protection_enabled settings.retain_backups_on_delete: *guard
    settings.backup_configuration.enabled: *active
    settings.backup_configuration.point_in_time_recovery_enabled settings.backup_configuration.binary_log_enabled:
      {lower: shorter, higher: restart}
    settings.backup_configuration.transaction_log_retention_days: *retention
    settings.backup_configuration.backup_retention_settings.retained_backups: *retention
    settings.backup_configuration.location: {any: copy-lost}
    settings.backup_configuration.start_time settings.maintenance_window: {any: in-place}
    settings.user_labels: {any: label}

- types: google_redis_instance
  optional: persistence_config.persistence_mode
  computed: nodes persistence_config.rdb_next_snapshot_time
  rules:
    tier authorized_network transit_encryption_mode connect_mode customer_managed_key: {any: store-replaced}
    redis_version: {older: store-replaced, major: major-upgrade, minor: resize}
    memory_size_gb: {lower: less-memory, higher: resize}
    replica_count: {lower: fewer-standbys, higher: safer}
    read_replicas_mode: {lower: fewer-standbys, higher: first-readers}
    auth_enabled: {any: connection}
    redis_configs.maxmemory-policy: *eviction
    persistence_config.persistence_mode: *guard
    persistence_config.rdb_snapshot_period: {set: safer, unset: unprotected}

# Rules that delete by age and prefix alone are compared by their effect; see expiry.rs.
- types: google_storage_bucket
  optional: retention_policy lifecycle_rule custom_placement_config rpo
  computed: updated soft_delete_policy.effective_time
  rules:
    custom_placement_config.data_locations: {grown: store-replaced, any: store-replaced}
    versioning.enabled rpo retention_policy.retention_period: *guard
    soft_delete_policy.retention_duration_seconds: *retention
    lifecycle_rule.condition.age lifecycle_rule.condition.days_since_noncurrent_time: {lower: shorter}
    lifecycle_rule.condition.num_newer_versions: {lower: shorter}
    uniform_bucket_level_access public_access_prevention: {any: less-access}

- types: google_kms_crypto_key google_kms_crypto_key_version
  create: new
  delete: key-lost

- types: google_project
  create: new
  delete: module-deleted

- types: >-
    google_cloud_scheduler_job google_spanner_backup_schedule google_firestore_backup_schedule
    google_gke_backup_backup_plan google_backup_dr_backup_plan google_compute_disk_resource_policy_attachment
  create: new
  delete: copy-lost
  rules:
    retention retention_duration: *retention

# The rendered jobs export Memorystore. The body names the destination.
- types: google_cloud_scheduler_job
  replace: replaced
  optional: paused
  computed: state
  secret: http_target.body http_target.uri
  rules:
    name project region: *fixed
    schedule: {as-frequent: in-place, rarer: rarer}
    time_zone: {any: in-place}
    paused: {higher: copy-lost, lower: safer}
    http_target.body http_target.uri: {any: copy-lost}

- types: >-
    google_service_account google_project_iam_custom_role google_project_iam_member
    google_secret_manager_secret_iam_member google_cloud_run_v2_service_iam_member google_secret_manager_secret_version
  create: new
  delete: less-access
  secret: secret_data
  rules:
    project account_id role_id role member secret_id name location: {any: less-access}
    condition.title condition.expression: {any: less-access}
    permissions: *access
    title: {any: label}
    secret_data: {any: deployment}

- types: >-
    google_secret_manager_secret_iam_member google_cloud_run_v2_service_iam_member google_secret_manager_secret_version
  rewritten: secret_id name project

- types: >-
    google_cloud_run_v2_service google_compute_region_network_endpoint_group google_compute_backend_service
    google_compute_url_map google_compute_ssl_policy google_compute_target_http_proxy google_compute_target_https_proxy
  create: new
  delete: unreachable
  replace: replaced
  rules:
    name project location region network_endpoint_type cloud_run.service: *fixed

- types: google_cloud_run_v2_service
  keys: {template.containers.env: name}
  optional: >-
    template.containers.env template.containers.liveness_probe template.containers.readiness_probe template.vpc_access
  computed: >-
    generation observed_generation latest_created_revision latest_ready_revision conditions terminal_condition
    traffic_statuses
  rules:
    template template.containers.image template.containers.env.name template.timeout: {any: deployment}
    template.containers.resources.limits.cpu template.containers.resources.limits.memory: {any: deployment}
    template.containers.ports.container_port template.max_instance_request_concurrency: {any: deployment}
    traffic traffic.type traffic.percent: {any: deployment}
    template.vpc_access.network_interfaces.network: {set: deployment, any: connection}
    scaling.min_instance_count template.scaling.min_instance_count template.scaling.max_instance_count: *minimum
    ingress invoker_iam_disabled: {any: connection}
    client client_version: {any: label}

- types: google_compute_backend_service
  keys: {backend: group}
  optional: backend
  rules:
    backend: {set: routing, unset: routing}
    backend.group: {set: routing, unset: unreachable}
    outlier_detection: {unset: no-failover, any: in-place}

- types: google_compute_url_map
  keys: {host_rule: path_matcher, path_matcher: name, path_matcher.path_rule: paths}
  optional: host_rule path_matcher path_matcher.path_rule
  rules:
    host_rule.hosts path_matcher.path_rule.paths: {grown: routing, any: unreachable}
    host_rule.path_matcher path_matcher.name: {any: routing}
    default_service path_matcher.default_service path_matcher.path_rule.service: {any: routing}

- types: google_compute_ssl_policy google_compute_target_https_proxy
  rules:
    min_tls_version profile: {any: connection}
    ssl_certificates: {grown: in-place, any: unreachable}

# Addresses, certificates, and what workloads run on. A new address or certificate takes time to reach the clients.
- types: >-
    google_compute_global_address google_compute_address google_compute_global_forwarding_rule
    google_compute_managed_ssl_certificate google_dns_managed_zone google_dns_record_set google_compute_network
    google_compute_subnetwork google_container_node_pool
  create: new
  delete: unreachable
  rewritten: port_range
  rules:
    name project managed_zone managed.domains ip_address port_range: {any: unreachable}
    node_count: *capacity

- types: google_dns_record_set
  create: dns
  secret: rrdatas
  rules:
    type ttl rrdatas: {any: dns}

- types: >-
    google_monitoring_alert_policy google_monitoring_notification_channel google_monitoring_uptime_check_config
    google_monitoring_dashboard
  create: new
  delete: monitoring
  keys: {http_check.accepted_response_status_codes: status_class}
  rewritten: dashboard_json
  secret: dashboard_json
  rules:
    project type combiner severity conditions alert_strategy notification_channels: {any: monitoring}
    conditions.condition_prometheus_query_language.query: {any: monitoring}
    conditions.condition_prometheus_query_language.duration: {any: monitoring}
    labels sensitive_labels period timeout http_check monitored_resource dashboard_json: {any: monitoring}
    documentation: {any: label}

# A private zone hides the public names of its domain from the networks that it serves.
- types: google_dns_managed_zone
  alters: {private_visibility_config.networks.network_url: private_visibility_config.networks.network_url}

- types: google_secret_manager_secret_version
  alters: {secret_data: secret}
