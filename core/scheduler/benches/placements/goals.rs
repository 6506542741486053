//! The goals at 10,000 nodes, and what became of them.

use std::collections::BTreeMap;

use crate::measure::median;

/// Nodes at which goals are given.
pub(crate) const AT: u32 = 10_000;
/// Nodes at which a placement may cost [`GROWTH`] times as much.
const LARGE: u32 = 100_000;
/// Groups of two jobs; a placement of the second may cost [`GROWTH`] times as much.
pub(crate) const GROUPS: [u32; 2] = [1_000, 10_000];
/// The factor by which the cost of a placement may grow at ten times the size.
const GROWTH: f64 = 1.5;

/// µs for each placement, by what is asked: at most.
fn goal(ask: &str, kind: &str) -> Option<f64> {
    Some(match (ask, kind) {
        ("one alone" | "one after a plan", _) => 20.0,
        (_, "system") if ask == "plain" => 3.0,
        ("plain", _) => 2.9,
        ("2 constraints", _) => 3.0,
        ("affinity" | "spread 75 racks", _) => 5.0,
        ("2 dynamic ports", _) => 6.0,
        _ => return None,
    })
}

/// Figures by ask, kind and how many were wanted: µs for each placement at [`AT`] nodes.
#[derive(Debug, Default)]
pub(crate) struct Goals(BTreeMap<(String, String, u32), Vec<f64>>);

impl Goals {
    /// Takes the samples of a figure; tells how it compares with its goal, if it has one.
    pub(crate) fn note(&mut self, row: (&str, &str, u32), nodes: u32, samples: &[f64]) -> String {
        let micros = median(samples.to_vec());
        let (ask, kind, count) = row;
        let key = |count: u32| (ask.to_owned(), kind.to_owned(), count);
        if nodes == AT {
            self.0.insert(key(count), samples.to_vec());
        }
        let growth = |count: u32, of: &str| {
            let Some(base) = self.0.get(&key(count)) else { return String::new() };
            // Each sample against the one that was taken just before it.
            let ratio = median(samples.iter().zip(base).map(|(sample, base)| sample / base).collect());
            let verdict = if ratio <= GROWTH { "reached" } else { "MISSED" };
            format!("{ratio:.2} times the figure at {of} (goal {GROWTH}): {verdict}")
        };
        match goal(ask, kind).filter(|_| nodes == AT) {
            Some(goal) if micros <= goal => format!("goal {goal}: reached"),
            Some(goal) => format!("goal {goal}: MISSED"),
            None if nodes == LARGE && !ask.starts_with("one") => growth(count, "10,000"),
            None if ask == "many groups" && count == GROUPS[1] => growth(GROUPS[0], "1,000 groups"),
            None => String::new(),
        }
    }
}
