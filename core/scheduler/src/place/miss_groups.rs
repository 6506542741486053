//! Rows that refuse an allocation for the same reasons, so that a failed placement examines one row of each group.

use std::collections::BTreeMap;
use std::ops::Range;

use super::cohorts::Common;
use super::group_pass::GroupPass;
use super::picks::DevicePicker;
use super::shortage::Shortage;
use super::tally::Verdict;
use crate::candidate_set::index;
use crate::cluster::Cluster;

/// Rows with the same first reason, which is the only one either for all of them or for none.
#[derive(Debug, Clone, Copy)]
pub(super) struct MissGroup {
    /// The first of the rows that lack the least.
    pub(super) nearest: usize,
    pub(super) rows: u32,
    gap: Gap,
}

/// The number of plain resources that are short, then the missing amount of the first reason.
type Gap = (usize, u64);

/// The properties that the rows of a group share.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
struct Signature {
    /// The profile of a filtered row, or the reason of an exhausted one.
    cause: u32,
    is_filtered: bool,
    lacks_devices: bool,
    /// The number of plain resources that are short, up to 2.
    short: u8,
    /// The hash of cores and devices, where the other fields say too little about them.
    hardware: u64,
}

impl GroupPass {
    /// Groups those of `rows` that are not open, in the order of their nearest rows.
    pub(super) fn miss_groups(&self, cluster: &Cluster<'_>, rows: Range<usize>) -> Vec<MissGroup> {
        let alone = |row| MissGroup { nearest: row, rows: 1, gap: Gap::default() };
        let picker = &self.feasible.picker;
        if !self.roster.has_cohorts() || rows.len() <= 1 || picker.needs_sample {
            return rows.filter(|&row| self.verdict(row) != Verdict::Open).map(alone).collect();
        }

        let mut is_special = vec![false; cluster.len()];
        let singles = self.roster.singles().iter().map(|single| single.row as usize);
        for row in singles.chain(cluster.unstamped_rows()).chain(self.counted.rows().iter().copied()) {
            is_special[row] = true;
        }

        let profiles = self.filter_profiles(cluster);
        let mut groups = Vec::new();
        let mut alike: BTreeMap<Signature, MissGroup> = BTreeMap::new();
        // In the order of slots, so that the columns are read sequentially.
        for (slot, node) in cluster.candidate_set().by_slot.iter().enumerate() {
            let row = node.row as usize;
            if !rows.contains(&row) {
                continue;
            }

            let is_filtered = self.feasible.verdicts[row] != Verdict::Open;
            let cause = if is_filtered {
                profiles.get(row).copied()
            } else {
                // Such a row may lack further ports, of which its signature would say nothing.
                let lacks_port = self.roster.shortages[self.roster.cohort_of(slot)] == Some(Shortage::Port);
                self.roster.exhaustion(slot).filter(|_| !lacks_port).map(u32::from)
            };
            let Some(cause) = cause.filter(|_| !is_special[row]) else {
                groups.extend((self.verdict(row) != Verdict::Open).then(|| alone(row)));
                continue;
            };

            let (signature, gap) =
                self.signature(&Common::of_slot(cluster, slot, row), cause, is_filtered, picker);
            let group = alike.entry(signature).or_insert(MissGroup { nearest: row, rows: 0, gap });
            group.rows += 1;
            (group.gap, group.nearest) = (group.gap, group.nearest).min((gap, row));
        }

        groups.extend(alike.into_values());
        groups.sort_unstable_by_key(|group| group.nearest);
        groups
    }

    /// Returns a number for each row. Filtered rows have the same one if they fail the same filters and have the same device
    /// models. Empty if filtered nodes have to be examined one by one.
    fn filter_profiles(&self, cluster: &Cluster<'_>) -> &[u32] {
        if self.feasible.filter.is_unique()
            || self.dynamic_ports.is_none()
            || !self.task_group().volumes.is_empty()
        {
            return &[];
        }

        self.feasible.filter_profiles.get_or_init(|| {
            let view = cluster.candidate_set().view();
            let mut numbers = BTreeMap::new();
            let mut profile = |row: usize| {
                let reasons = self.all_reasons(cluster.node(row), self.index);
                let reasons: Vec<_> = reasons.iter().map(|(reason, _)| reason.to_string()).collect();
                let devices = cluster.committed_devices(row).into_iter().flat_map(|devices| &devices.groups);
                let models: Vec<_> = devices.map(|group| group.model).collect();

                let next = index(numbers.len());
                *numbers.entry((reasons, models)).or_insert(next)
            };

            let firsts = view.kinds.iter().map(|kind| kind.first as usize);
            let of_kinds =
                firsts.map(|row| if self.feasible.verdicts[row] == Verdict::Open { 0 } else { profile(row) });
            view.for_every_node(&of_kinds.collect::<Vec<_>>())
        })
    }

    #[inline]
    fn signature(
        &self,
        common: &Common,
        cause: u32,
        is_filtered: bool,
        picker: &DevicePicker,
    ) -> (Signature, Gap) {
        let devices = picker.shortfall(common.hardware);
        let missing = common.missing(self.plain_amounts());
        let short = missing.iter().filter(|amount| **amount > 0).count();
        let is_plain = devices == 0 && !is_filtered;

        let signature = Signature {
            cause,
            is_filtered,
            lacks_devices: devices > 0,
            short: u8::from(short > 0) + u8::from(short > 1 && is_plain),
            hardware: if self.ask.cores > 0 || picker.requests() > 1 { common.hardware.hash } else { 0 },
        };
        let first =
            if is_plain { missing.into_iter().find(|amount| *amount > 0).unwrap_or(0) } else { devices };
        (signature, (short, first))
    }
}
