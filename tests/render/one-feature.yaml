# nothing
---
# service
services: {web: {image: "example.com/app:1", port: 8080}}
---
# job
services: {report: {image: "example.com/app:1", schedule: "0 3 * * *"}}
---
# declared datastore
stores: {db: {engine: mysql, members: 1}}
---
# external service
external: {pay: {url: "https://pay.example.com"}}
---
# bucket
storage: {files: {kind: s3, bucket: one-files, region: us-east-1}}
---
# broker
brokers: {events: {kind: kafka, endpoints: {us-east-1: "kafka.example.com:9092"}}}
---
# RDS
postgres: {main: {manager: rds, version: 16}}
---
# Aurora
postgres: {main: {manager: aurora, version: 16}}
---
# ElastiCache
redis: {cache: {platform: elasticache, use: cache, memory: 1Gi}}
---
# Patroni
postgres: {main: {image: "example.com/app:1", pool: {kind: none}, consensus: {kind: kubernetes}, storage: {size: 1Gi}}}
---
# CloudNativePG
postgres: {main: {manager: cloudnative-pg, version: 17, image: "example.com/postgresql:17.2", storage: {size: 1Gi}}}
---
# Redis
redis: {cache: {image: "example.com/app:1", use: cache, memory: 1Gi}}
---
# Vercel
platform: {vercel: {project: one, team: one}}
services: {web: {platform: vercel, exposure: public, route: {host: example.com}}}
---
# Vercel without a project
services: {web: {platform: vercel, exposure: public, route: {host: example.com}}}
---
# Supabase project
platform: {supabase: {project: abcdefghijklmnopqrst, region: us-east-1, plan: pro}}
---
# Supabase database
platform: {supabase: {project: abcdefghijklmnopqrst, region: us-east-1, plan: pro}}
postgres: {main: {manager: supabase, version: 17}}
---
# Supabase bucket
platform: {supabase: {project: abcdefghijklmnopqrst, region: us-east-1, plan: pro}, jobImage: "example.com/jobs:1"}
storage: {files: {kind: supabase, copy: "7 * * * *", to: [backup.offsite]}}
backup: {offsite: {kind: s3, bucket: one-offsite, region: us-west-2, workloadIdentity: "arn:aws:iam::123456789012:role/backup"}}
---
# edge function
platform: {supabase: {project: abcdefghijklmnopqrst, region: us-east-1, plan: pro}}
services: {hook: {platform: edge-function, exposure: public}}
---
# Cloud Run
regions: {us-central1: {role: primary, provider: gcp}}
platform: {google: {project: one-feature, network: main}}
services: {web: {platform: cloud-run, image: "us-docker.pkg.dev/one-feature/app/web:1", port: 8080}}
---
# Memorystore
regions: {us-central1: {role: primary, provider: gcp}}
platform: {google: {project: one-feature, network: main}}
redis: {bus: {platform: memorystore, topology: instance, use: pubsub, memory: 1Gi}}
---
# Cloud SQL
regions: {us-central1: {role: primary, provider: gcp}}
platform: {google: {project: one-feature, network: main}}
postgres: {main: {manager: cloud-sql, version: 16}}
---
# Cloud Run with a declared datastore
regions: {us-central1: {role: primary, provider: gcp}}
platform: {google: {project: one-feature, network: main}}
services: {web: {platform: cloud-run, image: "us-docker.pkg.dev/one-feature/app/web:1", port: 8080}}
stores: {db: {engine: mysql, members: 1}}
---
# workload with a PVC
platform: {sharedNamespace: true}
services:
  wiki:
    port: 8080
    replicas: {min: 1}
    selector: {app: wiki}
    adopted:
      kind: StatefulSet
      image: example.com/app:1
      container: {volumeMounts: [{name: data, mountPath: /data}]}
      pod: {volumes: [{name: data, persistentVolumeClaim: {claimName: pages}}]}
