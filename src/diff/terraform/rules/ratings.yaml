# The ratings that the tables name: the risk, its reason, and what to do instead of a plain apply.
new:
  risk: none
  why: the resource is new
label:
  risk: metadata
  why: this value is only metadata
bookkeeping:
  risk: metadata
  why: this setting only guides Terraform, and changes nothing that runs
declaration:
  risk: metadata
  why: a variable has an effect only where it is used, and is rated there
inert:
  risk: metadata
  why: the value matters only when the resource is created
inherited:
  risk: metadata
  why: a replica inherits this value, so only the primary sets it
in-place:
  risk: reload
  why: the provider applies the change without a restart
monitoring:
  risk: reload
  why: only the monitoring changes
safer:
  risk: reload
  why: the new value protects the data at least as well as before
more-capacity:
  risk: reload
  why: capacity is added without an interruption
less-capacity:
  risk: reload
  why: capacity is taken away, and the rest keeps serving
first-readers:
  risk: reload
  why: Memorystore adds read replicas
  how: >-
    an existing instance needs `secondary_ip_range = "auto"` for them: set it in an override file
more-access:
  risk: reload
  why: everything that was allowed before is still allowed
by-hand:
  risk: reload
  why: no rendered file applies this setting
  how: change it at the provider yourself
deployment:
  risk: rolling-restart
  why: a new version of the service replaces the running one
next-deployment:
  risk: rolling-restart
  why: the next deployment at Vercel gets the change
resize:
  risk: brief-outage
  why: the provider restarts or replaces the nodes, and clients must connect again
  how: apply it at a quiet time; a datastore without a standby is down meanwhile
fewer-standbys:
  risk: rolling-restart
  why: a replica is removed and its clients must connect again; another one stays
dns:
  risk: dns-visible
  why: clients follow when their cached DNS answers expire
routing:
  risk: dns-visible
  why: requests may go to another backend or region
restart:
  risk: brief-outage
  why: the provider restarts the datastore
promotion:
  risk: failover
  why: this replica becomes the primary
  how: promote it with `hagen recover` first; Terraform does not do that for a rendered datastore
major-upgrade:
  risk: outage
  why: a major version upgrade stops the datastore while it runs, and cannot be undone
  how: take a snapshot, and try the upgrade on a restored copy first
rds-major-upgrade:
  risk: outage
  why: a major version upgrade stops the database while it runs, and cannot be undone
  how: >-
    try it on a restored snapshot, then apply once with `-var=allow_major_version_upgrade=true`; for a global database,
    set its version variable in every region; check the replicas in other regions afterwards
unreachable:
  risk: outage
  why: clients that depend on this resource fail
  how: move them elsewhere first
connection:
  risk: outage
  why: clients with the previous connection settings fail
  how: change the clients at the same time
less-access:
  risk: outage
  why: a workload or a backup may lose access that it needs
  how: check that nothing uses the access any more
no-failover:
  risk: outage
  why: a failure would no longer lead to a failover
instance-deleted:
  risk: outage
  why: its clients are cut off, and the cluster has one instance fewer to fail over to
not-applied:
  risk: outage
  why: Terraform ignores this change, so the datastore would no longer match the other rendered files
  how: make the change at the provider first, or keep the previous value
replaced:
  risk: recreate
  why: the resource cannot be changed in place, so Terraform deletes and recreates it
other-project:
  risk: recreate
  why: the new value names another project or team, which has none of the deployments
  how: move the project at the provider first, and import it into an empty state
downgrade:
  risk: recreate
  why: the provider cannot return to an earlier version
  how: keep the version, or load a dump into a new datastore
smaller:
  risk: recreate
  why: a volume cannot shrink
  how: keep the size, or move the data to a new datastore
other-storage:
  risk: recreate
  why: the data must move to another kind of storage
store-deleted:
  risk: data-loss
  why: deleting this datastore destroys its data
  how: move the data first; to keep it without Terraform, take it out of the state with `terraform state rm`
store-replaced:
  risk: data-loss
  why: the datastore cannot be changed in place, so an empty one would replace it
  how: keep the previous value, or create a second datastore and move the data
store-renamed:
  risk: data-loss
  why: Terraform keeps the previous datastore, but alerts and failover commands would name one that does not exist
  how: set the previous identifier in `instance.id`, or under `instance.ids` for one region
other-store:
  risk: data-loss
  why: the new value names another database or account, which lacks the data
  how: keep the previous value, or move the data first
store-left:
  risk: data-loss
  why: the blueprint no longer has this datastore here, or no longer protects it, so no recovery can rely on its data
  how: move the data first; hagen deletes nothing at the provider
guard-removed:
  risk: data-loss
  why: the datastore leaves this root module, so Terraform refuses to plan
  how: save its data; then `terraform state rm` with the address of this guard lifts the protection
module-deleted:
  risk: data-loss
  why: Terraform destroys everything in this module, which may include clusters and volumes
  how: move the data first; to keep it without Terraform, take it out of the state with `terraform state rm`
key-lost:
  risk: data-loss
  why: what the key has encrypted becomes unreadable
  how: keep the key until the last backup that uses it has expired
demotion:
  risk: data-loss
  why: this datastore is the primary, but would become a replica of another datastore, which may lack its data
  how: >-
    keep `role: primary` in this region, or move the primary with `hagen recover plan --planned`
shorter:
  risk: data-loss
  why: backups or versions are kept for a shorter time, so the oldest are lost
  how: copy what you still need first, or keep the previous retention
rarer:
  risk: data-loss
  why: backups become less frequent, and a restore loses all writes since the last one
backups-restarted:
  risk: data-loss
  why: Terraform stops the replication of the backups and starts another, which protects nothing until it has caught up
  how: copy a snapshot to the other region first
copy-lost:
  risk: data-loss
  why: a backup or a replica is no longer kept where it was
  how: set up its replacement first, and keep the old backup or replica until the replacement is complete
last-standby:
  risk: data-loss
  why: the last standby is removed, so only one node has the latest writes
unprotected:
  risk: data-loss
  why: a protection against the loss of data is lowered
less-memory:
  risk: data-loss
  why: keys that no longer fit are evicted, or the provider refuses the change
  how: check how much memory is in use first
evicts:
  risk: data-loss
  why: a datastore that kept every key now drops keys when it is full
