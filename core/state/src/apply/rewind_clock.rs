//! Setting the region's date back, with every stored date that a wait is measured from.
//!
//! Dates that are only shown, such as those of events and of a job's submission, stay. So do the expiry dates of tokens.
//! Limits: one pass over the whole state; [`MAX_EARLY_LAUNCHES`] are remembered for each periodic job.

use std::sync::Arc;

use model::{Alloc, Deployment, Eval, Nanos, Node, Timestamp, Variable};

use super::{Change, Table};
use crate::State;
use crate::txn::Txn;

const MAX_EARLY_LAUNCHES: usize = 1_024;

impl Txn<'_> {
    pub(super) fn rewind_clock(&mut self, to: Timestamp, launch_from: Timestamp) {
        if self.now() <= to {
            return;
        }

        let before = self.state.clone();
        self.state.now = to;
        // Plans on their way were made from the old dates.
        self.state.last_plans = self.index();
        if let Some(restoring) = &mut self.state.restoring {
            Arc::make_mut(restoring).since = to;
        }

        self.state.rewind_allocs(&before);
        self.state.rewind_recoveries(&before);
        self.state.rewind_evals(&before);
        self.state.rewind_deployments(&before);
        self.state.rewind_nodes(&before);
        self.state.rewind_lock_delays(&before);
        self.state.rewind_launches(&before, launch_from);
        for name in before.namespace_uses.keys() {
            if let Some(used) = self.state.namespace_uses.get_mut(name) {
                used.changed = used.changed.min(to);
            }
        }
        self.changes
            .extend([Table::Allocs, Table::Evals, Table::Deployments, Table::Nodes].map(Change::Table));
    }
}

impl State {
    fn rewind_allocs(&mut self, before: &Self) {
        let now = self.now;
        let misdated = || before.allocs().filter(|alloc| alloc.modify_time >= now);

        // The order of these dates decides which allocation has an instance's data, so they stay a nanosecond apart.
        let states =
            misdated().flat_map(|alloc| &alloc.rare).flat_map(|rare| &rare.states).map(|state| state.time);
        let mut dates: Vec<Timestamp> = misdated().map(|alloc| alloc.create_time).chain(states).collect();
        dates.sort_unstable();
        let rewind = |date: &mut Timestamp| {
            let later = dates.len() - dates.partition_point(|other| other < date);
            *date = (*date).min(now - Nanos(i64::try_from(later).unwrap_or(0)));
        };

        for alloc in misdated() {
            let mut alloc = Alloc { modify_time: now, ..Alloc::clone(alloc) };
            rewind(&mut alloc.create_time);
            if let Some(rare) = &mut alloc.rare {
                rare.states.iter_mut().for_each(|state| rewind(&mut state.time));
                let moves = rare.reschedule.iter_mut().flat_map(|tracker| &mut tracker.events);
                moves.for_each(|event| event.time = event.time.min(now));
            }
            if alloc.client_terminal() {
                Arc::make_mut(&mut alloc.tasks)
                    .values_mut()
                    .for_each(|task| task.finished_at = task.finished_at.min(now));
            }
            self.put_alloc(&alloc.job_key(), Arc::new(alloc));
        }
    }

    fn rewind_recoveries(&mut self, before: &Self) {
        for (alloc, services) in &before.services {
            if services
                .iter()
                .flat_map(|service| &service.recoveries)
                .any(|recovery| recovery.time > self.now)
            {
                let mut services = Vec::clone(services);
                let recoveries = services.iter_mut().flat_map(|service| &mut service.recoveries);
                recoveries.for_each(|recovery| recovery.time = recovery.time.min(self.now));
                self.services.insert(*alloc, Arc::new(services));
            }
        }
    }

    fn rewind_evals(&mut self, before: &Self) {
        let now = self.now;
        for eval in before.evals().filter(|eval| eval.modify_time > now) {
            let wait = eval.wait_until.since(eval.create_time).max(Nanos::ZERO);
            let mut eval = Eval {
                create_time: eval.create_time.min(now),
                modify_time: now,
                wait_until: eval.wait_until.min(now + wait),
                ..Eval::clone(eval)
            };
            if let Some(hold) = eval.hold.as_mut().map(Arc::make_mut) {
                // Without a latest start nothing is backfilled, until the next try has worked it out again.
                (hold.since, hold.latest_start) = (hold.since.min(now), None);
            }
            if let Some(hold) = eval.quota_hold.as_mut().map(Arc::make_mut) {
                (hold.since, hold.latest_start) = (hold.since.min(now), None);
            }
            self.put_eval(eval);
        }
    }

    fn rewind_deployments(&mut self, before: &Self) {
        let now = self.now;
        for deployment in before.deployments().filter(|deployment| deployment.modify_time > now) {
            let mut deployment = Deployment { modify_time: now, ..Deployment::clone(deployment) };
            for group in deployment.groups.values_mut() {
                group.require_progress_by = group.require_progress_by.min(now + group.progress_deadline);
            }
            self.put_deployment(deployment);
        }
    }

    fn rewind_nodes(&mut self, before: &Self) {
        let now = self.now;
        for node in before.nodes().filter(|node| node.status_updated_at > now || node.drain.is_some()) {
            let mut node = Node { status_updated_at: node.status_updated_at.min(now), ..Node::clone(node) };
            if let Some(drain) = &mut node.drain {
                drain.started_at = drain.started_at.min(now);
                drain.force_deadline = drain.force_deadline.min(now + drain.deadline);
            }
            self.put_node(node);
        }
    }

    fn rewind_lock_delays(&mut self, before: &Self) {
        let now = self.now;
        for variable in before.variables().filter(|variable| variable.free_at > now) {
            let left = variable.free_at.since(before.now).max(Nanos::ZERO);
            self.put_variable(Arc::new(Variable { free_at: now + left, ..Variable::clone(variable) }));
        }
    }

    fn rewind_launches(&mut self, before: &Self, from: Timestamp) {
        for job in before.jobs().filter(|job| job.is_periodic()) {
            let key = job.key();
            if before.last_launch(&key).max(Timestamp(job.submit_time.unwrap_or(0))) <= from {
                continue;
            }

            self.change_record(&key, |record| {
                let early = &mut record.launched_early;
                early.extend(before.job_children(&key).filter_map(|child| job.periodic_slot(&child.id)));
                early.push(std::mem::replace(&mut record.last_launch, from));
                early.retain(|slot| *slot > from);
                early.sort_unstable();
                early.dedup();
                early.drain(..early.len().saturating_sub(MAX_EARLY_LAUNCHES));
            });
        }
    }
}
