# The selector names the role.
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
  selector: {matchLabels: {app: web, role: server}}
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
# A whole number needs no expected count.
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
  minAvailable: 2
  selector: {matchLabels: {app: api}}
---
apiVersion: batch/v1
kind: Job
metadata: {name: migrate, namespace: shop}
spec:
  template:
    metadata: {labels: {app: api}}
    spec: {containers: [{name: main, image: 'example.com/tool:1.0'}]}
---
# The selector excludes the pods of Jobs.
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
  selector:
    matchLabels: {app: wiki}
    matchExpressions: [{key: batch.kubernetes.io/job-name, operator: DoesNotExist}]
---
apiVersion: batch/v1
kind: Job
metadata: {name: index, namespace: shop}
spec:
  template:
    metadata: {labels: {app: wiki}}
    spec: {containers: [{name: main, image: 'example.com/tool:1.0'}]}
---
# The Job is in another namespace.
apiVersion: apps/v1
kind: Deployment
metadata: {name: blog, namespace: shop}
spec:
  replicas: 3
  selector: {matchLabels: {app: blog, role: server}}
  template:
    metadata: {labels: {app: blog, role: server}}
    spec: {containers: [{name: main, image: 'example.com/blog:1.0'}]}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata: {name: blog, namespace: shop}
spec:
  maxUnavailable: 1
  selector: {matchLabels: {app: blog}}
---
apiVersion: batch/v1
kind: Job
metadata: {name: export, namespace: tools}
spec:
  template:
    metadata: {labels: {app: blog}}
    spec: {containers: [{name: main, image: 'example.com/tool:1.0'}]}
---
# The budget protects only the Job.
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata: {name: import, namespace: shop}
spec:
  maxUnavailable: 0
  selector: {matchLabels: {app: import}}
---
apiVersion: batch/v1
kind: Job
metadata: {name: import, namespace: shop}
spec:
  template:
    metadata: {labels: {app: import}}
    spec: {containers: [{name: main, image: 'example.com/tool:1.0'}]}
---
# In this version, an empty selector matches no pods.
apiVersion: policy/v1beta1
kind: PodDisruptionBudget
metadata: {name: old, namespace: shop}
spec:
  maxUnavailable: 1
  selector: {}
