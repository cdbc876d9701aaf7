apiVersion: hagen.dev/v1
kind: Overlay
objectives:
  scenarios:
    data-corruption: {rto: 1h}
postgres:
  main:
    data: {restoreThroughput: 40MiB/s}
