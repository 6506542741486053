//! The metrics of allocations that a [`Placer`] did not place.

use std::sync::Arc;

use model::{AllocMetric, Job, Obstacle, PassMetrics, TaskGroup};

use super::placer::Placer;
use super::request::Request;
use crate::quota::Overrun;

/// Failed groups of an evaluation that name their near misses: each takes a look at all nodes, and room in the log.
const EXPLAINED: usize = 1_000;

impl Placer<'_> {
    /// Returns the metrics of an allocation that [`Self::try_place`] did not place.
    pub(crate) fn obstructed(&mut self, job: &Arc<Job>, group: usize, request: &Request) -> Box<AllocMetric> {
        let index = request.index;
        self.over_quota(&job.task_groups[group], request).unwrap_or_else(|| {
            let spared = self.spared_for_revert(job, group, index);
            let mut metric = self.closing(spared.iter().copied(), |placer| placer.failure(job, group, index));
            if !spared.is_empty() {
                Arc::make_mut(&mut metric.pass).obstacle = Some(Obstacle::Hold);
            }
            self.account_for_holds(job, group, index, &mut metric);
            Box::new(metric)
        })
    }

    /// Returns the metrics of a group that is not placed whatever the nodes have.
    pub(crate) fn untried(&mut self, job: &Arc<Job>, group: usize, obstacle: Obstacle) -> AllocMetric {
        let (pass, cluster) = self.pass(job, group, 0);
        let pass = PassMetrics { obstacle: Some(obstacle), ..pass.metrics(cluster) };
        AllocMetric { pass: Arc::new(pass), ..AllocMetric::default() }
    }

    /// Returns the metrics of a group that found no node, with near misses for the first [`EXPLAINED`] groups.
    pub(crate) fn failure(&mut self, job: &Arc<Job>, group: usize, index: u32) -> AllocMetric {
        self.failed += 1;
        let explains = self.failed <= EXPLAINED;
        let (pass, cluster) = self.pass(job, group, index);
        let pass = if explains { pass.failure(cluster, index) } else { pass.bare_failure(cluster) };
        AllocMetric { pass: Arc::new(pass), scores: Vec::new(), coalesced_failures: 0 }
    }

    /// Returns the metrics of an allocation that found no room on the one row that it is for.
    pub(super) fn failure_on(
        &mut self,
        job: &Arc<Job>,
        group: usize,
        index: u32,
        row: usize,
    ) -> Box<AllocMetric> {
        let (pass, cluster) = self.pass(job, group, index);
        let pass = Arc::new(pass.failure_on(cluster, index, row));
        Box::new(AllocMetric { pass, scores: Vec::new(), coalesced_failures: 0 })
    }

    /// Returns the metrics of the failure if one more allocation of a group would exceed the namespace's quota.
    pub(crate) fn over_quota(&self, group: &TaskGroup, request: &Request) -> Option<Box<AllocMetric>> {
        self.quota_failure(self.quota.exceeded(group, request.heir_of(group)))
    }

    /// The same for several instances together.
    pub(crate) fn over_quota_with<'g>(
        &self,
        instances: impl Iterator<Item = (&'g TaskGroup, Option<u32>)>,
    ) -> Option<Box<AllocMetric>> {
        self.quota_failure(self.quota.exceeded_by_all(instances))
    }

    fn quota_failure(&self, overrun: Option<Overrun>) -> Option<Box<AllocMetric>> {
        let Overrun { kind: limit, limits: quota_exhausted } = overrun?;
        let candidate_set = self.cluster.candidate_set();
        let nodes = u32::try_from(candidate_set.len()).unwrap_or(u32::MAX);
        let pass = PassMetrics {
            nodes_evaluated: nodes,
            nodes_in_pool: nodes,
            nodes_available: candidate_set.available.clone(),
            quota_exhausted,
            limit,
            ..PassMetrics::default()
        };
        Some(Box::new(AllocMetric { pass: Arc::new(pass), ..AllocMetric::default() }))
    }
}
