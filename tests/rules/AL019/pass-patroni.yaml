groups:
  - name: web
    rules:
      - alert: Alert0
        expr: sum(patroni_master or patroni_primary) == 0
