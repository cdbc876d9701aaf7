apiVersion: hagen.dev/v1
kind: Overlay
postgres:
  main:
    backup: {full: "0 2 * * 0", retention: 3d}  # expect: BK105
