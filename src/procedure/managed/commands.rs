//! The providers' commands that promote a copy in another region. The recovery runs them, and the stores' pages print
//! them.

use crate::assess::backup_replica::BackupReplica;
use crate::blueprint::vendor::{ManagedStore, Vendor};
use crate::blueprint::{Blueprint, Region};
use crate::procedure::call::{CommandCall, Expect, StepCheck};

/// The commands and checks that promote a managed replica.
pub(crate) struct ManagedPromotion {
    /// Preconditions.
    pub before: Vec<StepCheck>,
    pub call: CommandCall,
    /// Checks that pass once the replica takes writes.
    pub after: Vec<StepCheck>,
    /// Whether the provider turns the former primary into a copy, so that a planned move needs nothing else.
    pub reverses_replication: bool,
    /// The advice and command to use if the provider refuses the promotion.
    pub otherwise: Option<(&'static str, CommandCall)>,
    /// Enables the backups and the standby that a replica lacks. Restarts the store.
    pub follow_up: Option<CommandCall>,
}

/// The flag that selects the blueprint's Google project, if it names one.
pub(crate) fn project_flag(blueprint: &Blueprint) -> Option<String> {
    blueprint
        .spec
        .platform
        .google
        .as_ref()
        .map(|google| format!("--project={}", google.project))
}

/// A command that needs the output of another. Identifiers and regions hold only letters, digits and hyphens.
fn shell_call(line: &str) -> CommandCall {
    CommandCall::new(&["sh", "-c", line]).with_timeout(120)
}

/// A command as a person types it.
pub(crate) fn display_command(call: &CommandCall) -> String {
    match call.words.as_slice() {
        [program, _, line] if program == "sh" => line.clone(),
        _ => call.shell_line(),
    }
}

fn expect_output(call: CommandCall, text: &str, description: String) -> StepCheck {
    call.into_check(Expect::Prints(text.to_owned()), description)
}

/// The promotion of the copy in a region, if hagen knows the provider's command for it.
pub(crate) fn plan_promotion(
    blueprint: &Blueprint,
    store: &ManagedStore<'_>,
    to: &Region,
    is_planned: bool,
) -> Option<ManagedPromotion> {
    if !store.has_native_replication() || !store.in_region(to) || (store.vendor.is_aws() && !to.has_aws_name()) {
        return None;
    }
    let id = store.id_in(to);
    let region = to.aws_region();
    let promotion = match store.vendor {
        Vendor::Rds => rds_promotion(store, &id, region),
        Vendor::Aurora => aurora_promotion(&id, region, is_planned.then(|| blueprint.primary().aws_region())),
        Vendor::Elasticache => elasticache_promotion(&id, region, is_planned),
        Vendor::CloudSql => cloud_sql_promotion(blueprint, &id),
        Vendor::Supabase | Vendor::Memorydb | Vendor::Memorystore | Vendor::Other => return None,
    };
    // A dry run then proves the credential and the identifier.
    Some(ManagedPromotion {
        before: promotion
            .before
            .into_iter()
            .map(StepCheck::required_in_dry_run)
            .collect(),
        ..promotion
    })
}

fn rds_promotion(store: &ManagedStore<'_>, id: &str, region: &str) -> ManagedPromotion {
    let aws = |verb| CommandCall::new(&["aws", "rds", verb, "--region", region, "--db-instance-identifier", id]);
    let field =
        |name| aws("describe-db-instances").with_args(&["--output=text", &format!("--query=DBInstances[0].{name}")]);
    let source = || field("ReadReplicaSourceDBInstanceIdentifier");
    let days = store
        .retention_days()
        .map(|days| format!("--backup-retention-period={days}"));
    ManagedPromotion {
        before: vec![source().into_check(Expect::PrintsNot("None".to_owned()), format!("{id} is a replica"))],
        call: aws("promote-read-replica").with_args(days.as_slice()),
        after: vec![
            expect_output(source(), "None", format!("{id} has no source")),
            expect_output(field("DBInstanceStatus"), "available", format!("{id} is available"))
                .check_once()
                .overrulable(),
        ],
        reverses_replication: false,
        otherwise: None,
        follow_up: None,
    }
}

/// The commands that restore RDS from its replicated backups, each after its explanation. None calls the lost region.
pub(crate) fn replica_restore(blueprint: &Blueprint, replica: &BackupReplica<'_>) -> [(&'static str, String); 4] {
    let store = &replica.store;
    let region = replica.region.aws_region();
    let source = store.id_in(blueprint.primary());
    let id = store.id_in(&replica.region);
    let id = if store.in_region(&replica.region) {
        format!("{id}-restored")
    } else {
        id
    };
    let aws = |verb: &str, id: &str| format!("aws rds {verb} --region {region} --db-instance-identifier {id}");
    let standby = if store.standby_count() > 0 { " --multi-az" } else { "" };
    let list = format!(
        "{} --query 'DBInstanceAutomatedBackups[].{{arn: DBInstanceAutomatedBackupsArn, \
         time: RestoreWindow.LatestTime, iam: IAMDatabaseAuthenticationEnabled}}'",
        aws("describe-db-instance-automated-backups", &source)
    );
    let restore = format!(
        "aws rds restore-db-instance-to-point-in-time --region {region} \
         --source-db-instance-automated-backups-arn BACKUP_ARN --target-db-instance-identifier {id} \
         --use-latest-restorable-time --db-subnet-group-name SUBNET_GROUP --vpc-security-group-ids SECURITY_GROUP \
         --db-parameter-group-name PARAMETER_GROUP{standby} --no-publicly-accessible --deletion-protection"
    );
    let address = format!(
        "{} --query 'DBInstances[0].Endpoint.Address'",
        aws("describe-db-instances", &id)
    );
    [
        ("Find the BACKUP_ARN with the latest time; later writes are lost", list),
        (
            "Restore it with the subnet, security and parameter groups of that region. If iam is true, add \
             --enable-iam-database-authentication, and allow the new DbiResourceId in the policies for rds-db:connect",
            restore,
        ),
        (
            "Wait, and repeat this command if it times out",
            aws("wait db-instance-available", &id),
        ),
        ("Print the new address", address),
    ]
}

/// `planned` is the primary region of a planned move. AWS takes a switchover there, and a failover in the copy's
/// region.
fn aurora_promotion(id: &str, region: &str, planned: Option<&str>) -> ManagedPromotion {
    let is_planned = planned.is_some();
    let cluster = format!("--region {region} --db-cluster-identifier {id}");
    let field = |name| format!("aws rds describe-db-clusters {cluster} --output=text --query=\"DBClusters[0].{name}\"");
    let own = format!("contains(DBClusterArn, ':{region}:') && ends_with(DBClusterArn, ':cluster:{id}')");
    // A cluster names its global database only in releases of the AWS CLI since June 2025.
    let global = format!(
        "aws rds describe-global-clusters --region {region} --output=text \
         --query=\"GlobalClusters[?GlobalClusterMembers[?{own}]].GlobalClusterIdentifier\""
    );
    let arn = field("DBClusterArn");
    let verb = if is_planned {
        "switchover-global-cluster"
    } else {
        "failover-global-cluster --allow-data-loss"
    };
    let members = |role: &str| {
        let query = format!("--query=length(GlobalClusters[].GlobalClusterMembers[] | [?{role} && {own}])");
        CommandCall::new(&[
            "aws",
            "rds",
            "describe-global-clusters",
            "--region",
            region,
            "--output=json",
            &query,
        ])
    };
    let api_region = planned.unwrap_or(region);
    let named = format!("--region {api_region} --global-cluster-identifier \"$({global})\"");
    let detach = format!("aws rds remove-from-global-cluster {named} --db-cluster-identifier \"$({arn})\"");
    let advice = "If AWS refuses the failover, detach the cluster, and run again. It then accepts writes as a \
                  standalone cluster.";
    let writes = if is_planned {
        expect_output(
            members("IsWriter"),
            "1",
            format!("{id} is the writer of its global database"),
        )
    } else {
        expect_output(members("!IsWriter"), "0", format!("{id} is no longer a secondary"))
    };
    ManagedPromotion {
        before: vec![expect_output(
            members("!IsWriter"),
            "1",
            format!("{id} is a secondary of a global database"),
        )],
        call: shell_call(&format!(
            "aws rds {verb} {named} --target-db-cluster-identifier \"$({arn})\""
        )),
        after: vec![
            writes.overrulable(),
            expect_output(shell_call(&field("Status")), "available", format!("{id} is available"))
                .check_once()
                .overrulable(),
        ],
        reverses_replication: true,
        otherwise: (!is_planned).then(|| (advice, shell_call(&detach))),
        follow_up: None,
    }
}

fn elasticache_promotion(id: &str, region: &str, is_planned: bool) -> ManagedPromotion {
    let group = format!("--region {region} --replication-group-id {id}");
    let field = |name: &str| {
        format!(
            "aws elasticache describe-replication-groups {group} --output=text --query=\"ReplicationGroups[0].{name}\""
        )
    };
    // AWS puts a prefix of its own in front of the datastore's name.
    let global = format!(
        "--global-replication-group-id \"$({})\"",
        field("GlobalReplicationGroupInfo.GlobalReplicationGroupId")
    );
    let role = || shell_call(&field("GlobalReplicationGroupInfo.GlobalReplicationGroupMemberRole"));
    let target = format!("--primary-region {region} --primary-replication-group-id {id}");
    let detach = format!(
        "aws elasticache disassociate-global-replication-group {group} {global} --replication-group-region {region}"
    );
    let advice = "If AWS refuses the failover, detach the group, and run again. It then accepts writes as a \
                  standalone replication group.";
    let writes = if is_planned {
        expect_output(
            role(),
            "primary",
            format!("{id} is the primary of its Global Datastore"),
        )
    } else {
        role().into_check(
            Expect::PrintsOneOf(vec!["primary".to_owned(), "None".to_owned()]),
            format!("{id} is the primary of its Global Datastore, or has left it and has the role None"),
        )
    };
    ManagedPromotion {
        before: vec![expect_output(
            role(),
            "secondary",
            format!("{id} is a secondary of a Global Datastore"),
        )],
        call: shell_call(&format!(
            "aws elasticache failover-global-replication-group --region {region} {global} {target}"
        )),
        after: vec![writes.overrulable()],
        reverses_replication: true,
        otherwise: (!is_planned).then(|| (advice, shell_call(&detach))),
        follow_up: None,
    }
}

fn cloud_sql_promotion(blueprint: &Blueprint, id: &str) -> ManagedPromotion {
    let gcloud = |verb| {
        CommandCall::new(&["gcloud", "sql", "instances", verb, id]).with_args(project_flag(blueprint).as_slice())
    };
    let field = |name| gcloud("describe").with_args(&[format!("--format=value({name})")]);
    ManagedPromotion {
        before: vec![expect_output(
            field("instanceType"),
            "READ_REPLICA_INSTANCE",
            format!("{id} is a replica"),
        )],
        call: gcloud("promote-replica").with_args(&["--quiet"]).with_timeout(1800),
        after: vec![
            expect_output(
                field("instanceType"),
                "CLOUD_SQL_INSTANCE",
                format!("{id} is no longer a replica"),
            ),
            expect_output(field("state"), "RUNNABLE", format!("{id} runs")).check_once(),
        ],
        reverses_replication: false,
        otherwise: None,
        follow_up: Some(gcloud("patch").with_args(&[
            "--backup-start-time=03:00",
            "--enable-point-in-time-recovery",
            "--availability-type=REGIONAL",
        ])),
    }
}

pub(crate) fn describe_expectation(check: &StepCheck) -> String {
    match &check.expect {
        Expect::Prints(text) => format!("Expect {text}: {}.", check.description),
        _ => format!("Expect that {}.", check.description),
    }
}
