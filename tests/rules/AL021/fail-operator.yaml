groups:
  - name: database
    rules:
      - alert: DatabaseIsDown
        expr: cnpg_collector_up == 0  # expect: AL021
