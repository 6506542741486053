//! Gangs as victims: whoever evicts one member evicts them all.

use std::collections::BTreeSet;

use model::{AllocId, Plan, Preemption};
use state::State;

/// Adds the other members of every gang that a plan evicts from. Their room is not counted on, so the plan stays valid.
pub(crate) fn evict_whole_gangs(state: &State, plan: &mut Plan) {
    let mut evicted: BTreeSet<AllocId> = plan.preemptions.iter().map(|preemption| preemption.id).collect();
    let mut gangs = BTreeSet::new();
    let mut others = Vec::new();
    for preemption in &plan.preemptions {
        let Some(victim) = state.alloc(preemption.id) else { continue };
        let Some(gang) = victim.gang() else { continue };
        let key = victim.job_key();
        // One that is stopping already belongs to an earlier start of its gang.
        if victim.is_terminal() || !gangs.insert((key.clone(), gang.name())) {
            continue;
        }

        let members =
            state.allocs_of_job(&key).filter(|alloc| !alloc.is_terminal() && gang.contains(&alloc.group));
        let members = members.filter(|alloc| evicted.insert(alloc.id));
        others.extend(members.map(|alloc| Preemption { id: alloc.id, by: preemption.by }));
    }
    plan.preemptions.extend(others);
}
