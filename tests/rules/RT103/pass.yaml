apiVersion: hagen.dev/v1
kind: Overlay
services:
  api:
    env:
      DB_HOST: {from: postgres.main, text: "{host}"}
      LEGACY_DB_HOST: orders.db.example.com
