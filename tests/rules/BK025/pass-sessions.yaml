# The team accepts that people log in again.
apiVersion: hagen.dev/v1
kind: Overlay
redis: {sessions: {backup: null, objectives: null}}
policy:
  accept:
    - {scenario: data-corruption, at: redis.sessions, reason: people log in again, owner: shop-team, until: "2099-01-01"}
