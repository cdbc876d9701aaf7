apiVersion: hagen.dev/v1
kind: Blueprint
metadata: {name: broken}
regions:
  home: {role: primary, zones: [a, b, c]}
platform:
  workloads:
    pod:
      nodeSelecter: {pool: apps}  # expect: BP640
services:
  web:
    image: example.com/web:1
    port: 8080
    kubernetes:
      container:
        workingDir: [/app]  # expect: BP640
  worker:
    image: example.com/web:1
    kubernetes:
      spec:
        timeZone: Europe/Dublin  # expect: BP640
