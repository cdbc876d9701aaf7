groups:
  - name: web
    rules:
      - alert: Alert0
        expr: sum(patroni_master) == 0  # expect: AL019
