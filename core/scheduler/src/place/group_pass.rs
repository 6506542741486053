//! One group of one job version over all candidate nodes: filtered once, scored once, then followed row by row.

use std::collections::BTreeSet;
use std::sync::Arc;

use model::{Alloc, AllocId, EvalId, GroupAsk, Job, NodeStatus, TaskGroup};

use super::GroupFeasibility;
use super::change::{Change, Log};
use super::cohorts::AllCohorts;
use super::counted::Counted;
use super::group_feasibility::asks_alike;
use super::ranking::{Ranking, RowScore};
use super::recent_parts::RecentParts;
use super::roster::{Roster, Single};
use super::tally::{Tally, Verdict};
use super::ties::Ties;
use crate::cluster::{Cluster, asks_exclusive, asks_host_volume, asks_own_volume};
use crate::feasible::{Feasibility, Mounts};
use crate::rank::{Algorithm, TaskMix};
use crate::reason::Reason;

/// Changes beyond which a pass catches up row by row instead of change by change.
const FAR_BEHIND: usize = 32;

/// One group over all candidate nodes.
#[derive(Debug, Clone)]
pub(crate) struct GroupPass {
    pub(super) job: Arc<Job>,
    /// Place of the group in its job.
    pub(super) group: usize,
    pub(super) ask: GroupAsk,
    pub(super) exclusive: Exclusive,
    /// The number of ports that it requests, if all of them are dynamic.
    pub(super) dynamic_ports: Option<usize>,
    pub(super) volumes: HostVolumes,
    /// Whether tasks ask for networks of their own.
    pub(super) own_networks: bool,
    pub(super) algorithm: Algorithm,
    /// Set if the score is `pack` and candidates have devices.
    pub(super) mix: Option<Arc<TaskMix>>,
    /// Whether cohorts with idle devices are still unranked. They score below 0, so they matter only when other nodes run out.
    pub(super) defers_idle_devices: bool,
    /// Whether allocations of the group keep apart.
    pub(super) anti_affinity: bool,
    pub(super) ties: Ties,
    pub(super) feasible: Arc<GroupFeasibility>,
    ruled_out: Option<BTreeSet<u64>>,
    /// Number of the allocation that the filters were asked about.
    pub(super) index: u32,
    pub(super) counted: Counted,
    pub(super) mounts: Mounts,
    pub(super) roster: Roster,
    pub(super) tally: Tally,
    pub(super) ranking: Option<Ranking>,
    pub(super) recent_parts: RecentParts,
    /// The number of log entries processed so far.
    followed: usize,
    /// About how many allocations are to be placed.
    pub(super) expected: usize,
}

/// The resources that have to be picked besides plain quantities.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Exclusive {
    Nothing,
    /// Ports: scores do not depend on which.
    Ports,
    /// Cores or devices: scores depend on which.
    Scored,
}

impl Exclusive {
    pub(super) fn of(group: &TaskGroup) -> Self {
        let asked = group.tasks.iter().filter_map(|task| task.resources.as_ref());
        if !asks_exclusive(group) {
            Self::Nothing
        } else if asked.into_iter().any(|asked| asked.cores > 0 || !asked.devices.is_empty()) {
            Self::Scored
        } else {
            Self::Ports
        }
    }
}

/// Whether others may keep the group off a volume of a host.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum HostVolumes {
    /// It asks for none.
    Nothing,
    /// Only who has it for itself.
    Shared,
    /// Everybody who has it.
    Own,
}

impl HostVolumes {
    fn of(group: &TaskGroup) -> Self {
        if asks_own_volume(group) {
            Self::Own
        } else if asks_host_volume(group) {
            Self::Shared
        } else {
            Self::Nothing
        }
    }
}

/// The inputs of a pass besides its nodes.
#[derive(Debug, Clone, Copy)]
pub(crate) struct PassRules<'r> {
    pub(crate) algorithm: Algorithm,
    pub(crate) eval: EvalId,
    /// Spread weights of the groups placed before.
    pub(crate) earlier_weight: f64,
    /// Classes that were ruled out when allocations were to be updated where they run.
    pub(crate) ruled_out: Option<&'r BTreeSet<u64>>,
    /// About how many allocations are to be placed: only the time that it takes depends on it.
    pub(crate) expected: usize,
}

impl GroupPass {
    /// Looks at every candidate. `existing` is what the job had before the plan, and `log` what the plan did since.
    pub(crate) fn new(
        cluster: &mut Cluster<'_>,
        job: &Arc<Job>,
        group: usize,
        rules: PassRules<'_>,
        index: u32,
        existing: &mut Log,
        log: &mut Log,
    ) -> Self {
        let task_group = &job.task_groups[group];
        let feasible = GroupFeasibility::of(cluster, job, group, rules.ruled_out, index);
        let anti_affinity = rules.algorithm != Algorithm::Pack || !job.kind().is_batch();
        let mix = match rules.algorithm {
            Algorithm::Pack => cluster.candidate_set().task_mix(cluster.snapshot()),
            Algorithm::Binpack | Algorithm::Spread => None,
        };
        let mut pass = Self {
            ask: GroupAsk::of(task_group),
            exclusive: Exclusive::of(task_group),
            dynamic_ports: task_group
                .all_networks()
                .map(|(_, ask)| ask.reserved_ports.is_empty().then_some(ask.dynamic_ports.len()))
                .sum(),
            volumes: HostVolumes::of(task_group),
            own_networks: task_group.tasks.iter().any(|task| task.own_network().is_some()),
            algorithm: rules.algorithm,
            mix,
            defers_idle_devices: false,
            anti_affinity,
            ties: Ties::new(rules.eval, rules.algorithm, cluster.len(), feasible.sets.is_some()),
            index,
            counted: Counted::new(cluster, job, task_group, &feasible, rules.earlier_weight, existing),
            mounts: Mounts::default(),
            roster: Roster::new(cluster.candidate_set(), AllCohorts::default()),
            tally: Tally::default(),
            ranking: None,
            recent_parts: RecentParts::default(),
            followed: log.all().len(),
            // Where allocations need not keep apart, the best row stays the best one for a while.
            expected: if anti_affinity { rules.expected } else { rules.expected / 16 },
            ruled_out: rules.ruled_out.cloned(),
            feasible,
            job: Arc::clone(job),
            group,
        };
        pass.scan(cluster);
        // The scan saw the room that other groups took.
        for change in log.of(pass.counted.only_group(), 0) {
            pass.follow(cluster, change);
        }
        pass
    }

    /// Whether other groups may take this pass over. It is worth that where they would have to count all allocations of the
    /// job anew.
    pub(crate) fn is_reusable(&self) -> bool {
        self.counted.is_of_job()
            && self.ruled_out.is_none()
            && self.task_group().volumes.is_empty()
            && !self.feasible.filter.depends_on_past()
    }

    /// Whether a group of this version of the job asks what this one does.
    pub(crate) fn serves(&self, job: &Job, group: usize) -> bool {
        let other = &job.task_groups[group];
        job.version == self.job.version
            && self.exclusive != Exclusive::Scored
            && GroupAsk::of(other) == self.ask
            && asks_alike((job, other), (job, self.task_group()))
    }

    /// Goes on as the pass of a group that it serves.
    pub(crate) fn turn_to(
        &mut self,
        cluster: &mut Cluster<'_>,
        group: usize,
        existing: &mut Log,
        log: &mut Log,
    ) {
        self.catch_up(cluster, log, self.index);
        self.group = group;
        let name = self.job.task_groups[group].name.as_str();
        let changes = [existing.of(Some(name), 0), log.of(Some(name), 0)].concat();
        for row in self.counted.turn_to(name, &changes) {
            self.refresh(cluster, row);
        }
    }

    pub(crate) fn job(&self) -> &Arc<Job> {
        &self.job
    }

    pub(crate) fn task_group(&self) -> &TaskGroup {
        &self.job.task_groups[self.group]
    }

    pub(crate) const fn tally(&self) -> &Tally {
        &self.tally
    }

    /// Whether the verdicts depend on the number of the allocation.
    pub(crate) fn per_alloc(&self) -> bool {
        self.feasible.filter.per_alloc()
    }

    pub(crate) fn feasibility(&self) -> &Feasibility {
        &self.feasible.feasibility
    }

    pub(crate) const fn counted(&self) -> &Counted {
        &self.counted
    }

    pub(crate) const fn ask(&self) -> &GroupAsk {
        &self.ask
    }

    pub(crate) fn verdict(&self, row: usize) -> Verdict {
        match self.feasible.verdicts[row] {
            Verdict::Open => self.roster.verdict(row),
            closed @ (Verdict::Filtered(_) | Verdict::Exhausted(_)) => closed,
        }
    }

    /// Returns the reason why filters keep the group off a node, regardless of the verdict on its class.
    pub(crate) fn reason_alone(&self, node: &model::Node, index: u32) -> Option<model::Name> {
        self.feasible.filter.reason_alone(node, index)
    }

    /// Returns the reason why volumes held by others, or distinct rules, keep the group off a row, if they do.
    pub(super) fn kept_off(&self, cluster: &mut Cluster<'_>, row: usize) -> Option<Reason> {
        let volume = self.lacks_volume(cluster, row).then_some(Reason::HostVolumeMissing);
        let mounted = || {
            // Most groups mount nothing, and then the node's record is not read.
            let mounts = Some(&self.mounts).filter(|mounts| !mounts.is_empty())?;
            mounts.reason(cluster.csi(), cluster.node(row)).map(Reason::CsiVolume)
        };
        volume.or_else(mounted).or_else(|| self.counted.reason(row))
    }

    /// Whether a row passes the filters, but another allocation has its host volume.
    pub(super) fn awaits_volume(&self, cluster: &mut Cluster<'_>, row: usize) -> bool {
        self.feasible.verdicts[row] == Verdict::Open && self.lacks_volume(cluster, row)
    }

    /// Whether a host volume of a row is another allocation's own, or would have to be the group's.
    fn lacks_volume(&self, cluster: &mut Cluster<'_>, row: usize) -> bool {
        let may_lack = match self.volumes {
            HostVolumes::Nothing => false,
            HostVolumes::Shared => cluster.has_own_volume(row),
            HostVolumes::Own => true,
        };
        may_lack && cluster.node_use(row).keeps_volume_from(self.task_group(), self.index)
    }

    /// Every filter that keeps the group off a node, with what it lacks.
    pub(super) fn all_reasons(&self, node: &model::Node, index: u32) -> Vec<(Reason, model::Lack)> {
        self.feasible.filter.all_reasons(node, index)
    }

    /// Catches up with the log, and with another number where filters depend on it.
    pub(crate) fn catch_up(&mut self, cluster: &mut Cluster<'_>, log: &mut Log, index: u32) {
        if log.all().len() > self.followed + FAR_BEHIND && self.counted.only_group().is_some() {
            for change in log.of(self.counted.only_group(), self.followed) {
                self.counted.follow(cluster, change);
            }
            for row in log.rows(self.followed) {
                self.refresh(cluster, row);
            }
        } else {
            for change in &log.all()[self.followed..] {
                self.follow(cluster, change);
            }
        }
        self.followed = log.all().len();
        if self.per_alloc() && self.index != index {
            self.index = index;
            self.feasible =
                GroupFeasibility::of(cluster, &self.job, self.group, self.ruled_out.as_ref(), index);
            self.scan(cluster);
        } else if self.mounts.is_exclusive() {
            self.index = index;
            if self.current_mounts(cluster) != self.mounts {
                self.scan(cluster);
            }
        }
        for row in cluster.rows_sharing_ports() {
            self.refresh(cluster, row);
        }
    }

    /// Returns the CSI volumes of the next allocation, given the job's other instances and what the plan has placed.
    pub(super) fn current_mounts(&self, cluster: &Cluster<'_>) -> Mounts {
        let (state, group) = (cluster.snapshot(), self.task_group());
        let is_other_instance = |alloc: &Arc<Alloc>| {
            !alloc.is_terminal()
                && (*alloc.group != *group.name || alloc.index != self.index)
                && state.node(alloc.node).is_some_and(|node| node.status == NodeStatus::Ready || node.awaited)
        };
        let stays = |id: AllocId| {
            !self.job.kind().is_system()
                && !cluster.unmounting.contains(&id)
                && state.alloc(id).is_none_or(is_other_instance)
        };
        Mounts::of(cluster.csi(), &self.job, group, self.index, &stays)
    }

    fn follow(&mut self, cluster: &mut Cluster<'_>, change: &Change) {
        if let Some(row) = self.counted.follow(cluster, change) {
            self.refresh(cluster, row);
            for row in self.counted.sharing(row) {
                self.refresh(cluster, row);
            }
        }
    }

    /// Looks at one row again, unless filters keep the group off it.
    pub(crate) fn refresh(&mut self, cluster: &mut Cluster<'_>, row: usize) {
        if self.feasible.verdicts[row] == Verdict::Open {
            let looked = self.look(cluster, row);
            self.settle(cluster, row, looked);
        } else if let Some(ranking) = &mut self.ranking {
            ranking.touch(row);
        }
    }

    /// Notes what a look at a feasible row found.
    pub(super) fn settle(&mut self, cluster: &Cluster<'_>, row: usize, looked: (Verdict, Option<RowScore>)) {
        let (verdict, score) = looked;
        let old = self.roster.verdict(row);
        if old != verdict {
            let class = cluster.candidate_set().rows[row].class;
            self.tally.count(old, class, -1);
            self.tally.count(verdict, class, 1);
        }
        let now = Single { row: crate::candidate_set::index(row), verdict, score };
        let before = self.roster.set(now);
        if let Some(ranking) = &mut self.ranking {
            ranking.set(before, now);
        }
    }
}
