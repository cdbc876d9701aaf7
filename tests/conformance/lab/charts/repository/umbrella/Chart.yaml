apiVersion: v2
name: umbrella
version: 1.0.0
dependencies:
  - {name: db, alias: orders, version: ^1.0.0, repository: "https://@ADDRESS@"}
