apiVersion: hagen.dev/v1
kind: Blueprint
metadata: {name: shop}
regions:
  north: {role: primary, zones: [a, b, c]}
services:
  web:
    image: registry.example.com/web:1.0.0
    port: 8080
    needs: {redis.cache: {env: CACHE_URL}, redis.jobs: {}, redis.pages: {}}
    env:
      QUEUE_HOST: {from: redis.jobs, text: "{host}"}
redis:
  cache: {memory: 256Mi}  # expect: RD013
  jobs: {memory: 256Mi}  # expect: RD013
  pages: {memory: 256Mi}
