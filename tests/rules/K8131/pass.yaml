apiVersion: hagen.dev/v1
kind: Overlay
services:
  api:
    replicas: {min: 3, max: 9}
    volumes: {/data: {claim: uploads}}
claims:
  uploads: {scope: global, accessMode: ReadWriteMany, scratch: true}
