//! The scan: a first look at all rows.
//!
//! Cohorts are scanned in single precision if they say all that matters to a group. Only rows that differ from their
//! cohort are then looked at one by one: those that this plan or one in flight changed, those with allocations of the group,
//! those whose ports are contended or whose devices are in use. Other groups look at every row.

use std::sync::Arc;

use super::cohorts::{AllCohorts, Cohorts, Common};
use super::group_pass::{Exclusive, GroupPass, HostVolumes};
use super::ranking::Ranking;
use super::roster::Roster;
use super::row::Last;
use super::tally::Verdict;
use crate::candidate_set::amounts;
use crate::cluster::Cluster;
use crate::feasible::Mounts;
use crate::fits::{Misfit, amounts_fit};
use crate::rank::{Bounds, LANES, Scan};

impl GroupPass {
    /// Looks at every row anew.
    pub(super) fn scan(&mut self, cluster: &mut Cluster<'_>) {
        let version = self.tally.version + 1;
        self.tally.clone_from(&self.feasible.tally);
        self.tally.version = version;
        self.mounts = Mounts::of(cluster.csi(), &self.job, self.task_group(), self.index);
        let terms = 1 + u8::from(self.feasible.affinity.is_some());
        let Some(scan) = self.plain_scan(terms) else {
            self.roster = Roster::new(cluster.candidate_set(), AllCohorts::default());
            self.ranking = Some(Ranking::new(self.feasible.sets.as_ref(), 0, terms, self.expected));
            return self.look_at_each(cluster);
        };
        cluster.stamp_changes();
        let mut rows = self.special_rows(cluster);
        let chunks = self.feasible.cohorts(cluster);
        self.roster = Roster::new(cluster.candidate_set(), Arc::clone(&chunks));
        let mut bounds = self.scan_cohorts(&chunks, &scan);
        if self.exclusive == Exclusive::Scored {
            self.score_picks(&mut bounds, terms, &mut rows);
        }
        self.ranking = Some(Ranking::new(self.feasible.sets.as_ref(), bounds.len(), terms, self.expected));
        self.roster.bounds = Bounds::new(bounds);
        rows.into_iter().for_each(|row| self.refresh(cluster, row));
    }

    /// Whether it is known what would be picked on a row on which nothing is in use. The picks may be those of another
    /// group, which asks for the same devices but for no cores.
    fn knows_picks(&self) -> bool {
        !self.feasible.picks.is_empty() && self.ask.cores == 0
    }

    /// Looks at every row; picks devices only where cores, ports or devices are in use.
    fn look_at_each(&mut self, cluster: &mut Cluster<'_>) {
        let knows_picks = self.knows_picks();
        let special = if knows_picks { self.special_rows(cluster) } else { Vec::new() };
        let mut last = Last::default();
        for row in 0..cluster.len() {
            if knows_picks && self.feasible.picks.number(row) != 0 && special.binary_search(&row).is_err() {
                let looked = self.look_at_unused(cluster, row, &mut last);
                self.settle(cluster, row, looked);
            } else {
                self.refresh(cluster, row);
            }
        }
    }

    /// Builds the scan to run over the cohorts; none when they do not capture everything that matters.
    fn plain_scan(&self, terms: u8) -> Option<Scan> {
        let closely = (self.exclusive == Exclusive::Scored && !self.knows_picks())
            || self.counted.limits_properties()
            || !self.mounts.is_empty()
            || self.volumes == HostVolumes::Own
            || self.own_networks;
        if closely {
            return None;
        }
        let is_mean = self.counted.spreads.is_empty();
        Scan::new(self.algorithm, &self.ask, if is_mean { 1.0 / f32::from(terms) } else { 1.0 })
    }

    /// Scores all cohorts, and notes which are without room.
    fn scan_cohorts(&mut self, chunks: &AllCohorts, scan: &Scan) -> Vec<f32> {
        let mut bounds = vec![0.0; chunks.iter().map(|chunk| chunk.1.columns().len() * LANES).sum()];
        let mut reasons = Vec::new();
        let mut first = 0;
        for (_, cohorts) in chunks.iter() {
            let bounds = &mut bounds[first..first + cohorts.columns().len() * LANES];
            if scan.run(cohorts.columns(), bounds) > bounds.len() - cohorts.len() {
                for cohort in (0..cohorts.len()).filter(|cohort| bounds[*cohort] == f32::NEG_INFINITY) {
                    self.note_full(cohorts, cohort, first + cohort, &mut reasons);
                }
            }
            first += bounds.len();
        }
        bounds
    }

    /// Counts the rows of a cohort that is without room. `reasons` are the numbers of the dimensions met so far.
    fn note_full(
        &mut self,
        cohorts: &Cohorts,
        cohort: usize,
        number: usize,
        reasons: &mut Vec<(Misfit, u16)>,
    ) {
        let Common { has, used, capped } = cohorts.common(cohort);
        let after = amounts(&used).plus(self.plain_amounts());
        let fits = if capped { Err(Misfit::MaxAllocs) } else { amounts_fit(amounts(&has), after) };
        let Err(misfit) = fits else { return };
        let known = reasons.iter().find(|known| known.0 == misfit).map(|known| known.1);
        let reason = known.unwrap_or_else(|| {
            let reason = self.tally.misfit(&misfit);
            reasons.push((misfit, reason));
            reason
        });
        self.roster.exhaust(number, reason);
        for member in cohorts.members(cohort) {
            self.tally.count(Verdict::Exhausted(reason), member.class, 1);
        }
    }

    /// Replaces the bounds, which know nothing of devices, by exact scores. Adds the rows of cohorts that cannot be
    /// ranked as one: nothing can be picked there, or spreads would rank them with rows that have fewer terms.
    fn score_picks(&self, bounds: &mut [f32], terms: u8, rows: &mut Vec<usize>) {
        let is_mean = self.counted.spreads.is_empty();
        let mut last = Last::default();
        for (number, bound) in bounds.iter_mut().enumerate() {
            let (cohorts, cohort) = self.roster.cohort(number);
            if cohort >= cohorts.len() {
                continue;
            }
            let members = cohorts.members(cohort);
            let score = self.score_cohort(cohorts, cohort, &mut last).with_tie(0);
            if self.feasible.picks.number(members[0].row as usize) == 0 || !(is_mean || score.terms == terms)
            {
                rows.extend(members.iter().map(|member| member.row as usize));
            } else if *bound > f32::NEG_INFINITY {
                *bound = Bounds::rounded(if is_mean { score.mean_key(0).score } else { score.sum });
            }
        }
    }

    /// The rows of which their cohorts do not say all, in order.
    fn special_rows(&self, cluster: &Cluster<'_>) -> Vec<usize> {
        let mut rows = cluster.unstamped_rows();
        rows.extend(self.counted.rows());
        let held = || cluster.snapshot().columns().all_held();
        if self.volumes == HostVolumes::Shared {
            let own = held().filter(|(_, held)| !held.volumes.is_empty());
            rows.extend(own.filter_map(|(id, _)| cluster.row(id)));
            rows.extend(cluster.changed().map(|(row, _)| row));
        }
        match self.exclusive {
            Exclusive::Nothing => {}
            Exclusive::Ports => self.add_contended(cluster, &mut rows),
            Exclusive::Scored => {
                rows.extend(held().filter_map(|(id, _)| cluster.row(id)));
                rows.extend(cluster.changed().map(|(row, _)| row));
            }
        }
        rows.sort_unstable();
        rows.dedup();
        rows
    }

    /// Adds the rows on which ports of the group may be taken.
    fn add_contended(&self, cluster: &Cluster<'_>, rows: &mut Vec<usize>) {
        let networks = || self.task_group().all_networks().map(|(_, network)| network);
        let wanted: usize = networks().map(|ask| ask.reserved_ports.len() + ask.dynamic_ports.len()).sum();
        let fixed: Vec<u16> = networks()
            .flat_map(|ask| &ask.reserved_ports)
            .filter_map(|port| u16::try_from(port.value).ok())
            .collect();
        let is_short = |row: usize, held: usize| (self.feasible.ports[row] as usize) < held + wanted;
        rows.extend(&self.feasible.unsure_of_ports);
        let fewest = self.feasible.fewest_ports as usize;
        if fixed.is_empty() && cluster.most_ports().is_some_and(|most| most + wanted <= fewest) {
            return;
        }
        for (row, used) in cluster.changed() {
            let contended = used.is_none_or(|used| {
                is_short(row, used.most_ports()) || fixed.iter().any(|port| used.may_hold(*port))
            });
            rows.extend(contended.then_some(row));
        }
        // Both are in the order of ids.
        let mut row = 0;
        let ids = &cluster.candidate_set().ids;
        for (id, held) in cluster.snapshot().columns().all_held() {
            while ids.get(row).is_some_and(|known| *known < id) {
                row += 1;
            }
            let taken = |port: &u16| held.ports.binary_search_by_key(port, |held| held.port).is_ok();
            if ids.get(row) == Some(&id) && (is_short(row, held.ports.len()) || fixed.iter().any(taken)) {
                rows.push(row);
            }
        }
    }
}
