//! The goal `spread`: makes every move that serves a group's spreads or affinities better, and neither of them worse.

use std::collections::BTreeMap;
use std::sync::Arc;

use model::{Alloc, TaskGroup};
use scheduler::{Destination, relocate};

use super::draft::Draft;

/// Between equal gains, the node with the fewest instances of the group is taken, and then the emptiest.
const SIBLING_PENALTY: f64 = 1e-6;
const FILL_PENALTY: f64 = 1e-7;

/// Goes through the groups until no move is left. One group's moves may free the room that another needs.
pub(super) fn search(draft: &mut Draft<'_>, go_on: &dyn Fn() -> bool) {
    loop {
        let before = draft.len();
        let candidates = draft.state.allocs().filter(|alloc| has_wishes(alloc) && draft.is_untouched(alloc));
        let mut groups: BTreeMap<_, Vec<Arc<Alloc>>> = BTreeMap::new();
        for alloc in candidates {
            groups.entry((alloc.job_key(), alloc.group.clone())).or_default().push(Arc::clone(alloc));
        }

        for allocs in groups.into_values() {
            if draft.is_full() {
                return;
            }
            repair(draft, allocs, go_on);
        }
        if draft.len() == before {
            return;
        }
    }
}

/// Makes the best move of a group again and again, so that no allocation has to move twice (lazy greedy selection).
fn repair(draft: &mut Draft<'_>, allocs: Vec<Arc<Alloc>>, go_on: &dyn Fn() -> bool) {
    let mut ranked: Vec<(f64, Arc<Alloc>)> = allocs
        .into_iter()
        .take_while(|_| go_on())
        .filter_map(|alloc| Some((best_gain(draft, &alloc)?, alloc)))
        .collect();
    ranked.sort_by(|left, right| left.0.total_cmp(&right.0));

    while let Some((known, alloc)) = ranked.pop().filter(|_| go_on() && !draft.is_full()) {
        // Earlier moves may have lowered its gain.
        let Some(gain) = best_gain(draft, &alloc) else { continue };
        if gain < known && ranked.last().is_some_and(|(next, _)| gain < *next) {
            ranked.insert(ranked.partition_point(|(other, _)| *other < gain), (gain, alloc));
        } else {
            draft.relocate(&alloc, rate);
        }
    }
}

fn best_gain(draft: &Draft<'_>, alloc: &Alloc) -> Option<f64> {
    relocate(&draft.state, alloc, draft.now, rate).and_then(|(to, _)| to.gain.improvement())
}

fn has_wishes(alloc: &Alloc) -> bool {
    let of_group = |group: &TaskGroup| {
        !group.spreads.is_empty()
            || !group.affinities.is_empty()
            || group.tasks.iter().any(|task| !task.affinities.is_empty())
    };
    !alloc.job.spreads.is_empty()
        || !alloc.job.affinities.is_empty()
        || alloc.task_group().is_some_and(of_group)
}

fn rate(to: &Destination) -> Option<f64> {
    Some(to.gain.improvement()? - SIBLING_PENALTY * f64::from(to.siblings) - FILL_PENALTY * to.fill)
}
