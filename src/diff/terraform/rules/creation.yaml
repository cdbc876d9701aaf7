# The words by which a new resource is rated if no other table has its type. `intrusive` applies to all types.

# Providers whose resources exist only in the state.
local: [
  random, time, tls
]

# Providers that refuse to create a resource that exists.
clouds: [
  aws, azurerm, google
]

# Endings of the types that have no effect until something refers to them.
standalone: [
  address, alarm, alert_policy, ami, api, application_gateway, assigned_identity, autoscaling_group, availability_set,
  aws_iam_policy, aws_vpc_dhcp_options, cache_policy, certificate_validation, cluster, codebuild_project,
  customer_gateway, dashboard, dataset, delivery_stream, disk, efs_access_point, event_bus, event_rule, flow_log,
  function, function_app, health_check, iam_access_key, iam_group, image, instance, instance_group,
  instance_group_manager, internet_gateway, ip_set, job_definition, key_pair, kinesis_stream, launch_configuration,
  layer_version, log_stream, metric_filter, mount_target, namespace, nat_gateway, network, network_interface,
  node_pool, notification_channel, openid_connect_provider, option_group, origin_access_control,
  origin_access_identity, parameter_group, placement_group, prefix_list, profile, public_ip, queue, registry,
  repository, role, route_table, router, scale_set, security_group, service_plan, snapshot, ssm_document,
  ssm_parameter, state_machine, subnet, subnet_group, subnetwork, task_definition, template, topic, transit_gateway,
  user, user_pool, user_pool_client, virtual_machine, vpn_gateway, web_acl, web_app, workgroup, workspace
]

# A type with one of these words takes over a resource that exists, acts on a whole account, or runs code.
global: [
  default, invocation, main, organization, organizations
]

# With one of these attributes, any type replaces or exposes data that exists.
intrusive: [
  overwrite, shared_accounts
]

# The attributes that name what any other type governs. Such a resource is harmless if all of that is new.
targets: [
  api_id, autoscaling_group_name, bucket, cluster_name, file_system_id, function_name, group, groups, instance,
  instance_id, listener_arn, log_group_name, network, network_acl_id, network_interface_id,
  network_security_group_name, queue_url, repository, resource_arn, rest_api_id, role, roles, route_table_id, router,
  rule, scope, security_group_id, service_account_id, storage_account_id, subnet_id, subnet_ids, target_group_arn,
  topic, topic_arn, user, users, vpc_id
]
