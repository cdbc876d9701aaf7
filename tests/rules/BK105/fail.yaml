apiVersion: hagen.dev/v1
kind: Overlay
postgres:
  main:
    backup: {retention: 6m}  # expect: BK105
redis:
  sessions:
    backup: {snapshot: "*/5 * * * *", retention: 12m}  # expect: BK105
backup:
  store: {immutable: 84m}  # expect: BK105
sources:
  code: {holds: code, at: github.com/example/shop, region: global, retention: 6m}  # expect: BK105
