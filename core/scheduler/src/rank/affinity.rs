//! Node affinities: the share of the weights whose rule a node meets.
//!
//! This is the only formula for it; the mean in `score.rs` takes the result as one term. The tests' reference model has its
//! own (`affinity` in `tests/scheduler/reference.rs`), and random cases fail if the two differ.
//!
//! Limits: the term is between -1 and 1, since nodes are first sifted in single precision, and the margin for that rounding
//! assumes small scores. It is cached between evaluations and shared by like nodes, so it depends on nothing but the weights
//! and the rules that a node meets.

use model::{Affinity, Job, Node, TaskGroup};

use crate::feasible::{Check, Rows};

/// The affinities of a job, a group and its tasks.
#[derive(Debug, Clone)]
pub(crate) struct NodeAffinity {
    rules: Vec<(Check, f64)>,
    /// Whether a rule tells nodes of one computed class apart.
    unique: bool,
    total: f64,
}

impl NodeAffinity {
    /// None when nothing has an affinity.
    pub(crate) fn of(job: &Job, group: &TaskGroup) -> Option<Self> {
        let tasks = group.tasks.iter().flat_map(|task| &task.affinities);
        let all: Vec<&Affinity> = job.affinities.iter().chain(&group.affinities).chain(tasks).collect();
        if all.is_empty() {
            return None;
        }
        let total = all.iter().map(|affinity| f64::from(affinity.weight).abs()).sum();
        let rules: Vec<(Check, f64)> =
            all.iter().map(|affinity| (Check::of_affinity(affinity), f64::from(affinity.weight))).collect();
        Some(Self { unique: rules.iter().any(|(rule, _)| rule.unique), rules, total })
    }

    /// The terms for all nodes.
    pub(crate) fn scores(&self, rows: Rows<'_>) -> Vec<f64> {
        let scores = if self.unique {
            rows.each(|node| self.score(node))
        } else {
            rows.by_class(|node| self.score(node))
        };
        debug_assert!(scores.iter().all(|score| (-1.0..=1.0).contains(score)), "a term is between -1 and 1");
        scores
    }

    /// The term for a node: -1 to 1.
    pub(crate) fn score(&self, node: &Node) -> f64 {
        let sum: f64 =
            self.rules.iter().filter(|(rule, _)| rule.matches(node)).map(|(_, weight)| weight).sum();
        if self.total == 0.0 { 0.0 } else { sum / self.total }
    }
}
