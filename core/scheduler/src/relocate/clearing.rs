//! Room for an allocation that waits: the nodes that would take it, each with what has to leave first.

use std::cmp::Reverse;
use std::sync::Arc;

use model::{Alloc, AllocId, ClientStatus, GroupAsk, Job, NodeId, Timestamp};
use state::State;

use super::relocation::{gang_domain, is_beside, trial_eval, trial_placer};
use crate::place::{Placer, Request, Verdict};

/// A node that would take an allocation.
#[derive(Debug, Clone)]
pub struct Opening {
    /// The node.
    pub node: NodeId,
    /// The allocations that are in the way. Without any one of them leaving, it would not fit.
    pub leaving: Vec<Arc<Alloc>>,
}

/// The search for room for one missing allocation.
#[derive(Debug, Clone, Copy)]
pub struct Clearing<'a> {
    /// The job.
    pub job: &'a Arc<Job>,
    /// The position of the group.
    pub group: usize,
    /// The number in the allocation's name.
    pub index: u32,
    /// The present.
    pub now: Timestamp,
}

impl Clearing<'_> {
    /// Lists the nodes that would take it once allocations that are `movable` have left, those with the fewest first.
    /// It stops at a node that has room already.
    #[must_use]
    pub fn openings(&self, state: &State, movable: impl Fn(&Alloc) -> bool) -> Vec<Opening> {
        let (job, key) = (self.job, self.job.key());
        let domain = gang_domain(job, &job.task_groups[self.group].name);
        let gang = job.gang_of(&job.task_groups[self.group].name);
        let is_member = |alloc: &&Arc<Alloc>| {
            !alloc.is_terminal() && gang.is_some_and(|gang| gang.contains(&alloc.group))
        };
        let member = state.allocs_of_job(&key).find(is_member).and_then(|alloc| state.node(alloc.node));

        let eval = trial_eval(job, 0);
        let mut placer = trial_placer(state, job, &eval, self.now);
        let (pass, cluster) = placer.pass(job, self.group, self.index);
        let mut rows: Vec<_> = (0..cluster.len())
            .filter(|row| !matches!(pass.verdict(*row), Verdict::Filtered(_)))
            .filter(|row| {
                is_beside(domain.as_ref(), member.unwrap_or(cluster.node(*row)), cluster.node(*row))
            })
            .collect();
        if let Some(row) = rows.iter().find(|row| pass.verdict(**row) == Verdict::Open) {
            return vec![Opening { node: cluster.id(*row), leaving: Vec::new() }];
        }

        let mut openings: Vec<_> =
            rows.drain(..).filter_map(|row| self.clear(&mut placer, row, &movable)).collect();
        openings.sort_by_key(|opening| opening.leaving.len());
        openings
    }

    /// Takes everything off a row that may move, and gives back what is not in the way, the smallest first.
    fn clear(
        &self,
        placer: &mut Placer<'_>,
        row: usize,
        movable: impl Fn(&Alloc) -> bool,
    ) -> Option<Opening> {
        let (state, node, key) = (placer.snapshot(), placer.cluster().id(row), self.job.key());
        let on_node = state.allocs_on_node(node).filter(|alloc| alloc.job_key() != key && movable(alloc));
        let mut leaving: Vec<_> = on_node.cloned().collect();
        leaving.sort_by_cached_key(|alloc| {
            let ask = alloc.task_group().map(GroupAsk::of).unwrap_or_default();
            (Reverse(alloc.job.priority), alloc.assigned.exclusive.is_some(), ask.cpu_mhz + ask.memory_mb)
        });

        let fits = |placer: &mut Placer<'_>| {
            placer.pass(self.job, self.group, self.index).0.verdict(row) == Verdict::Open
        };
        leaving.iter().for_each(|alloc| placer.vacate(alloc));
        let can_open = fits(placer);
        if can_open {
            leaving.retain(|alloc| {
                placer.reoccupy(alloc);
                let is_in_way = !fits(placer);
                if is_in_way {
                    placer.vacate(alloc);
                }
                is_in_way
            });
        }
        leaving.iter().for_each(|alloc| placer.reoccupy(alloc));
        can_open.then_some(Opening { node, leaving })
    }

    /// Returns the allocation as it would be on a node; none if it does not fit there, or exceeds a limit.
    #[must_use]
    pub fn place_on(&self, state: &State, node: NodeId) -> Option<Alloc> {
        let group = &self.job.task_groups[self.group];
        let eval = trial_eval(self.job, AllocId::derive(&[self.group as u128, self.index.into()]).0);
        let mut request = Request { index: self.index, ..Request::default() };
        let placed = trial_placer(state, self.job, &eval, self.now)
            .place_on(self.job, self.group, &mut request, node)
            .ok()?;
        Some(Alloc {
            id: placed.id,
            eval: eval.id,
            node,
            node_name: state.node(node)?.name.clone(),
            job: Arc::clone(self.job),
            group: group.name.as_str().into(),
            index: self.index,
            assigned: placed.assigned,
            desired: model::DesiredStatus::Run,
            reason: model::StopReason::None,
            client: ClientStatus::Pending,
            client_description: model::Name::default(),
            tasks: Arc::default(),
            deployment: model::DeploymentId::NONE,
            health: None,
            previous: AllocId::NONE,
            next: AllocId::NONE,
            followup_eval: model::EvalId::NONE,
            metrics: Arc::default(),
            rare: None,
            create_time: self.now,
            modify_time: self.now,
            create_index: state.index,
            modify_index: state.index,
            alloc_modify_index: state.index,
        })
    }
}
