# PG200 checks a stated size.
apiVersion: hagen.dev/v1
kind: Overlay
postgres: {main: {pool: {mode: session}}}
