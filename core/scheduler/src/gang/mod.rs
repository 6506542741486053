//! All-or-nothing placement: the members are tried on a copy of the plan, which replaces the plan if enough of them fit.
//!
//! Limits: members are placed greedily, first those that return to their data and then the largest. A group that finds no room goes first
//! in the next of up to [`MAX_ORDERS`] tries, so a gang of unlike groups may still miss a packing that exists.

mod domain;

use std::cmp::Reverse;
use std::sync::Arc;

use model::{Alloc, AllocMetric, GroupAsk, Job, NodeId, Obstacle};

pub(crate) use self::domain::{Domain, domains};
use crate::place::{Placed, Placer, Request};
use crate::victims::{Importance, highest_importance};

/// Most values of `same` that are tried, among those that seem to have the room.
const MAX_DOMAINS: usize = 256;
/// Most orders of its groups in which a gang is tried.
const MAX_ORDERS: usize = 8;

/// One allocation of a gang.
#[derive(Debug, Clone)]
pub(crate) struct Member {
    /// The position of its group in the job.
    pub(crate) group: usize,
    pub(crate) request: Request,
}

/// Allocations to place together.
#[derive(Debug)]
pub(crate) struct GangRequest<'a> {
    pub(crate) job: &'a Arc<Job>,
    /// By rank.
    pub(crate) members: Vec<Member>,
    /// The number of members, counted from the first, without which none is placed.
    pub(crate) required: usize,
    /// Allocations whose room is free if the gang is placed.
    pub(crate) replaced: Vec<&'a Alloc>,
    /// The node of a running member, whose value of `same` the others have to share.
    pub(crate) beside: Option<NodeId>,
}

impl GangRequest<'_> {
    /// Returns the positions of the members in the order of placing: the required ones by falling size, then the others by rank.
    pub(crate) fn order(&self) -> Vec<usize> {
        let mut order: Vec<usize> = (0..self.members.len()).collect();
        order[..self.required].sort_by_cached_key(|member| {
            let group = &self.job.task_groups[self.members[*member].group];
            let (ask, devices) = (GroupAsk::of(group), group.total_devices());
            Reverse((devices, ask.cores, ask.cpu_mhz, ask.memory_mb))
        });
        order
    }

    /// Repeats an attempt, each time beginning with the group of the required member at which the last was `stuck`. Returns the
    /// first that places them all, or else the very first.
    pub(crate) fn in_some_order<T>(
        &self,
        attempt: impl Fn(&[usize]) -> T,
        stuck: impl Fn(&T) -> Option<usize>,
    ) -> T {
        let mut order = self.order();
        let first = attempt(&order);
        let (mut tried, mut last) = (Vec::new(), None);
        while let Some(member) = stuck(last.as_ref().unwrap_or(&first)).filter(|rank| *rank < self.required) {
            tried.push(order.clone());
            order[..self.required]
                .sort_by_key(|other| self.members[*other].group != self.members[member].group);
            if tried.len() == MAX_ORDERS || tried.contains(&order) {
                return first;
            }
            last = Some(attempt(&order));
        }
        last.unwrap_or(first)
    }

    /// Returns the positions of its groups.
    fn groups(&self) -> impl Iterator<Item = usize> {
        self.members.chunk_by(|one, next| one.group == next.group).map(|of_group| of_group[0].group)
    }
}

/// The position of a member that was not placed, with its metrics.
pub(crate) type GangFailure = (usize, Box<AllocMetric>);
/// Members that were placed, by their positions, and the first that was not.
pub(crate) type GangPlacement = (Vec<(usize, Placed)>, Option<GangFailure>);

/// Places at least the required members, or leaves the plan as it is. The placed ones are always the lowest ranks.
pub(crate) fn place_gang(placer: &mut Placer<'_>, gang: &GangRequest<'_>) -> GangPlacement {
    // The blocked evaluation has to know every class that could take a member, not only those that are tried.
    for group in gang.groups() {
        placer.pass(gang.job, group, 0);
        placer.close(gang.job, group);
    }

    let mut base = placer.clone();
    gang.replaced.iter().for_each(|alloc| base.stop(alloc));
    let required = gang.members[..gang.required]
        .iter()
        .map(|member| (&gang.job.task_groups[member.group], Some(member.request.index)));
    if let Some(metric) = base.over_quota_with(required) {
        return (Vec::new(), Some((0, metric)));
    }

    let domains = domains(&mut base, gang);
    let mut closest: Option<Trial<'_>> = None;
    // By the data that stays in reach, then by the most important victim.
    let mut cheapest: Option<((Reverse<u64>, Importance), Trial<'_>)> = None;
    for (domain, preempts) in attempts(&domains, placer.preempts()) {
        let to_beat = cheapest.as_ref().map_or((Reverse(0), Some(i64::MAX)), |(cost, _)| *cost);
        if (Reverse(domain.homes), domain.importance_floor) >= to_beat {
            continue;
        }
        let trial = Trial::best(&base, gang, domain, preempts);
        if trial.placed.len() >= gang.required {
            if trial.victims().next().is_none() {
                return trial.accept(placer, gang);
            }
            let cost = (Reverse(domain.homes), highest_importance(trial.victims()));
            if cost < to_beat {
                cheapest = Some((cost, trial));
            }
        } else if closest.as_ref().is_none_or(|closest| closest.placed.len() < trial.placed.len()) {
            closest = Some(trial);
        }
    }
    match cheapest {
        Some((_, trial)) => trial.accept(placer, gang),
        None => (Vec::new(), closest.and_then(|trial| trial.refuse(gang))),
    }
}

/// Returns the first required member that has to wait for the node with its disk. In another domain all would start empty.
pub(crate) fn wait_for_homes(placer: &Placer<'_>, gang: &GangRequest<'_>) -> Option<GangFailure> {
    // Members may share a node. The copy also keeps passes without a domain out of the trials.
    let mut scratch = None;
    gang.members[..gang.required].iter().enumerate().find_map(|(rank, Member { group, request })| {
        placer.home_being_cleared(gang.job, *group, request)?;
        let scratch = scratch.get_or_insert_with(|| {
            let mut scratch = placer.clone();
            gang.replaced.iter().for_each(|alloc| scratch.stop(alloc));
            scratch
        });
        if scratch.place_at_home(gang.job, *group, &mut request.clone()).is_some() {
            return None;
        }
        Some((rank, scratch.wait_for_home(gang.job, *group, request)?))
    })
}

/// Returns the first required member that waits for ending batch work, if all would fit otherwise. The room of all is noted for a hold then.
pub(crate) fn wait_for_ending_work(placer: &mut Placer<'_>, gang: &GangRequest<'_>) -> Option<GangFailure> {
    let (job, required) = (gang.job, &gang.members[..gang.required]);
    required.iter().find_map(|member| placer.taken_home(job, member.group, &member.request))?;
    let mut scratch = placer.clone();
    scratch.set_preemption(false);
    gang.replaced.iter().for_each(|alloc| scratch.stop(alloc));

    let mut away = Vec::new();
    for (rank, member) in required.iter().enumerate() {
        match scratch.place_at_home(job, member.group, &mut member.request.clone()) {
            Some(placed) => scratch.note_placed(job, member.group, &placed),
            None => away.push((rank, member)),
        }
    }
    let mut failure = None;
    for (rank, Member { group, request }) in away {
        let mut request = request.clone();
        if let Some(metric) = scratch.wait_for_ending_work(job, *group, &mut request) {
            failure.get_or_insert((rank, metric));
        } else {
            let placed = scratch.try_place(job, *group, &mut request)?;
            scratch.note_placed(job, *group, &placed);
        }
    }
    failure.inspect(|_| placer.adopt_notes(scratch))
}

/// Lists the domains to try: first those with free room, then those in which others could be evicted. If there is none, the
/// closest is tried for its metrics.
fn attempts(domains: &[Domain], preempts: bool) -> Vec<(&Domain, bool)> {
    let free = domains.iter().filter(|domain| domain.may_fit_now).take(MAX_DOMAINS);
    let occupied = domains.iter().filter(|domain| preempts && domain.may_fit_empty).take(MAX_DOMAINS);

    let mut attempts: Vec<_> =
        free.map(|domain| (domain, false)).chain(occupied.map(|domain| (domain, true))).collect();
    if attempts.is_empty() {
        attempts.extend(domains.first().map(|domain| (domain, false)));
    }
    attempts
}

/// One try to place a gang.
struct Trial<'a> {
    placer: Placer<'a>,
    /// The job as its domain restricts it.
    job: Arc<Job>,
    placed: Vec<(usize, Placed)>,
    /// The member that found no node.
    stuck: Option<usize>,
}

impl<'a> Trial<'a> {
    /// Lets as many members as possible return to their data: all, else the required ones, else those that find their room free.
    fn best(base: &Placer<'a>, gang: &GangRequest<'_>, domain: &Domain, preempts: bool) -> Self {
        let has_data = gang.members.iter().any(|member| member.request.preferred.is_some());
        let mut returning = if has_data { vec![gang.members.len(), gang.required] } else { Vec::new() };
        returning.dedup();

        let run = |returning| {
            gang.in_some_order(
                |order| Self::run(base, gang, domain, preempts, returning, order),
                |trial| trial.stuck,
            )
        };
        let has_lowest_ranks = |trial: &Self| trial.placed.iter().all(|(rank, _)| *rank < trial.placed.len());
        returning
            .into_iter()
            .map(run)
            .find(|trial| trial.placed.len() >= gang.required && has_lowest_ranks(trial))
            .unwrap_or_else(|| run(0))
    }

    /// The first `returning` members are placed ahead of all others if they fit where their data is.
    fn run(
        base: &Placer<'a>,
        gang: &GangRequest<'_>,
        domain: &Domain,
        preempts: bool,
        returning: usize,
        order: &[usize],
    ) -> Self {
        let mut trial =
            Self { placer: base.clone(), job: domain.restrict(gang.job), placed: Vec::new(), stuck: None };
        trial.placer.set_preemption(preempts);
        trial.placer.expect(gang.members.len());

        let mut order = order.to_vec();
        order.retain(|&position| {
            let Member { group, request } = &gang.members[position];
            let at_home = || trial.placer.place_at_home(&trial.job, *group, &mut request.clone());
            let Some(placed) = (position < returning).then(at_home).flatten() else { return true };
            trial.placed.push((position, placed));
            false
        });
        for position in order {
            let Member { group, request } = &gang.members[position];
            let Some(mut placed) = trial.placer.try_place(&trial.job, *group, &mut request.clone()) else {
                trial.stuck = Some(position);
                break;
            };
            placed.runners_up.retain(|_| domain.is_everywhere());
            trial.placed.push((position, placed));
        }
        trial
    }

    fn victims(&self) -> impl Iterator<Item = &Arc<Alloc>> {
        let victims = self.placed.iter().flat_map(|(_, placed)| &placed.evicted);
        victims.filter_map(|id| self.placer.snapshot().alloc(*id))
    }

    fn failure(&mut self, gang: &GangRequest<'_>) -> Option<(usize, Box<AllocMetric>)> {
        let position = self.stuck?;
        let Member { group, request } = &gang.members[position];
        Some((position, self.placer.obstructed(&self.job, *group, request)))
    }

    fn accept(mut self, placer: &mut Placer<'a>, gang: &GangRequest<'_>) -> GangPlacement {
        let failure = self.failure(gang);
        gang.groups().for_each(|group| self.placer.close(&self.job, group));
        self.placer.set_preemption(placer.preempts());
        *placer = self.placer;
        (self.placed, failure)
    }

    fn refuse(mut self, gang: &GangRequest<'_>) -> Option<(usize, Box<AllocMetric>)> {
        let (position, mut metric) = self.failure(gang)?;
        // Where no node is feasible, that is the reason.
        if gang.required > 1 && (!self.placed.is_empty() || metric.pass.nodes_exhausted > 0) {
            let count = |members: usize| u32::try_from(members).unwrap_or(u32::MAX);
            let obstacle = Obstacle::Gang { fit: count(self.placed.len()), needed: count(gang.required) };
            Arc::make_mut(&mut metric.pass).obstacle = Some(obstacle);
        }
        Some((position, metric))
    }
}
