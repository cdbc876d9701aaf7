apiVersion: hagen.dev/v1
kind: Blueprint
metadata: {name: broken}
regions: {home: {role: primary, zones: [a, b, c]}}
postgres:
  main:
    manager: cloudnative-pg
    storage: {size: 20Gi}
    kubernetes:
      eligibleNodes: {a: 3}  # expect: BP665
      spec:
        affinity:
          nodeSelector: {topology.kubernetes.io/zone: a}  # expect: BP664
          tolerations:
            - {key: node.kubernetes.io/unreachable, operator: Exists}  # expect: BP664
            - {key: data, operator: Exists, value: x}  # expect: BP664
        postgresql: {pg_hba: [host all reports]}  # expect: BP664
        managed:
          roles:
            - {name: postgres}  # expect: BP664
            - {name: reports, passwordSecret: {name: postgres-main-app}}  # expect: BP664
        inheritedMetadata: {labels: {cnpg.io/cluster: other}}  # expect: BP664
        resources: {limits: {cpu: 100m}}  # expect: BP664
        bootstrap: {initdb: {postInitSQL: ["CREATE ROLE a PASSWORD 'hunter2'"]}}  # expect: BP014
