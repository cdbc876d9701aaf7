# The files that every case starts with.
cluster/source.yaml: !Git own
cluster/web.yaml: !Deployment {namespace: front}
app/map.yaml: !Map app

# The chart gives one ConfigMap, with the release's name and the values under `data`.
chart/Chart.yaml: &chart {apiVersion: v2, name: echo, version: 1.0.0}
chart/templates/map.yaml: |
  apiVersion: v1
  kind: ConfigMap
  metadata:
    name: {{ .Release.Name }}
  data: {{ .Values.data | default dict | toJson }}

# No build may read these. Each would work in the place where a case names it.
../outside/app/map.yaml: &private !Map {text: not-for-builds}
../outside/component/kustomization.yaml:
  {apiVersion: kustomize.config.k8s.io/v1alpha1, kind: Component, commonAnnotations: {text: not-for-builds}}
../outside/chart/Chart.yaml: *chart
../outside/chart/templates/map.yaml: *private
.git/app/map.yaml: *private
