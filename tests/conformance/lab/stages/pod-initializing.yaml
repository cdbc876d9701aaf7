# From 1.31 on, CloudNativePG fills a new volume in an init container, and takes that container's status as the proof. So such a
# pod only gets its address here. python/bootstrapping.py runs the container, and reports the rest.
apiVersion: kwok.x-k8s.io/v1alpha1
kind: Stage
metadata:
  name: pod-initializing
spec:
  resourceRef:
    apiGroup: v1
    kind: Pod
  selector:
    matchExpressions:
    - {key: '.metadata.deletionTimestamp', operator: DoesNotExist}
    - {key: '.status.podIP', operator: DoesNotExist}
    - {key: '.spec.initContainers.[].name', operator: In, values: [bootstrap-instance]}
  next:
    statusTemplate: |
      {{ $addresses := PodIPsWith .spec.nodeName false .metadata.uid .metadata.name .metadata.namespace }}
      podIP: {{ index $addresses 0 | Quote }}
      startTime: {{ Now | Quote }}
