//! The rows in sets that share all values of spreads, best first, while they change.
//!
//! Each set has one front for each number of terms: within such a front the spread's term moves every score alike, so
//! a placement changes one row, one set, and what that set is compared by. Only where the term of many sets moves
//! at once ([`Spreads::epoch`]) are all of them compared anew.

use std::sync::Arc;

use super::group_feasibility::{Seat, Sets};
use super::ranking::Ranked;
use super::roster::Single;
use super::supply::Supply;
use crate::candidate_set::index;
use crate::rank::{Front, Key, Spreads, Tournament, mean_with_spread};

/// Rows in sets.
#[derive(Debug, Clone)]
pub(super) struct BySet {
    sets: Arc<Sets>,
    /// The first front of every set, then others as rows get more or fewer terms.
    lanes: Vec<Lane>,
    /// The other lanes of each set.
    more: Vec<Vec<u32>>,
    /// The rows of each set that left their cohorts; the others are in its first lane.
    singles: Vec<Vec<u32>>,
    /// The best row of every set with the spread's term, apart from sets that changed since.
    heads: Tournament,
    /// The best of those heads in order, as long as selections ask for more than one row.
    leaders: Front,
    /// Sets that changed.
    stale: Vec<u32>,
    /// The spreads' epoch when the heads were last compared; none before the first comparison.
    epoch: Option<u64>,
}

/// Rows of a set with the same number of terms.
#[derive(Debug, Clone)]
struct Lane {
    terms: u8,
    front: Front,
}

impl BySet {
    /// All rows. `terms` is how many terms cohorts have, and `expected` how many selections there will be.
    pub(super) fn new(sets: &Arc<Sets>, terms: u8, expected: usize) -> Self {
        let count = sets.sets.len();
        Self {
            lanes: vec![Lane { terms, front: Front::new(expected / count.max(1)) }; count],
            more: vec![Vec::new(); count],
            singles: vec![Vec::new(); count],
            heads: Tournament::new(count),
            leaders: Front::new(0),
            stale: Vec::new(),
            epoch: None,
            sets: Arc::clone(sets),
        }
    }

    /// Follows a row that changed. `before` is none where it went with its cohort.
    pub(super) fn set(&mut self, before: Option<Single>, now: Single) {
        let set = self.sets.of_row[now.row as usize];
        let old = match before {
            Some(before) => before.score.map(|score| self.lane(set, score.terms)),
            None => {
                self.singles[set as usize].push(now.row);
                Some(set)
            }
        };
        if let Some(old) = old {
            self.lanes[old as usize].front.remove(now.row);
        }
        if let Some(score) = now.score {
            let lane = self.lane(set, score.terms);
            self.lanes[lane as usize].front.insert(score.sum_key(now.row));
        }
        self.touch(now.row as usize);
    }

    /// Notes that the best row or the spread's term of a row's set may be another.
    pub(super) fn touch(&mut self, row: usize) {
        if self.epoch.is_some() {
            self.stale.push(self.sets.of_row[row]);
        }
    }

    /// The lane of a set for so many terms, made when there is none.
    fn lane(&mut self, set: u32, terms: u8) -> u32 {
        let known = std::iter::once(&set).chain(&self.more[set as usize]);
        if let Some(&lane) = known.into_iter().find(|lane| self.lanes[**lane as usize].terms == terms) {
            return lane;
        }
        self.lanes.push(Lane { terms, front: Front::new(0) });
        let lane = index(self.lanes.len() - 1);
        self.more[set as usize].push(lane);
        lane
    }

    /// The best rows, best first, at most `count`.
    pub(super) fn top(&mut self, spreads: &Spreads, count: usize, supply: &mut Supply<'_>) -> Vec<Ranked> {
        self.compare(spreads, supply);
        if count <= 1 {
            // An empty front costs nothing to keep up.
            self.leaders = Front::new(0);
            return self.heads.best().map(Ranked::of).into_iter().collect();
        }
        self.top_of(spreads, count, supply)
    }

    /// The best row of each set, as of the last selection.
    pub(super) fn heads(&self) -> &[Option<Key>] {
        self.heads.keys()
    }

    /// Brings the heads up to date.
    fn compare(&mut self, spreads: &Spreads, supply: &mut Supply<'_>) {
        if self.epoch == Some(spreads.epoch()) {
            while let Some(set) = self.stale.pop() {
                let head = self.head(set as usize, spreads, supply);
                if let Some(old) = self.heads.keys()[set as usize] {
                    self.leaders.remove(old.row);
                }
                if let Some(head) = head {
                    self.leaders.insert(head);
                }
                self.heads.set(set as usize, head);
            }
            return;
        }
        self.epoch = Some(spreads.epoch());
        self.stale.clear();
        self.leaders = Front::new(0);
        for set in 0..self.sets.sets.len() {
            self.heads.keys_mut()[set] = self.head(set, spreads, supply);
        }
        self.heads.replay();
    }

    /// The best row of a set, with the spread's term.
    fn head(&mut self, set: usize, spreads: &Spreads, supply: &mut Supply<'_>) -> Option<Key> {
        let (values, seats) = &self.sets.sets[set];
        let spread = spreads.score(values);
        let mut head: Option<Key> = None;
        for lane in std::iter::once(set).chain(self.more[set].iter().map(|lane| *lane as usize)) {
            let shift = Shift { spread, terms: self.lanes[lane].terms };
            let seats = if lane == set { &seats[..] } else { &[] };
            let best = self.lanes[lane].best(1, seats, &self.singles[set], supply).last();
            let best = best.map(|key| shift.apply(*key));
            head = match (head, best) {
                (Some(head), Some(best)) if !best.beats(&head) => Some(head),
                (head, best) => best.or(head),
            };
        }
        head
    }

    /// The best rows of those sets whose heads are best: no other set can have one of so many.
    fn top_of(&mut self, spreads: &Spreads, count: usize, supply: &mut Supply<'_>) -> Vec<Ranked> {
        let heads = self.heads.keys();
        let leaders = self.leaders.best(count, |sieve| {
            for head in heads.iter().flatten() {
                sieve.offer(*head);
            }
        });
        let leaders = &leaders[leaders.len().saturating_sub(count)..];
        let worst = leaders.first().copied().filter(|_| leaders.len() == count);
        let mut top = Vec::with_capacity(count);
        top.extend(leaders.iter().rev().copied().map(Ranked::of));
        for head in leaders.iter().rev() {
            let set = self.sets.of_row[head.row as usize] as usize;
            let (values, seats) = &self.sets.sets[set];
            let spread = spreads.score(values);
            for lane in std::iter::once(set).chain(self.more[set].iter().map(|lane| *lane as usize)) {
                let shift = Shift { spread, terms: self.lanes[lane].terms };
                let seats = if lane == set { &seats[..] } else { &[] };
                let keys = self.lanes[lane].best(count, seats, &self.singles[set], supply);
                let others = keys.iter().rev().take(count).filter(|key| key.row != head.row);
                let shifted = others.map(|key| shift.apply(*key));
                for key in shifted.take_while(|key| worst.is_none_or(|worst| !worst.beats(key))) {
                    keep_best(&mut top, count, key);
                }
            }
        }
        top
    }
}

/// Puts a key where it belongs among the best ones, of which there are at most `count`, best first.
fn keep_best(top: &mut Vec<Ranked>, count: usize, key: Key) {
    if top.len() < count {
        top.push(Ranked::of(key));
    } else if top.last().is_none_or(|worst| !key.beats(&worst.key)) {
        return;
    }
    let mut at = top.len() - 1;
    while at > 0 && key.beats(&top[at - 1].key) {
        top[at] = top[at - 1];
        at -= 1;
    }
    top[at] = Ranked::of(key);
}

impl Lane {
    /// The best of its rows, worst first: at least `count`, unless fewer are open.
    fn best(&mut self, count: usize, seats: &[Seat], singles: &[u32], supply: &mut Supply<'_>) -> &[Key] {
        self.front.best(count, |sieve| {
            supply.in_cohorts(seats, sieve);
            supply.singles(singles, self.terms, sieve);
        })
    }
}

/// The effect of the spread's term on the scores of one lane.
#[derive(Debug, Clone, Copy)]
struct Shift {
    spread: f64,
    terms: u8,
}

impl Shift {
    fn apply(self, key: Key) -> Key {
        Key { score: mean_with_spread(key.score, self.terms, self.spread), ..key }
    }
}
