resources: [settings.yaml]
patches:
  - target: {kind: ConfigMap}
    patch: "[{op: replace, path: /metadata/name, value: web}]"
