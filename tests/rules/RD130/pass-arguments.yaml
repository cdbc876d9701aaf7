---
apiVersion: v1
kind: Pod
metadata: {name: cache}
spec:
  containers:
    - {name: c0, command: [redis-server, --requirepass, a=b]}
    - {name: c1, image: 'dragonflydb/dragonfly:v1', args: [--maxmemory=1gb]}
    - {name: c2, command: [sh, -c, 'redis-server --port 6380 & app --port=80']}
    - {name: c3, command: [wait-for, redis-server, --timeout=30]}
