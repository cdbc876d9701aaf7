scope: orders
restapi:
  connect_address: "[::]:8008" # expect: PG113
postgresql:
  connect_address: 0.0.0.0:5432 # expect: PG113
