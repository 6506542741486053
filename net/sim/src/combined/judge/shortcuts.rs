//! The scheduler's caches and shortcuts change none of its decisions.

use std::sync::Arc;

use model::Job;
use scheduler::{NodeVerdict, Options, explain, schedule};
use state::State;

use super::{Verdict, plain_search};
use crate::combined::job_file::GROUP;
use crate::combined::servers::Decision;

/// One of so many decisions is repeated without caches.
const SAMPLE: u64 = 8;

pub(super) fn check(decision: &Decision) -> Verdict {
    let Decision { state, eval, outcome, date } = decision;
    let has_searched = !outcome.plan.placements.is_empty() || !outcome.eval.failed.is_empty();
    let Some(job) = state.job(&eval.job).filter(|_| has_searched) else { return Ok(()) };
    check_each_node(decision, job)?;
    if !state.index.is_multiple_of(SAMPLE) {
        return Ok(());
    }

    let mut bytes = Vec::new();
    state.write_snapshot(&mut bytes).map_err(|error| error.to_string())?;
    let cold = Arc::new(State::read_snapshot(&mut bytes.as_slice()).map_err(|error| error.to_string())?);
    if schedule(&cold, eval, &Options { now: *date, ..Options::default() })
        .is_ok_and(|again| again.plan == outcome.plan)
    {
        Ok(())
    } else {
        Err(format!("wrong shortcut: {} gets another plan on a state without caches", job.id))
    }
}

/// Compares the verdict on each node with a plain search, and the chosen node with the score of each.
fn check_each_node(decision: &Decision, job: &Arc<Job>) -> Verdict {
    let state = &decision.state;
    let Some(found) = explain(state, job, &decision.eval, GROUP, &[]) else { return Ok(()) };
    let is_sibling =
        |other: &Job| !job.parent_id.is_empty() && other.parent_id == job.parent_id && other.id != job.id;
    let shares_csi = job.task_groups[0].csi_volumes().next().is_some()
        && state.allocs().any(|alloc| is_sibling(&alloc.job) && !alloc.client_terminal());

    let (mut best, mut chosen) = (None, None);
    for node in state.nodes() {
        let verdict = found.nodes.iter().find(|(id, _)| *id == node.id).map(|(_, verdict)| verdict);
        let score = if let Some(NodeVerdict::Scored(scored)) = verdict { Some(scored.score) } else { None };
        let fits = plain_search::places(state, job, node.id, |_| false) > 0
            && plain_search::has_volume(state, job, 0, node.id);
        if fits != score.is_some() && !(fits && shares_csi) {
            return Err(format!(
                "wrong shortcut: {} on {} is {verdict:?}, unlike in a plain search",
                job.id, node.name
            ));
        }
        best = if score > best { score } else { best };
        chosen = if found.best == Some(node.id) { score } else { chosen };
    }
    if chosen.map(|score| score + 1e-9) < best {
        return Err(format!(
            "wrong shortcut: {} gets a node that scores {chosen:?}, beside one with {best:?}",
            job.id
        ));
    }
    Ok(())
}
