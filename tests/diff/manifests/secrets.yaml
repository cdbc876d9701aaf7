apiVersion: v1
kind: Secret
metadata: {name: first, namespace: shop, annotations: {copy: canary-a@N}}
data: {name: Y2FuYXJ5LWI@N}
stringData: {kind: canary-c@N, code: 73517351@N, shared: canary-shared@N}
---
apiVersion: v1
kind: ConfigMap
metadata: {name: first-encrypted, namespace: shop}
data: {word: "ENC[AES256_GCM,data:canary-d@N,type:str]"}
sops: {age: [{enc: canary-e@N}]}
---
apiVersion: bitnami.com/v1alpha1
kind: SealedSecret
metadata: {name: first, namespace: shop}
spec: {encryptedData: {word: canary-f@N}, template: {data: {name: canary-g@N}}}
---
apiVersion: external-secrets.io/v1
kind: ExternalSecret
metadata: {name: first, namespace: shop}
spec:
  data: [{secretKey: word, remoteRef: {key: remote-entry-@N}}]
  target: {template: {data: {word: canary-h@N}, templateFrom: [{literal: canary-i@N}]}}
---
apiVersion: helm.toolkit.fluxcd.io/v2
kind: HelmRelease
metadata: {name: first, namespace: shop}
spec:
  chart: {spec: {chart: app-template, sourceRef: {kind: HelmRepository, name: charts}}}
  values:
    image: {tag: chart-tag-@N}
    persistence: {data: {existingClaim: chart-claim-@N}}
    auth: {password: canary-j@N}
    secrets: {main: {stringData: {word: canary-k@N}}}
    secretEnv: {WORD: canary-l@N}
    extraEnvVars: [{name: DB_PASSWORD, value: canary-m@N}]
    extraObjects:
      - {apiVersion: v1, kind: Secret, metadata: {name: extra}, data: {word: canary-n@N}}
    extraDeploy:
      - |
        {{- if .Values.enabled }}
        data:
          word: canary-o@N
        kind: "Secret"
        {{- end }}
---
apiVersion: kustomize.toolkit.fluxcd.io/v1
kind: Kustomization
metadata: {name: first, namespace: shop}
spec:
  path: ./elsewhere
  sourceRef: {kind: OCIRepository, name: other}
  postBuild: {substitute: {WORD: canary-p@N, VOLUME_CAPACITY: 1@NGi}}
  patches:
    - target: {kind: Secret}
      patch: |
        - {op: add, path: /data/word, value: canary-q@N}
    - target: {kind: Deployment}
      patch: |
        - {op: add, path: /spec/template/spec/containers/0/env/0/value, value: canary-r@N}
        - {op: add, path: /spec/template/spec/containers/0/image, value: "patched-image:@N"}
    - patch: '{"kind": "Secret", "metadata": {"name": "other"}, "data": {"word": "canary-s@N"}}'
---
apiVersion: argoproj.io/v1alpha1
kind: Application
metadata: {name: first, namespace: shop}
spec:
  destination: {namespace: shop}
  source:
    repoURL: https://robot:canary-t@N@charts.example.com
    chart: wiki
    helm:
      parameters: [{name: secrets.word, value: canary-u@N}]
      values: |
        # password: canary-v@N
        admin:
          password: two canary-w@N
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: first, namespace: shop}
spec:
  selector: {matchLabels: {app: web}}
  template:
    metadata: {labels: {app: web}}
    spec:
      volumes: [{name: data, persistentVolumeClaim: {claimName: pod-claim-@N}}]
      containers:
        - name: secrets
          image: valkey/valkey:8.1.@N@sha256:d99cff6fc8a2f1fbc39e1c8f4f9eb28d692c40900bbb3486b426a13da37b79a0
          args: [--requirepass, canary-x@N, --greeting=canary-shared@N, --from-literal=word=canary-y@N]
          env:
            - {name: LOG_LEVEL, value: level-@N}
            - {name: DATABASE_URL, value: "postgres://app:canary-z@N@db-@N/app"}
