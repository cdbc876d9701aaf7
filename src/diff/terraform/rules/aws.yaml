# Amazon Web Services. common.yaml describes the form.

# What holds data.
- types: >-
    aws_db_instance aws_rds_cluster aws_rds_global_cluster aws_docdb_cluster aws_neptune_cluster aws_redshift_cluster
    aws_elasticache_replication_group aws_elasticache_cluster aws_elasticache_serverless_cache aws_memorydb_cluster
    aws_memorydb_multi_region_cluster aws_s3_bucket aws_s3_directory_bucket aws_glacier_vault aws_dynamodb_table
    aws_ebs_volume aws_efs_file_system aws_fsx_lustre_file_system aws_fsx_ontap_file_system aws_fsx_openzfs_file_system
    aws_fsx_windows_file_system aws_opensearch_domain aws_elasticsearch_domain aws_msk_cluster aws_mq_broker
    aws_kinesis_stream aws_sqs_queue aws_ecr_repository aws_secretsmanager_secret aws_cloudwatch_log_group
    aws_cognito_user_pool aws_backup_vault aws_db_snapshot aws_db_snapshot_copy aws_db_cluster_snapshot aws_ebs_snapshot
    aws_ebs_snapshot_copy aws_memorydb_snapshot aws_keyspaces_table aws_timestreamwrite_table
  create: new
  delete: store-deleted
  replace: store-replaced
  rewritten: apply_immediately allow_major_version_upgrade
  rules:
    region storage_encrypted encrypted: {any: store-replaced}
    backup_retention_period snapshot_retention_limit retention_period: &retention {lower: shorter, higher: safer}
    automated_snapshot_retention_period automatic_backup_retention_days message_retention_seconds: *retention
    recovery_window_in_days: *guard
    final_snapshot_identifier final_snapshot_name: {unset: unprotected, any: bookkeeping}
    apply_immediately allow_major_version_upgrade: {any: bookkeeping}
    copy_tags_to_snapshot auto_minor_version_upgrade maintenance_window backup_window snapshot_window: {any: in-place}
    preferred_backup_window preferred_maintenance_window: {any: in-place}
    vpc_security_group_ids security_group_ids: &access {grown: more-access, any: less-access}

- types: aws_db_instance aws_rds_cluster aws_rds_global_cluster
  rewritten: password_wo master_password_wo
  computed: engine_version_actual latest_restorable_time
  secret: password master_password password_wo master_password_wo
  rules:
    engine: &at-creation {set: inherited, unset: inherited, ignored: not-applied, any: store-replaced}
    username: *at-creation
    engine_version: {set: inherited, unset: inherited, older: downgrade, major: rds-major-upgrade, minor: restart}
    db_name database_name: {set: inherited, unset: inherited, any: other-store}
    password_wo master_password_wo password_wo_version master_password_wo_version:
      {set: inherited, unset: inherited, ignored: inert, any: connection}
    password master_password port publicly_accessible: {any: connection}
    kms_key_id: {ignored: inert, any: store-replaced}
    monitoring_interval performance_insights_enabled enabled_cloudwatch_logs_exports: {any: monitoring}

- types: aws_db_instance
  optional: replicate_source_db
  rules:
    identifier: {ignored: store-renamed, any: other-store}
    replicate_source_db: {set: demotion, unset: promotion, any: other-store}
    instance_class: {any: resize}
    multi_az: {lower: last-standby, higher: safer}
    allocated_storage: &volume {lower: smaller, higher: more-capacity}
    max_allocated_storage: {any: in-place}
    storage_type: {any: other-storage}

- types: aws_rds_cluster
  rules:
    cluster_identifier: &identifier {ignored: store-renamed, any: store-replaced}
    global_cluster_identifier: {unset: copy-lost, ignored: not-applied}
    # Only the primary of a global database states it.
    master_username: {set: promotion, unset: demotion, ignored: not-applied, any: store-replaced}
    backtrack_window: *retention

- types: aws_rds_global_cluster
  rules:
    global_cluster_identifier: *identifier

- types: aws_rds_cluster_instance aws_docdb_cluster_instance aws_neptune_cluster_instance
  create: more-capacity
  delete: instance-deleted
  rules:
    identifier region cluster_identifier engine db_subnet_group_name: &fixed {ignored: inert, any: replaced}
    instance_class: {any: resize}
    apply_immediately: {any: bookkeeping}
    auto_minor_version_upgrade promotion_tier: {any: in-place}
    publicly_accessible: {any: connection}

- types: >-
    aws_elasticache_replication_group aws_elasticache_global_replication_group aws_elasticache_cluster
    aws_memorydb_cluster
  computed: member_clusters engine_version_actual global_node_groups shards node_group_configuration
  secret: auth_token
  rules:
    replication_group_id global_replication_group_id_suffix cluster_id name: *identifier
    port subnet_group_name kms_key_id region: {any: store-replaced}
    at_rest_encryption_enabled: *at-creation
    engine parameter_group_name: {set: inherited, unset: inherited}
    engine_version: {set: inherited, unset: inherited, older: store-replaced, major: major-upgrade, minor: resize}
    node_type cache_node_type: {set: inherited, unset: inherited, any: resize}
    num_node_groups num_shards: {set: inherited, unset: inherited, lower: less-memory, higher: more-capacity}
    # Which of these two is set tells a cluster from a single shard.
    num_cache_clusters: {set: connection, unset: connection, one: last-standby, lower: fewer-standbys, higher: safer}
    replicas_per_node_group num_replicas_per_shard:
      {set: connection, unset: connection, zero: last-standby, lower: fewer-standbys, higher: safer}
    automatic_failover_enabled multi_az_enabled: {lower: no-failover, higher: safer}
    transit_encryption_enabled: {set: inherited, unset: inherited, ignored: not-applied, any: connection}
    auth_token: {any: connection}
    global_replication_group_id: {set: demotion, unset: promotion}

- types: aws_elasticache_parameter_group
  create: new
  delete: in-place
  replace: replaced
  keys: {parameter: name}
  optional: parameter
  rules:
    name family region: *fixed
    parameter.name: {any: label}
    parameter[maxmemory-policy].value: &eviction {evicting: evicts, any: in-place}
    parameter[cluster-enabled].value: {any: connection}

- types: aws_dynamodb_table
  keys: {replica: region_name}
  rules:
    name hash_key range_key: {any: store-replaced}
    point_in_time_recovery.enabled point_in_time_recovery.recovery_period_in_days: *retention
    replica replica.region_name: &copy {set: safer, unset: copy-lost}
    ttl.enabled: {higher: shorter, lower: safer}
    read_capacity write_capacity billing_mode: {any: in-place}

- types: aws_ebs_volume
  rules:
    size: *volume
    final_snapshot: *guard

- types: aws_secretsmanager_secret
  keys: {replica: region}
  rules:
    replica replica.region: *copy

# Zero keeps the logs for ever.
- types: aws_cloudwatch_log_group
  rules:
    retention_in_days: &expiry {zero: safer, from-zero: shorter, lower: shorter, higher: safer}

- types: aws_kms_key aws_kms_replica_key aws_kms_external_key
  create: new
  delete: key-lost
  rules:
    region: {any: key-lost}
    is_enabled enabled: {lower: key-lost, higher: safer}
    deletion_window_in_days: *guard
    enable_key_rotation: {any: in-place}

# What makes backups and copies.
- types: >-
    aws_elasticache_global_replication_group aws_db_instance_automated_backups_replication aws_backup_plan
    aws_backup_selection aws_dlm_lifecycle_policy aws_dynamodb_table_replica aws_efs_backup_policy
    aws_efs_replication_configuration aws_ecr_replication_configuration aws_s3_bucket_replication_configuration
  create: new
  delete: copy-lost
  rules:
    retention_period: *retention
    state backup_policy.status: &active {lower: copy-lost, higher: safer}
    resources: {grown: safer, any: copy-lost}

- types: aws_db_instance_automated_backups_replication
  rules:
    region source_db_instance_arn kms_key_id retention_period: {any: backups-restarted}

- types: aws_backup_plan
  keys: {rule: rule_name, rule.copy_action: destination_vault_arn}
  computed: version
  rules:
    rule rule.rule_name rule.copy_action.destination_vault_arn: *copy
    rule.schedule: {set: safer, unset: copy-lost}
    rule.target_vault_name: {set: safer, any: copy-lost}
    rule.enable_continuous_backup: *active
    rule.lifecycle.delete_after rule.copy_action.lifecycle.delete_after: *expiry

- types: aws_s3_bucket
  rules:
    bucket: {any: store-replaced}
    versioning.enabled object_lock_enabled: *guard

- types: >-
    aws_s3_bucket_versioning aws_s3_bucket_object_lock_configuration aws_s3_bucket_lifecycle_configuration
    aws_s3_bucket_replication_configuration aws_s3_bucket_server_side_encryption_configuration aws_s3_bucket_policy
    aws_s3_bucket_public_access_block aws_kms_alias
  rules:
    bucket region: {any: other-store}

- types: >-
    aws_s3_bucket_versioning aws_s3_bucket_object_lock_configuration aws_backup_vault_lock_configuration
    aws_s3_bucket_public_access_block aws_s3_bucket_server_side_encryption_configuration
  delete: unprotected
  rules:
    versioning_configuration.status min_retention_days: *guard
    rule.default_retention.mode rule.default_retention.days rule.default_retention.years: *guard
    block_public_acls block_public_policy ignore_public_acls restrict_public_buckets: *guard
    rule.bucket_key_enabled rule.apply_server_side_encryption_by_default.sse_algorithm: {any: in-place}
    rule.apply_server_side_encryption_by_default.kms_master_key_id: {any: less-access}

# A new block or key can cut off the users of a bucket that exists, so creation.yaml rates those.
- types: >-
    aws_s3_bucket_versioning aws_s3_bucket_lifecycle_configuration aws_s3_bucket_policy aws_kms_alias
    aws_s3_bucket_object_lock_configuration aws_backup_vault_lock_configuration
  create: new

# Rules that delete by age and prefix alone are compared by their effect; see expiry.rs.
- types: aws_s3_bucket_lifecycle_configuration
  delete: safer
  replace: replaced
  keys: {rule: id}
  optional: rule
  rules:
    rule.expiration.days rule.noncurrent_version_expiration.noncurrent_days: *expiry
    rule.noncurrent_version_expiration.newer_noncurrent_versions: *retention

- types: aws_s3_bucket_replication_configuration
  keys: {rule: id}
  optional: rule rule.destination.replication_time
  rules:
    role: {any: less-access}
    rule.id rule.destination.bucket: {set: safer, any: copy-lost}
    rule.status rule.source_selection_criteria.sse_kms_encrypted_objects.status: *active
    rule.destination.replication_time.status: *guard
    rule.destination.replication_time.time.minutes rule.delete_marker_replication.status: {any: in-place}
    rule.destination.encryption_configuration.replica_kms_key_id: {any: in-place}
    rule.destination.metrics rule.destination.metrics.status: {any: monitoring}

- types: aws_iam_role aws_iam_role_policy aws_iam_policy aws_s3_bucket_policy aws_kms_alias
  create: new
  delete: less-access
  replace: replaced
  secret: policy assume_role_policy
  rules:
    name path role: *fixed
    policy assume_role_policy: *access

- types: aws_route53_record
  create: dns
  delete: unreachable
  optional: health_check_id failover_routing_policy weighted_routing_policy geolocation_routing_policy
  computed: fqdn
  rewritten: allow_overwrite
  secret: records
  rules:
    zone_id name: {any: unreachable}
    type ttl records set_identifier alias.name alias.zone_id: {any: dns}
    failover_routing_policy.type weighted_routing_policy.weight latency_routing_policy.region: {any: dns}
    geolocation_routing_policy.continent geolocation_routing_policy.country: {any: dns}
    health_check_id alias.evaluate_target_health: {any: dns}
    allow_overwrite: {any: bookkeeping}

- types: aws_route53_health_check
  create: new
  delete: dns
  optional: disabled
  secret: resource_path
  rules:
    reference_name type fqdn port resource_path request_interval failure_threshold enable_sni: {any: dns}
    invert_healthcheck child_health_threshold child_healthchecks: {any: dns}
    disabled: {higher: no-failover, lower: dns}

# Addresses, certificates, and what workloads run on.
- types: >-
    aws_lb aws_alb aws_lb_listener aws_lb_target_group aws_eip aws_acm_certificate aws_route53_zone aws_vpc aws_subnet
    aws_nat_gateway aws_internet_gateway aws_cloudfront_distribution aws_eks_node_group aws_ecs_service
    aws_db_subnet_group aws_elasticache_subnet_group aws_security_group
  create: new
  delete: unreachable
  rules:
    scaling_config.desired_size scaling_config.max_size desired_count:
      &capacity {zero: unreachable, lower: less-capacity, higher: more-capacity}
    scaling_config.min_size: &minimum {lower: less-capacity, higher: more-capacity}

- types: aws_eks_cluster
  create: new
  delete: store-deleted
  replace: store-replaced

- types: aws_cloudwatch_metric_alarm aws_cloudwatch_dashboard
  create: new
  secret: dashboard_body alarm_description
  rules:
    threshold period evaluation_periods alarm_description dashboard_body: {any: monitoring}

# Creating one of these changes a resource that may exist already.
- types: aws_s3_bucket_versioning aws_s3_bucket_replication_configuration aws_s3_bucket_policy
  alters: {versioning_configuration.status: bucket, rule.status: bucket, policy: bucket}

# A private zone hides the public names of its domain from the networks that it serves.
- types: aws_route53_zone
  alters: {vpc.vpc_id: vpc.vpc_id}

- types: aws_efs_backup_policy
  alters: {backup_policy.status: file_system_id}

- types: aws_iam_role_policy
  alters: {policy: role}

# The key lets a report name the parameter. No value is rated, because the engines differ.
- types: aws_db_parameter_group aws_rds_cluster_parameter_group
  keys: {parameter: name}
