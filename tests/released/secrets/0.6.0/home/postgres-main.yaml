apiVersion: v1
kind: Secret
metadata:
  name: "postgres-main"
  namespace: "minimal"
type: Opaque
data:
  "application-password": "MDExODg4NjBhZGEwYjIyNjNiOTA5ZTFlM2ZlOTk0ZTExM2NiN2JiNGY0MTFmMTZk"
  "monitoring-password": "YjFkYTIxYjA3YjFhM2ZlMDNjNzVmNjE3ZmZjOWMwZDAyZTY4ZmQyOGEyZWY4OTY4"
  "replication-password": "ZTViMGM2NzRiMzUzNTUyMjBmM2RhNWFkZWMwNTFmNDkzMTRmZmZmYWFkZjM3OTA5"
  "rest-password": "MGY2ZmM2MTYxMWFmNjdlYWY4MjRhOTU5MTY4MWU1MjViMzZhMjhkNGRmNjcxZjUz"
  "rewind-password": "YjJmMDA5YWUxMjMxZmQ5NWUwMTIwNWViZjc2NGU2NzcyMzhiZWRlNmQ0NzdhZTRk"
  "superuser-password": "MGY5NWNkYWZiMzNmN2RjYzVkZTFjOGZhMzViYzY3ZjBlNDczZmQzZjdhNjRiMWYz"
  "userlist.txt": "Im1pbmltYWwiICIwMTE4ODg2MGFkYTBiMjI2M2I5MDllMWUzZmU5OTRlMTEzY2I3YmI0ZjQxMWYxNmQiCiJtb25pdG9yIiAiYjFkYTIxYjA3YjFhM2ZlMDNjNzVmNjE3ZmZjOWMwZDAyZTY4ZmQyOGEyZWY4OTY4Igo="
