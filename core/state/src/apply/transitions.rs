//! Desired transitions of allocations, which wait for the next evaluation of their job.

use model::{Alloc, AllocId, AllocTransition};

use super::ApplyError;
use crate::txn::Txn;

impl Txn<'_> {
    /// Records transitions; all of them or, if an allocation does not exist, none.
    pub(super) fn set_transitions(
        &mut self,
        transitions: &[(AllocId, AllocTransition)],
    ) -> Result<(), ApplyError> {
        if let Some((missing, _)) = transitions.iter().find(|(id, _)| self.state.alloc(*id).is_none()) {
            return Err(ApplyError::AllocNotFound(*missing));
        }
        for (id, transition) in transitions {
            self.add_transition(*id, transition);
        }
        Ok(())
    }

    /// Adds a transition to those that an allocation has.
    pub(super) fn add_transition(&mut self, id: AllocId, transition: &AllocTransition) {
        let Some(alloc) = self.state.alloc(id) else { return };
        let mut alloc = Alloc::clone(alloc);
        let known = &mut alloc.rare_mut().transition;
        known.migrate = transition.migrate.or(known.migrate);
        known.reschedule = transition.reschedule.or(known.reschedule);
        known.force_reschedule = transition.force_reschedule.or(known.force_reschedule);
        known.no_shutdown_delay = transition.no_shutdown_delay.or(known.no_shutdown_delay);
        known.migrate_disable_placement =
            transition.migrate_disable_placement.or(known.migrate_disable_placement);
        let key = self.state.key_of(&alloc.job);
        self.store_alloc(&key, alloc, false);
    }
}
