apiVersion: hagen.dev/v1
kind: Blueprint
metadata: {name: broken}
objectives: {rto: 5m}
regions: {home: {role: primary, zones: [za, zb, zc]}}
redis:
  sharded:
    topology: cluster
    memory: 1Gi
    router: {enabled: true}  # expect: BP755
    auth:
      allowCommands:
        - keys
        - flushdbb  # expect: BP756
        - CONFIG SET  # expect: BP757
  open:
    topology: sentinel
    memory: 1Gi
    auth: {enabled: false, allowCommands: [keys]}  # expect: BP758
