//! RDS, Aurora and ElastiCache, for the stores with `instance.class`.
//!
//! A store has the same address in every role, and ignores the arguments that tell a primary from a copy. So the tree
//! after a promotion plans no replacement.

mod aurora;
mod elasticache;
mod rds;

use super::{Roots, guards};
use crate::blueprint::vendor::{self, ManagedStore, StoreSpec, Vendor};
use crate::blueprint::{Blueprint, Region};
use crate::render::hcl::{Expr, HclBlock};

/// One store in one region, with the blocks so far.
struct AwsStoreBuilder<'a> {
    store: &'a ManagedStore<'a>,
    region: &'a Region,
    class: &'a str,
    /// The AWS identifier.
    id: String,
    /// The name of its resources, and the prefix of its variables and outputs.
    name: String,
    blocks: Vec<HclBlock>,
}

pub(super) fn add_resources(blueprint: &Blueprint, roots: &mut Roots) {
    for store in vendor::managed_stores(&blueprint.spec) {
        let Some(class) = store.instance_class() else { continue };
        for region in blueprint.regions.iter().filter(|region| store.in_region(region)) {
            let id = store.id_in(region);
            let name = store.resource_name();
            let mut site = AwsStoreBuilder {
                store: &store,
                region,
                class,
                id,
                name,
                blocks: Vec::new(),
            };
            match (
                store.vendor,
                blueprint.postgres(store.name),
                blueprint.redis(store.name),
            ) {
                (Vendor::Rds, Some(cluster), _) => rds::add_instance(&mut site, blueprint, cluster),
                (Vendor::Aurora, Some(cluster), _) => aurora::add_cluster(&mut site, cluster),
                (Vendor::Elasticache, _, Some(redis)) => elasticache::add_replication_group(&mut site, redis),
                (Vendor::Rds | Vendor::Aurora, None, _) | (Vendor::Elasticache, _, None) => continue,
                // Validation refuses a class for these.
                (Vendor::CloudSql | Vendor::Supabase | Vendor::Memorydb | Vendor::Memorystore | Vendor::Other, ..) => {
                    continue;
                }
            }
            // A store without a copy follows the primary role, and its data stays where it was.
            if region.is_primary() && blueprint.spec.metadata.epoch > 0 {
                for other in blueprint.regions.iter().filter(|other| !store.in_region(other)) {
                    roots
                        .root_mut(&other.name)
                        .release_store(&store.blueprint_path(), &site.blocks);
                }
            }
            let root = roots.root_mut(&region.name);
            let title = format!("{} at {}.", store.item_ref(), store.vendor.offer().name);
            readme_notes(&site).into_iter().for_each(|note| root.add_note(note));
            if matches!(store.engine, StoreSpec::Redis(own) if own.auth.enabled) {
                root.stores_secret("the password of ElastiCache");
            }
            root.add_blocks(&store.object_name(), &title, &store.blueprint_path(), site.blocks);
        }
    }
}

fn readme_notes(site: &AwsStoreBuilder<'_>) -> Vec<&'static str> {
    let mut notes = vec![
        "The address of each datastore is a Terraform output. Set it in the blueprint as `endpoint` or under \
         `crossRegion.endpoints`, and render again.",
    ];
    if site.is_copy() {
        notes.push(
            "Apply the primary region first, because cross-region replicas and backups are created from its resources.",
        );
    } else if matches!(site.store.engine, StoreSpec::Postgres(_)) {
        notes.push(
            "PostgreSQL starts with the administrator `postgres` alone. Create the services' role as \"First start\" \
             in the database's runbook in `runbooks/` says. Terraform sets that administrator's password only once.",
        );
    }
    notes.push(
        "Changes take effect during the apply, together with those that are pending at AWS. A new class or version \
         interrupts the datastore. With `apply_immediately = false`, AWS waits for its weekly maintenance window: \
         until then, a standby that `hagen assess` counts may not exist.",
    );
    if site.store.is_replicated() {
        notes.push(
            "Terraform never promotes a replica. After a promotion, follow \"Failback and cleanup\" in the \
             datastore's runbook in `runbooks/` before you apply.",
        );
    }
    notes
}

impl AwsStoreBuilder<'_> {
    fn is_copy(&self) -> bool {
        !self.store.writes_in(self.region)
    }

    /// Adds a block, and returns a reference to it.
    fn add_block(&mut self, block: HclBlock) -> Expr {
        let reference = block.reference();
        self.blocks.push(block);
        reference
    }

    fn add_variable(&mut self, suffix: &str, kind: &str, purpose: &str) -> Expr {
        let description = format!("{}: {purpose}", self.store.item_ref());
        self.add_block(HclBlock::variable(
            &format!("{}_{suffix}", self.name),
            kind,
            &description,
        ))
    }

    fn add_password(&mut self, variable: fn(&str, &str) -> HclBlock, purpose: &str) -> Expr {
        let description = format!("{}: {purpose}", self.store.item_ref());
        self.add_block(variable(&format!("{}_password", self.name), &description))
    }

    /// By default the provider reports success and leaves the change to the next maintenance window.
    fn apply_immediately(&mut self) -> Expr {
        let description = "Whether AWS changes the stores now. With false it waits for their maintenance window.";
        self.add_block(HclBlock::variable("apply_immediately", "bool", description).set("default", true))
    }

    /// AWS refuses a new major version without it. It is off by default, because an upgrade cannot be undone.
    fn allow_major_upgrade(&mut self) -> Expr {
        let description =
            "Set it for the one apply that makes a major version upgrade. The database is down meanwhile.";
        self.add_block(HclBlock::variable("allow_major_version_upgrade", "bool", description).set("default", false))
    }

    fn add_output(&mut self, suffix: &str, value: Expr, purpose: &str) {
        let description = format!("{}: {purpose}", self.store.item_ref());
        self.blocks.push(HclBlock::output(
            &format!("{}_{suffix}", self.name),
            value,
            &description,
        ));
    }

    /// The subnet group and the security groups.
    fn network_variables(&mut self) -> (Expr, Expr) {
        let admit = format!(
            "the security groups, which must admit the services of every region on port {}.",
            self.store.port()
        );
        (
            self.add_variable(
                "subnet_group",
                "string",
                "the subnet group, with private subnets in at least two zones.",
            ),
            self.add_variable("security_groups", "list(string)", &admit),
        )
    }

    /// The key of a replicated database. A copy in another region cannot use the default one.
    fn kms_key_variable(&mut self) -> Option<Expr> {
        self.store
            .is_replicated()
            .then(|| self.add_variable("kms_key", "string", "the ARN of a KMS key in this region."))
    }

    fn resource(&self, kind: &str) -> HclBlock {
        HclBlock::resource(kind, &self.name).set("region", self.region.aws_region())
    }

    /// Leaves a global resource alone that this root created while its region was primary.
    fn forget_resource(&mut self, kind: &str) {
        let block = guards::removed_block(&HclBlock::resource(kind, &self.name)).with_comment(
            "If this region was primary once, its state holds this resource. The new primary region imports it.",
        );
        self.blocks.push(block);
    }
}

/// Makes Terraform refuse to replace a resource, and ignore these arguments once it exists.
fn lifecycle_guard(ignored: &[&str]) -> HclBlock {
    HclBlock::new("lifecycle")
        .set("prevent_destroy", true)
        .comment_next("These count only at creation. A promotion or a restore changes them, and must replace nothing.")
        .set(
            "ignore_changes",
            Expr::list(ignored.iter().map(|name| Expr::code(*name))),
        )
}
