# In a transaction pool, an idle client occupies no connection of the server.
apiVersion: hagen.dev/v1
kind: Overlay
services: {api: {needs: {postgres.main: {poolSize: null}}}}
postgres: {main: {pool: {mode: transaction}}}
