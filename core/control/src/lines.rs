//! Lines of evaluations that wait for room.
//!
//! Those that ask for the same stand in one line: if the first finds no room, the others need not be tried.
//!
//! ```text
//!  room ──▶ the line is due ──▶ its first one is woken ──┬── placed ──▶ twice as many are woken at once ──▶ …
//!                                                        └── in vain ─▶ the line waits for further room
//! ```
//! Limits: [`MAX_AT_ONCE`] of a line are woken at a time; [`MAX_LOOKS`] lines are looked at to find the next one.

use std::collections::{BTreeMap, BTreeSet};
use std::hash::{DefaultHasher, Hash, Hasher};

use model::{Eval, EvalId, Job, TaskGroup, Timestamp};

use crate::claims::{MAX_LOOKS, PATIENCE};
use crate::turn::Turn;

/// Evaluations of one line that are woken at a time.
const MAX_AT_ONCE: usize = 64;

/// Names a line.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub struct LineId {
    ask: u64,
    alone: EvalId,
}

impl LineId {
    /// The line of an evaluation that is like no other.
    #[must_use]
    pub const fn alone(eval: &Eval) -> Self {
        Self { ask: 0, alone: eval.id }
    }

    /// The line of an evaluation of `job`. Only asks for processor, memory and disk are compared: everything else that
    /// decides about nodes shows in their classes, or makes a line of its own.
    #[must_use]
    pub fn of(job: &Job, eval: &Eval) -> Self {
        let [group] = &job.task_groups[..] else { return Self::alone(eval) };
        if eval.kind.is_system() || eval.escaped || eval.awaits_csi || !is_plain(job, group) {
            return Self::alone(eval);
        }
        let mut hasher = DefaultHasher::new();
        (&job.namespace, &job.node_pool, &job.datacenters, &job.job_type).hash(&mut hasher);
        (&eval.quota, &eval.class_eligibility).hash(&mut hasher);
        // A child that its parent's limit holds back says nothing about the room for other jobs.
        job.dispatched.then_some(&job.parent_id).hash(&mut hasher);
        group.ephemeral_disk.as_ref().map(|disk| disk.size_mb).hash(&mut hasher);
        for task in &group.tasks {
            let ask = task.resources.as_ref();
            ask.map(|ask| (ask.cpu, ask.memory_mb, ask.memory_max_mb, ask.secrets_mb)).hash(&mut hasher);
            task.lifecycle.as_ref().map(|lifecycle| (&lifecycle.hook, lifecycle.sidecar)).hash(&mut hasher);
        }
        Self { ask: hasher.finish(), alone: EvalId::NONE }
    }
}

/// Whether nothing but the classes of nodes and what is free on them decides where a group fits.
fn is_plain(job: &Job, group: &TaskGroup) -> bool {
    let rules = job.constraints.iter().chain(&group.constraints);
    let mut rules = rules.chain(group.tasks.iter().flat_map(|task| &task.constraints));
    let plain_task = |task: &model::Task| {
        task.resources.as_ref().is_none_or(|ask| {
            ask.cores == 0 && ask.networks.is_empty() && ask.devices.is_empty() && ask.numa.is_none()
        })
    };
    group.volumes.is_empty()
        && group.networks.is_empty()
        && group.tasks.iter().all(plain_task)
        && !rules.any(|rule| rule.operand.starts_with("distinct"))
}

/// Since when a line is due.
#[derive(Debug, Clone, Copy)]
struct Due {
    /// The last index at which there was no room for it.
    after: u64,
    /// The time at which the line became due, or one of its evaluations was last woken.
    time: Timestamp,
}

#[derive(Debug, Default)]
struct Line {
    waiting: BTreeSet<Turn>,
    due: Option<Due>,
    /// Those that were woken and have not come back.
    woken: BTreeSet<Turn>,
    /// The number that may be woken at a time, beyond the first.
    more: usize,
    /// Its place among those that are due.
    shown: Option<Turn>,
}

impl Line {
    /// Whether its first one may be woken. One that is better than what is being tried never waits for that.
    fn goes_on(&self) -> bool {
        self.woken.len() <= self.more || self.waiting.first() < self.woken.last()
    }
}

/// One that is not woken yet, although there may be room for it.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct NotWoken {
    /// Whether it follows another one that is being tried.
    pub follows: bool,
    /// Room is kept for it until then.
    pub until: Timestamp,
}

/// All lines.
#[derive(Debug, Default)]
pub struct Lines {
    lines: BTreeMap<LineId, Line>,
    /// The first of each line that is due.
    due: BTreeMap<Turn, LineId>,
    /// Lines that are not due. New room looks at these only: of many thousands that differ, most are due already.
    idle: BTreeSet<LineId>,
    woken: BTreeMap<EvalId, (LineId, Turn)>,
}

impl Lines {
    /// Changes a line, and keeps its place right.
    fn change(&mut self, id: LineId, change: impl FnOnce(&mut Line)) {
        let line = self.lines.entry(id).or_default();
        change(line);
        let first = line.due.and(line.waiting.first().copied());
        if first != line.shown {
            if let Some(before) = std::mem::replace(&mut line.shown, first) {
                self.due.remove(&before);
            }
            self.due.extend(first.map(|turn| (turn, id)));
        }
        if line.due.is_none() && !line.waiting.is_empty() {
            self.idle.insert(id);
        } else {
            self.idle.remove(&id);
        }
        if line.waiting.is_empty() && line.woken.is_empty() {
            self.lines.remove(&id);
        }
    }

    /// One begins to wait. If it was tried in vain and nothing has become free since, those behind it need not be tried;
    /// otherwise it is due since `missed`, the index on which it was tried.
    pub fn join(&mut self, now: Timestamp, id: LineId, turn: Turn, missed: Option<u64>) {
        self.change(id, |line| {
            line.waiting.insert(turn);
            match missed {
                Some(after) => line.due = Some(Due { after, time: now }),
                None if line.waiting.first() == Some(&turn) => (line.due, line.more) = (None, 0),
                None => {}
            }
        });
    }

    /// One waits no more.
    pub fn leave(&mut self, id: LineId, turn: Turn) {
        self.change(id, |line| {
            line.waiting.remove(&turn);
        });
    }

    /// There may be room for a line, which was not there at `after`.
    pub fn wake(&mut self, now: Timestamp, id: LineId, after: u64) {
        self.change(id, |line| {
            let due = line.due.get_or_insert(Due { after, time: now });
            due.after = due.after.min(after);
        });
    }

    /// The first one of each line that is not due.
    pub fn idle(&self) -> impl Iterator<Item = (LineId, &Turn)> {
        self.idle.iter().filter_map(|id| Some((*id, self.lines.get(id)?.waiting.first()?)))
    }

    /// The next one to be woken.
    #[must_use]
    pub fn next(&self) -> Option<Turn> {
        let goes_on = |id: &LineId| self.lines.get(id).is_some_and(Line::goes_on);
        self.due.iter().take(MAX_LOOKS).find(|(_, id)| goes_on(id)).map(|(turn, _)| *turn)
    }

    /// Wakes one; returns the last index at which there was no room for it.
    pub fn take(&mut self, now: Timestamp, turn: &Turn) -> Option<u64> {
        let id = *self.due.get(turn)?;
        let mut after = None;
        self.change(id, |line| {
            line.waiting.remove(turn);
            line.woken.insert(*turn);
            if let Some(due) = &mut line.due {
                due.time = now;
                after = Some(due.after);
            }
        });
        self.woken.insert(turn.id(), (id, *turn));
        after
    }

    /// One that was woken is done, or waits again.
    pub fn came_back(&mut self, eval: EvalId, placed: bool) {
        let Some((id, turn)) = self.woken.remove(&eval) else { return };
        self.change(id, |line| {
            line.woken.remove(&turn);
            if placed {
                line.more = (2 * line.more + 1).min(MAX_AT_ONCE - 1);
            }
        });
    }

    /// The best one before `turn` for which there may be room in the state of `index`, and that is not woken yet.
    #[must_use]
    pub fn ahead_of(&self, now: Timestamp, turn: &Turn, index: u64) -> Option<NotWoken> {
        self.due.range(..turn).take(MAX_LOOKS).find_map(|(_, id)| {
            let line = self.lines.get(id)?;
            let due = line.due.filter(|due| due.after < index && due.time + PATIENCE > now)?;
            let follows = line.woken.first().is_some_and(|first| first < turn);
            Some(NotWoken { follows, until: due.time + PATIENCE })
        })
    }
}
