---
apiVersion: velero.io/v1
kind: Schedule
metadata: {name: seven}
spec:
# expect-below: BK132
  schedule: "0 2 * * 7"
---
apiVersion: velero.io/v1
kind: Schedule
metadata: {name: weekend}
spec:
# expect-below: BK132
  schedule: "0 2 * * SAT-SUN"
---
apiVersion: velero.io/v1
kind: Schedule
metadata: {name: long}
spec:
# expect-below: BK132
  schedule: "0 2 * * Monday"
