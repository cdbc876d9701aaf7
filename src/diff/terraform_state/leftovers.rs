//! Tells the resources that have left the blueprint from those in a team's own files. A state does not record the file.

use super::matching::RenderedIndex;
use crate::diff::terraform::RootModule;
use crate::state::terraform::ResourceAddress;

/// The types that some blueprint renders. A test compares this list with the shipped blueprints.
const RENDERED_TYPES: &str = "aws_db_instance aws_elasticache_global_replication_group aws_elasticache_parameter_group \
    aws_elasticache_replication_group aws_iam_role aws_iam_role_policy aws_kms_alias aws_kms_key aws_rds_cluster \
    aws_rds_cluster_instance aws_rds_global_cluster aws_route53_health_check aws_route53_record aws_s3_bucket \
    aws_s3_bucket_lifecycle_configuration aws_s3_bucket_object_lock_configuration aws_s3_bucket_policy \
    aws_s3_bucket_public_access_block aws_s3_bucket_replication_configuration aws_s3_bucket_versioning \
    aws_s3_bucket_server_side_encryption_configuration google_cloud_run_v2_service google_cloud_scheduler_job \
    google_cloud_run_v2_service_iam_member google_compute_backend_service google_compute_global_address \
    google_compute_global_forwarding_rule google_compute_managed_ssl_certificate google_compute_ssl_policy \
    google_compute_region_network_endpoint_group google_compute_target_http_proxy google_compute_target_https_proxy \
    google_compute_url_map google_dns_record_set google_monitoring_alert_policy google_monitoring_dashboard \
    google_monitoring_notification_channel google_monitoring_uptime_check_config google_project_iam_custom_role \
    google_project_iam_member google_redis_instance google_secret_manager_secret google_service_account \
    google_secret_manager_secret_iam_member google_secret_manager_secret_version google_storage_bucket \
    supabase_edge_function supabase_edge_function_secrets supabase_project supabase_settings vercel_edge_config \
    vercel_edge_config_token vercel_project vercel_project_domain vercel_project_environment_variable";

/// Whether hagen can have rendered a resource.
pub(super) fn is_renderable(address: &ResourceAddress) -> bool {
    address.local.starts_with("terraform_data.hagen_") || RENDERED_TYPES.split(' ').any(|kind| kind == address.kind)
}

/// Whether a resource beside the rendered ones was rendered too. Without the former tree, any that can have been was.
pub(super) fn was_rendered(former: Option<&RenderedIndex<'_>>, place: &str, address: &ResourceAddress) -> bool {
    former.map_or_else(
        || is_renderable(address),
        |former| former.find_by_address(place, &address.local).is_some(),
    )
}

/// The outermost module call of an address, if it has the form of a rendered one: `module.NAME[0]`.
pub(super) fn rendered_call(address: &ResourceAddress) -> Option<&str> {
    let (name, _) = address.module.strip_prefix("module.")?.split_once('.')?;
    name.ends_with("[0]")
        .then(|| &address.module[.."module.".len() + name.len()])
}

/// Whether a resource lies in a module that a root module has called, and no longer calls.
pub(super) fn has_lost_its_call(
    (index, former): (&RenderedIndex<'_>, Option<&RenderedIndex<'_>>),
    place: &str,
    address: &ResourceAddress,
) -> bool {
    let Some(call) = rendered_call(address) else {
        return false;
    };
    let calls = |root: &&RootModule| {
        root.other_blocks
            .iter()
            .any(|it| it.resource.address == call && !it.is_dormant)
    };
    !index.roots.get(place).is_some_and(calls) && former.is_none_or(|former| former.roots.get(place).is_some_and(calls))
}
