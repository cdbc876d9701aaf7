apiVersion: apps/v1
kind: Deployment
metadata: {name: web, namespace: shop}
spec:
  replicas: 3
  selector: {matchLabels: {app: web, role: server}}
  template:
    metadata: {labels: {app: web, role: server}}
    spec: {containers: [{name: main, image: 'example.com/web:1.0'}]}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata: {name: web, namespace: shop}
spec:
  maxUnavailable: 1
  selector: {matchLabels: {app: web}}  # expect: K8135
---
apiVersion: batch/v1
kind: CronJob
metadata: {name: report, namespace: shop}
spec:
  schedule: 0 * * * *
  jobTemplate:
    spec:
      template:
        metadata: {labels: {app: web}}
        spec: {containers: [{name: main, image: 'example.com/tool:1.0'}]}
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: api, namespace: shop}
spec:
  replicas: 3
  selector: {matchLabels: {app: api, role: server}}
  template:
    metadata: {labels: {app: api, role: server}}
    spec: {containers: [{name: main, image: 'example.com/api:1.0'}]}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata: {name: api, namespace: shop}
spec:
  minAvailable: 50%
  selector: {matchLabels: {app: api}}  # expect: K8135
---
apiVersion: apps/v1
kind: DaemonSet
metadata: {name: agent, namespace: shop}
spec:
  selector: {matchLabels: {app: api}}
  template:
    metadata: {labels: {app: api}}
    spec: {containers: [{name: main, image: 'example.com/tool:1.0'}]}
---
# An info: Helm deletes the Job.
apiVersion: apps/v1
kind: Deployment
metadata: {name: wiki, namespace: shop}
spec:
  replicas: 3
  selector: {matchLabels: {app: wiki, role: server}}
  template:
    metadata: {labels: {app: wiki, role: server}}
    spec: {containers: [{name: main, image: 'example.com/wiki:1.0'}]}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata: {name: wiki, namespace: shop}
spec:
  maxUnavailable: 1
  selector: {matchLabels: {app: wiki}}  # expect: K8135
---
apiVersion: batch/v1
kind: Job
metadata: {name: migrate, namespace: shop, annotations: {helm.sh/hook-delete-policy: hook-succeeded}}
spec:
  template:
    metadata: {labels: {app: wiki}}
    spec: {containers: [{name: main, image: 'example.com/tool:1.0'}]}
