# Zones, nodes, services and pods, in eu-central-1: tests of each alert, firing and silent. Run them with `promtool test rules`.
rule_files:
  - kubernetes.rules.yaml
evaluation_interval: 1m
tests:
  - name: 'AutoscalerAtMaximum: 10 of 10'
    interval: '1m'
    input_series:
      - series: 'kube_horizontalpodautoscaler_status_desired_replicas{horizontalpodautoscaler="a",namespace="shop"}'
        values: '10+0x40'
      - series: 'kube_horizontalpodautoscaler_spec_max_replicas{horizontalpodautoscaler="a",namespace="shop"}'
        values: '10+0x40'
    alert_rule_test:
      - eval_time: '35m'
        alertname: AutoscalerAtMaximum
        exp_alerts:
          - exp_labels:
              component: kubernetes
              horizontalpodautoscaler: a
              namespace: shop
              region: eu-central-1
              severity: warning
              system: shop
              team: shop-team
            exp_annotations:
              description: a cannot add pods if the load rises further (X-K8-6).
              runbook_url: https://runbooks.example.com/shop/AutoscalerAtMaximum
              summary: An autoscaler has reached its maximum
              threshold: 'services.*.replicas.max'
  - name: 'AutoscalerAtMaximum: 3 of 10'
    interval: '1m'
    input_series:
      - series: 'kube_horizontalpodautoscaler_status_desired_replicas{horizontalpodautoscaler="a",namespace="shop"}'
        values: '3+0x40'
      - series: 'kube_horizontalpodautoscaler_spec_max_replicas{horizontalpodautoscaler="a",namespace="shop"}'
        values: '10+0x40'
    alert_rule_test:
      - eval_time: '35m'
        alertname: AutoscalerAtMaximum
        exp_alerts: []
  - name: 'AutoscalerAtMaximum: its minimum is 10, too'
    interval: '1m'
    input_series:
      - series: 'kube_horizontalpodautoscaler_status_desired_replicas{horizontalpodautoscaler="a",namespace="shop"}'
        values: '10+0x40'
      - series: 'kube_horizontalpodautoscaler_spec_max_replicas{horizontalpodautoscaler="a",namespace="shop"}'
        values: '10+0x40'
      - series: 'kube_horizontalpodautoscaler_spec_min_replicas{horizontalpodautoscaler="a",namespace="shop"}'
        values: '10+0x40'
    alert_rule_test:
      - eval_time: '35m'
        alertname: AutoscalerAtMaximum
        exp_alerts: []
  - name: 'AutoscalerBlind: it has no metrics'
    interval: '1m'
    input_series:
      - series: 'kube_horizontalpodautoscaler_status_condition{condition="ScalingActive",horizontalpodautoscaler="a",namespace="shop",status="false"}'
        values: '1+0x35'
    alert_rule_test:
      - eval_time: '30m'
        alertname: AutoscalerBlind
        exp_alerts:
          - exp_labels:
              component: kubernetes
              horizontalpodautoscaler: a
              namespace: shop
              region: eu-central-1
              severity: warning
              system: shop
              team: shop-team
            exp_annotations:
              description: 'a is not scaling. The metrics server is missing, or the pods have no resource requests.'
              runbook_url: https://runbooks.example.com/shop/AutoscalerBlind
              summary: An autoscaler gets no metrics
              threshold: ScalingActive is true
  - name: 'AutoscalerBlind: it acts'
    interval: '1m'
    input_series:
      - series: 'kube_horizontalpodautoscaler_status_condition{condition="ScalingActive",horizontalpodautoscaler="a",namespace="shop",status="false"}'
        values: '0+0x35'
    alert_rule_test:
      - eval_time: '30m'
        alertname: AutoscalerBlind
        exp_alerts: []
  - name: 'ContainerRestartLoop: it restarts every minute'
    interval: '1m'
    input_series:
      - series: 'kube_pod_container_status_restarts_total{container="a",namespace="shop",pod="a-1"}'
        values: '0+1x30'
    alert_rule_test:
      - eval_time: '25m'
        alertname: ContainerRestartLoop
        exp_alerts:
          - exp_labels:
              component: kubernetes
              container: a
              namespace: shop
              pod: a-1
              region: eu-central-1
              severity: warning
              system: shop
              team: shop-team
            exp_annotations:
              description: 'a in a-1 crashes, runs out of memory or fails its liveness probe. Read its last log with kubectl logs --previous.'
              runbook_url: https://runbooks.example.com/shop/ContainerRestartLoop
              summary: A container restarts again and again
              threshold: more than 3 restarts in 30 min
  - name: 'ContainerRestartLoop: it restarted long ago'
    interval: '1m'
    input_series:
      - series: 'kube_pod_container_status_restarts_total{container="a",namespace="shop",pod="a-1"}'
        values: '9+0x30'
    alert_rule_test:
      - eval_time: '25m'
        alertname: ContainerRestartLoop
        exp_alerts: []
  - name: 'DisruptionBudgetExhausted: one of three pods is missing'
    interval: '1m'
    input_series:
      - series: 'kube_poddisruptionbudget_status_pod_disruptions_allowed{namespace="shop",poddisruptionbudget="a"}'
        values: '0+0x40'
      - series: 'kube_poddisruptionbudget_status_current_healthy{namespace="shop",poddisruptionbudget="a"}'
        values: '2+0x40'
      - series: 'kube_poddisruptionbudget_status_expected_pods{namespace="shop",poddisruptionbudget="a"}'
        values: '3+0x40'
    alert_rule_test:
      - eval_time: '35m'
        alertname: DisruptionBudgetExhausted
        exp_alerts:
          - exp_labels:
              component: kubernetes
              namespace: shop
              poddisruptionbudget: a
              region: eu-central-1
              severity: warning
              system: shop
              team: shop-team
            exp_annotations:
              description: a blocks node drains indefinitely. One of its pods is already missing.
              runbook_url: https://runbooks.example.com/shop/DisruptionBudgetExhausted
              summary: A PodDisruptionBudget allows no evictions
              threshold: a drained pod is back within 15 min
  - name: 'DisruptionBudgetExhausted: one eviction is allowed'
    interval: '1m'
    input_series:
      - series: 'kube_poddisruptionbudget_status_pod_disruptions_allowed{namespace="shop",poddisruptionbudget="a"}'
        values: '1+0x40'
      - series: 'kube_poddisruptionbudget_status_current_healthy{namespace="shop",poddisruptionbudget="a"}'
        values: '3+0x40'
      - series: 'kube_poddisruptionbudget_status_expected_pods{namespace="shop",poddisruptionbudget="a"}'
        values: '3+0x40'
    alert_rule_test:
      - eval_time: '35m'
        alertname: DisruptionBudgetExhausted
        exp_alerts: []
  - name: 'DisruptionBudgetExhausted: the budget protects a healthy primary'
    interval: '1m'
    input_series:
      - series: 'kube_poddisruptionbudget_status_pod_disruptions_allowed{namespace="shop",poddisruptionbudget="a"}'
        values: '0+0x40'
      - series: 'kube_poddisruptionbudget_status_current_healthy{namespace="shop",poddisruptionbudget="a"}'
        values: '1+0x40'
      - series: 'kube_poddisruptionbudget_status_expected_pods{namespace="shop",poddisruptionbudget="a"}'
        values: '1+0x40'
    alert_rule_test:
      - eval_time: '35m'
        alertname: DisruptionBudgetExhausted
        exp_alerts: []
  - name: 'JobOverdue: its last success is too old'
    interval: '1m'
    input_series:
      - series: 'kube_cronjob_created{cronjob="nightly",namespace="shop"}'
        values: '-89101+0x30'
      - series: 'kube_cronjob_status_last_successful_time{cronjob="nightly",namespace="shop"}'
        values: '-89101+0x30'
    alert_rule_test:
      - eval_time: '25m'
        alertname: JobOverdue
        exp_alerts:
          - exp_labels:
              component: job
              cronjob: nightly
              namespace: shop
              region: eu-central-1
              service: nightly
              severity: warning
              system: shop
              team: shop-team
            exp_annotations:
              description: 'Its runs fail, exceed their deadline or do not start, or the CronJob is gone. After a failover, it fires until the first run in this region.'
              runbook_url: https://runbooks.example.com/shop/JobOverdue
              summary: The job nightly has not succeeded for 24 h 45 min
              threshold: '24 h between two runs + the deadline of 45 min'
  - name: 'JobOverdue: it has never succeeded'
    interval: '1m'
    input_series:
      - series: 'kube_cronjob_created{cronjob="nightly",namespace="shop"}'
        values: '-89101+0x30'
    alert_rule_test:
      - eval_time: '25m'
        alertname: JobOverdue
        exp_alerts:
          - exp_labels:
              component: job
              cronjob: nightly
              namespace: shop
              region: eu-central-1
              service: nightly
              severity: warning
              system: shop
              team: shop-team
            exp_annotations:
              description: 'Its runs fail, exceed their deadline or do not start, or the CronJob is gone. After a failover, it fires until the first run in this region.'
              runbook_url: https://runbooks.example.com/shop/JobOverdue
              summary: The job nightly has not succeeded for 24 h 45 min
              threshold: '24 h between two runs + the deadline of 45 min'
  - name: 'JobOverdue: the exporter is gone'
    interval: '1m'
    input_series: []
    alert_rule_test:
      - eval_time: '25m'
        alertname: JobOverdue
        exp_alerts:
          - exp_labels:
              component: job
              cronjob: nightly
              namespace: shop
              region: eu-central-1
              service: nightly
              severity: warning
              system: shop
              team: shop-team
            exp_annotations:
              description: 'Its runs fail, exceed their deadline or do not start, or the CronJob is gone. After a failover, it fires until the first run in this region.'
              runbook_url: https://runbooks.example.com/shop/JobOverdue
              summary: The job nightly has not succeeded for 24 h 45 min
              threshold: '24 h between two runs + the deadline of 45 min'
  - name: 'JobOverdue: it has just succeeded'
    interval: '1m'
    input_series:
      - series: 'kube_cronjob_created{cronjob="nightly",namespace="shop"}'
        values: '-89101+0x30'
      - series: 'kube_cronjob_status_last_successful_time{cronjob="nightly",namespace="shop"}'
        values: '0+60x30'
    alert_rule_test:
      - eval_time: '25m'
        alertname: JobOverdue
        exp_alerts: []
  - name: 'KubeStateMetricsAbsent: the exporter is gone'
    interval: '1m'
    input_series: []
    alert_rule_test:
      - eval_time: '22m'
        alertname: KubeStateMetricsAbsent
        exp_alerts:
          - exp_labels:
              component: kubernetes
              condition: Ready
              region: eu-central-1
              severity: critical
              status: 'true'
              system: shop
              team: shop-team
            exp_annotations:
              description: 'kube-state-metrics is down or is not scraped. Alerts about nodes, pods and autoscalers cannot fire until it is back.'
              escalation: on-call (answers within 15 min)
              runbook_url: https://runbooks.example.com/shop/KubeStateMetricsAbsent
              summary: "This region's Kubernetes metrics are missing"
              threshold: the metric is absent (R-AL-21)
  - name: 'KubeStateMetricsAbsent: nodes are known'
    interval: '1m'
    input_series:
      - series: 'kube_node_status_condition{condition="Ready",node="node-1",status="true"}'
        values: '1+0x27'
      - series: 'kube_node_labels{label_topology_kubernetes_io_zone="zone-a",node="node-1"}'
        values: '1+0x27'
    alert_rule_test:
      - eval_time: '22m'
        alertname: KubeStateMetricsAbsent
        exp_alerts: []
  - name: 'NodeNotReady: it is lost'
    interval: '1m'
    input_series:
      - series: 'kube_node_status_condition{condition="Ready",node="node-1",status="true"}'
        values: '0+0x30'
      - series: 'kube_node_labels{label_topology_kubernetes_io_zone="zone-a",node="node-1"}'
        values: '1+0x30'
    alert_rule_test:
      - eval_time: '25m'
        alertname: NodeNotReady
        exp_alerts:
          - exp_labels:
              component: kubernetes
              node: node-1
              region: eu-central-1
              severity: warning
              system: shop
              team: shop-team
            exp_annotations:
              description: 'node-1 is not ready or is unreachable. Its pods move when their toleration expires. A lost node has the status `unknown`, not `false` (R-AL-22).'
              runbook_url: https://runbooks.example.com/shop/NodeNotReady
              summary: A node is not ready
              threshold: a node that restarts is back within 5 min
  - name: 'NodeNotReady: it is ready'
    interval: '1m'
    input_series:
      - series: 'kube_node_status_condition{condition="Ready",node="node-1",status="true"}'
        values: '1+0x30'
      - series: 'kube_node_labels{label_topology_kubernetes_io_zone="zone-a",node="node-1"}'
        values: '1+0x30'
    alert_rule_test:
      - eval_time: '25m'
        alertname: NodeNotReady
        exp_alerts: []
  - name: 'NodeZonesUnknown: the exporter is gone'
    interval: '1m'
    input_series: []
    alert_rule_test:
      - eval_time: '30m'
        alertname: NodeZonesUnknown
        exp_alerts:
          - exp_labels:
              component: kubernetes
              region: eu-central-1
              severity: warning
              system: shop
              team: shop-team
            exp_annotations:
              description: 'The loss of a zone cannot be detected. Start kube-state-metrics with --metric-labels-allowlist=nodes=[topology.kubernetes.io/zone].'
              runbook_url: https://runbooks.example.com/shop/NodeZonesUnknown
              summary: kube-state-metrics does not report the zones of the nodes
              threshold: the metric is absent (R-AL-21)
  - name: 'NodeZonesUnknown: zones are known'
    interval: '1m'
    input_series:
      - series: 'kube_node_status_condition{condition="Ready",node="node-1",status="true"}'
        values: '1+0x35'
      - series: 'kube_node_labels{label_topology_kubernetes_io_zone="zone-a",node="node-1"}'
        values: '1+0x35'
    alert_rule_test:
      - eval_time: '30m'
        alertname: NodeZonesUnknown
        exp_alerts: []
  - name: 'PodNotReady: it is not ready'
    interval: '1m'
    input_series:
      - series: 'kube_pod_status_ready{condition="false",namespace="shop",pod="a-1"}'
        values: '1+0x35'
      - series: 'kube_pod_status_phase{namespace="shop",phase="Running",pod="a-1"}'
        values: '1+0x35'
    alert_rule_test:
      - eval_time: '30m'
        alertname: PodNotReady
        exp_alerts:
          - exp_labels:
              component: kubernetes
              namespace: shop
              pod: a-1
              region: eu-central-1
              severity: warning
              system: shop
              team: shop-team
            exp_annotations:
              description: a-1 receives no traffic. This alert ignores the finished pods of jobs (R-AL-07).
              runbook_url: https://runbooks.example.com/shop/PodNotReady
              summary: A running pod is not ready
              threshold: a start takes less than 10 min
  - name: "PodNotReady: a finished job's pod"
    interval: '1m'
    input_series:
      - series: 'kube_pod_status_ready{condition="false",namespace="shop",pod="a-1"}'
        values: '1+0x35'
      - series: 'kube_pod_status_phase{namespace="shop",phase="Running",pod="a-1"}'
        values: '0+0x35'
    alert_rule_test:
      - eval_time: '30m'
        alertname: PodNotReady
        exp_alerts: []
  - name: 'PodsUnschedulable: one waits'
    interval: '1m'
    input_series:
      - series: 'kube_pod_status_unschedulable{namespace="shop",pod="a-1",uid="1"}'
        values: '1+0x30'
    alert_rule_test:
      - eval_time: '25m'
        alertname: PodsUnschedulable
        exp_alerts:
          - exp_labels:
              component: kubernetes
              region: eu-central-1
              severity: warning
              system: shop
              team: shop-team
            exp_annotations:
              description: 'No node has enough capacity or satisfies the spread constraints and volumes of the pods. After the loss of a zone, these pods are the missing capacity.'
              runbook_url: https://runbooks.example.com/shop/PodsUnschedulable
              summary: Pods cannot be scheduled
              threshold: none
  - name: 'PodsUnschedulable: none waits: then there is no series'
    interval: '1m'
    input_series:
      - series: 'kube_pod_status_ready{condition="true",namespace="shop",pod="a-1"}'
        values: '1+0x30'
    alert_rule_test:
      - eval_time: '25m'
        alertname: PodsUnschedulable
        exp_alerts: []
  - name: 'ServiceDown: none is available'
    interval: '1m'
    input_series:
      - series: 'kube_deployment_status_replicas_available{deployment="api",namespace="shop"}'
        values: '0+0x26'
      - series: 'kube_deployment_status_replicas_available{deployment="storefront",namespace="shop"}'
        values: '2+0x26'
      - series: 'kube_deployment_status_replicas_available{deployment="worker",namespace="shop"}'
        values: '2+0x26'
    alert_rule_test:
      - eval_time: '21m'
        alertname: ServiceDown
        exp_alerts:
          - exp_labels:
              component: service
              deployment: api
              namespace: shop
              region: eu-central-1
              service: api
              severity: critical
              system: shop
              team: shop-team
            exp_annotations:
              description: 'No pod is available, the Deployment was deleted, or its metrics are missing (KubeStateMetricsAbsent then fires too).'
              escalation: on-call (answers within 15 min)
              runbook_url: https://runbooks.example.com/shop/ServiceDown
              summary: api has no available pod
              threshold: at least one pod is available
  - name: 'ServiceDown: some are'
    interval: '1m'
    input_series:
      - series: 'kube_deployment_status_replicas_available{deployment="api",namespace="shop"}'
        values: '2+0x26'
      - series: 'kube_deployment_status_replicas_available{deployment="storefront",namespace="shop"}'
        values: '2+0x26'
      - series: 'kube_deployment_status_replicas_available{deployment="worker",namespace="shop"}'
        values: '2+0x26'
    alert_rule_test:
      - eval_time: '21m'
        alertname: ServiceDown
        exp_alerts: []
  - name: 'ServiceDown: the Deployment is gone'
    interval: '1m'
    input_series:
      - series: 'kube_deployment_status_replicas_available{deployment="storefront",namespace="shop"}'
        values: '2+0x26'
      - series: 'kube_deployment_status_replicas_available{deployment="worker",namespace="shop"}'
        values: '2+0x26'
    alert_rule_test:
      - eval_time: '21m'
        alertname: ServiceDown
        exp_alerts:
          - exp_labels:
              component: service
              deployment: api
              namespace: shop
              region: eu-central-1
              service: api
              severity: critical
              system: shop
              team: shop-team
            exp_annotations:
              description: 'No pod is available, the Deployment was deleted, or its metrics are missing (KubeStateMetricsAbsent then fires too).'
              escalation: on-call (answers within 15 min)
              runbook_url: https://runbooks.example.com/shop/ServiceDown
              summary: api has no available pod
              threshold: at least one pod is available
  - name: 'ServiceReplicasMissing: one is missing'
    interval: '1m'
    input_series:
      - series: 'kube_deployment_status_replicas_available{deployment="worker",namespace="shop"}'
        values: '1+0x35'
      - series: 'kube_deployment_status_replicas_available{deployment="api",namespace="shop"}'
        values: '2+0x35'
    alert_rule_test:
      - eval_time: '30m'
        alertname: ServiceReplicasMissing
        exp_alerts:
          - exp_labels:
              component: service
              deployment: worker
              namespace: shop
              region: eu-central-1
              service: worker
              severity: warning
              system: shop
              team: shop-team
            exp_annotations:
              description: 'The service is up, but no longer tolerates the loss of a node or zone as declared.'
              runbook_url: https://runbooks.example.com/shop/ServiceReplicasMissing
              summary: worker has fewer pods than declared
              threshold: 'services.worker.replicas: 2 in this region'
          - exp_labels:
              component: service
              deployment: api
              namespace: shop
              region: eu-central-1
              service: api
              severity: warning
              system: shop
              team: shop-team
            exp_annotations:
              description: 'The service is up, but no longer tolerates the loss of a node or zone as declared.'
              runbook_url: https://runbooks.example.com/shop/ServiceReplicasMissing
              summary: api has fewer pods than declared
              threshold: 'services.api.replicas: 3 in this region'
  - name: 'ServiceReplicasMissing: as declared'
    interval: '1m'
    input_series:
      - series: 'kube_deployment_status_replicas_available{deployment="worker",namespace="shop"}'
        values: '2+0x35'
      - series: 'kube_deployment_status_replicas_available{deployment="api",namespace="shop"}'
        values: '3+0x35'
    alert_rule_test:
      - eval_time: '30m'
        alertname: ServiceReplicasMissing
        exp_alerts: []
  - name: 'StatefulSetReplicasMissing: one of three is missing'
    interval: '1m'
    input_series:
      - series: 'kube_statefulset_replicas{namespace="shop",statefulset="a"}'
        values: '3+0x35'
      - series: 'kube_statefulset_status_replicas_ready{namespace="shop",statefulset="a"}'
        values: '2+0x35'
    alert_rule_test:
      - eval_time: '30m'
        alertname: StatefulSetReplicasMissing
        exp_alerts:
          - exp_labels:
              component: kubernetes
              namespace: shop
              region: eu-central-1
              severity: warning
              statefulset: a
              system: shop
              team: shop-team
            exp_annotations:
              description: 'a is missing a pod. The pod is a member or node of a data store, and is bound to its volume and zone.'
              runbook_url: https://runbooks.example.com/shop/StatefulSetReplicasMissing
              summary: A StatefulSet has too few ready pods
              threshold: a start takes less than 10 min
  - name: 'StatefulSetReplicasMissing: all are ready'
    interval: '1m'
    input_series:
      - series: 'kube_statefulset_replicas{namespace="shop",statefulset="a"}'
        values: '3+0x35'
      - series: 'kube_statefulset_status_replicas_ready{namespace="shop",statefulset="a"}'
        values: '3+0x35'
    alert_rule_test:
      - eval_time: '30m'
        alertname: StatefulSetReplicasMissing
        exp_alerts: []
  - name: 'ZoneLost: its node is lost'
    interval: '1m'
    input_series:
      - series: 'kube_node_status_condition{condition="Ready",node="node-eu-central-1a",status="true"}'
        values: '0+0x26'
      - series: 'kube_node_labels{label_topology_kubernetes_io_zone="eu-central-1a",node="node-eu-central-1a"}'
        values: '1+0x26'
      - series: 'kube_node_status_condition{condition="Ready",node="node-eu-central-1b",status="true"}'
        values: '0+0x26'
      - series: 'kube_node_labels{label_topology_kubernetes_io_zone="eu-central-1b",node="node-eu-central-1b"}'
        values: '1+0x26'
      - series: 'kube_node_status_condition{condition="Ready",node="node-eu-central-1c",status="true"}'
        values: '0+0x26'
      - series: 'kube_node_labels{label_topology_kubernetes_io_zone="eu-central-1c",node="node-eu-central-1c"}'
        values: '1+0x26'
    alert_rule_test:
      - eval_time: '21m'
        alertname: ZoneLost
        exp_alerts:
          - exp_labels:
              component: kubernetes
              region: eu-central-1
              severity: critical
              system: shop
              team: shop-team
              zone: eu-central-1a
            exp_annotations:
              description: The whole zone is lost or has no nodes left. The other zones carry the load. The loss of a second zone is not covered.
              escalation: on-call (answers within 15 min)
              runbook_url: https://runbooks.example.com/shop/ZoneLost
              summary: Zone eu-central-1a has no ready node
              threshold: at least one node is ready in each declared zone
          - exp_labels:
              component: kubernetes
              region: eu-central-1
              severity: critical
              system: shop
              team: shop-team
              zone: eu-central-1b
            exp_annotations:
              description: The whole zone is lost or has no nodes left. The other zones carry the load. The loss of a second zone is not covered.
              escalation: on-call (answers within 15 min)
              runbook_url: https://runbooks.example.com/shop/ZoneLost
              summary: Zone eu-central-1b has no ready node
              threshold: at least one node is ready in each declared zone
          - exp_labels:
              component: kubernetes
              region: eu-central-1
              severity: critical
              system: shop
              team: shop-team
              zone: eu-central-1c
            exp_annotations:
              description: The whole zone is lost or has no nodes left. The other zones carry the load. The loss of a second zone is not covered.
              escalation: on-call (answers within 15 min)
              runbook_url: https://runbooks.example.com/shop/ZoneLost
              summary: Zone eu-central-1c has no ready node
              threshold: at least one node is ready in each declared zone
  - name: 'ZoneLost: its node is ready'
    interval: '1m'
    input_series:
      - series: 'kube_node_status_condition{condition="Ready",node="node-eu-central-1a",status="true"}'
        values: '1+0x26'
      - series: 'kube_node_labels{label_topology_kubernetes_io_zone="eu-central-1a",node="node-eu-central-1a"}'
        values: '1+0x26'
      - series: 'kube_node_status_condition{condition="Ready",node="node-eu-central-1b",status="true"}'
        values: '1+0x26'
      - series: 'kube_node_labels{label_topology_kubernetes_io_zone="eu-central-1b",node="node-eu-central-1b"}'
        values: '1+0x26'
      - series: 'kube_node_status_condition{condition="Ready",node="node-eu-central-1c",status="true"}'
        values: '1+0x26'
      - series: 'kube_node_labels{label_topology_kubernetes_io_zone="eu-central-1c",node="node-eu-central-1c"}'
        values: '1+0x26'
    alert_rule_test:
      - eval_time: '21m'
        alertname: ZoneLost
        exp_alerts: []
