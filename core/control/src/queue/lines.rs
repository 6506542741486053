//! Lines of waiting evaluations that ask for the same, kept in order in lanes of similar ones.
//!
//! Each lane has a cursor: the lines before it are known to have no chance. An opening rewinds all cursors, and the lines are
//! read only as far as the first that may use it. A lane is skipped if not even the least of its demands has a chance.
//!
//! Limits: an opening that would serve that least demand, but none of the lines, costs a look at every line of the lane.

use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};
use std::hash::{DefaultHasher, Hash, Hasher};

use model::{Eval, EvalId, EvalTrigger, Job, JobKind, Name, Operator, Precedence};
use state::State;

use super::demand::Demand;
use super::holders::has_hold;

/// The number of lines that are read before the least demand of their lane is asked again.
const PROBE_INTERVAL: usize = 32;

/// Evaluations whose order among each other is by age alone.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct LaneId {
    pub(super) priority: Reverse<i64>,
    /// None for the evaluations that have a hold: no fair share overtakes those.
    pub(super) namespace: Option<Name>,
    /// See [`Demand::family`].
    pub(super) family: Option<u64>,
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
    pub(super) fn of(state: &State, job: &Job, demand: &Demand, precedence: Precedence) -> Self {
        let eval = &*demand.eval;
        let namespace = (!has_hold(eval)).then(|| Name::clone(&eval.job.namespace));
        let shape = if is_unique(state, job, eval) {
            Shape::Alone(eval.id)
        } else {
            Shape::Like(hash_request(state, job, eval))
        };
        Self { lane: LaneId { priority: precedence.priority, namespace, family: demand.family() }, shape }
    }
}

/// Whether more than its request decides whether a job fits, such as its own allocations, or its next try has a time of its own.
fn is_unique(state: &State, job: &Job, eval: &Eval) -> bool {
    let has_distinct_rule = || {
        let of_groups = job.task_groups.iter().flat_map(|group| &group.constraints);
        job.constraints
            .iter()
            .chain(of_groups)
            .any(|rule| rule.operand.known().is_some_and(Operator::is_distinct))
    };
    let depends_on_allocs =
        || eval.kind != JobKind::Batch || job.version > 0 || job.has_gangs() || has_distinct_rule();

    eval.kind.is_system()
        || eval.hold.is_some()
        || eval.quota_hold.is_some()
        || eval.trigger == EvalTrigger::MaxPlanAttempts
        || job.task_groups.iter().any(|group| !group.volumes.is_empty())
        || (state.allocs_of_job(&eval.job).next().is_some() && depends_on_allocs())
}

fn hash_request(state: &State, job: &Job, eval: &Eval) -> u64 {
    let mut hasher = DefaultHasher::new();
    (
        &job.node_pool,
        &job.datacenters,
        job.job_type.as_str(),
        job.priority,
        &eval.quota,
        &eval.class_eligibility,
    )
        .hash(&mut hasher);
    // A child that its parent's limit holds back says nothing about the room for other jobs, or for siblings that have started.
    job.dispatched
        .then(|| (&job.parent_id, state.allocs_of_job(&eval.job).next().is_some()))
        .hash(&mut hasher);
    scheduler::longest_stay(state, job).map(|duration| duration.0).hash(&mut hasher);

    let missing = job.task_groups.iter().filter(|group| eval.failed.contains_key(group.name.as_str()));
    let groups = missing.map(|group| {
        let tasks = group
            .tasks
            .iter()
            .map(|task| (&task.driver, &task.resources, &task.constraints, &task.lifecycle, &task.secrets));
        let count = (job.is_in_gang(group) || eval.kind != JobKind::Batch).then_some(group.count);
        (
            count,
            group.longest_stay().map(|duration| duration.0),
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

#[derive(Debug, Default)]
struct Lane {
    /// Each line under its first place.
    lines: BTreeMap<Place, Line>,
    /// A demand that has a chance whenever one of the lines does. None in a lane without a family.
    least: Option<Demand>,
}

impl Lane {
    fn first_with_chance<T>(
        &mut self,
        from: Place,
        chance: &mut impl FnMut(Place, &mut Demand) -> Option<T>,
    ) -> Option<(Place, T)> {
        let mut read = 0;
        for (place, line) in self.lines.range_mut(from..) {
            if let Some(least) = &mut self.least {
                // Further back, more holds bind.
                if read % PROBE_INTERVAL == 0 {
                    chance(*place, least)?;
                }
                line.demand.tried = line.demand.tried.max(least.tried);
            }
            if let Some(value) = chance(*place, &mut line.demand) {
                return Some((*place, value));
            }
            read += 1;
        }

        // The lines that made it so small may have left.
        if self.least.is_some() && 2 * read >= self.lines.len() {
            self.least = self.lines.values().fold(None, |least, line| Some(line.demand.least_with(least)));
        }
        None
    }
}

/// All lines.
#[derive(Debug, Default)]
pub(super) struct Lines {
    lanes: BTreeMap<LaneId, Lane>,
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
        let Lane { lines, least } = self.lanes.entry(id.lane.clone()).or_default();
        let first = self.firsts.get(id).copied();
        if let Some(line) = first.filter(|first| *first < place).and_then(|first| lines.get_mut(&first)) {
            line.followers.insert(place);
            return;
        }

        let mut followers = BTreeSet::new();
        if let Some((first, line)) = first.and_then(|first| lines.remove_entry(&first)) {
            merge(&mut demand, &line.demand);
            followers = line.followers;
            followers.insert(first);
        }
        *least = id.lane.family.map(|_| demand.least_with(least.take()));
        lines.insert(place, Line { demand, followers });
        self.firsts.insert(id.clone(), place);
        self.cursors
            .entry(id.lane.clone())
            .and_modify(|cursor| *cursor = place.min(*cursor))
            .or_insert(place);
    }

    /// Removes an evaluation, and returns the demand of its line.
    pub(super) fn leave(&mut self, id: &LineId, place: Place) -> Option<Demand> {
        let (lines, first) = (&mut self.lanes.get_mut(&id.lane)?.lines, *self.firsts.get(id)?);
        if first != place {
            let line = lines.get_mut(&first)?;
            return line.followers.remove(&place).then(|| line.demand.clone());
        }

        let mut line = lines.remove(&first)?;
        let demand = line.demand.clone();
        if let Some(next) = line.followers.pop_first() {
            lines.insert(next, line);
            self.firsts.insert(id.clone(), next);
        } else {
            self.firsts.remove(id);
        }
        if lines.is_empty() {
            self.lanes.remove(&id.lane);
            self.cursors.remove(&id.lane);
        }
        Some(demand)
    }

    /// Has every line looked at again.
    pub(super) fn rewind(&mut self) {
        let firsts =
            self.lanes.iter().filter_map(|(id, lane)| Some((id.clone(), *lane.lines.first_key_value()?.0)));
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

            let Some((place, value)) =
                self.lanes.get_mut(id).and_then(|lane| lane.first_with_chance(*cursor, &mut chance))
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
            let lines = self.lanes.get(id).into_iter().flat_map(|lane| lane.lines.range(*cursor..));
            (id, lines.map(|(place, line)| (*place, &line.demand)))
        })
    }

    pub(super) fn demands(&self) -> impl Iterator<Item = &Demand> {
        self.lanes.values().flat_map(|lane| lane.lines.values()).map(|line| &line.demand)
    }
}
