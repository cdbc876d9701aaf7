# Meets the 4 hours for a lost region, which blueprints/fastapi-supabase.yaml misses because its monitoring is lost too.
# The price: a Prometheus and an Alertmanager outside us-east-1.
# No setting of Supabase meets the RPO for a lost region, or the RTO for its own outage.
apiVersion: hagen.dev/v1
kind: Overlay
monitoring:
  prometheus:
    endpoints: {us-east-1: "prometheus.us-east-1.internal.example.com:9090"}
  exporters:
    alertmanagers: ["alertmanager.us-west-2.internal.example.com:9093"]
# A list replaces the blueprint's. These lack the accepted risks and the waiver of that objective.
policy:
  accept:
    - {scenario: region-loss, at: postgres.main, reason: "only the daily dump survives the region, so up to a day of writes is lost", owner: backend-team, until: 2027-12-31}
    - {scenario: dependency-loss, at: platform.supabase, reason: "nothing can take over while all of Supabase is down", owner: backend-team, until: 2027-12-31}
  waive:
    - {rule: TG001, at: objectives.scenarios.region-loss.rpo, reason: "only the daily dump survives the region, so up to a day of writes is lost", owner: backend-team, until: 2027-12-31}
    - {rule: TG001, at: objectives.scenarios.dependency-loss, reason: "nothing can take over while all of Supabase is down", owner: backend-team, until: 2027-12-31}
    - {rule: K8019, at: services.backend.probes.readiness, reason: "the plan wants it, and every request needs the database anyway", owner: backend-team, until: 2027-12-31}
    - {rule: BK014, at: operations.drills.region-failover, reason: "the plan asks for one or two drills a year", owner: backend-team, until: 2027-12-31}
