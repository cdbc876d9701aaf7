apiVersion: hagen.dev/v1
kind: Blueprint
metadata: {name: broken}
regions:
  home: {role: primary, zones: [a, b, c]}
services:
  web:
    image: example.com/web:1
    port: 8080
    security: {profile: image}  # expect: BP643
    kubernetes:
      eligibleNodes: {a: 1, d: 1}  # expect: BP644
      service: {externalTrafficPolicy: Local}  # expect: BP642
      container:
        env: [{name: IP, valueFrom: {fieldRef: {fieldPath: status.podIp}}}]  # expect: BP642
        resources: {requests: {nvidia.com/gpu: 1}}  # expect: BP642
        volumeMounts: [{name: asets, mountPath: /assets}]  # expect: BP642
      pod:
        volumes:
          - {name: assets, emptyDir: {}}
          - {name: keys, secret: {secretName: keys, defaultMode: 644}}  # expect: BP642
          - {name: logs, hostPath: {path: /var/log}}  # expect: BP643
        containers:
          - {name: web}  # expect: BP642
  report:
    image: example.com/web:1
    schedule: "0 2 * * *"
    kubernetes:
      pod:
        containers: [{name: proxy, image: "proxy:2"}]  # expect: BP645
