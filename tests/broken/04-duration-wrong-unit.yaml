apiVersion: hagen.dev/v1
kind: Blueprint
metadata: {name: broken}
regions: {home: {role: primary, zones: [za, zb, zc]}}
objectives:
  rto: 15M  # expect: BP015
  rpo: 1,5h  # expect: BP015
