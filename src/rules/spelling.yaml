# Keys whose loss costs availability or data. A valid key that is one or two letters from one of them belongs here too.

# Read by controllers, on objects and on pod templates.
annotations: [
  alb.ingress.kubernetes.io/healthcheck-interval-seconds, alb.ingress.kubernetes.io/healthcheck-path,
  alb.ingress.kubernetes.io/load-balancer-attributes, alb.ingress.kubernetes.io/target-group-attributes,
  alb.ingress.kubernetes.io/target-type, argocd.argoproj.io/hook-delete-policy, argocd.argoproj.io/sync-options,
  argocd.argoproj.io/sync-wave, backup.velero.io/backup-volumes, backup.velero.io/backup-volumes-excludes,
  cert-manager.io/cluster-issuer, cert-manager.io/issuer, cluster-autoscaler.kubernetes.io/safe-to-evict,
  cnpg.io/fencedInstances, cnpg.io/hibernation, cnpg.io/reconciliationLoop, eks.amazonaws.com/role-arn,
  external-dns.alpha.kubernetes.io/hostname, external-dns.alpha.kubernetes.io/ttl,
  external-dns.kubernetes.io/hostname, external-dns.kubernetes.io/ttl, helm.sh/resource-policy,
  karpenter.sh/do-not-disrupt, kustomize.toolkit.fluxcd.io/prune, post.hook.backup.velero.io/command,
  pre.hook.backup.velero.io/command, prometheus.io/path, prometheus.io/port, prometheus.io/scrape,
  service.beta.kubernetes.io/aws-load-balancer-cross-zone-load-balancing-enabled,
  service.beta.kubernetes.io/aws-load-balancer-healthcheck-path,
  service.beta.kubernetes.io/aws-load-balancer-target-group-attributes, service.kubernetes.io/topology-mode,
  storageclass.kubernetes.io/is-default-class
]

# The file of `--config-file`.
etcd: [
  advertise-client-urls, auto-compaction-mode, auto-compaction-retention, client-cert-auth, client-transport-security,
  data-dir, election-timeout, heartbeat-interval, initial-advertise-peer-urls, initial-cluster, initial-cluster-state,
  initial-cluster-token, listen-client-urls, listen-peer-urls, peer-transport-security, quota-backend-bytes,
  snapshot-count, strict-reconfig-check, trusted-ca-file
]

# At any depth, outside of maps whose keys are free.
patroni: [
  authentication, bootstrap, callbacks, check_timeline, clonefrom, connect_address, create_replica_method,
  create_replica_methods, data_dir, failover_priority, failsafe_mode, ignore_slots, loop_wait, master_start_timeout,
  master_stop_timeout, max_timelines_history, maximum_lag_on_failover, maximum_lag_on_syncnode, member_slots_ttl, mode,
  namespace, nofailover, noloadbalance, nostream, nosync, on_role_change, parameters, pg_hba, postgresql, pre_promote,
  primary_slot_name, primary_start_timeout, primary_stop_timeout, recovery_conf,
  remove_data_directory_on_diverged_timelines, remove_data_directory_on_rewind_failure, replicatefrom, replication,
  restore_command, retry_timeout, safety_margin, standby_cluster, superuser, sync_priority, synchronous_mode,
  synchronous_mode_strict, synchronous_node_count, use_pg_rewind, use_slots, watchdog
]

# Without the number after `repo` and `pg`.
pgbackrest: [
  archive-async, archive-check, archive-copy, archive-get-queue-max, archive-push-queue-max, archive-timeout,
  backup-standby, checksum-page, compress-level, compress-type, expire-auto, pg-host, pg-path, pg-port, process-max,
  repo-bundle, repo-cipher-pass, repo-cipher-type, repo-gcs-bucket, repo-gcs-endpoint, repo-host, repo-path,
  repo-retention-archive, repo-retention-archive-type, repo-retention-diff, repo-retention-full,
  repo-retention-full-type, repo-retention-history, repo-s3-bucket, repo-s3-endpoint, repo-s3-kms-key-id,
  repo-s3-region, repo-s3-uri-style, repo-type, spool-path, start-fast
]
