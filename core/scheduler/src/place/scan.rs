//! The first look at all rows.
//!
//! Where the columns of the snapshot say all that matters they are scanned in single precision, and only rows that
//! differ from them are looked at one by one: those that the plan or claims changed, those with allocations of the
//! job, those whose ports are contended. Groups whose scores depend on what is picked look at every row, and closely at
//! those on which something of the kind is in use.

use std::sync::Arc;

use state::columns::CHUNK;

use super::group_pass::{Exclusive, GroupPass, HostVolumes};
use super::picks::PicksByRow;
use super::ranking::Ranking;
use super::score::Last;
use super::tally::Verdict;
use crate::cluster::Cluster;
use crate::feasible::Mounts;
use crate::fits::{Misfit, amounts_fit};
use crate::rank::Scan;

impl GroupPass {
    /// Looks at every row anew.
    pub(super) fn scan(&mut self, cluster: &mut Cluster<'_>) {
        let version = self.tally.version + 1;
        self.verdicts = Arc::clone(&self.feasible.verdicts);
        self.tally.clone_from(&self.feasible.tally);
        self.tally.version = version;
        self.mounts = Mounts::of(cluster.csi(), &self.job, self.task_group(), self.index);
        let terms = 1 + u8::from(self.feasible.affinity.is_some());
        let (bounds, rows) = match self.plain_scan(terms) {
            Some(scan) => (self.scan_columns(cluster, &scan), self.special_rows(cluster)),
            None => {
                let open = |row: &usize| self.verdicts[*row] == Verdict::Open;
                (
                    vec![f32::NEG_INFINITY; cluster.frame().by_slot.len()],
                    (0..cluster.len()).filter(open).collect(),
                )
            }
        };
        let sets = self.feasible.sets.as_ref();
        self.ranking = Some(Ranking::new(cluster.frame(), sets, bounds, terms, self.expected));
        if self.exclusive == Exclusive::Scored {
            self.look_where_used(cluster, &rows);
        } else {
            rows.into_iter().for_each(|row| self.refresh(cluster, row));
        }
    }

    /// Looks at rows of which scores depend on what is picked: closely only where cores, ports or devices are in use.
    fn look_where_used(&mut self, cluster: &mut Cluster<'_>, rows: &[usize]) {
        // The picks may be those of another group, which asks for the same devices but for no cores.
        self.picks = if self.feasible.picks.is_empty() || self.ask.cores > 0 {
            PicksByRow::new(cluster.len())
        } else {
            self.feasible.picks.asking(self.ask.cpu_mhz)
        };
        let mut special = self.special_rows(cluster).into_iter().peekable();
        let mut last = Last::default();
        for &row in rows {
            while special.next_if(|one| *one < row).is_some() {}
            if self.picks.number(row) == 0 || special.peek() == Some(&row) {
                self.refresh(cluster, row);
            } else {
                let looked = self.look_at_unused(cluster, row, &mut last);
                self.settle(cluster, row, looked);
            }
        }
    }

    /// What to scan the columns for; none when they do not say all that matters.
    fn plain_scan(&self, terms: u8) -> Option<Scan> {
        let closely = self.exclusive == Exclusive::Scored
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

    /// Scores all slots, and notes which open rows are without room.
    fn scan_columns(&mut self, cluster: &Cluster<'_>, scan: &Scan) -> Vec<f32> {
        let none = [0.0; CHUNK];
        let mut bounds = vec![f32::NEG_INFINITY; cluster.frame().by_slot.len()];
        let columns = cluster.snapshot().columns().chunks();
        for (number, (chunk, bounds)) in columns.iter().zip(bounds.as_chunks_mut::<CHUNK>().0).enumerate() {
            let open = &self.feasible.open.as_chunks::<CHUNK>().0[number];
            let affinity = self.feasible.affinity_by_slot.as_chunks::<CHUNK>().0.get(number).unwrap_or(&none);
            let full = scan.chunk(chunk, open, affinity, bounds);
            if full > 0 {
                self.note_full(cluster, number * CHUNK);
            }
        }
        bounds
    }

    /// Counts the open rows of a chunk that are without room.
    fn note_full(&mut self, cluster: &Cluster<'_>, first: usize) {
        let asked = self.plain_amounts();
        for slot in first..first + CHUNK {
            if self.feasible.open[slot] == 0 {
                continue;
            }
            let row = cluster.frame().by_slot[slot].row as usize;
            let (used, allocs) = cluster.as_in_columns(row);
            let max = cluster.frame().max_allocs[row];
            let misfit = if max > 0 && allocs >= max {
                Err(Misfit::MaxAllocs)
            } else {
                amounts_fit(cluster.has(row), used.plus(asked))
            };
            if let Err(misfit) = misfit {
                let exhausted = Verdict::Exhausted(self.tally.misfit(&misfit));
                Arc::make_mut(&mut self.verdicts)[row] = exhausted;
                self.tally.count(exhausted, cluster.frame().class[row], 1);
            }
        }
    }

    /// The open rows of which the columns do not say all.
    fn special_rows(&self, cluster: &Cluster<'_>) -> Vec<usize> {
        let mut rows = cluster.changed_rows();
        rows.extend(self.counted.rows());
        if self.volumes == HostVolumes::Shared {
            let held = cluster.snapshot().columns().all_held();
            let own = held.filter(|(_, held)| !held.volumes.is_empty());
            rows.extend(own.filter_map(|(id, _)| cluster.row(id)));
        }
        match self.exclusive {
            Exclusive::Nothing => {}
            Exclusive::Ports => self.add_contended(cluster, &mut rows),
            Exclusive::Scored => {
                let held = cluster.snapshot().columns().all_held();
                rows.extend(held.filter_map(|(id, _)| cluster.row(id)));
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
        let open = |row: usize| self.feasible.verdicts[row] == Verdict::Open;
        rows.extend((0..cluster.len()).filter(|row| open(*row) && self.feasible.ports[*row] == 0));
        // Both are in the order of ids.
        let mut row = 0;
        for (id, held) in cluster.snapshot().columns().all_held() {
            while row < cluster.len() && cluster.id(row) < id {
                row += 1;
            }
            if row >= cluster.len() || cluster.id(row) != id || !open(row) {
                continue;
            }
            let free = (self.feasible.ports[row] as usize).saturating_sub(held.ports.len());
            let taken = |port: &u16| held.ports.binary_search_by_key(port, |held| held.port).is_ok();
            if free < wanted || fixed.iter().any(taken) {
                rows.push(row);
            }
        }
    }
}
