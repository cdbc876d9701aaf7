# Alert routing. Alertmanager reads secrets from separate files; this file contains none.
# A critical alert goes to the pager of on-call and the chat channel #shop-incidents.
# A warning goes to the chat channel #shop-incidents.
# Alertmanager supports neither acknowledgements nor phone calls. Critical alerts list the escalation order in an annotation.
# Watchdog is sent to an external monitor every 60 s, which raises an alarm when it stops: from eu-central-1 to the address in /etc/alertmanager/secrets/dead-man/url. Do not share an address: one sender would hide the silence of another.

route:
  receiver: nobody
  group_by:
    - alertname
    - system
    - region
    - cluster
    - service
  group_wait: '30s'
  group_interval: '5m'
  repeat_interval: '12h'
  routes:
    - matchers:
        - 'alertname="Watchdog"'
        - 'region="eu-central-1"'
      receiver: dead-man
      group_wait: '0s'
      group_interval: '1m'
      repeat_interval: '54s'
    - matchers:
        - 'alertname="Watchdog"'
      receiver: nobody
    - matchers:
        - 'severity="critical"'
      receiver: critical
      group_wait: '10s'
      repeat_interval: '1h'
    - matchers:
        - 'severity="warning"'
      receiver: warning
      group_wait: '30s'
      repeat_interval: '12h'

inhibit_rules:
  # If a Prometheus cannot be scraped, its dead-man's switch is missing too.
  -
    source_matchers:
      - 'alertname="RegionMonitoringDown"'
    target_matchers:
      - 'alertname=~"RegionWatchdogMissing"'
    equal:
      - system
      - region
  # If a region is down, mute the alerts of its services, but not those of its data stores.
  -
    source_matchers:
      - 'alertname="RegionEndpointDown"'
    target_matchers:
      - 'alertname=~"ServiceDown|ServiceReplicasMissing|ServiceMetricsAbsent|ErrorBudgetBurn14x|ErrorBudgetBurn6x|ErrorBudgetBurn3x|ErrorBudgetBurn1x"'
    equal:
      - system
      - region
  # Without kube-state-metrics, the state of a region's services is unknown.
  -
    source_matchers:
      - 'alertname="KubeStateMetricsAbsent"'
    target_matchers:
      - 'alertname=~"ServiceDown|NodeZonesUnknown"'
    equal:
      - system
      - region
  # A lost zone explains missing nodes, pods and members. Unschedulable pods are still reported.
  -
    source_matchers:
      - 'alertname="ZoneLost"'
    target_matchers:
      - 'alertname=~"NodeNotReady|PodNotReady|StatefulSetReplicasMissing|ServiceReplicasMissing|TargetDown|PatroniMemberMissing|PostgresServerDown|PostgresStandbysMissing|PgbouncerMissing|EtcdMemberMissing|RedisNodeDown|RedisReplicaMissing|RedisReplicaLinkDown|StoreDiskUnknown"'
    equal:
      - system
      - region
  # If a volume is nearly full, mute the warning that it is filling up.
  -
    source_matchers:
      - 'alertname="StoreDiskNearlyFull"'
      - 'cluster!=""'
    target_matchers:
      - 'alertname=~"StoreDiskFilling"'
    equal:
      - system
      - region
      - component
      - cluster
  # The page about transaction ids mutes their warning.
  -
    source_matchers:
      - 'alertname="PostgresTransactionIdsRunOut"'
      - 'cluster!=""'
    target_matchers:
      - 'alertname=~"PostgresTransactionIdsHigh"'
    equal:
      - system
      - region
      - cluster
  # The page about a pool's clients mutes their warning.
  -
    source_matchers:
      - 'alertname="PgbouncerClientsRunOut"'
      - 'cluster!=""'
    target_matchers:
      - 'alertname=~"PgbouncerClientsHigh"'
    equal:
      - system
      - region
      - cluster
  # The page about the memory of a Redis mutes its warning.
  -
    source_matchers:
      - 'alertname="RedisMemoryRunsOut"'
      - 'cluster!=""'
    target_matchers:
      - 'alertname=~"RedisMemoryHigh"'
    equal:
      - system
      - region
      - cluster
  # If the leader is missing, members are missing too, and the routers find no primary.
  -
    source_matchers:
      - 'alertname="PostgresLeaderMissing"'
      - 'cluster!=""'
    target_matchers:
      - 'alertname=~"PostgresServerDown|PatroniMemberMissing|PostgresStandbysMissing|HaproxyPrimaryMissing"'
    equal:
      - system
      - region
      - cluster
  # If all pools are down, mute the alert that some are missing.
  -
    source_matchers:
      - 'alertname="PgbouncerDown"'
      - 'cluster!=""'
    target_matchers:
      - 'alertname=~"PgbouncerMissing"'
    equal:
      - system
      - region
      - cluster
  # If the consensus store has no quorum, members are missing and Patroni runs in failsafe mode.
  -
    source_matchers:
      - 'alertname="EtcdQuorumLost"'
      - 'cluster!=""'
    target_matchers:
      - 'alertname=~"EtcdMemberMissing|EtcdMemberWithoutLeader|EtcdLeaderChanges|PatroniFailsafeActive"'
    equal:
      - system
      - region
      - cluster
  # If a shard is lost, its nodes are down too.
  -
    source_matchers:
      - 'alertname="RedisSlotsNotServed"'
      - 'cluster!=""'
    target_matchers:
      - 'alertname=~"RedisNodeDown|RedisReplicaMissing|RedisReplicaLinkDown|RedisSlotsFailed"'
    equal:
      - system
      - region
      - cluster
  # If a cluster refuses commands, some of its nodes are down too.
  -
    source_matchers:
      - 'alertname="RedisClusterDown"'
      - 'cluster!=""'
    target_matchers:
      - 'alertname=~"RedisNodeDown|RedisReplicaMissing|RedisReplicaLinkDown"'
    equal:
      - system
      - region
      - cluster
  # If a primary is missing, a node is down too.
  -
    source_matchers:
      - 'alertname="RedisPrimaryCount"'
      - 'cluster!=""'
    target_matchers:
      - 'alertname=~"RedisNodeDown|RedisReplicaLinkDown"'
    equal:
      - system
      - region
      - cluster
  # A node that is down explains the missing replica of its primary.
  -
    source_matchers:
      - 'alertname="RedisNodeDown"'
      - 'cluster!=""'
    target_matchers:
      - 'alertname=~"RedisReplicaMissing"'
    equal:
      - system
      - region
      - cluster
  # A service without pods also has too few replicas and no request metrics.
  -
    source_matchers:
      - 'alertname="ServiceDown"'
      - 'service!=""'
    target_matchers:
      - 'alertname=~"ServiceReplicasMissing|ServiceMetricsAbsent"'
    equal:
      - system
      - region
      - service
  # The fastest burn rate mutes the slower ones.
  -
    source_matchers:
      - 'alertname="ErrorBudgetBurn14x"'
      - 'service!=""'
    target_matchers:
      - 'alertname=~"ErrorBudgetBurn6x|ErrorBudgetBurn3x|ErrorBudgetBurn1x"'
    equal:
      - system
      - region
      - service
  # The second fastest burn rate mutes the slower ones.
  -
    source_matchers:
      - 'alertname="ErrorBudgetBurn6x"'
      - 'service!=""'
    target_matchers:
      - 'alertname=~"ErrorBudgetBurn3x|ErrorBudgetBurn1x"'
    equal:
      - system
      - region
      - service
  # The third fastest burn rate mutes the slowest.
  -
    source_matchers:
      - 'alertname="ErrorBudgetBurn3x"'
      - 'service!=""'
    target_matchers:
      - 'alertname=~"ErrorBudgetBurn1x"'
    equal:
      - system
      - region
      - service

receivers:
  - name: nobody
  - name: critical
    pagerduty_configs:
      - routing_key_file: /etc/alertmanager/secrets/alerting/pagerduty
        severity: '{{ if .CommonLabels.severity }}{{ .CommonLabels.severity }}{{ else }}error{{ end }}'
        description: '{{ .CommonLabels.alertname }}: {{ .CommonAnnotations.summary }}'
        details:
          escalation: '{{ .CommonAnnotations.escalation }}'
          runbook: '{{ .CommonAnnotations.runbook_url }}'
    slack_configs:
      - api_url_file: /etc/alertmanager/secrets/slack/url
        channel: '#shop-incidents'
        send_resolved: true
        title: '{{ .Status | toUpper }} {{ .CommonLabels.alertname }} {{ .CommonLabels.region }}'
        text: |-
          {{ range .Alerts }}{{ .Annotations.summary }}
          {{ .Annotations.runbook_url }}
          {{ end }}
  - name: warning
    slack_configs:
      - api_url_file: /etc/alertmanager/secrets/slack/url
        channel: '#shop-incidents'
        send_resolved: true
        title: '{{ .Status | toUpper }} {{ .CommonLabels.alertname }} {{ .CommonLabels.region }}'
        text: |-
          {{ range .Alerts }}{{ .Annotations.summary }}
          {{ .Annotations.runbook_url }}
          {{ end }}
  - name: dead-man
    webhook_configs:
      - url_file: /etc/alertmanager/secrets/dead-man/url
        send_resolved: false
