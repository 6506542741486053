//! The scan: a first look at all rows.
//!
//! Cohorts are scanned in single precision if they say all that matters to a group. Only rows that differ from their
//! cohort are then looked at one by one: those that this plan or one in flight changed, those with allocations of the group,
//! those whose ports are contended, and those that a distinct rule or a CSI volume keeps the group off. Other groups look at every row.

use std::ops::Range;

use state::columns::{CHUNK, HeldColumns};

use super::chunk_scan::{ChunkScanner, Findings};
use super::cohorts::AllCohorts;
use super::group_pass::{Exclusive, GroupPass, HostVolumes};
use super::ranking::Ranking;
use super::roster::Roster;
use super::shortage::{ByShortage, Shortage};
use super::tally::Verdict;
use crate::cluster::Cluster;
use crate::parallel::map_runs;
use crate::rank::{Bounds, Scan};

impl GroupPass {
    /// Looks at every row anew.
    pub(super) fn scan(&mut self, cluster: &mut Cluster<'_>) {
        let version = self.tally.version + 1;
        self.tally.clone_from(&self.feasible.tally);
        self.tally.version = version;
        self.mounts = self.current_mounts(cluster);
        let terms = 1 + u8::from(self.feasible.affinity.is_some());
        self.defers_idle_devices = false;
        let Some(scan) = self.plain_scan(terms) else {
            self.roster = Roster::new(cluster.candidate_set(), AllCohorts::default());
            self.ranking = Some(Ranking::new(self.feasible.sets.as_ref(), 0, terms, self.expected));
            return (0..cluster.len()).for_each(|row| self.refresh(cluster, row));
        };

        cluster.stamp_changes();
        let rows = self.special_rows(cluster);
        self.roster = Roster::new(cluster.candidate_set(), self.feasible.cohorts(cluster));
        self.defers_idle_devices = self.mix.is_some()
            && self.exclusive != Exclusive::Scored
            && terms == 1
            && self.feasible.sets.is_none()
            && cluster.candidate_set().device_models.nodes() < cluster.len();
        let Findings { bounds, shortages, exhausted, predictions, singles } =
            self.scan_cohorts(cluster, &scan);

        self.count_exhausted(&exhausted);
        self.roster.shortages = shortages;
        self.ranking = Some(Ranking::new(self.feasible.sets.as_ref(), bounds.len(), terms, self.expected));
        self.roster.bounds = Bounds::new(bounds);
        self.roster.predictions = predictions;
        rows.into_iter().chain(singles).for_each(|row| self.refresh(cluster, row));
    }

    /// Adds the cohorts with idle devices to the ranking.
    pub(super) fn rank_deferred(&mut self, cluster: &Cluster<'_>) {
        self.defers_idle_devices = false;
        let Some(scan) = self.plain_scan(1) else { return };
        let Findings { bounds, predictions, .. } = self.scan_cohorts(cluster, &scan);

        self.ranking = Some(Ranking::new(None, bounds.len(), 1, self.expected));
        self.roster.bounds = Bounds::new(bounds);
        self.roster.predictions = predictions;
    }

    /// Builds the scan to run over the cohorts; none when they do not capture everything that matters.
    fn plain_scan(&self, terms: u8) -> Option<Scan> {
        if self.volumes == HostVolumes::Own || self.own_networks {
            return None;
        }
        let is_mean = self.counted.spreads.is_empty();
        Scan::new(self.algorithm, &self.ask, if is_mean { 1.0 / f32::from(terms) } else { 1.0 })
    }

    /// Scores all cohorts. Only picking cores and devices is enough work to share between threads.
    fn scan_cohorts(&self, cluster: &Cluster<'_>, scan: &Scan) -> Findings {
        let chunks = &self.roster.chunks;
        let places =
            |run: Range<usize>| -> usize { chunks[run].iter().map(|(_, cohorts)| cohorts.places()).sum() };
        let scan_run = |run: Range<usize>| {
            let mut scanner = ChunkScanner::new(self, cluster, places(run.clone()));
            for chunk in run {
                scanner.scan(scan, &chunks[chunk].1, self.roster.first_of(chunk));
            }
            scanner.findings
        };

        match self.exclusive {
            Exclusive::Nothing | Exclusive::Ports => scan_run(0..chunks.len()),
            Exclusive::Scored => {
                map_runs(chunks.len(), places(0..chunks.len()), scan_run, Findings::followed_by)
            }
        }
    }

    /// Adds the rows without room to the tally.
    fn count_exhausted(&mut self, by_class: &[ByShortage<i32>]) {
        for (kind, shortage) in Shortage::ALL.into_iter().enumerate() {
            if by_class.iter().all(|rows| rows[kind] == 0) {
                continue;
            }

            let reason = self.tally.reason(&shortage.reason(self.feasible.static_ports.as_ref()).to_string());
            self.roster.reasons[kind] = reason;
            for (class, rows) in (0..).zip(by_class) {
                self.tally.count(Verdict::Exhausted(reason), class, rows[kind]);
            }
        }
    }

    /// The rows of which their cohorts do not say all, in order.
    fn special_rows(&self, cluster: &Cluster<'_>) -> Vec<usize> {
        let mut rows = cluster.unstamped_rows();
        rows.extend(self.counted.rows());
        rows.extend(self.counted.rows_beyond_limits());
        if !self.mounts.is_empty() {
            self.add_unmountable(cluster, &mut rows);
        }
        if self.volumes == HostVolumes::Shared {
            rows.extend(rows_where(cluster, |held, place| held.own_volume[place]));
            rows.extend(cluster.changed().map(|(row, _)| row));
        }
        if self.exclusive != Exclusive::Nothing && !self.feasible.ports.is_empty() {
            self.add_contended(cluster, &mut rows);
        }
        if self.exclusive == Exclusive::Scored {
            rows.extend(cluster.snapshot().columns().contested().filter_map(|id| cluster.row(id)));
        }
        rows.sort_unstable();
        rows.dedup();
        rows
    }

    /// Adds the rows that cannot have the group's CSI volumes. Nodes with the same plugins differ only in the volumes that they have.
    fn add_unmountable(&self, cluster: &Cluster<'_>, rows: &mut Vec<usize>) {
        let table = cluster.csi();
        let cannot_mount = |row: &usize| self.mounts.reason(table, cluster.node(*row)).is_some();
        for alike in cluster.candidate_set().by_csi_plugins() {
            let alike = || alike.iter().map(|row| *row as usize);
            let without_volumes = alike().find(|row| table.volumes_on(cluster.id(*row)).next().is_none());
            if without_volumes.is_none_or(|row| cannot_mount(&row)) || self.mounts.is_bound_to_node() {
                rows.extend(alike().filter(cannot_mount));
            }
        }
        rows.extend(table.nodes_with_volumes().filter_map(|node| cluster.row(node)).filter(cannot_mount));
    }

    /// Adds the rows that may have too few dynamic ports, and those whose static ports have changed hands since the snapshot.
    fn add_contended(&self, cluster: &Cluster<'_>, rows: &mut Vec<usize>) {
        let networks = self.task_group().all_networks().map(|(_, network)| network);
        let wanted: usize = networks.map(|ask| ask.reserved_ports.len() + ask.dynamic_ports.len()).sum();
        let fixed = self.feasible.static_ports.as_ref();
        let is_short = |row: usize, held: usize| (self.feasible.ports[row] as usize) < held + wanted;
        rows.extend(&self.feasible.unsure_of_ports);
        let fewest = self.feasible.fewest_ports as usize;
        let has_enough = cluster.most_ports().is_some_and(|most| most + wanted <= fewest);
        if fixed.is_none() && has_enough {
            return;
        }

        let committed = |row: usize| cluster.snapshot().columns().held(cluster.id(row));
        for (row, used) in cluster.changed() {
            let contended = used.is_none_or(|used| {
                let is_involved =
                    |port| used.may_hold(port) || committed(row).is_some_and(|held| held.has_port(port));
                is_short(row, used.most_ports()) || fixed.is_some_and(|fixed| fixed.any(is_involved))
            });
            rows.extend(contended.then_some(row));
        }

        if !has_enough {
            let has_many = |held: &HeldColumns, place: usize| {
                held.ports[place] > 0 && held.ports[place] as usize + wanted > fewest
            };
            let crowded = rows_where(cluster, has_many).into_iter();
            rows.extend(
                crowded.filter(|row| committed(*row).is_some_and(|held| is_short(*row, held.ports.len()))),
            );
        }
    }
}

/// Returns the candidates whose place in the columns meets a condition.
fn rows_where(cluster: &Cluster<'_>, condition: impl Fn(&HeldColumns, usize) -> bool) -> Vec<usize> {
    let mut rows = Vec::new();
    let slots = cluster.candidate_set().by_slot.chunks(CHUNK);
    for (chunk, slots) in cluster.snapshot().columns().chunks().iter().zip(slots) {
        let places = (0..CHUNK).filter(|&place| condition(&chunk.held, place));
        rows.extend(places.map(|place| slots[place].row as usize).filter(|&row| row < cluster.len()));
    }
    rows
}
