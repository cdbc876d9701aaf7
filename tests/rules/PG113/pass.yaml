scope: orders
restapi:
  connect_address: 0.0.0.0:8008 # PATRONI_RESTAPI_CONNECT_ADDRESS overrides it
postgresql:
  listen: 0.0.0.0:5432
  connect_address: orders-1:5432
