//! Creates and drops the replication slots that a Patroni cluster keeps for other regions.

use crate::assess::region as times;
use crate::blueprint::names;
use crate::procedure::builder::ProcedureBuilder;
use crate::procedure::call::Expect;
use crate::procedure::database::SiteDatabase;
use crate::procedure::site::SiteRole;
use crate::procedure::step::RecoveryStep;
use crate::procedure::step_id::StepKind;

/// Creates the replication slots of other regions.
pub(crate) fn create_slots(kind: StepKind, here: SiteDatabase<'_>, regions: &[&str]) -> RecoveryStep {
    let slots: Vec<String> = regions.iter().map(|region| names::standby_slot(region)).collect();
    let settings: Vec<String> = slots.iter().map(|slot| format!("slots.{slot}.type=physical")).collect();
    let description = format!("the slots include {}", slots.join(", "));
    let undo = Some(
        here.edit_config(
            &slots
                .iter()
                .map(|slot| format!("slots.{slot}=null"))
                .collect::<Vec<_>>(),
        ),
    );
    let step = RecoveryStep::new(
        here.step_id(kind),
        format!(
            "Create replication slots in {} for {}",
            here.title(),
            regions.join(", ")
        ),
    )
    .at_site(here.site)
    .note("Without its slot, a standby becomes Ready but receives no WAL.")
    .with_command(here.edit_config(&settings))
    .after([here.list_slots().into_check(Expect::Lists(slots), description)])
    .with_estimate(times::patroni_reload_time(here.cluster));
    RecoveryStep { undo, ..step }
}

/// Drops slots that nobody reads any more. They would fill the disk.
pub(crate) fn drop_slots(here: SiteDatabase<'_>, slots: &[String]) -> RecoveryStep {
    let settings: Vec<String> = slots.iter().map(|slot| format!("slots.{slot}=null")).collect();
    let gone = |slot: &String| {
        here.list_slots()
            .into_check(
                Expect::PrintsNot(slot.clone()),
                format!("the slots do not include {slot}"),
            )
            .check_once()
    };
    RecoveryStep::new(
        here.step_id(StepKind::PgRelease),
        format!("Drop the unused replication slots of {}", here.title()),
    )
    .at_site(here.site)
    .with_command(here.edit_config(&settings))
    .after(slots.iter().map(gone))
    .with_estimate(times::patroni_reload_time(here.cluster))
    .non_blocking()
}

/// Creates the slots of the living regions that will follow this database. CloudNativePG streams without such slots.
pub(crate) fn keep_wal(builder: &mut ProcedureBuilder<'_>, here: SiteDatabase<'_>) {
    let others = builder.sites_with_roles(&[SiteRole::Secondary]);
    let others = others
        .iter()
        .filter(|site| builder.initial_role(here.cluster, site).is_some());
    let regions: Vec<&str> = others.map(|site| site.region.as_str()).collect();
    if !regions.is_empty() && !here.cluster.uses_cnpg() {
        builder.add_step(create_slots(StepKind::PgKeep, here, &regions));
    }
}
