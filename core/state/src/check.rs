//! Invariants of the whole store. Tests, the simulation and `operator debug` ask for them; `apply` never does.
//!
//! Costs a walk over every table.

use std::collections::BTreeSet;
use std::fmt::Display;
use std::sync::Arc;

use imbl::OrdMap;
use model::{Alloc, DeploymentId, Job, JobKey, Name, RootKeyState};

use crate::State;
use crate::alloc_index::AllocIndex;
use crate::columns::NodeColumns;
use crate::tables::{
    JobLinks, JobSummary, Orders, awaits_reschedule, fails_in, is_interrupted, is_unproven, may_be_down,
};

/// Violations reported at most.
const MAX_VIOLATIONS: usize = 100;

/// Everything that is wrong with a state; nothing, unless there is a bug.
#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub struct Violations(pub Vec<String>);

impl Violations {
    /// Notes a violation about `subject` unless `holds`.
    fn require(&mut self, holds: bool, subject: impl Display, rule: &str) {
        if !holds && self.0.len() < MAX_VIOLATIONS {
            self.0.push(format!("{subject}: {rule}"));
        }
    }
}

impl State {
    /// Checks every invariant, except that nodes have room ([`State::over_committed`]).
    #[must_use]
    pub fn check(&self) -> Violations {
        let mut found = Violations::default();
        self.check_allocs(&mut found);
        self.check_links(&mut found);
        self.check_jobs(&mut found);
        self.check_columns(&mut found);
        self.check_services(&mut found);
        self.check_variables(&mut found);
        self.check_volumes(&mut found);
        self.check_quotas(&mut found);
        self.check_namespace_uses(&mut found);
        self.check_indexes(&mut found);
        found.require(self.orders == Orders::of(self), "orders", "indexes differ from the tables");
        found
    }

    fn check_allocs(&self, found: &mut Violations) {
        let (mut deployed, mut failing) = (0, AllocIndex::<DeploymentId>::default());
        for (id, alloc) in &self.allocs {
            found.require(*id == alloc.id, id, "allocation is stored under another id");
            found.require(
                self.allocs_by_node.contains(alloc.node, *id),
                id,
                "allocation is missing in the index by node",
            );
            found.require(
                self.allocs_by_eval.contains(alloc.eval, *id),
                id,
                "allocation is missing in the index by evaluation",
            );
            let in_deployment = self.allocs_by_deployment.contains(alloc.deployment, *id);
            found.require(
                in_deployment != alloc.deployment.is_none(),
                id,
                "allocation and the index by deployment disagree",
            );
            deployed += usize::from(!alloc.deployment.is_none());
            let deployment = fails_in(alloc);
            if !deployment.is_none() {
                failing.insert(deployment, *id);
            }
            self.check_version(alloc, found);
        }
        found.require(self.failing_allocs == failing, "failing_allocs", "index differs from the allocations");
        let interrupted = self.allocs().filter(|alloc| is_interrupted(alloc)).map(|alloc| &alloc.id);
        let indexed: BTreeSet<_> = self.interrupted.values().flat_map(OrdMap::keys).collect();
        found.require(interrupted.eq(indexed), "interrupted", "index differs from the allocations");
        let down = self.allocs().filter(|alloc| may_be_down(alloc)).count();
        found.require(
            self.maybe_down.values().sum::<usize>() == down,
            "maybe_down",
            "index differs from the allocations",
        );
        let failed = self.allocs().filter(|alloc| awaits_reschedule(alloc)).map(|alloc| &alloc.id);
        let indexed: BTreeSet<_> = self.awaiting_reschedule.values().flatten().collect();
        found.require(failed.eq(indexed), "awaiting_reschedule", "index differs from the allocations");
        let unproven = self.jobs.iter().filter(|(_, job)| is_unproven(job)).map(|(key, _)| key);
        found.require(unproven.eq(&self.unproven), "unproven", "index differs from the jobs");
        let count = self.allocs.len();
        found.require(self.allocs_by_node.len() == count, "allocs_by_node", "has entries without allocation");
        found.require(self.allocs_by_eval.len() == count, "allocs_by_eval", "has entries without allocation");
        found.require(
            self.allocs_by_deployment.len() == deployed,
            "allocs_by_deployment",
            "has entries without allocation",
        );
    }

    /// The version that an allocation runs is kept as long as the job is.
    fn check_version(&self, alloc: &Alloc, found: &mut Violations) {
        let key = self.key_of(&alloc.job);
        let Some(job) = self.job(&key) else { return };
        if job.create_index == alloc.job.create_index {
            let kept = self.job_version(&key, alloc.job.version).is_some();
            found.require(kept, alloc.id, "the job version of an allocation is not kept");
        }
    }

    fn check_links(&self, found: &mut Violations) {
        let mut counted: OrdMap<JobKey, JobLinks> = OrdMap::new();
        for alloc in self.allocs.values() {
            let links = counted.entry(self.key_of(&alloc.job)).or_default();
            links.allocs.insert(alloc.id);
            links.live += u32::from(!alloc.is_terminal());
        }
        for (id, eval) in &self.evals {
            found.require(*id == eval.id, id, "evaluation is stored under another id");
            let links = counted.entry(eval.job.clone()).or_default();
            links.evals.insert(eval.id);
            if !eval.status.is_terminal() {
                links.open_evals.insert(eval.id);
            }
        }
        for (id, deployment) in &self.deployments {
            found.require(*id == deployment.id, id, "deployment is stored under another id");
            counted.entry(deployment.job.clone()).or_default().deployments.insert(deployment.id);
        }
        found.require(self.job_links.len() == counted.len(), "job_links", "jobs differ from a recount");
        for (key, links) in &self.job_links {
            found.require(
                counted.get(key) == Some(links),
                key,
                "what belongs to the job differs from a recount",
            );
        }
    }

    fn check_jobs(&self, found: &mut Violations) {
        for (key, job) in &self.jobs {
            found.require(*key == job.key(), key, "job is stored under another key");
            let current = self.job_version(key, job.version);
            let same = current.is_some_and(|version| Arc::ptr_eq(version, job));
            found.require(same, key, "current version is not among the versions that are kept");
            self.check_status(key, job, found);
            self.check_summary(key, job, found);
        }
        let orphans = self.job_versions.keys().filter(|key| !self.jobs.contains_key(*key));
        for key in orphans.chain(self.submissions.keys().filter(|key| !self.jobs.contains_key(*key))) {
            found.require(false, key, "versions or submissions are kept of a job that is forgotten");
        }
        for key in self.job_records.keys().filter(|key| !self.jobs.contains_key(*key)) {
            found.require(false, key, "something is remembered of a job that is forgotten");
        }
        for (parent, tokens) in &self.dispatch_tokens {
            for (token, child) in tokens {
                let same = self.job(child).is_some_and(|child| {
                    child.parent_id == *parent.id && child.dispatch_idempotency_token == **token
                });
                found.require(same, child, "token is listed of another child than the one that has it");
            }
        }
        let system = self.jobs.iter().filter(|(_, job)| job.kind().is_system()).map(|(key, _)| key);
        found.require(system.eq(self.system_jobs.iter()), "system jobs", "index differs from the jobs");
        found.require(
            *self.device_demand == self.counted_demand(),
            "device demand",
            "differs from a recount",
        );
        for (parent, children) in &self.job_children {
            for child in children {
                let named = self.job(child).is_some_and(|child| child.parent_id == *parent.id);
                found.require(named, child, "job is listed as a child of another than its parent");
            }
        }
    }

    fn check_status(&self, key: &JobKey, job: &Job, found: &mut Violations) {
        let derived = [false, true].map(|forgotten| self.derived_status(key, job, forgotten).as_str());
        found.require(
            derived.contains(&job.status.as_str()),
            key,
            "status does not follow from what there is",
        );
    }

    /// Counts agree; what waits to be placed cannot be counted.
    fn check_summary(&self, key: &JobKey, job: &Job, found: &mut Violations) {
        let Some(summary) = self.job_summary(key) else {
            return found.require(false, key, "job has no summary");
        };
        let counted = self.counted_summary(key, job);
        found.require(summary.children == counted.children, key, "children differ from a recount");
        found.require(visible(summary) == visible(&counted), key, "summary differs from a recount");
    }

    fn check_columns(&self, found: &mut Violations) {
        let mut counted = NodeColumns::default();
        for node in self.nodes.values() {
            counted.put_node(node);
        }
        for alloc in self.allocs.values().filter(|alloc| !alloc.client_terminal()) {
            counted.hold(alloc, crate::columns::Room::of_alloc(alloc));
        }
        found.require(self.columns.len() == self.nodes.len(), "columns", "nodes differ from the table");
        for id in self.nodes.keys() {
            let row = |columns: &NodeColumns| {
                columns.node(*id).map(|row| crate::columns::NodeRow { generation: 0, ..row })
            };
            found.require(row(&self.columns) == row(&counted), id, "row differs from a recount");
            let held = self.columns.held(*id) == counted.held(*id);
            found.require(held, id, "ports, cores, devices or volumes in use differ from a recount");
            let [kept, recounted] =
                [&self.columns, &counted].map(|columns| columns.free_devices(columns.slot(*id)?));
            found.require(kept == recounted, id, "free devices differ from a recount");
        }
    }

    fn check_services(&self, found: &mut Violations) {
        let mut named = 0;
        for (id, services) in &self.services {
            let alloc = self.alloc(*id).filter(|alloc| !alloc.client.is_terminal());
            found.require(alloc.is_some(), id, "services are kept of an allocation that has ended");
            found.require(!services.is_empty(), id, "an empty list of services is kept");
            let namespace = alloc.map_or("", |alloc| alloc.job.namespace.as_str());
            let mut names: Vec<&Name> = services.iter().map(|service| &service.instance.name).collect();
            names.sort_unstable();
            names.dedup();
            named += names.len();
            let indexed = |name: &Name| {
                self.services_by_name.contains(&(Name::from(namespace), Name::clone(name), *id))
            };
            found.require(names.into_iter().all(indexed), id, "service is not in the index by name");
        }
        found.require(
            self.services_by_name.len() == named,
            "services_by_name",
            "has entries without service",
        );
    }

    fn check_variables(&self, found: &mut Violations) {
        for (key, variable) in &self.variables {
            found.require(*key == variable.key, key, "variable is stored under another key");
            found.require(variable.modify_index <= self.index, key, "variable is from the future");
        }
        let active = self.root_keys().filter(|key| key.state == RootKeyState::Active).count();
        found.require(active <= 1, "root keys", "more than one is active");
    }

    fn check_volumes(&self, found: &mut Violations) {
        for (id, volume) in &self.volumes {
            let known = self.namespace(&volume.namespace).is_some();
            found.require(known, id, "volume is of a namespace that is not there");
        }
        for (id, claim) in &self.volume_claims {
            let known = self.volume(&claim.volume_id).is_some();
            found.require(known, id, "claim is on a volume that is not there");
        }
        found.require(self.counted_csi() == *self.csi(), "uses of CSI volumes", "differ from a recount");
    }

    fn check_namespace_uses(&self, found: &mut Violations) {
        let counted = self.counted_namespace_uses();
        for name in counted.keys().chain(self.namespace_uses.keys()) {
            let same = self.namespace_use(name).current == counted.get(name).copied().unwrap_or_default();
            found.require(same, name, "use of the namespace differs from a recount");
        }
    }

    fn check_quotas(&self, found: &mut Violations) {
        for name in self.quotas.keys() {
            let same = self.quota_use(name) == self.counted_quota_use(name);
            found.require(same, name, "use of the quota differs from a recount");
        }
        let same = self.service_quota_uses == self.counted_service_quota_uses();
        found.require(same, "service_quota_uses", "differs from the allocations");
        for namespace in self.namespaces().filter(|one| !one.quota.is_empty()) {
            found.require(
                self.quota(&namespace.quota).is_some(),
                &namespace.name,
                "quota of the namespace is not there",
            );
        }
    }

    fn check_indexes(&self, found: &mut Violations) {
        for (id, alloc) in &self.allocs {
            found.require(alloc.modify_index <= self.index, id, "allocation is from the future");
        }
        for (id, eval) in &self.evals {
            found.require(eval.modify_index <= self.index, id, "evaluation is from the future");
        }
        for (id, node) in &self.nodes {
            found.require(node.modify_index <= self.index, id, "node is from the future");
        }
        for (key, job) in &self.jobs {
            found.require(job.modify_index <= self.index, key, "job is from the future");
        }
    }
}

/// The counts of a summary that are not all 0, without what waits to be placed.
fn visible(summary: &JobSummary) -> Vec<(&str, model::GroupSummary)> {
    let groups = summary.groups.iter().map(|(name, group)| {
        let mut group = *group;
        group.queued = 0;
        (&**name, group)
    });
    groups.filter(|(_, group)| *group != model::GroupSummary::default()).collect()
}
