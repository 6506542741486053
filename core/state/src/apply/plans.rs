//! Committing a verified plan: stops, evictions, updates and deployments. Placements are beside this file.

use std::sync::Arc;

use model::{
    Alloc, AllocId, AllocState, AllocStop, ClientStatus, Deployment, DeploymentStatus, DesiredStatus, EvalId,
    InPlaceUpdate, Name, Plan, Preemption, StopReason,
};

use super::{ApplyError, PlanCommit, PlanGroup};
use crate::txn::Txn;

/// Recorded changes of client status kept per allocation.
const KEPT_STATES: usize = 10;

impl Txn<'_> {
    /// Commits plans unless others were committed since they were verified: whoever leads, and whatever became of what
    /// was proposed before, no room is given away twice.
    pub(super) fn commit_plans(&mut self, group: &PlanGroup) -> Result<(), ApplyError> {
        if group.after != self.state.last_plans {
            return Err(ApplyError::PlansOvertaken);
        }
        self.state.last_plans = group.id;
        group.commits.iter().for_each(|commit| self.commit_plan(commit));
        Ok(())
    }

    /// Commits what is left of a plan, then stores its evaluations.
    ///
    /// A leader that lost the lead for a moment may propose a plan, forget it, and have the evaluation worked on again
    /// before that plan is committed. Of two such plans the second changes nothing: its evaluation is over.
    fn commit_plan(&mut self, commit: &PlanCommit) {
        let plan = &commit.plan;
        if self.state.eval(plan.eval).is_some_and(|eval| eval.status.is_terminal()) {
            return;
        }
        for stop in &plan.stops {
            self.stop_alloc(plan.eval, stop);
        }
        for preemption in &plan.preemptions {
            self.evict_alloc(plan.eval, *preemption);
        }
        for update in &plan.updates {
            self.update_in_place(plan, update);
        }
        if let Some(deployment) = &plan.deployment {
            self.open_deployment(plan, deployment);
        }
        for update in &plan.deployment_updates {
            self.change_deployment(update);
        }
        self.place(plan);
        self.store_evals(&commit.evals);
    }

    /// A copy of an allocation, to be changed for an evaluation.
    fn changed(&self, id: AllocId, eval: EvalId) -> Option<Alloc> {
        let mut alloc = Alloc::clone(self.state.alloc(id)?);
        alloc.eval = eval;
        Some(alloc)
    }

    fn stop_alloc(&mut self, eval: EvalId, stop: &AllocStop) {
        let Some(mut alloc) = self.changed(stop.id, eval) else { return };
        alloc.desired = stop.desired;
        if stop.reason != StopReason::None {
            alloc.reason = stop.reason;
        }
        if !stop.followup.is_none() {
            alloc.followup_eval = stop.followup;
        }
        if stop.reschedule_failed {
            alloc.rare_mut().reschedule.get_or_insert_default().last_failed = true;
        }
        record_client(&mut alloc, stop.client, stop.state);
        let key = self.state.key_of(&alloc.job);
        self.store_alloc(&key, alloc, false);
    }

    fn evict_alloc(&mut self, eval: EvalId, preemption: Preemption) {
        let Some(mut alloc) = self.changed(preemption.id, eval) else { return };
        alloc.desired = DesiredStatus::Evict;
        alloc.reason = StopReason::Preempted { by: preemption.by };
        alloc.rare_mut().preempted_by = preemption.by;
        let key = self.state.key_of(&alloc.job);
        self.store_alloc(&key, alloc, false);
    }

    /// Changes an allocation that goes on running. One that takes a new job version moves to the deployment of
    /// the update, where its health is open again.
    fn update_in_place(&mut self, plan: &Plan, update: &InPlaceUpdate) {
        let Some(mut alloc) = self.changed(update.id, plan.eval) else { return };
        let version = update.job_version.map(|version| self.state.job_version(&plan.job, version));
        match version {
            Some(Some(job)) => alloc.job = Arc::clone(job),
            Some(None) => return,
            None => {}
        }
        let moves = update.job_version.is_some() || !update.deployment.is_none();
        if moves && alloc.deployment != update.deployment {
            alloc.deployment = update.deployment;
            alloc.health = None;
        }
        if update.reason != StopReason::None {
            alloc.reason = update.reason;
        }
        // Once it is back nothing waits for it any more.
        let is_back = update.state.is_some_and(|state| state.status != ClientStatus::Unknown);
        if is_back || !update.followup.is_none() {
            alloc.followup_eval = update.followup;
        }
        record_client(&mut alloc, update.client, update.state);
        let moved = self.state.alloc(update.id).is_some_and(|old| old.deployment != alloc.deployment);
        let (deployment, group) = (alloc.deployment, Name::clone(&alloc.group));
        self.store_alloc(&plan.job, alloc, false);
        if moved {
            // The deployment of the plan may not be stored yet: it is counted with the placements.
            self.joined.push((deployment, group));
        }
    }

    /// Stores the deployment that a plan begins; earlier ones of the job are over.
    fn open_deployment(&mut self, plan: &Plan, deployment: &Deployment) {
        if self.state.deployment(deployment.id).is_some()
            && self.state.job(&plan.job).is_some_and(|job| job.has_dependencies())
        {
            return self.join_deployment(deployment);
        }

        let (index, now) = (self.index(), self.now());
        let earlier: Vec<_> = self
            .state
            .deployments_of_job(&plan.job)
            .filter(|other| other.status.is_active() && other.id != deployment.id)
            .map(|other| other.id)
            .collect();
        for id in earlier {
            if let Some(other) = self.deployment_mut(id) {
                other.status = DeploymentStatus::Cancelled;
                other.description = Name::from("Cancelled due to newer version of job");
            }
        }
        let known = self.state.deployment(deployment.id);
        let mut deployment = Deployment::clone(known.map_or(deployment, |known| known));
        if known.is_none() {
            deployment.create_index = index;
            deployment.create_time = now;
            deployment.eval = plan.eval;
            if let Some(job) = self.state.job(&plan.job) {
                deployment.job_create_index = job.create_index;
                deployment.job_spec_modify_index = job.job_modify_index;
                deployment.job_modify_index = job.modify_index;
            }
        }
        self.deployments.insert(deployment.id, deployment);
    }

    /// Takes over the targets of groups that waited for dependencies when their deployment began.
    fn join_deployment(&mut self, planned: &Deployment) {
        let Some(stored) = self.deployment_mut(planned.id).filter(|stored| stored.status.is_active()) else {
            return;
        };

        for (name, group) in &planned.groups {
            if stored.groups.get(name).is_none_or(|known| known.placed == 0) {
                stored.groups.insert(Name::clone(name), group.clone());
            }
        }
        if stored.requires_promotion() {
            stored.description = Name::clone(&planned.description);
        }
    }
}

/// Records a client status that the server decided. What a client ended stays ended.
fn record_client(alloc: &mut Alloc, status: Option<ClientStatus>, state: Option<AllocState>) {
    if let Some(status) = status
        && (!alloc.client.is_terminal() || status.is_terminal())
    {
        alloc.client = status;
    }
    if let Some(state) = state {
        let states = &mut alloc.rare_mut().states;
        if states.len() >= KEPT_STATES {
            states.remove(0);
        }
        states.push(state);
    }
}
