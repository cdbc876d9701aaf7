# Zones, nodes, services and pods, in eu-central-1.
# For this region's own Prometheus. Each alert's annotation `threshold` explains how it follows from the blueprint.
groups:
  - name: kubernetes
    interval: '30s'
    rules:
      - alert: KubeStateMetricsAbsent
        expr: 'absent(kube_node_status_condition{condition="Ready",status="true"})'
        for: '2m'
        labels:
          component: kubernetes
          region: eu-central-1
          severity: critical
          system: shop
          team: shop-team
        annotations:
          description: 'kube-state-metrics is down or is not scraped. Alerts about nodes, pods and autoscalers cannot fire until it is back.'
          escalation: on-call (answers within 15 min)
          runbook_url: https://runbooks.example.com/shop/KubeStateMetricsAbsent
          summary: "This region's Kubernetes metrics are missing"
          threshold: the metric is absent (R-AL-21)
      - alert: NodeZonesUnknown
        expr: 'absent(kube_node_labels{label_topology_kubernetes_io_zone=~".+"})'
        for: '10m'
        labels:
          component: kubernetes
          region: eu-central-1
          severity: warning
          system: shop
          team: shop-team
        annotations:
          description: 'The loss of a zone cannot be detected. Start kube-state-metrics with --metric-labels-allowlist=nodes=[topology.kubernetes.io/zone].'
          runbook_url: https://runbooks.example.com/shop/NodeZonesUnknown
          summary: kube-state-metrics does not report the zones of the nodes
          threshold: the metric is absent (R-AL-21)
      - alert: NodeNotReady
        expr: 'max by (node) (kube_node_status_condition{condition="Ready",status="true"}) == 0'
        for: '5m'
        labels:
          component: kubernetes
          region: eu-central-1
          severity: warning
          system: shop
          team: shop-team
        annotations:
          description: '{{ $labels.node }} is not ready or is unreachable. Its pods move when their toleration expires. A lost node has the status `unknown`, not `false` (R-AL-22).'
          runbook_url: https://runbooks.example.com/shop/NodeNotReady
          summary: A node is not ready
          threshold: a node that restarts is back within 5 min
      - alert: ZoneLost
        expr: |-
          (sum(
            max by (node) (kube_node_status_condition{condition="Ready",status="true"})
            * on (node)
            max by (node) (kube_node_labels{label_topology_kubernetes_io_zone="eu-central-1a"})
          ) or vector(0)) == 0
          unless on ()
          absent(kube_node_labels{label_topology_kubernetes_io_zone=~".+"})
        for: '1m'
        labels:
          component: kubernetes
          region: eu-central-1
          severity: critical
          system: shop
          team: shop-team
          zone: eu-central-1a
        annotations:
          description: The whole zone is lost or has no nodes left. The other zones carry the load. The loss of a second zone is not covered.
          escalation: on-call (answers within 15 min)
          runbook_url: https://runbooks.example.com/shop/ZoneLost
          summary: Zone eu-central-1a has no ready node
          threshold: at least one node is ready in each declared zone
      - alert: ZoneLost
        expr: |-
          (sum(
            max by (node) (kube_node_status_condition{condition="Ready",status="true"})
            * on (node)
            max by (node) (kube_node_labels{label_topology_kubernetes_io_zone="eu-central-1b"})
          ) or vector(0)) == 0
          unless on ()
          absent(kube_node_labels{label_topology_kubernetes_io_zone=~".+"})
        for: '1m'
        labels:
          component: kubernetes
          region: eu-central-1
          severity: critical
          system: shop
          team: shop-team
          zone: eu-central-1b
        annotations:
          description: The whole zone is lost or has no nodes left. The other zones carry the load. The loss of a second zone is not covered.
          escalation: on-call (answers within 15 min)
          runbook_url: https://runbooks.example.com/shop/ZoneLost
          summary: Zone eu-central-1b has no ready node
          threshold: at least one node is ready in each declared zone
      - alert: ZoneLost
        expr: |-
          (sum(
            max by (node) (kube_node_status_condition{condition="Ready",status="true"})
            * on (node)
            max by (node) (kube_node_labels{label_topology_kubernetes_io_zone="eu-central-1c"})
          ) or vector(0)) == 0
          unless on ()
          absent(kube_node_labels{label_topology_kubernetes_io_zone=~".+"})
        for: '1m'
        labels:
          component: kubernetes
          region: eu-central-1
          severity: critical
          system: shop
          team: shop-team
          zone: eu-central-1c
        annotations:
          description: The whole zone is lost or has no nodes left. The other zones carry the load. The loss of a second zone is not covered.
          escalation: on-call (answers within 15 min)
          runbook_url: https://runbooks.example.com/shop/ZoneLost
          summary: Zone eu-central-1c has no ready node
          threshold: at least one node is ready in each declared zone
      - alert: PodsUnschedulable
        expr: 'sum(max by (pod) (kube_pod_status_unschedulable{namespace="shop"})) > 0'
        for: '5m'
        labels:
          component: kubernetes
          region: eu-central-1
          severity: warning
          system: shop
          team: shop-team
        annotations:
          description: 'No node has enough capacity or satisfies the spread constraints and volumes of the pods. After the loss of a zone, these pods are the missing capacity.'
          runbook_url: https://runbooks.example.com/shop/PodsUnschedulable
          summary: Pods cannot be scheduled
          threshold: none
      - alert: PodNotReady
        expr: |-
          max by (namespace, pod) (kube_pod_status_ready{namespace="shop",condition="false"}) == 1
          and on (namespace, pod)
          max by (namespace, pod) (kube_pod_status_phase{namespace="shop",phase="Running"}) == 1
        for: '10m'
        labels:
          component: kubernetes
          region: eu-central-1
          severity: warning
          system: shop
          team: shop-team
        annotations:
          description: '{{ $labels.pod }} receives no traffic. This alert ignores the finished pods of jobs (R-AL-07).'
          runbook_url: https://runbooks.example.com/shop/PodNotReady
          summary: A running pod is not ready
          threshold: a start takes less than 10 min
      - alert: ContainerRestartLoop
        expr: 'max by (namespace, pod, container) (increase(kube_pod_container_status_restarts_total{namespace="shop"}[30m])) > 3'
        for: '5m'
        labels:
          component: kubernetes
          region: eu-central-1
          severity: warning
          system: shop
          team: shop-team
        annotations:
          description: '{{ $labels.container }} in {{ $labels.pod }} crashes, runs out of memory or fails its liveness probe. Read its last log with kubectl logs --previous.'
          runbook_url: https://runbooks.example.com/shop/ContainerRestartLoop
          summary: A container restarts again and again
          threshold: more than 3 restarts in 30 min
      - alert: StatefulSetReplicasMissing
        expr: |-
          max by (namespace, statefulset) (kube_statefulset_replicas{namespace="shop"})
          -
          max by (namespace, statefulset) (kube_statefulset_status_replicas_ready{namespace="shop"})
          > 0
        for: '10m'
        labels:
          component: kubernetes
          region: eu-central-1
          severity: warning
          system: shop
          team: shop-team
        annotations:
          description: '{{ $labels.statefulset }} is missing a pod. The pod is a member or node of a data store, and is bound to its volume and zone.'
          runbook_url: https://runbooks.example.com/shop/StatefulSetReplicasMissing
          summary: A StatefulSet has too few ready pods
          threshold: a start takes less than 10 min
      - alert: DisruptionBudgetExhausted
        expr: |-
          max by (namespace, poddisruptionbudget) (kube_poddisruptionbudget_status_pod_disruptions_allowed{namespace="shop"}) == 0
          and on (namespace, poddisruptionbudget)
          max by (namespace, poddisruptionbudget) (kube_poddisruptionbudget_status_current_healthy{namespace="shop"})
          <
          max by (namespace, poddisruptionbudget) (kube_poddisruptionbudget_status_expected_pods{namespace="shop"})
        for: '15m'
        labels:
          component: kubernetes
          region: eu-central-1
          severity: warning
          system: shop
          team: shop-team
        annotations:
          description: '{{ $labels.poddisruptionbudget }} blocks node drains indefinitely. One of its pods is already missing.'
          runbook_url: https://runbooks.example.com/shop/DisruptionBudgetExhausted
          summary: A PodDisruptionBudget allows no evictions
          threshold: a drained pod is back within 15 min
      - alert: AutoscalerAtMaximum
        expr: |-
          max by (namespace, horizontalpodautoscaler) (kube_horizontalpodautoscaler_status_desired_replicas{namespace="shop"})
          >=
          max by (namespace, horizontalpodautoscaler) (kube_horizontalpodautoscaler_spec_max_replicas{namespace="shop"})
          unless
          max by (namespace, horizontalpodautoscaler) (kube_horizontalpodautoscaler_spec_min_replicas{namespace="shop"})
          ==
          max by (namespace, horizontalpodautoscaler) (kube_horizontalpodautoscaler_spec_max_replicas{namespace="shop"})
        for: '15m'
        labels:
          component: kubernetes
          region: eu-central-1
          severity: warning
          system: shop
          team: shop-team
        annotations:
          description: '{{ $labels.horizontalpodautoscaler }} cannot add pods if the load rises further (X-K8-6).'
          runbook_url: https://runbooks.example.com/shop/AutoscalerAtMaximum
          summary: An autoscaler has reached its maximum
          threshold: 'services.*.replicas.max'
      - alert: AutoscalerBlind
        expr: 'max by (namespace, horizontalpodautoscaler) (kube_horizontalpodautoscaler_status_condition{namespace="shop",condition="ScalingActive",status="false"}) == 1'
        for: '10m'
        labels:
          component: kubernetes
          region: eu-central-1
          severity: warning
          system: shop
          team: shop-team
        annotations:
          description: '{{ $labels.horizontalpodautoscaler }} is not scaling. The metrics server is missing, or the pods have no resource requests.'
          runbook_url: https://runbooks.example.com/shop/AutoscalerBlind
          summary: An autoscaler gets no metrics
          threshold: ScalingActive is true
      - alert: JobOverdue
        expr: |-
          time() - (
            max by (namespace, cronjob) (kube_cronjob_status_last_successful_time{namespace="shop",cronjob="nightly"})
            or
            max by (namespace, cronjob) (kube_cronjob_created{namespace="shop",cronjob="nightly"})
          ) > 89100
          or absent(kube_cronjob_created{namespace="shop",cronjob="nightly"})
        for: '5m'
        labels:
          component: job
          region: eu-central-1
          service: nightly
          severity: warning
          system: shop
          team: shop-team
        annotations:
          description: 'Its runs fail, exceed their deadline or do not start, or the CronJob is gone. After a failover, it fires until the first run in this region.'
          runbook_url: https://runbooks.example.com/shop/JobOverdue
          summary: The job nightly has not succeeded for 24 h 45 min
          threshold: '24 h between two runs + the deadline of 45 min'
  - name: kubernetes-services
    interval: '30s'
    rules:
      - alert: ServiceDown
        expr: |-
          label_replace(
            max by (namespace, deployment) (kube_deployment_status_replicas_available{namespace="shop",deployment=~"api|storefront|worker"}) < 1
            or absent(kube_deployment_status_replicas_available{namespace="shop",deployment="api"})
            or absent(kube_deployment_status_replicas_available{namespace="shop",deployment="storefront"})
            or absent(kube_deployment_status_replicas_available{namespace="shop",deployment="worker"}),
            "service", "$1", "deployment", "(.+)"
          )
        for: '1m'
        labels:
          batch_a848948c: ''
          component: service
          region: eu-central-1
          severity: critical
          system: shop
          team: shop-team
        annotations:
          description: 'No pod is available, the Deployment was deleted, or its metrics are missing (KubeStateMetricsAbsent then fires too).'
          escalation: on-call (answers within 15 min)
          runbook_url: https://runbooks.example.com/shop/ServiceDown
          summary: '{{ $labels.service }} has no available pod'
          threshold: at least one pod is available
  - name: kubernetes-2-replicas
    interval: '30s'
    rules:
      - alert: ServiceReplicasMissing
        expr: |-
          label_replace(
            max by (namespace, deployment) (kube_deployment_status_replicas_available{namespace="shop",deployment=~"worker"}) < 2,
            "service", "$1", "deployment", "(.+)"
          )
        for: '10m'
        labels:
          batch_d561eba6: ''
          component: service
          region: eu-central-1
          severity: warning
          system: shop
          team: shop-team
        annotations:
          description: 'The service is up, but no longer tolerates the loss of a node or zone as declared.'
          runbook_url: https://runbooks.example.com/shop/ServiceReplicasMissing
          summary: '{{ $labels.service }} has fewer pods than declared'
          threshold: 'services.{{ $labels.service }}.replicas: 2 in this region'
  - name: kubernetes-3-replicas
    interval: '30s'
    rules:
      - alert: ServiceReplicasMissing
        expr: |-
          label_replace(
            max by (namespace, deployment) (kube_deployment_status_replicas_available{namespace="shop",deployment=~"api|storefront"}) < 3,
            "service", "$1", "deployment", "(.+)"
          )
        for: '10m'
        labels:
          batch_43595eaa: ''
          component: service
          region: eu-central-1
          severity: warning
          system: shop
          team: shop-team
        annotations:
          description: 'The service is up, but no longer tolerates the loss of a node or zone as declared.'
          runbook_url: https://runbooks.example.com/shop/ServiceReplicasMissing
          summary: '{{ $labels.service }} has fewer pods than declared'
          threshold: 'services.{{ $labels.service }}.replicas: 3 in this region'
