//! Stops a run whose plan is overtaken, and keeps the record of the current databases up to date.

use super::{Halt, Stepper, step_failure};
use crate::plan::address::shell_word;
use crate::recover::live::current::update_record;
use crate::recover::live::overtaken::{Overtaking, PlanUse, find_other_plan, find_overtaking};

impl Stepper<'_> {
    /// Refuses the run if the record or the shared journal, as they were last read, show another plan.
    pub(crate) fn check_no_other_plan(&self) -> Result<(), Halt> {
        let overtaking = find_other_plan(self.store, &self.store.read_journal(), PlanUse::Run)?;
        self.refuse_if(overtaking)
    }

    /// The same, but it also looks at the database that a restore is working on.
    pub(crate) fn check_not_overtaken(&self) -> Result<(), Halt> {
        let overtaking = find_overtaking(self.store, &self.store.read_journal(), PlanUse::Run)
            .map_err(|why| step_failure(format!("hagen cannot tell whether this plan is overtaken: {why}")))?;
        self.refuse_if(overtaking)
    }

    fn refuse_if(&self, overtaking: Option<Overtaking>) -> Result<(), Halt> {
        match overtaking {
            Some(overtaking) => Err(Halt::Refused(overtaking.refusal(&shell_word(self.display_path)))),
            None => Ok(()),
        }
    }

    /// Reads the record again before the commands of a restore or a migration, and writes this plan into it.
    ///
    /// A failover does neither. Its claim in the Leases already keeps other plans away, and a ConfigMap that cannot be
    /// written must not prolong the outage.
    pub(super) fn confirm_current(&self) -> Result<(), Halt> {
        if !self.store.saved.procedure.intent.is_guided() {
            return self.check_no_other_plan();
        }
        let unreached = |why| {
            step_failure(format!(
                "the record of the current database is out of reach, so nothing was changed: {why}"
            ))
        };
        self.store.pull().map_err(unreached)?;
        self.check_not_overtaken()?;
        update_record(self.store).map_err(unreached)
    }

    /// Writes the result of the finished steps into the record. After a failure, a later call or run catches up.
    pub(crate) fn record_current(&self) -> Result<(), Halt> {
        self.check_no_other_plan()?;
        if let Err(why) = update_record(self.store) {
            (self.print)(&format!(
                "The record of the current database is not up to date yet: {why}"
            ));
        }
        Ok(())
    }
}
