//! Lines of waiting evaluations that ask for the same, kept in order for each priority and namespace.
//!
//! Each such lane has a cursor: the lines before it are known to have no chance. An opening rewinds all cursors, and the
//! lines are read only as far as the first that may use it. Limits: an opening that nobody can use costs a look at every line.

use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};
use std::hash::{DefaultHasher, Hash, Hasher};

use model::{Eval, EvalId, EvalTrigger, Job, JobKind, Name, Precedence};
use state::State;

use super::demand::Demand;
use super::holders::has_hold;

/// The evaluations whose order among each other is by age alone.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct LaneId {
    pub(super) priority: Reverse<i64>,
    /// None for the evaluations that have a hold: no fair share overtakes those.
    pub(super) namespace: Option<Name>,
}

/// A place in a lane.
pub(super) type Place = (Precedence, EvalId);

/// The name of a line.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct LineId {
    pub(super) lane: LaneId,
    shape: Shape,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Shape {
    /// A hash of everything that decides whether the job fits.
    Like(u64),
    Alone(EvalId),
}

impl LineId {
    pub(super) fn of(state: &State, job: &Job, eval: &Eval, precedence: Precedence) -> Self {
        let namespace = (!has_hold(eval)).then(|| Name::clone(&eval.job.namespace));
        let shape = if is_unique(state, job, eval) {
            Shape::Alone(eval.id)
        } else {
            Shape::Like(hash_request(job, eval))
        };
        Self { lane: LaneId { priority: precedence.priority, namespace }, shape }
    }
}

/// Whether more than its request decides whether a job fits, such as its own allocations, or its next try has a time of its own.
fn is_unique(state: &State, job: &Job, eval: &Eval) -> bool {
    let has_distinct_rule = || {
        let of_groups = job.task_groups.iter().flat_map(|group| &group.constraints);
        job.constraints.iter().chain(of_groups).any(|rule| rule.operand.starts_with("distinct"))
    };
    let depends_on_allocs =
        || eval.kind != JobKind::Batch || job.version > 0 || job.has_gangs() || has_distinct_rule();

    eval.kind.is_system()
        || eval.hold.is_some()
        || eval.trigger == EvalTrigger::MaxPlanAttempts
        || job.task_groups.iter().any(|group| !group.volumes.is_empty())
        || (state.allocs_of_job(&eval.job).next().is_some() && depends_on_allocs())
}

fn hash_request(job: &Job, eval: &Eval) -> u64 {
    let mut hasher = DefaultHasher::new();
    (&job.node_pool, &job.datacenters, &job.job_type, job.priority, &eval.quota, &eval.class_eligibility)
        .hash(&mut hasher);
    // A child that its parent's limit holds back says nothing about the room for other jobs.
    job.dispatched.then_some(&job.parent_id).hash(&mut hasher);
    job.max_run_duration().map(|duration| duration.0).hash(&mut hasher);

    let missing = job.task_groups.iter().filter(|group| eval.failed.contains_key(group.name.as_str()));
    let groups = missing.map(|group| {
        let tasks = group
            .tasks
            .iter()
            .map(|task| (&task.driver, &task.resources, &task.constraints, &task.lifecycle, &task.secrets));
        let count = (job.is_in_gang(group) || eval.kind != JobKind::Batch).then_some(group.count);
        (
            count,
            &group.gang,
            &group.constraints,
            &group.networks,
            &group.ephemeral_disk,
            tasks.collect::<Vec<_>>(),
        )
    });
    // Documents have floats, so they are hashed by their text. Writing one cannot fail.
    serde_json::to_vec(&(&job.gang, &job.constraints, groups.collect::<Vec<_>>()))
        .unwrap_or_default()
        .hash(&mut hasher);
    hasher.finish()
}

#[derive(Debug)]
struct Line {
    demand: Demand,
    /// The places behind the first.
    followers: BTreeSet<Place>,
}

/// All lines.
#[derive(Debug, Default)]
pub(super) struct Lines {
    /// Each line under its first place.
    lanes: BTreeMap<LaneId, BTreeMap<Place, Line>>,
    firsts: BTreeMap<LineId, Place>,
    /// The first place that may have a chance, for each lane that has one.
    cursors: BTreeMap<LaneId, Place>,
}

impl Lines {
    /// Adds an evaluation. The demand of a line is that of its first; `merge` gets the one that this replaces.
    pub(super) fn join(
        &mut self,
        id: &LineId,
        place: Place,
        mut demand: Demand,
        merge: impl FnOnce(&mut Demand, &Demand),
    ) {
        let lane = self.lanes.entry(id.lane.clone()).or_default();
        let first = self.firsts.get(id).copied();
        if let Some(line) = first.filter(|first| *first < place).and_then(|first| lane.get_mut(&first)) {
            line.followers.insert(place);
            return;
        }

        let mut followers = BTreeSet::new();
        if let Some((first, line)) = first.and_then(|first| lane.remove_entry(&first)) {
            merge(&mut demand, &line.demand);
            followers = line.followers;
            followers.insert(first);
        }
        lane.insert(place, Line { demand, followers });
        self.firsts.insert(id.clone(), place);
        self.cursors
            .entry(id.lane.clone())
            .and_modify(|cursor| *cursor = place.min(*cursor))
            .or_insert(place);
    }

    /// Removes an evaluation, and returns the demand of its line.
    pub(super) fn leave(&mut self, id: &LineId, place: Place) -> Option<Demand> {
        let (lane, first) = (self.lanes.get_mut(&id.lane)?, *self.firsts.get(id)?);
        if first != place {
            let line = lane.get_mut(&first)?;
            return line.followers.remove(&place).then(|| line.demand.clone());
        }

        let mut line = lane.remove(&first)?;
        let demand = line.demand.clone();
        if let Some(next) = line.followers.pop_first() {
            lane.insert(next, line);
            self.firsts.insert(id.clone(), next);
        } else {
            self.firsts.remove(id);
        }
        if lane.is_empty() {
            self.lanes.remove(&id.lane);
            self.cursors.remove(&id.lane);
        }
        Some(demand)
    }

    /// Has every line looked at again.
    pub(super) fn rewind(&mut self) {
        let firsts =
            self.lanes.iter().filter_map(|(id, lane)| Some((id.clone(), *lane.first_key_value()?.0)));
        self.cursors = firsts.collect();
    }

    /// Whether no line is left to look at.
    pub(super) fn are_settled(&self) -> bool {
        self.cursors.is_empty()
    }

    /// Returns the first line with a chance of each lane that has one, among the highest priority that does.
    pub(super) fn first_with_chance<T>(
        &mut self,
        mut chance: impl FnMut(Place, &mut Demand) -> Option<T>,
    ) -> Vec<(LaneId, Place, T)> {
        let mut found: Vec<(LaneId, Place, T)> = Vec::new();
        self.cursors.retain(|id, cursor| {
            if found.first().is_some_and(|(best, ..)| best.priority < id.priority) {
                return true;
            }

            let mut lines = self.lanes.get_mut(id).into_iter().flat_map(|lane| lane.range_mut(*cursor..));
            let Some((place, value)) =
                lines.find_map(|(place, line)| Some((*place, chance(*place, &mut line.demand)?)))
            else {
                return false;
            };
            *cursor = place;
            found.push((id.clone(), place, value));
            true
        });
        found
    }

    /// Returns the lines that may have a chance, lane by lane.
    pub(super) fn unsettled(
        &self,
    ) -> impl Iterator<Item = (&LaneId, impl Iterator<Item = (Place, &Demand)>)> {
        self.cursors.iter().map(|(id, cursor)| {
            let lines = self.lanes.get(id).into_iter().flat_map(|lane| lane.range(*cursor..));
            (id, lines.map(|(place, line)| (*place, &line.demand)))
        })
    }

    pub(super) fn demands(&self) -> impl Iterator<Item = &Demand> {
        self.lanes.values().flat_map(BTreeMap::values).map(|line| &line.demand)
    }
}
