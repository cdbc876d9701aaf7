//! The resource types and attributes that are read. Any other attribute may be a secret, so it is never kept.

/// The attributes of a type, separated by spaces. A dot leads into a block, which is listed too.
pub(super) fn read_attributes(kind: &str) -> Option<&'static str> {
    Some(match kind {
        "aws_db_instance" => {
            "engine multi_az replicate_source_db backup_retention_period deletion_protection skip_final_snapshot \
             storage_encrypted parameter_group_name restore_to_point_in_time"
        }
        "aws_rds_cluster" => {
            "id cluster_identifier engine db_cluster_instance_class replication_source_identifier source_region \
             backup_retention_period deletion_protection skip_final_snapshot \
             storage_encrypted db_cluster_parameter_group_name restore_to_point_in_time"
        }
        "aws_rds_cluster_instance" => "cluster_identifier availability_zone",
        "aws_db_parameter_group" | "aws_rds_cluster_parameter_group" | "aws_elasticache_parameter_group" => {
            "name parameter parameter.name parameter.value"
        }
        "aws_elasticache_replication_group" => {
            "num_cache_clusters num_node_groups replicas_per_node_group automatic_failover_enabled multi_az_enabled \
             preferred_cache_cluster_azs snapshot_retention_limit global_replication_group_id parameter_group_name"
        }
        "aws_elasticache_cluster" => "engine replication_group_id snapshot_retention_limit parameter_group_name",
        "google_sql_database_instance" => {
            "database_version master_instance_name deletion_protection settings settings.availability_type \
             settings.deletion_protection_enabled settings.backup_configuration settings.backup_configuration.enabled \
             settings.backup_configuration.point_in_time_recovery_enabled \
             settings.backup_configuration.backup_retention_settings \
             settings.backup_configuration.backup_retention_settings.retained_backups \
             settings.database_flags settings.database_flags.name settings.database_flags.value"
        }
        "google_redis_instance" => "tier replica_count",
        "google_redis_cluster" | "google_memorystore_instance" => {
            "shard_count replica_count zone_distribution_config zone_distribution_config.mode"
        }
        "aws_s3_bucket" => "id bucket versioning versioning.enabled",
        "aws_s3_bucket_versioning" => "bucket versioning_configuration versioning_configuration.status",
        "google_storage_bucket" => {
            "versioning versioning.enabled soft_delete_policy soft_delete_policy.retention_duration_seconds"
        }
        "aws_route53_zone" => "zone_id name",
        "aws_route53_record" => {
            "zone_id name fqdn type ttl records set_identifier health_check_id alias alias.name alias.zone_id \
             alias.evaluate_target_health failover_routing_policy failover_routing_policy.type \
             geolocation_routing_policy geolocation_routing_policy.continent geolocation_routing_policy.country \
             geolocation_routing_policy.subdivision weighted_routing_policy weighted_routing_policy.weight \
             latency_routing_policy multivalue_answer_routing_policy geoproximity_routing_policy cidr_routing_policy"
        }
        "aws_route53_health_check" => {
            "id reference_name type fqdn ip_address port request_interval failure_threshold disabled \
             invert_healthcheck child_healthchecks child_health_threshold insufficient_data_health_status"
        }
        _ => return None,
    })
}

/// The attributes that tell a store's name, place, addresses and copies, in the same form. No rule judges them.
pub(crate) fn hosting_attributes(kind: &str) -> Option<&'static str> {
    Some(match kind {
        "aws_db_instance" => {
            "identifier arn region address endpoint availability_zone status engine_version allocated_storage"
        }
        "aws_rds_cluster" => {
            "arn region endpoint reader_endpoint availability_zones global_cluster_identifier engine_version"
        }
        "aws_rds_cluster_instance" => "endpoint writer",
        "aws_rds_cluster_endpoint" => "cluster_identifier endpoint",
        "aws_rds_global_cluster" => {
            "endpoint global_cluster_members global_cluster_members.db_cluster_arn global_cluster_members.is_writer"
        }
        "aws_db_instance_automated_backups_replication" => "id region source_db_instance_arn retention_period",
        "aws_db_proxy" => "name endpoint",
        "aws_db_proxy_target" => "db_proxy_name db_instance_identifier db_cluster_identifier",
        "aws_elasticache_replication_group" => {
            "replication_group_id engine arn region primary_endpoint_address reader_endpoint_address \
             configuration_endpoint_address"
        }
        "aws_elasticache_global_replication_group" => "global_replication_group_id primary_replication_group_id",
        "aws_elasticache_cluster" => "cluster_id arn region availability_zone cache_nodes cache_nodes.address",
        "aws_subnet" => "arn availability_zone",
        "google_sql_database_instance" => {
            "name region connection_name dns_name private_ip_address public_ip_address first_ip_address settings \
             settings.activation_policy settings.location_preference settings.location_preference.zone \
             settings.location_preference.secondary_zone settings.backup_configuration \
             settings.backup_configuration.location settings.backup_configuration.binary_log_enabled \
             settings.backup_configuration.transaction_log_retention_days"
        }
        "google_redis_instance" => {
            "name region host read_endpoint current_location_id location_id alternative_location_id nodes nodes.zone"
        }
        "google_redis_cluster" | "google_memorystore_instance" => {
            "instance_id name region location engine_version discovery_endpoints discovery_endpoints.address \
             psc_auto_connections psc_auto_connections.ip_address zone_distribution_config \
             zone_distribution_config.zone automated_backup_config automated_backup_config.retention"
        }
        _ => {
            other_engine(kind)?;
            "name cluster_identifier cluster_name domain_name engine arn region location fqdn hostname \
             endpoint endpoint.address reader_endpoint reader_endpoint.address cluster_endpoint \
             cluster_endpoint.address bootstrap_brokers bootstrap_brokers_tls bootstrap_brokers_sasl_iam \
             bootstrap_brokers_sasl_scram"
        }
    })
}

/// The engine of a store that callers reach by a host of its own, and whose replication and backups are not read.
pub(crate) fn other_engine(kind: &str) -> Option<&'static str> {
    Some(match kind {
        "aws_docdb_cluster" | "aws_docdbelastic_cluster" => "documentdb",
        "aws_opensearch_domain" => "opensearch",
        "aws_elasticsearch_domain" => "elasticsearch",
        "aws_memorydb_cluster" | "aws_elasticache_serverless_cache" | "azurerm_redis_cache" => "redis",
        "aws_msk_cluster" => "kafka",
        "aws_neptune_cluster" => "neptune",
        "aws_redshift_cluster" => "redshift",
        "azurerm_postgresql_flexible_server" | "azurerm_postgresql_server" => "postgres",
        "azurerm_mysql_flexible_server" => "mysql",
        _ => return None,
    })
}

/// Whether a verdict is missing while this attribute is unknown.
pub(crate) fn is_decisive(path: &str) -> bool {
    const PATHS: &str = "multi_az backup_retention_period deletion_protection skip_final_snapshot \
        automatic_failover_enabled num_cache_clusters replicas_per_node_group snapshot_retention_limit tier settings \
        settings.availability_type settings.backup_configuration settings.backup_configuration.enabled parameter \
        parameter.value cluster_identifier ttl records alias.name health_check_id";
    PATHS.split(' ').any(|known| known == path)
}

/// Whether a type that is not read holds data, runs workloads or routes traffic.
pub(crate) fn bears_on_recovery(kind: &str) -> bool {
    const TYPES: &str = "aws_alb aws_alb_target_group aws_autoscaling_group aws_backup_plan \
        aws_cloudfront_distribution aws_db_instance_automated_backups_replication aws_db_proxy aws_dynamodb_table \
        aws_ebs_volume aws_ecs_service aws_efs_file_system aws_eks_node_group aws_elasticache_global_replication_group \
        aws_elasticache_serverless_cache aws_elasticsearch_domain aws_elb aws_globalaccelerator_accelerator \
        aws_instance aws_kinesis_stream aws_lb aws_lb_target_group aws_mq_broker aws_nat_gateway aws_opensearch_domain \
        aws_s3_bucket_lifecycle_configuration aws_s3_bucket_replication_configuration aws_sqs_queue \
        azurerm_cosmosdb_account azurerm_lb azurerm_mssql_database azurerm_redis_cache azurerm_storage_account \
        azurerm_traffic_manager_profile cloudflare_load_balancer google_bigtable_instance google_cloud_run_v2_service \
        google_compute_backend_service google_compute_instance google_dns_record_set google_filestore_instance \
        google_firestore_database google_spanner_instance helm_release kubectl_manifest kubernetes_deployment \
        kubernetes_manifest kubernetes_stateful_set supabase_project";
    const ENDS: [&str; 4] = ["_cluster", "_node_pool", "_record", "_server"];
    TYPES.split(' ').any(|known| known == kind.trim_end_matches("_v1")) || ENDS.iter().any(|end| kind.ends_with(end))
}
