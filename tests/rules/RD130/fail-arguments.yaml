---
apiVersion: v1
kind: Pod
metadata: {name: cache}
spec:
  containers:
    - {name: c0, command: [redis-server, --appendonly=yes]}  # expect: RD130
    - {name: c1, image: 'valkey/valkey:8', args: [--maxmemory=1gb]}  # expect: RD130
    - {name: c2, command: [sh, -c, 'cd /data && exec redis-server --port=6380']}  # expect: RD130
