apiVersion: v1
kind: ConfigMap
metadata: {name: app_name}
data: {a: b}
