apiVersion: hagen.dev/v1
kind: Blueprint
metadata: {name: broken}
regions: {home: {role: primary, zones: [a, b, c]}}
platform:
  imagePullSecrets: [registry]
  secrets:
    backend: external-secrets
    store: vault
    entries:
      empty: {}  # expect: BP663
      registry: prod/registry  # expect: BP663
      mail: {data: [{secretKey: user, remoteRef: {key: mail-user}}]}  # expect: BP663
      postgres-main-app: {dataFrom: [{extract: {key: one}}, {extract: {key: two}}]}  # expect: BP663
      literal:
        dataFrom: [{extract: {key: one}}]
        template: {data: {password: hunter2}}  # expect: BP014
services:
  web:
    image: example.com/web:1@sha256:4f4f4f4f4f4f4f4f4f4f4f4f4f4f4f4f4f4f4f4f4f4f4f4f4f4f4f4f4f4f4f4f
    port: 8080
    needs: {postgres.main: {timeout: 5s}}
    secrets: {MAIL_TOKEN: {secret: mail, key: token}}
    env: {DATABASE: {from: postgres.main, text: "{user}:{password}"}}
postgres:
  main: {manager: cloudnative-pg, storage: {size: 20Gi}}
