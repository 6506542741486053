//! The deployment of a system job: its start, its targets and its completion.

use std::collections::BTreeMap;

use model::{Deployment, DeploymentGroup, DeploymentId, DeploymentStatus, Name};

use super::system_distinct::count_nodes;
use super::system_health::{count_healthy, count_unproven};
use super::system_plan::{GroupUpdates, SystemWriter};
use crate::feasible::DistinctProperty;
use crate::reconcile::{awaits_group, describe, is_auto_revert, is_joining, join};

impl SystemWriter<'_, '_> {
    /// Uses the deployment that runs, or opens one when a version rolls out.
    pub(super) fn open_deployment(&mut self, sorted: &[GroupUpdates]) {
        self.builder.plan.deployment_updates = std::mem::take(&mut self.deployments.updates);
        if let Some(current) = self.deployments.current.clone() {
            if current.status.is_active() {
                self.deployment = current.id;
            }
            let job = self.job;
            let joining =
                self.deployment_groups(sorted.iter().filter(|(name, ..)| is_joining(&current, job, name)));
            self.builder.plan.deployment = join(&current, joining);

            // A group is also listed when a node lacks it, even a node that its constraints exclude.
            let quiet = sorted
                .iter()
                .filter(|(name, ..)| awaits_group(&current, job, name))
                .all(|(_, replaced, in_place)| replaced.is_empty() && in_place.is_empty());
            self.complete_deployment(quiet);
            return;
        }
        if self.has_rolled_out() || self.began_without_deployment() {
            return;
        }
        let groups = self.deployment_groups(sorted.iter());
        if !groups.is_empty() {
            self.begin(groups);
        }
    }

    /// Returns the targets of the groups that take part in a deployment.
    fn deployment_groups<'g>(
        &mut self,
        sorted: impl Iterator<Item = &'g GroupUpdates>,
    ) -> BTreeMap<Name, DeploymentGroup> {
        let mut groups = BTreeMap::new();
        for (name, replaced, in_place) in sorted {
            let Some(update) = self.update_of(name).cloned() else { continue };
            let desired_total = self.feasible_nodes(name);
            if desired_total == 0 && replaced.is_empty() && in_place.is_empty() {
                continue;
            }
            // More canaries than the rule has places for could never be promoted, and none would skip the promotion.
            let places = self
                .distinct_nodes(name)
                .map_or(usize::MAX, |nodes| nodes.saturating_sub(in_place.len()).max(1));
            let share = u64::try_from(update.canary)
                .unwrap_or(0)
                .saturating_mul(replaced.len().min(places) as u64)
                .div_ceil(100);
            let canaries = share.min(u64::try_from(update.max_parallel).unwrap_or(0));
            groups.insert(
                name.clone(),
                DeploymentGroup {
                    auto_revert: update.auto_revert,
                    auto_promote: update.auto_promote
                        || (canaries > 0 && is_auto_revert(self.snapshot, self.job)),
                    progress_deadline: update.progress_deadline,
                    desired_canaries: u32::try_from(canaries).unwrap_or(u32::MAX),
                    desired_total,
                    ..DeploymentGroup::default()
                },
            );
        }
        groups
    }

    /// Whether the deployment of this version is done: a node that was away meanwhile gets the version at once.
    pub(super) fn has_rolled_out(&self) -> bool {
        self.deployments.old.as_ref().is_some_and(|old| {
            old.job_version == self.job.version && old.job_create_index == self.job.create_index
        })
    }

    /// Whether this version runs already outside of any deployment.
    fn began_without_deployment(&self) -> bool {
        let mut allocs = self.snapshot.allocs_of_job(&self.builder.plan.job);
        allocs.any(|alloc| {
            alloc.job.version == self.job.version
                && alloc.job.create_index == self.job.create_index
                && alloc.deployment.is_none()
        })
    }

    fn feasible_nodes(&mut self, group: &str) -> u32 {
        let Some(at) = self.job.group_position(group) else {
            return 0;
        };
        let (pass, _) = self.placer.pass(self.job, at, 0);
        let feasible = pass.feasibility().reasons.iter().filter(|reason| reason.is_none()).count();
        u32::try_from(feasible).unwrap_or(u32::MAX)
    }

    /// Whether `healthy` allocations are as many as a `distinct_property` allows, and none is still unproven.
    fn fills_distinct_limits(&mut self, deployment: DeploymentId, group: &Name, healthy: u32) -> bool {
        self.distinct_nodes(group).is_some_and(|nodes| healthy as usize >= nodes)
            && !count_unproven(self.snapshot, &self.builder.plan, deployment).contains_key(group)
    }

    /// Returns the number of nodes on which its `distinct_property` lets a group run, if it has one.
    fn distinct_nodes(&mut self, group: &str) -> Option<usize> {
        let at = self.job.group_position(group)?;
        if DistinctProperty::of(self.job, &self.job.task_groups[at]).is_empty() {
            return None;
        }
        let (pass, cluster) = self.placer.pass(self.job, at, 0);
        let feasible = pass.feasibility().reasons.iter().enumerate().filter(|(_, reason)| reason.is_none());
        let nodes = feasible.map(|(row, _)| &**cluster.node(row));
        Some(count_nodes(self.job, &self.job.task_groups[at], nodes))
    }

    fn begin(&mut self, groups: BTreeMap<Name, DeploymentGroup>) {
        let job = self.job;
        let eval = &self.builder.plan.eval;
        let mut deployment = Deployment {
            id: DeploymentId::derive(&[eval.0, u128::from(job.version), u128::from(job.create_index)]),
            job: self.builder.plan.job.clone(),
            job_version: job.version,
            job_modify_index: job.modify_index,
            job_spec_modify_index: job.job_modify_index,
            job_create_index: job.create_index,
            groups,
            status: DeploymentStatus::Running,
            description: Name::from(""),
            eval_priority: self.builder.plan.priority,
            eval: *eval,
            create_time: self.now,
            modify_time: self.now,
            create_index: 0,
            modify_index: 0,
        };
        deployment.description = Name::from(describe(&deployment));
        self.deployment = deployment.id;
        self.builder.plan.deployment_updates.push(model::DeploymentUpdate {
            id: deployment.id,
            status: DeploymentStatus::Running,
            description: Name::from("Deployment is running"),
        });
        self.builder.plan.deployment = Some(deployment);
    }

    /// Ends the deployment when nothing is left to update and all are healthy. Nodes that went away since it began are not
    /// waited for.
    fn complete_deployment(&mut self, quiet: bool) {
        let Some(current) = self.deployments.current.clone().filter(|current| current.status.is_active())
        else {
            return;
        };
        if !quiet {
            return;
        }
        let counts = count_healthy(self.snapshot, &self.builder.plan, &current);
        let healthy = current.groups.iter().all(|(name, group)| {
            let promoted = group.desired_canaries == 0 || group.promoted;
            let live = counts.get(name).copied().flatten().unwrap_or(0);
            let mut is_everywhere =
                || live >= self.feasible_nodes(name) || self.fills_distinct_limits(current.id, name, live);
            promoted && (group.healthy >= group.desired_total || (live > 0 && is_everywhere()))
        });
        if healthy {
            let done = model::DeploymentUpdate {
                id: current.id,
                status: DeploymentStatus::Successful,
                description: Name::from("Deployment completed successfully"),
            };
            self.builder.plan.deployment_updates.push(done);
        }
    }
}
