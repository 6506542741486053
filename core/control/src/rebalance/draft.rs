//! A plan while it is searched for: the moves so far, and the state as they would leave it.

use std::collections::BTreeSet;
use std::sync::Arc;

use model::{Alloc, AllocId, ClientStatus, DesiredStatus, Eval, NodeId, Timestamp};
use scheduler::{Destination, relocate};
use state::tables::PlannedMove;
use state::{Builder, State};

/// The moves so far. A trial is made on a [`Mark`], and taken back to it if it fails.
pub(super) struct Draft<'a> {
    pub(super) state: State,
    pub(super) now: Timestamp,
    original: &'a State,
    /// The allocations of `state` that may move, among them the stand-ins of those that have.
    movable: BTreeSet<AllocId>,
    steps: Vec<Step>,
    max_moves: usize,
}

/// One relocation. A later one may take its stand-in further.
struct Step {
    /// The allocation of the original state.
    alloc: AllocId,
    stand_in: AllocId,
    to: NodeId,
    /// The moves of the plan up to and with this step.
    moves: usize,
}

/// A point to go back to.
pub(super) struct Mark(State, usize);

impl<'a> Draft<'a> {
    pub(super) fn new(
        state: &'a State,
        now: Timestamp,
        movable: BTreeSet<AllocId>,
        max_moves: usize,
    ) -> Self {
        Self { state: state.clone(), now, original: state, movable, steps: Vec::new(), max_moves }
    }

    pub(super) fn may_move(&self, alloc: &Alloc) -> bool {
        !alloc.is_terminal() && self.movable.contains(&alloc.id)
    }

    /// Whether an allocation may move, and is where it was.
    pub(super) fn is_untouched(&self, alloc: &Alloc) -> bool {
        self.may_move(alloc) && self.original.alloc(alloc.id).is_some()
    }

    pub(super) fn len(&self) -> usize {
        self.steps.last().map_or(0, |step| step.moves)
    }

    pub(super) fn is_full(&self) -> bool {
        self.len() >= self.max_moves
    }

    /// Moves an allocation to the node that is rated highest, and returns whether there was one.
    pub(super) fn relocate(&mut self, alloc: &Alloc, rate: impl Fn(&Destination) -> Option<f64>) -> bool {
        let is_original = self.original.alloc(alloc.id).is_some();
        let earlier =
            if is_original { None } else { self.steps.iter().rfind(|step| step.stand_in == alloc.id) };
        let moves = self.len() + if is_original { self.cost_of(alloc) } else { 0 };
        if moves > self.max_moves {
            return false;
        }
        let Some((_, stand_in)) = relocate(&self.state, alloc, self.now, rate) else { return false };

        let original = earlier.map_or(alloc.id, |step| step.alloc);
        self.steps.push(Step { alloc: original, stand_in: stand_in.id, to: stand_in.node, moves });
        self.movable.insert(stand_in.id);
        self.end(alloc);
        self.put(stand_in);
        true
    }

    /// The first member of a gang that moves restarts all of them.
    fn cost_of(&self, alloc: &Alloc) -> usize {
        let members = self.members(alloc);
        let has_moved =
            |member: &&Arc<Alloc>| self.state.alloc(member.id).is_some_and(|member| member.is_terminal());
        if members.iter().any(has_moved) { 0 } else { members.len().max(1) }
    }

    /// Returns the live members of an allocation's gang in the original state; none if it is in no gang.
    fn members(&self, alloc: &Alloc) -> Vec<&'a Arc<Alloc>> {
        let Some(gang) = alloc.gang() else { return Vec::new() };
        let allocs = self.original.allocs_of_job(&alloc.job_key());
        allocs.filter(|member| !member.is_terminal() && gang.contains(&member.group)).collect()
    }

    /// Frees the room of an allocation.
    pub(super) fn end(&mut self, alloc: &Alloc) {
        self.put(Alloc { desired: DesiredStatus::Stop, client: ClientStatus::Complete, ..alloc.clone() });
    }

    /// Adds an allocation to the state, or replaces one.
    pub(super) fn put(&mut self, alloc: Alloc) {
        self.state = Builder::from_state(std::mem::take(&mut self.state)).alloc(alloc).without_counting();
    }

    /// Lets moves take the room that is held for an evaluation.
    pub(super) fn release_hold(&mut self, blocked: &Eval) {
        let eval = Eval { hold: None, ..blocked.clone() };
        self.state = Builder::from_state(std::mem::take(&mut self.state)).eval(eval).without_counting();
    }

    pub(super) fn mark(&self) -> Mark {
        Mark(self.state.clone(), self.steps.len())
    }

    pub(super) fn go_back(&mut self, Mark(state, steps): Mark) {
        self.state = state;
        self.steps.truncate(steps);
    }

    /// Returns the moves in order, each allocation to its last destination. The members of a gang follow each other.
    pub(super) fn into_moves(self) -> Vec<PlannedMove> {
        let destinations: std::collections::BTreeMap<_, _> =
            self.steps.iter().map(|step| (step.alloc, step.to)).collect();
        let (mut moves, mut listed) = (Vec::new(), BTreeSet::new());
        for alloc in self.steps.iter().filter_map(|step| self.original.alloc(step.alloc)) {
            if listed.contains(&alloc.id) || destinations.get(&alloc.id) == Some(&alloc.node) {
                continue;
            }
            let together = Some(self.members(alloc))
                .filter(|members| !members.is_empty())
                .unwrap_or_else(|| vec![alloc]);
            listed.extend(together.iter().map(|member| member.id));
            moves.extend(together.into_iter().map(|member| PlannedMove {
                alloc: member.id,
                job: member.job_key(),
                group: member.group.clone(),
                index: member.index,
                from: member.node,
                to: destinations.get(&member.id).copied().unwrap_or(member.node),
            }));
        }
        moves
    }
}
