//! Planning a hold: the nodes on which a waiting job will fit soonest as batch work ends.
//!
//! Allocations take free room first. Each further one goes where the work in its way ends earliest by `max_run_duration`, or
//! without such limits, where the fewest allocations have to end, preferably older than the job. Ties go to nodes that are held already.
//!
//! Limits: the allocations of [`CANDIDATES`] nodes more than are needed are read, on those that lack the least.

use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet, BinaryHeap};
use std::sync::Arc;

use model::{Alloc, AllocId, HeldRoom, Hold, Job, NodeId, Share, TaskGroup, Timestamp};
use state::State;
use state::columns::FreeGroup;

use crate::assign::has_room;
use crate::backfill::latest_end;
use crate::cluster::Cluster;
use crate::fits::amounts_fit;
use crate::gang::{Domain, GangRequest, Member, domains};
use crate::place::{Placed, Placer, Verdict};
use crate::usage::{Amounts, Claim};
use crate::victims::may_evict;

/// Nodes that are compared beyond one for each allocation.
const CANDIDATES: usize = 32;
/// Values of `same` that are tried, and the possible ones among them that are compared.
const DOMAINS: (usize, usize) = (64, 8);
/// The end of work that has no time limit.
pub(crate) const UNKNOWN: Timestamp = Timestamp(i64::MAX);

/// Returns the room and the start for a request; none if its required members would not fit after all batch work has ended.
pub(crate) fn plan_hold(
    placer: &mut Placer<'_>,
    request: &GangRequest<'_>,
    earlier: Option<&Hold>,
) -> Option<Hold> {
    let snapshot = placer.snapshot();
    request.replaced.iter().for_each(|alloc| placer.stop(alloc));

    let held_node = earlier.and_then(|hold| snapshot.node(hold.nodes.first()?.node));
    let mut domains = domains(placer, request);
    domains.retain(|domain| domain.may_fit_empty);
    domains.sort_by_key(|domain| !held_node.is_some_and(|node| domain.contains(node)));

    let (tried, compared) = DOMAINS;
    let plans = domains.iter().take(tried).map(|domain| {
        request
            .in_some_order(|order| Planner::run(placer, request, domain, earlier, order), |plan| plan.stuck)
    });
    let plans = plans.filter(|plan| plan.stuck.is_none_or(|rank| rank >= request.required));
    let best = plans.take(compared).min_by_key(|plan| (plan.start, plan.gone.len()))?;

    let latest_start = Some(best.start).filter(|start| *start != UNKNOWN && !start.is_never());
    let nodes = best.rooms.values().map(|room| HeldRoom { awaited: best.unavoidable(room), ..room.clone() });
    Some(Hold { latest_start, nodes: nodes.collect(), ..Hold::default() })
}

/// The wait for one more allocation on a row. The smallest is the best.
#[derive(Debug, PartialEq, Eq, PartialOrd, Ord)]
struct Wait {
    /// Whether one of the job's own allocations has to end, which may never do so before all have started.
    awaits_sibling: bool,
    until: Timestamp,
    /// Whether the hold would move behind work that has started since the job was submitted. That work would then have passed it.
    awaits_newcomer: bool,
    count: usize,
    adds_node: bool,
    moves_hold: bool,
    row: usize,
    allocs: Vec<AllocId>,
}

/// A plan in which the job is placed as if the work in its way had ended.
struct Planner<'a, 'p> {
    placer: Placer<'a>,
    job: Arc<Job>,
    earlier: Option<&'p Hold>,
    /// The only node to wait for, since an instance runs on there beside a disk that it would lose elsewhere.
    home: Option<NodeId>,
    /// The allocations that a rebalance is moving out of the job's way, by their nodes.
    leaving: BTreeMap<NodeId, Vec<AllocId>>,
    /// The allocations whose room the plan counts on.
    gone: BTreeSet<AllocId>,
    start: Timestamp,
    rooms: BTreeMap<NodeId, HeldRoom>,
    /// The member that found no node.
    stuck: Option<usize>,
}

impl<'a, 'p> Planner<'a, 'p> {
    fn run(
        placer: &Placer<'a>,
        request: &GangRequest<'_>,
        domain: &Domain,
        earlier: Option<&'p Hold>,
        order: &[usize],
    ) -> Self {
        let has_disk = |alloc: &Alloc| {
            alloc.gang().is_none() && alloc.task_group().is_some_and(TaskGroup::has_fixed_disk)
        };
        let mut planner = Self {
            home: request.replaced.iter().find(|alloc| has_disk(alloc)).map(|alloc| alloc.node),
            placer: placer.clone(),
            job: domain.restrict(request.job),
            earlier,
            leaving: leaving_for(placer.snapshot(), request.job),
            gone: request.replaced.iter().map(|alloc| alloc.id).collect(),
            start: Timestamp::NEVER,
            rooms: BTreeMap::new(),
            stuck: None,
        };

        let mut groups =
            order.chunk_by(|left, right| request.members[*left].group == request.members[*right].group);
        planner.stuck = groups.find_map(|ranks| {
            let members: Vec<&Member> = ranks.iter().map(|rank| &request.members[*rank]).collect();
            ranks.get(planner.place(&members)).copied()
        });
        planner
    }

    /// Returns the allocations beside which the job could never have this room. If a hold counted on the end of any other,
    /// the job would miss an earlier start.
    fn unavoidable(&self, room: &HeldRoom) -> Vec<AllocId> {
        let state = self.placer.snapshot();
        let has = state.node(room.node).map(|node| Amounts::of_node(node)).unwrap_or_default();
        let live = state.allocs_on_node(room.node).filter(|alloc| !alloc.client_terminal());
        let (gone, others): (Vec<_>, Vec<_>) = live.partition(|alloc| self.gone.contains(&alloc.id));

        let HeldRoom { cpu_mhz, memory_mb, disk_mb, mbits, .. } = *room;
        let lasting = others.into_iter().filter(|alloc| self.expected_end(alloc).is_none());
        let taken = lasting
            .map(|alloc| Claim::of(alloc).amounts())
            .fold(Amounts { cpu_mhz, memory_mb, disk_mb, mbits }, Amounts::plus);
        let in_the_way = gone.into_iter().filter(|alloc| {
            room.overlaps(&alloc.assigned)
                || amounts_fit(has, taken.plus(Claim::of(alloc).amounts())).is_err()
        });
        in_the_way.map(|alloc| alloc.id).collect()
    }

    /// Returns the time by which the job can have the room of an allocation; none for a service that is there to stay.
    fn expected_end(&self, alloc: &Alloc) -> Option<Timestamp> {
        let state = self.placer.snapshot();
        if alloc.desired.is_terminal() {
            let lingering = alloc.task_group().filter(|_| alloc.transition().no_shutdown_delay != Some(true));
            let delay = lingering.map_or(0, |group| group.longest_shutdown_delay().0);
            return Some(Timestamp(alloc.modify_time.0.saturating_add(delay)));
        }
        if may_evict(&state.config, self.job.kind(), self.job.priority, alloc.job.priority)
            && !self.is_sibling(alloc)
        {
            return Some(Timestamp::NEVER);
        }
        if self.leaving.get(&alloc.node).is_some_and(|leaving| leaving.contains(&alloc.id)) {
            return Some(Timestamp::NEVER);
        }
        if !alloc.job.kind().is_batch() {
            let is_held = self.earlier.is_some_and(|hold| hold.on(alloc.node).is_some());
            return (is_held && is_doubled_by_canaries(state, alloc)).then_some(UNKNOWN);
        }

        alloc.task_group().map(|_| latest_end(state, alloc).unwrap_or(UNKNOWN))
    }

    fn is_sibling(&self, alloc: &Alloc) -> bool {
        !alloc.is_terminal() && alloc.job.id == self.job.id && alloc.job.namespace == self.job.namespace
    }

    /// Places members of one group until one finds no node, and returns their number.
    fn place(&mut self, members: &[&Member]) -> usize {
        let (job, group) = (Arc::clone(&self.job), members[0].group);
        let mut waits = None;
        for (placed, member) in members.iter().enumerate() {
            let mut request = member.request.clone();
            let in_free_room = match self.home {
                _ if waits.is_some() => None,
                Some(home) => self.placer.place_on(&job, group, &mut request, home).ok(),
                None => self.placer.try_place(&job, group, &mut request),
            };
            let found = in_free_room.or_else(|| {
                let waits = waits.get_or_insert_with(|| self.candidates(group, members.len() - placed));
                self.place_after_wait(member, waits)
            });

            let Some(found) = found else { return placed };
            let room = self.rooms.entry(found.node).or_insert_with(|| HeldRoom::empty(found.node));
            room.add(&job.task_groups[group], &found.assigned);
            if let Some((waits, row)) = waits.as_mut().zip(self.placer.cluster().row(found.node)) {
                waits.extend(self.wait_on(row, group).map(Reverse));
            }
        }
        members.len()
    }

    /// Places a member after the shortest wait on a node that all rules allow.
    fn place_after_wait(&mut self, member: &Member, waits: &mut BinaryHeap<Reverse<Wait>>) -> Option<Placed> {
        let snapshot = self.placer.snapshot();
        while let Some(Reverse(wait)) = waits.pop() {
            let (pass, cluster) = self.placer.pass(&self.job, member.group, member.request.index);
            let is_away = self.home.is_some_and(|home| home != cluster.id(wait.row));
            if is_away || matches!(pass.verdict(wait.row), Verdict::Filtered(_)) {
                continue;
            }

            let node = cluster.id(wait.row);
            for alloc in wait.allocs.iter().filter_map(|id| snapshot.alloc(*id)) {
                self.placer.vacate(alloc);
                self.gone.insert(alloc.id);
            }
            if let Ok(placed) =
                self.placer.place_on(&self.job, member.group, &mut member.request.clone(), node)
            {
                self.start = self.start.max(wait.until);
                return Some(placed);
            }
        }
        None
    }

    /// Returns the waits on the nodes that are held already, and on those that are closest to taking a member.
    fn candidates(&mut self, group: usize, members: usize) -> BinaryHeap<Reverse<Wait>> {
        let held_ahead = self.placer.rows_of_queue();
        let (pass, cluster) = self.placer.pass(&self.job, group, 0);
        let ask = Amounts::asked(pass.ask(), pass.ask().cpu_mhz);
        let devices: Share = pass.task_group().total_devices();
        let is_held = |row: usize| self.earlier.is_some_and(|hold| hold.on(cluster.id(row)).is_some());

        let has_victims = |row: usize| {
            let lowest = cluster.priority_floor(row).into();
            may_evict(&cluster.snapshot().config, self.job.kind(), self.job.priority, lowest)
        };

        let full = (0..cluster.len()).filter(|row| {
            let is_cleared = self.leaving.contains_key(&cluster.id(*row));
            (cluster.has_batch_work(*row) || is_held(*row) || has_victims(*row) || is_cleared)
                && !held_ahead.contains(row)
                && matches!(pass.verdict(*row), Verdict::Exhausted(_))
        });
        let mut rows: Vec<_> = full
            .filter_map(|row| Some((!is_held(row), shortfall(cluster, row, ask, devices)?, row)))
            .collect();
        rows.sort_unstable();

        let most = self.earlier.map_or(0, |hold| hold.nodes.len()) + members + CANDIDATES;
        rows.into_iter().filter_map(|(.., row)| self.wait_on(row, group)).take(most).map(Reverse).collect()
    }

    /// Finds the allocations that have to end before a row takes one more member; none if it never does.
    fn wait_on(&self, row: usize, group: usize) -> Option<Wait> {
        let cluster = self.placer.cluster();
        let (node, group) = (cluster.node(row), &self.job.task_groups[group]);
        let live = cluster
            .snapshot()
            .allocs_on_node(node.id)
            .filter(|alloc| !alloc.client_terminal() && !self.gone.contains(&alloc.id));
        let mut ending: Vec<_> = live.filter_map(|alloc| Some((self.expected_end(alloc)?, alloc))).collect();
        // Services that canaries double count only on held nodes. They come last, or a node could look worse for being held, and the
        // hold would move back and forth.
        let is_doubled = |end: Timestamp, alloc: &Alloc| end == UNKNOWN && !alloc.job.kind().is_batch();
        ending.sort_by_key(|(end, alloc)| {
            (self.is_sibling(alloc), *end, is_doubled(*end, alloc), alloc.create_index, alloc.id)
        });

        let mut used = cluster.host_use(row);
        let mut ending = ending.into_iter();
        let mut awaited = Vec::new();
        while !has_room(node, &mut used, group, 0) {
            let (end, alloc) = ending.next()?;
            used.remove(&Claim::of(alloc));
            awaited.push((end, alloc));
        }

        // The last one was needed. Earlier ones may hold nothing that the member lacks.
        for at in (0..awaited.len().saturating_sub(1)).rev() {
            let claim = Claim::of(awaited[at].1);
            used.add(&claim);
            if has_room(node, &mut used, group, 0) {
                awaited.remove(at);
            } else {
                used.remove(&claim);
            }
        }

        let held = self.earlier.and_then(|hold| hold.on(node.id));
        let planned = self.rooms.get(&node.id).map_or(0, |room| room.allocs);
        let grows_here = held.is_none_or(|room| planned >= room.allocs);
        Some(Wait {
            awaits_sibling: awaited.last().is_some_and(|(_, alloc)| self.is_sibling(alloc)),
            until: awaited.iter().map(|(end, _)| *end).max().unwrap_or(Timestamp::NEVER),
            awaits_newcomer: grows_here
                && awaited.iter().any(|(_, alloc)| alloc.create_index > self.job.job_modify_index),
            count: awaited.len(),
            adds_node: !self.rooms.contains_key(&node.id),
            moves_hold: held.is_none(),
            row,
            allocs: awaited.into_iter().map(|(_, alloc)| alloc.id).collect(),
        })
    }
}

/// Returns the allocations that the rebalance in progress moves to make room for a job, by their nodes.
fn leaving_for(state: &State, job: &Job) -> BTreeMap<NodeId, Vec<AllocId>> {
    let for_job = state.running_rebalance().filter(|rebalance| rebalance.goal.job() == Some(&job.key()));
    let moves = for_job.into_iter().flat_map(|rebalance| rebalance.moves.iter());
    let mut leaving: BTreeMap<_, Vec<_>> = BTreeMap::new();
    for planned in moves.filter(|planned| planned.from != planned.to) {
        leaving.entry(planned.from).or_default().push(planned.alloc);
    }
    leaving
}

/// Whether it is a canary or one of the allocations that canaries may replace. One of the two will end.
fn is_doubled_by_canaries(state: &State, alloc: &Alloc) -> bool {
    state.latest_deployment(&alloc.job_key()).is_some_and(|deployment| {
        deployment.status.is_active()
            && deployment.groups.get(&alloc.group).is_some_and(|group| group.desired_canaries > 0)
            && (alloc.is_canary() || alloc.job.version < deployment.job_version)
    })
}

/// Returns the thousandths of an ask that a row lacks in its scarcest dimension; none if the whole node is too small.
fn shortfall(cluster: &Cluster<'_>, row: usize, ask: Amounts, devices: Share) -> Option<u64> {
    let groups = cluster.committed_devices(row).map_or(&[][..], |devices| &devices.groups);
    let all_devices = Share::devices(groups.iter().map(|group| u64::from(group.healthy)).sum());
    let free_devices: Share = groups.iter().map(FreeGroup::total).sum();
    let has = cluster.has(row);
    let free = has.minus(cluster.used(row));

    let dimensions = [
        (ask.cpu_mhz, free.cpu_mhz, has.cpu_mhz),
        (ask.memory_mb, free.memory_mb, has.memory_mb),
        (ask.disk_mb, free.disk_mb, has.disk_mb),
        (ask.mbits, free.mbits, has.mbits),
        (devices.millionths(), free_devices.millionths(), all_devices.millionths()),
    ];
    dimensions.into_iter().try_fold(0, |worst, (requested, free, all)| {
        (requested <= all).then(|| worst.max(requested.saturating_sub(free) * 1_000 / requested.max(1)))
    })
}
