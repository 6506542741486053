//! Plans in flight: what other workers of this server placed and the leader has not committed yet.
//!
//! The scheduler counts their room as taken, so that workers seldom choose the same.

use std::sync::Arc;

use model::{AllocId, Assigned, Eval, EvalStatus, GroupAsk, Job, NodeId, Plan, Precedence};
use state::State;

/// The node of a placement, and what it takes there.
type Reserved = (NodeId, (AllocId, GroupAsk, Assigned));

/// Placements of plans that are on their way.
#[derive(Debug, Clone, Default)]
pub struct InFlightPlans {
    /// Shared with copies: every evaluation that is being scheduled holds one.
    by_plan: Vec<(Option<Precedence>, Arc<Vec<Reserved>>)>,
}

/// The handle by which a plan is removed from [`InFlightPlans`].
#[derive(Debug)]
pub struct PlanHandle(Arc<Vec<Reserved>>);

impl InFlightPlans {
    /// Adds the placements of a plan that was made on `snapshot`.
    pub fn add(&mut self, snapshot: &State, plan: &Plan) -> PlanHandle {
        let mut added = Vec::new();
        for run in &plan.placements {
            let job = snapshot.job_version(&plan.job, run.job_version);
            let Some(ask) = job.and_then(|job| job.group(&run.group)).map(GroupAsk::of) else {
                continue;
            };
            added.extend(run.placements.iter().map(|one| (one.node, (one.id, ask, one.assigned.clone()))));
        }
        let added = Arc::new(added);
        let precedence = snapshot.job(&plan.job).map(|job| snapshot.precedence(job, plan.priority));
        self.by_plan.push((precedence, Arc::clone(&added)));
        PlanHandle(added)
    }

    /// Takes the placements of a plan away again.
    pub fn remove(&mut self, handle: &PlanHandle) {
        self.by_plan.retain(|(_, plan)| !Arc::ptr_eq(plan, &handle.0));
    }

    /// Returns the plans of the jobs that are surely ahead of an evaluation, unless those are all. Only the leader knows
    /// which are ahead of one from the queue.
    pub(crate) fn only_ahead_of(&self, snapshot: &State, job: &Job, eval: &Eval) -> Option<Self> {
        let own = Some(snapshot.precedence(job, eval.priority));
        let is_ahead =
            |precedence: &Option<Precedence>| eval.status != EvalStatus::Blocked && *precedence < own;
        let by_plan: Vec<_> =
            self.by_plan.iter().filter(|(precedence, _)| is_ahead(precedence)).cloned().collect();
        (by_plan.len() < self.by_plan.len()).then_some(Self { by_plan })
    }

    /// The placements that `snapshot` does not hold yet.
    pub(crate) fn uncommitted<'a>(
        &'a self,
        snapshot: &'a State,
    ) -> impl Iterator<Item = (NodeId, &'a (AllocId, GroupAsk, Assigned))> {
        let all =
            self.by_plan.iter().flat_map(|(_, plan)| plan.iter()).map(|(node, placement)| (*node, placement));
        all.filter(|(_, placement)| snapshot.alloc(placement.0).is_none())
    }
}

#[cfg(test)]
mod tests {
    use state::Builder;

    use super::*;

    #[test]
    fn a_handle_takes_away_its_own_plan_and_nothing_of_an_earlier_copy() {
        let job = testkit::job("web");
        let state = Builder::new().job(job.clone()).build();
        let plan = |number, nodes: &[NodeId]| testkit::plan(&testkit::eval(number, &job), &job, nodes);
        let nodes =
            |plans: &InFlightPlans| plans.uncommitted(&state).map(|(node, _)| node.0).collect::<Vec<_>>();
        let mut plans = InFlightPlans::default();
        let first = plans.add(&state, &plan(1, &[NodeId(1), NodeId(2)]));
        plans.add(&state, &plan(2, &[NodeId(2)]));
        let copy = plans.clone();
        plans.remove(&first);
        assert_eq!(nodes(&plans), [2]);
        assert_eq!(nodes(&copy), [1, 2, 2]);
    }
}
