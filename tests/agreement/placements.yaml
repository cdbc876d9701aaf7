# Rules for three pods with the label `app: NAME`, in a cluster with three zones and enough nodes. `zone` and `node` are
# the most pods that one zone and one node get, if a preference counts as followed.
#
# `tests/agreement/placements.rs` expects these numbers from hagen, for a StatefulSet and for a Cluster. The consumer
# `scheduler` expects them from the real scheduler.
#
# `selectsNoPod` marks the rules that `check` must report. `unknown` marks those whose effect the files do not show.
- {name: no-rule, zone: 3, node: 3}

- name: hard-zones
  constraints: [{topologyKey: ZONE, maxSkew: 1, whenUnsatisfiable: DoNotSchedule, labelSelector: OWN}]
  zone: 1
  node: 1
- name: soft-zones
  constraints: [{topologyKey: ZONE, maxSkew: 1, whenUnsatisfiable: ScheduleAnyway, labelSelector: OWN}]
  zone: 1
  node: 1
- name: hard-nodes
  constraints: [{topologyKey: NODE, maxSkew: 1, whenUnsatisfiable: DoNotSchedule, labelSelector: OWN}]
  zone: 3
  node: 1
- name: by-expression
  constraints:
    - topologyKey: ZONE
      maxSkew: 1
      whenUnsatisfiable: DoNotSchedule
      labelSelector: {matchExpressions: [{key: app, operator: In, values: [NAME, other]}]}
  zone: 1
  node: 1
- name: by-label-key
  constraints:
    - {topologyKey: ZONE, maxSkew: 1, whenUnsatisfiable: DoNotSchedule, labelSelector: {}, matchLabelKeys: [app]}
  zone: 1
  node: 1

- name: skew-two
  constraints: [{topologyKey: ZONE, maxSkew: 2, whenUnsatisfiable: DoNotSchedule, labelSelector: OWN}]
  zone: 2
  node: 2
- name: skew-three
  constraints: [{topologyKey: ZONE, maxSkew: 3, whenUnsatisfiable: DoNotSchedule, labelSelector: OWN}]
  zone: 3
  node: 3
- name: node-skew-two
  constraints: [{topologyKey: NODE, maxSkew: 2, whenUnsatisfiable: DoNotSchedule, labelSelector: OWN}]
  zone: 3
  node: 2
- name: skew-and-preference
  constraints: [{topologyKey: ZONE, maxSkew: 3, whenUnsatisfiable: DoNotSchedule, labelSelector: OWN}]
  preferred: [{topologyKey: ZONE, labelSelector: OWN}]
  zone: 1
  node: 1

- name: other-label
  constraints:
    - {topologyKey: ZONE, maxSkew: 1, whenUnsatisfiable: DoNotSchedule, labelSelector: {matchLabels: {app: former}}}
  zone: 3
  node: 3
  selectsNoPod: true
- name: soft-other-label
  constraints:
    - {topologyKey: ZONE, maxSkew: 1, whenUnsatisfiable: ScheduleAnyway, labelSelector: {matchLabels: {app: former}}}
  zone: 3
  node: 3
  selectsNoPod: true
- name: no-selector
  constraints: [{topologyKey: ZONE, maxSkew: 1, whenUnsatisfiable: DoNotSchedule}]
  zone: 3
  node: 3
  selectsNoPod: true
- name: empty-selector
  constraints: [{topologyKey: ZONE, maxSkew: 1, whenUnsatisfiable: DoNotSchedule, labelSelector: {}}]
  zone: 3
  node: 3
  selectsNoPod: true
- name: each-counts-itself
  constraints:
    - topologyKey: ZONE
      maxSkew: 1
      whenUnsatisfiable: DoNotSchedule
      labelSelector: OWN
      matchLabelKeys: [statefulset.kubernetes.io/pod-name]
  zone: 3
  node: 3
- name: region-key
  constraints: [{topologyKey: REGION, maxSkew: 1, whenUnsatisfiable: DoNotSchedule, labelSelector: OWN}]
  zone: 3
  node: 3
- name: unseen-label
  constraints:
    - topologyKey: ZONE
      maxSkew: 1
      whenUnsatisfiable: DoNotSchedule
      labelSelector: {matchLabels: {example.com/team: data}}
  zone: 3
  node: 3
  unknown: true

- {name: required-zones, required: [{topologyKey: ZONE, labelSelector: OWN}], zone: 1, node: 1}
- {name: required-nodes, required: [{topologyKey: NODE, labelSelector: OWN}], zone: 3, node: 1}
- {name: preferred-zones, preferred: [{topologyKey: ZONE, labelSelector: OWN}], zone: 1, node: 1}
- {name: required-for-all, required: [{topologyKey: ZONE, labelSelector: {}}], zone: 1, node: 1}
- {name: required-elsewhere, required: [{topologyKey: ZONE, labelSelector: OWN, namespaces: [other]}], zone: 3, node: 3}
- name: required-other-label
  required: [{topologyKey: ZONE, labelSelector: {matchLabels: {app: former}}}]
  zone: 3
  node: 3
- name: misspelt-key
  required: [{topologyKey: kubernetes.io/zone, labelSelector: OWN}]
  zone: 3
  node: 3
  unknown: true

- name: three-zones
  zones: [zone-a, zone-b, zone-c]
  constraints: [{topologyKey: ZONE, maxSkew: 1, whenUnsatisfiable: DoNotSchedule, labelSelector: OWN}]
  zone: 1
  node: 1
- name: two-zones
  zones: [zone-a, zone-b]
  constraints:
    - {topologyKey: ZONE, maxSkew: 1, whenUnsatisfiable: DoNotSchedule, labelSelector: OWN}
    - {topologyKey: NODE, maxSkew: 1, whenUnsatisfiable: DoNotSchedule, labelSelector: OWN}
  zone: 2
  node: 1
- name: drawn-together
  beside: [{topologyKey: ZONE, labelSelector: OWN}]
  required: [{topologyKey: NODE, labelSelector: OWN}]
  constraints: [{topologyKey: ZONE, maxSkew: 1, whenUnsatisfiable: ScheduleAnyway, labelSelector: OWN}]
  zone: 3
  node: 1
