apiVersion: hagen.dev/v1
kind: Overlay
services:
  api:
    env:
      DB_HOST: base-postgresql  # expect: RT104
      CELERY_BROKER_URL: redis://base-redis-master.base.svc:6379/0  # expect: RT104
    files:
      /etc/api/api.ini: db_host = base-postgresql  # expect: RT104
