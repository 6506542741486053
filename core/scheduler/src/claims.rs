//! Claims in flight: what other workers of this server placed and the leader has not committed yet.

use std::sync::Arc;

use model::{AllocId, Assigned, GroupAsk, NodeId, Plan};
use state::State;

/// The node of a placement, and what it takes there.
type Claimed = (NodeId, (AllocId, GroupAsk, Assigned));

/// Placements of plans that are on their way.
#[derive(Debug, Clone, Default)]
pub struct Claims {
    /// Shared with copies: every evaluation that is being scheduled holds one.
    by_plan: Vec<Arc<Vec<Claimed>>>,
}

/// The claims of one plan, by which they are taken away again.
#[derive(Debug)]
pub struct Receipt(Arc<Vec<Claimed>>);

impl Claims {
    /// Adds the placements of a plan that was made on `snapshot`.
    pub fn add(&mut self, snapshot: &State, plan: &Plan) -> Receipt {
        let mut added = Vec::new();
        for run in &plan.placements {
            let job = snapshot.job_version(&plan.job, run.job_version);
            let Some(ask) = job.and_then(|job| job.group(&run.group)).map(GroupAsk::of) else {
                continue;
            };
            added.extend(run.placements.iter().map(|one| (one.node, (one.id, ask, one.assigned.clone()))));
        }
        let added = Arc::new(added);
        self.by_plan.push(Arc::clone(&added));
        Receipt(added)
    }

    /// Takes the placements of a plan away again.
    pub fn remove(&mut self, receipt: &Receipt) {
        self.by_plan.retain(|plan| !Arc::ptr_eq(plan, &receipt.0));
    }

    /// The claims that `snapshot` does not hold yet.
    pub(crate) fn open<'a>(
        &'a self,
        snapshot: &'a State,
    ) -> impl Iterator<Item = (NodeId, &'a (AllocId, GroupAsk, Assigned))> {
        let all = self.by_plan.iter().flat_map(|plan| plan.iter()).map(|(node, claim)| (*node, claim));
        all.filter(|(_, claim)| snapshot.alloc(claim.0).is_none())
    }
}

#[cfg(test)]
mod tests {
    use state::Builder;

    use super::*;

    #[test]
    fn a_receipt_takes_away_its_own_plan_and_nothing_of_an_earlier_copy() {
        let job = testkit::job("web");
        let state = Builder::new().job(job.clone()).build();
        let plan = |number, nodes: &[NodeId]| testkit::plan(&testkit::eval(number, &job), &job, nodes);
        let nodes = |claims: &Claims| claims.open(&state).map(|(node, _)| node.0).collect::<Vec<_>>();
        let mut claims = Claims::default();
        let first = claims.add(&state, &plan(1, &[NodeId(1), NodeId(2)]));
        claims.add(&state, &plan(2, &[NodeId(2)]));
        let copy = claims.clone();
        claims.remove(&first);
        assert_eq!(nodes(&claims), [2]);
        assert_eq!(nodes(&copy), [1, 2, 2]);
    }
}
