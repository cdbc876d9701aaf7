# A job queue whose service knows only a host, a port and a password.
apiVersion: hagen.dev/v1
kind: Blueprint
metadata: {name: queue}
regions:
  home: {role: primary, zones: [zone-a, zone-b, zone-c]}
services:
  worker:
    image: registry.example.com/worker:1.0.0
    port: 8080
    needs: {redis.jobs: {}}
    env:
      HOST: {from: redis.jobs, text: "{host}"}
      PORT: {from: redis.jobs, text: "{port}"}
      PASSWORD: {from: redis.jobs, text: "{password}"}
redis:
  jobs: {topology: sentinel, use: queue, memory: 256Mi}
