apiVersion: v1
kind: ConfigMap
metadata: {name: redis}
data:
  redis.conf: |
    appendonly yes
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: named}
spec:
  template:
    spec:
      containers:
        - name: redis
          image: redis:7.4
          args: [redis-server, /etc/redis/redis.conf]
          volumeMounts: [{name: config, mountPath: /etc/redis}]
      volumes: [{name: config, configMap: {name: redis}}]
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: passed-on}
spec:
  template:
    spec:
      containers:
        - name: redis
          image: redis:7.4
          args: [/etc/redis/redis.conf]
          volumeMounts: [{name: config, mountPath: /etc/redis}]
      volumes: [{name: config, configMap: {name: redis}}]
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: included}
spec:
  template:
    spec:
      containers:
        - name: redis
          image: redis:7.4
          args: [--include, /etc/redis/redis.conf]
          volumeMounts: [{name: config, mountPath: /etc/redis}]
      volumes: [{name: config, configMap: {name: redis}}]
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: variable}
spec:
  template:
    spec:
      containers:
        - name: redis
          image: redis:7.4
          command: [sh, -c, 'redis-server $CONFIG']
          volumeMounts: [{name: config, mountPath: /etc/redis}]
      volumes: [{name: config, configMap: {name: redis}}]
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: script}
spec:
  template:
    spec:
      containers:
        - name: redis
          image: redis:7.4
          command: [/start.sh]
          volumeMounts: [{name: config, mountPath: /etc/redis}]
      volumes: [{name: config, configMap: {name: redis}}]
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: other-image}
spec:
  template:
    spec:
      containers:
        - name: redis
          image: registry.example.com/shop/redis:7.4
          volumeMounts: [{name: config, mountPath: /etc/redis}]
      volumes: [{name: config, configMap: {name: redis}}]
