//! One selection: the best row, what is said about it, and what would do as well.

use model::{NodeId, NodeScore};

use super::group_pass::GroupPass;
use super::ranking::{Ranked, RowScore};
use super::request::Request;
use super::row::After;
use super::tally::Verdict;
use crate::cluster::Cluster;

/// Best nodes that a placement names with their terms.
pub(super) const NAMED: usize = 5;
/// Nodes that the plan applier may use instead.
pub const RUNNERS_UP: usize = 8;

/// A row that was chosen.
#[derive(Debug, Clone)]
pub(crate) struct Selection {
    pub(crate) row: usize,
    pub(crate) after: After,
    pub(crate) scores: Vec<NodeScore>,
    pub(crate) runners_up: Vec<NodeId>,
}

/// The scheduler's verdict on one node.
#[derive(Debug, Clone, PartialEq)]
pub enum NodeVerdict {
    /// Removed by a filter, for this reason.
    Filtered(String),
    /// Without room in this dimension.
    Exhausted(String),
    /// May be used, with this score.
    Scored(NodeScore),
}

/// The level of detail reported for a selection.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Detail {
    /// The five best nodes and eight runners-up.
    Full,
    /// The chosen node only.
    Own,
}

impl GroupPass {
    /// The best row for a request; none when no row may be used.
    pub(crate) fn select(
        &mut self,
        cluster: &mut Cluster<'_>,
        request: &Request,
        detail: Detail,
    ) -> Option<Selection> {
        let penalized = self.penalize(cluster, request);
        let found = self.select_ranked(cluster, request, detail);
        for (row, score) in penalized {
            match score {
                Some(score) => self.settle(cluster, row, (Verdict::Open, Some(score))),
                None => self.refresh(cluster, row),
            }
        }
        found
    }

    /// Ranks the penalty nodes lower for this request; returns their rows, with the scores that singles had.
    fn penalize(&mut self, cluster: &mut Cluster<'_>, request: &Request) -> Vec<(usize, Option<RowScore>)> {
        let mut penalized = Vec::with_capacity(request.penalty.len());
        for node in &request.penalty {
            let Some(row) = cluster.row(*node).filter(|&row| self.verdict(row) == Verdict::Open) else {
                continue;
            };
            let Ok(after) = self.after_scored(cluster, row, request.id) else { continue };
            let row_score = self.penalized_score(cluster, row, &after);
            penalized.push((row, self.roster.single(row).and_then(|single| single.score)));
            self.settle(cluster, row, (Verdict::Open, Some(row_score)));
        }
        penalized
    }

    fn select_ranked(
        &mut self,
        cluster: &mut Cluster<'_>,
        request: &Request,
        detail: Detail,
    ) -> Option<Selection> {
        for node in request.preferred.into_iter().chain(request.second_choice) {
            if let Some(row) = cluster.row(node)
                && self.verdict(row) == Verdict::Open
                && let Ok(after) = self.after(cluster, row, request.id)
            {
                let scores = vec![self.score_of(cluster, row, &after, request)];
                return Some(Selection { row, after, scores, runners_up: Vec::new() });
            }
        }
        let wanted = if detail == Detail::Full { RUNNERS_UP + 1 } else { 1 };
        let mut top = self.top(wanted);
        if self.defers_idle_devices && top.get(wanted - 1).is_none_or(|last| last.key.score <= 0.0) {
            self.rank_deferred(cluster);
            top = self.top(wanted);
        }
        self.prefetch(cluster);
        let best = top.first()?.row;
        let after = self.after(cluster, best, request.id).ok()?;
        let scores = self.scores(cluster, &top, request);
        let runners_up = top.iter().skip(1).map(|ranked| cluster.id(ranked.row)).collect();
        Some(Selection { row: best, after, scores, runners_up })
    }

    /// The best rows, best first.
    fn top(&mut self, count: usize) -> Vec<Ranked> {
        let Some(mut ranking) = self.ranking.take() else { return Vec::new() };
        let top = ranking.top(self, count);
        self.ranking = Some(ranking);
        top
    }

    /// The terms of the best rows.
    fn scores(&mut self, cluster: &mut Cluster<'_>, top: &[Ranked], request: &Request) -> Vec<NodeScore> {
        let mut scores = Vec::with_capacity(top.len().min(NAMED));
        for ranked in top.iter().take(NAMED) {
            if let Ok(after) = self.after_scored(cluster, ranked.row, request.id) {
                let terms = self.terms(cluster, ranked.row, &after, request);
                let parts = self.recent_parts.share(&terms.parts);
                scores.push(NodeScore { node: cluster.id(ranked.row), score: terms.mean(), parts });
            }
        }
        scores
    }

    /// The score of one row, term by term.
    pub(crate) fn score_of(
        &self,
        cluster: &Cluster<'_>,
        row: usize,
        after: &After,
        request: &Request,
    ) -> NodeScore {
        let terms = self.terms(cluster, row, after, request);
        NodeScore { node: cluster.id(row), score: terms.mean(), parts: terms.parts.as_slice().into() }
    }

    /// Returns the verdict on one row.
    pub(crate) fn explain_row(
        &self,
        cluster: &mut Cluster<'_>,
        row: usize,
        request: &Request,
    ) -> NodeVerdict {
        match self.verdict(row) {
            Verdict::Filtered(reason) => {
                let alone = self.reason_alone(cluster.node(row), request.index);
                NodeVerdict::Filtered(alone.unwrap_or_else(|| self.tally().name(reason).clone()).to_string())
            }
            Verdict::Exhausted(reason) => NodeVerdict::Exhausted(self.tally().name(reason).to_string()),
            Verdict::Open => match self.after(cluster, row, request.id) {
                Ok(after) => NodeVerdict::Scored(self.score_of(cluster, row, &after, request)),
                Err(reason) => NodeVerdict::Exhausted(reason.to_string()),
            },
        }
    }
}
