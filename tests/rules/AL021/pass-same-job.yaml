groups:
  - name: shop
    rules:
      - {alert: Gone, expr: 'up{job="shop"} == 0'}
      - {alert: Busy, expr: 'redis_connected_clients{job="shop"} > 900'}
