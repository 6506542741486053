//! One more allocation of a group, asked of every node.

use std::sync::Arc;

use model::{
    Alloc, AllocId, DeviceAsk, Eval, EvalStatus, Job, Lack, Name, NodeId, Obstacle, PassMetrics, Share,
    WaitReason,
};
use state::Snapshot;
use state::storage::may_pass_data_on;

use super::change::{Change, Resource};
use super::needed::needed;
use super::trial::Trial;
use crate::cluster::Cluster;
use crate::dependency::{DependencyChecker, UnmetDependency};
use crate::place::{Distance, GroupPass, NodeVerdict, Placer, Request, describe_shortage};
use crate::reason::Reason;
use crate::usage::Amounts;
use crate::way_back::WayBack;

/// The placement to explain.
#[derive(Debug, Clone, Copy)]
pub struct Question<'a> {
    /// The job.
    pub job: &'a Arc<Job>,
    /// Name of its group.
    pub group: &'a str,
    /// The evaluation; it breaks ties between nodes of equal scores.
    pub eval: &'a Eval,
    /// Number in the allocation's name.
    pub index: u32,
    /// An allocation that is taken to be gone: that node is asked again which runs it.
    pub without: Option<AllocId>,
    /// Nodes on which it failed before.
    pub penalty: &'a [NodeId],
}

/// The utilisation of a node, without the new allocation.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default)]
pub struct Fill {
    /// Its CPU, memory and disk capacity for allocations.
    pub has: Amounts,
    /// The amounts in use.
    pub used: Amounts,
    /// Bandwidth that it has and that is in use, in Mbit/s.
    pub mbits: (u64, u64),
    /// Devices that it has and that are in use, shares included.
    pub devices: (Share, Share),
    /// Ports in use.
    pub ports: u32,
    /// Cores in use.
    pub cores: u32,
    /// Allocations.
    pub allocs: u32,
}

impl Fill {
    /// Returns the amount of a resource that is in use.
    #[must_use]
    pub fn used_of(&self, resource: Resource) -> u64 {
        match resource {
            Resource::Cpu => self.used.cpu_mhz,
            Resource::Memory => self.used.memory_mb,
            Resource::Disk => self.used.disk_mb,
            Resource::Cores => u64::from(self.cores),
            Resource::Allocs => u64::from(self.allocs),
            Resource::Bandwidth => self.mbits.1,
            Resource::Devices => self.devices.1.ceil(),
            Resource::DeviceShare => self.devices.1.millionths(),
            Resource::DynamicPorts | Resource::Port(_) => u64::from(self.ports),
        }
    }
}

/// The explanation for one node.
#[derive(Debug, Clone, PartialEq)]
pub struct NodeExplained {
    /// The node.
    pub node: NodeId,
    /// Its name.
    pub name: Name,
    /// Whether it may be used.
    pub verdict: NodeVerdict,
    /// Everything that it lacks; nothing when it may be used.
    pub lacks: Vec<(Reason, Lack)>,
    /// Its distance from taking the allocation.
    pub distance: Distance,
    /// The state of its devices if they are among its reasons, as a phrase such as `has no "nvidia/gpu"`.
    pub device_shortage: Option<String>,
    /// The devices that the placement would leave unusable for the cluster's tasks, where that is part of the score.
    pub device_loss: Option<f64>,
    /// Allocations of the group that it has.
    pub of_group: u32,
    /// Its utilisation.
    pub fill: Fill,
}

/// The explanation for one group.
#[derive(Debug, Clone, PartialEq)]
pub struct GroupExplained {
    /// Its name.
    pub group: Name,
    /// The resources that one allocation requests.
    pub ask: model::GroupAsk,
    /// The devices that it requests.
    pub devices: Vec<DeviceAsk>,
    /// Every candidate, in the order of node ids.
    pub nodes: Vec<NodeExplained>,
    /// Counts over them.
    pub pass: PassMetrics,
    /// The node that would be used now.
    pub best: Option<NodeId>,
    /// Allocations that would be preempted there.
    pub evicted: Vec<AllocId>,
    /// The changes that would let it be placed, smallest first. Empty where a node would be used.
    pub changes: Vec<Change>,
    /// The dependencies that hold it back, whatever the nodes have.
    pub dependencies: Vec<UnmetDependency>,
    /// The node on which an instance waits for room, because its data is there.
    pub awaited_home: Option<NodeId>,
}

/// Explains where one more allocation of a group would go and, if it finds no node, what would have to change.
///
/// None when the job has no group of that name.
#[must_use]
pub fn explain_group(snapshot: &Snapshot, question: &Question<'_>) -> Option<GroupExplained> {
    let Question { job, eval, index, .. } = *question;
    let group = job.group_position(question.group)?;
    let gone: Vec<Arc<Alloc>> =
        question.without.and_then(|id| snapshot.alloc(id)).cloned().into_iter().collect();
    let forfeited = contested_hold(snapshot, job);
    let trial = Trial { snapshot, job, group, eval, index, gone: &gone, forfeited: &forfeited };
    let mut placer = trial.placer();
    let penalty = question.penalty.iter().copied().collect();
    let mut request = Request { penalty, index, ..Request::default() };
    let (pass, cluster) = placer.pass(job, group, index);
    let ask = *pass.ask();
    let mut nodes: Vec<NodeExplained> =
        (0..cluster.len()).map(|row| node_of(pass, cluster, row, &request)).collect();
    let mut metrics = pass.metrics(cluster);
    for row in placer.held_rows() {
        nodes[row]
            .device_shortage
            .iter_mut()
            .for_each(|text| text.push_str(", counting those held for another job"));
    }
    // An existing allocation is replaced without waiting.
    let dependencies = match question.without {
        Some(_) => Vec::new(),
        None => DependencyChecker::new(snapshot).unmet_of_group(&job.key(), question.group),
    };
    let of_gang = gang_failure(snapshot, question);
    let awaited_home = awaited_home(&mut placer, question, group);
    let waits = !dependencies.is_empty() || awaited_home.is_some();
    let (best, evicted) = match placer.place(job, group, &mut request) {
        Ok(_) if waits || of_gang.is_some() => (None, Vec::new()),
        Ok(placed) => (Some(placed.node), placed.evicted),
        Err(failed) => {
            metrics = PassMetrics::clone(&failed.pass);
            (None, Vec::new())
        }
    };
    let placed_everywhere = job.kind().is_system() && nodes.iter().any(|node| node.of_group > 0);
    if let Some(gang) = of_gang {
        (metrics.obstacle, metrics.limit) = (gang.obstacle, gang.limit);
        metrics.quota_exhausted.clone_from(&gang.quota_exhausted);
    }
    // No change to one node helps while a quota, a dependency, its data, its gang or the queue holds the group back.
    let is_held = metrics.obstacle.is_some() || !metrics.quota_exhausted.is_empty() || waits;
    let changes =
        if best.is_some() || placed_everywhere || is_held { Vec::new() } else { needed(&trial, &nodes) };
    let devices = job.task_groups[group].device_asks().cloned().collect();
    let group = Name::from(question.group);
    Some(GroupExplained {
        group,
        ask,
        devices,
        nodes,
        pass: metrics,
        best,
        evicted,
        changes,
        dependencies,
        awaited_home,
    })
}

/// Returns the node for which an instance of the group waits although others may have room.
fn awaited_home(placer: &mut Placer<'_>, question: &Question<'_>, group: usize) -> Option<NodeId> {
    let (snapshot, job, key) = (placer.snapshot(), question.job, question.job.key());
    let task_group = &job.task_groups[group];
    let is_blocked = snapshot.open_evals_of_job(&key).any(|eval| eval.failed.contains_key(question.group));
    if question.without.is_some() || !task_group.has_local_data() || !is_blocked {
        return None;
    }

    let is_due = |alloc: &Alloc| {
        may_pass_data_on(alloc, job) && (alloc.is_terminal() || alloc.job.version < job.version)
    };
    let of_group = snapshot.allocs_of_job(&key).filter(|alloc| *alloc.group == *question.group);
    of_group.filter(|alloc| i64::from(alloc.index) < task_group.count && is_due(alloc)).find_map(|alloc| {
        let earlier = WayBack::find(snapshot, job, alloc).map(|way| way.node.id);
        let preferred = earlier.or_else(|| snapshot.data_node(job, task_group, alloc.index, Some(alloc)));
        let request = Request { index: alloc.index, preferred, ..Request::default() };
        preferred.filter(|_| {
            placer.awaits_home(job, group, &request).is_some()
                || placer.awaits_ending_work(job, group, &request)
        })
    })
}

/// Returns why the group's gang did not fit at its last try, which room for one member does not change.
fn gang_failure<'a>(snapshot: &'a Snapshot, question: &Question<'_>) -> Option<&'a PassMetrics> {
    question.job.gang_of(question.group).filter(|_| question.without.is_none())?;
    let key = question.job.key();
    let blocked = snapshot.open_evals_of_job(&key).find(|eval| eval.status == EvalStatus::Blocked)?;
    let pass = &*blocked.failed.get(question.group)?.pass;
    matches!(
        pass.wait_reason(),
        WaitReason::Obstacle(Obstacle::Gang { .. } | Obstacle::RestOfGang) | WaitReason::Limit(..)
    )
    .then_some(pass)
}

/// Returns the nodes that are held for a job, if a younger one of its priority waits for room in its pool.
fn contested_hold(snapshot: &Snapshot, job: &Job) -> Vec<NodeId> {
    let is_rival = |eval: &Eval| {
        let reason = eval.failed_group().map(|(_, metric)| metric.pass.wait_reason());
        matches!(reason, Some(WaitReason::Capacity(_) | WaitReason::Obstacle(_)))
            && snapshot.job(&eval.job).is_some_and(|other| {
                (other.priority, &other.node_pool) == (job.priority, &job.node_pool)
                    && other.job_modify_index > job.job_modify_index
            })
    };
    let has_rival = || snapshot.evals().any(|eval| eval.status == EvalStatus::Blocked && is_rival(eval));

    let own =
        snapshot.holds().filter(|held| held.job.is_version_of(job) && !held.guards_data() && has_rival());
    own.flat_map(|held| &held.hold.nodes).map(|room| room.node).collect()
}

fn node_of(pass: &GroupPass, cluster: &mut Cluster<'_>, row: usize, request: &Request) -> NodeExplained {
    let verdict = pass.explain_row(cluster, row, request);
    let lacks = pass.lacking(cluster, request.index, row);
    let node = Arc::clone(cluster.node(row));
    let device_shortage = if lacks.iter().any(|(reason, _)| reason.is_about_devices()) {
        describe_shortage(&node, cluster.node_use(row), pass.task_group())
    } else {
        None
    };

    NodeExplained {
        node: node.id,
        name: node.name.clone(),
        verdict,
        distance: pass.distance(cluster, row, &lacks),
        lacks,
        device_shortage,
        device_loss: pass.device_loss(cluster, row),
        of_group: pass.counted().of_group(row),
        fill: fill_of(cluster, row),
    }
}

fn fill_of(cluster: &mut Cluster<'_>, row: usize) -> Fill {
    let (has, used, allocs) = (cluster.has(row), cluster.used(row), cluster.allocs(row));
    let node = Arc::clone(cluster.node(row));
    let count = |number: usize| u32::try_from(number).unwrap_or(u32::MAX);
    let instances = node.resources.devices.iter().map(|device| device.instances.len() as u64).sum();
    let held = cluster.node_use(row);
    Fill {
        has,
        used,
        mbits: (has.mbits, used.mbits),
        devices: (Share::devices(instances), held.devices.iter().map(|device| device.share).sum()),
        ports: count(held.ports.len()),
        cores: count(held.cores.len()),
        allocs,
    }
}
