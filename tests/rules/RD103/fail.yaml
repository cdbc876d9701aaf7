apiVersion: v1
kind: ConfigMap
metadata: {name: redis}
data:
  redis.conf: |
    appendonly yes
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: bare}
spec:
  template:
    spec:
      containers:
        - name: redis
          image: redis:7.4  # expect: RD103
          volumeMounts: [{name: config, mountPath: /etc/redis}]
      volumes: [{name: config, configMap: {name: redis}}]
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: options}
spec:
  template:
    spec:
      containers:
        - name: redis
          image: valkey/valkey:8.1
          args: [--port, '6380']  # expect: RD103
          volumeMounts: [{name: config, mountPath: /etc/redis}]
      volumes: [{name: config, configMap: {name: redis}}]
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: shell}
spec:
  template:
    spec:
      containers:
        - name: redis
          image: registry.example.com/shop/redis:7.4
          command: [sh, -c, 'exec redis-server --requirepass "$PASSWORD"']  # expect: RD103
          volumeMounts: [{name: config, mountPath: /etc/redis}]
      volumes: [{name: config, configMap: {name: redis}}]
