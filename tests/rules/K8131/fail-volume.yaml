apiVersion: hagen.dev/v1
kind: Overlay
services:
  api:
    replicas: {min: 3, max: 9}  # expect: K8131
    volumes: {/data: {claim: uploads}}
claims:
  uploads: {scope: global, accessMode: ReadWriteOnce, scratch: true}
