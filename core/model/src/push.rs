//! A push of allocations in several messages: one holds only so much, and jobs may be large.
//!
//! Limits: a piece has at least one job, however large; the assignments of one job may be in several pieces.

use std::sync::Arc;

use crate::link::{AllocPush, Assignment};
use crate::{Job, Roster};

/// Bytes that an assignment takes in a message, about, beside its job.
const ASSIGNMENT: usize = 1_024;

impl AllocPush {
    /// Returns the allocations whose end the client has reported. Servers of the first release, which name no cluster, mix them with
    /// those that they have given up.
    #[must_use]
    pub fn reported_ends(&self) -> &[crate::AllocId] {
        if self.cluster.is_empty() { &[] } else { &self.ended }
    }

    /// Cuts a push into pieces whose jobs and assignments take at most `most` bytes; `size` tells what a job takes. Who
    /// joins them has the same push again.
    #[must_use]
    pub fn cut(self, most: usize, size: impl Fn(&Job) -> usize) -> Vec<Self> {
        let Self { jobs, mut allocs, ended, removed, disks, .. } = self;
        let sizes: Vec<usize> = jobs.iter().map(|job| size(job)).collect();
        let head = || Self {
            index: self.index,
            complete: self.complete,
            report: self.report,
            ineligible: self.ineligible,
            cluster: Arc::clone(&self.cluster),
            more: true,
            ..Self::default()
        };
        allocs.sort_by_key(|assignment| assignment.job);
        let (mut pieces, mut piece) = (Vec::new(), head());
        let (mut bytes, mut present) = (0, None);
        for assignment in allocs {
            let at = usize::try_from(assignment.job).unwrap_or(usize::MAX);
            let Some((job, size)) = jobs.get(at).zip(sizes.get(at)) else { continue };
            let own = ASSIGNMENT + assignment.roster.as_deref().map_or(0, roster_size);
            let added = own + if present == Some(at) { 0 } else { *size };
            if bytes > 0 && bytes + added > most {
                pieces.push(std::mem::replace(&mut piece, head()));
                (bytes, present) = (0, None);
            }
            if present != Some(at) {
                piece.jobs.push(Arc::clone(job));
                bytes += size;
                present = Some(at);
            }
            bytes += own;
            let job = u32::try_from(piece.jobs.len() - 1).unwrap_or(u32::MAX);
            piece.allocs.push(Assignment { job, ..assignment });
        }
        pieces.push(Self { ended, removed, disks, more: false, ..piece });
        pieces
    }

    /// Goes on with the next piece of the same push.
    pub fn join(&mut self, next: Self) {
        let before = u32::try_from(self.jobs.len()).unwrap_or(u32::MAX);
        self.jobs.extend(next.jobs);
        let shifted = |one: Assignment| Assignment { job: one.job.saturating_add(before), ..one };
        self.allocs.extend(next.allocs.into_iter().map(shifted));
        self.ended.extend(next.ended);
        self.removed.extend(next.removed);
        self.disks = next.disks;
        self.more = next.more;
    }
}

/// Estimates the bytes of a roster, upwards.
fn roster_size(roster: &Roster) -> usize {
    let ports = roster.peers.iter().flat_map(|peer| &peer.ports);
    64 * roster.peers.len() + ports.map(|port| 64 + port.label.len()).sum::<usize>()
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::{AllocId, Assigned, DesiredStatus, Timestamp};

    fn assignment(id: u128, job: u32) -> Assignment {
        Assignment {
            id: AllocId(id),
            job,
            group: "web".into(),
            index: 0,
            desired: DesiredStatus::Run,
            assigned: Assigned::default(),
            previous: AllocId::NONE,
            earlier: Vec::new(),
            victims: Vec::new(),
            roster: None,
            deployment: None,
            no_shutdown_delay: false,
            alloc_modify_index: 1,
            created: Timestamp::NEVER,
            waits: false,
            missed: false,
            awaited_for: None,
            isolated: false,
            restart: None,
        }
    }

    /// Returns each allocation of a push with the id of its job.
    fn said(push: &AllocPush) -> Vec<(AllocId, String)> {
        let mut said: Vec<_> =
            push.allocs.iter().map(|one| (one.id, push.jobs[one.job as usize].id.clone())).collect();
        said.sort();
        said
    }

    #[test]
    fn pieces_hold_so_much_and_are_the_same_push_together() {
        let job = |id: &str| Arc::new(Job { id: id.to_owned(), ..Job::default() });
        let push = AllocPush {
            disks: Some(vec![(crate::AllocId(7), crate::link::DiskNeed::Remote)]),
            index: 9,
            complete: true,
            report: true,
            ineligible: true,
            jobs: ["a", "b", "c", "d"].map(job).into(),
            allocs: (0..12).map(|number| assignment(number, number as u32 % 4)).collect(),
            ended: vec![AllocId(50)],
            removed: vec![AllocId(51)],
            cluster: "one".into(),
            more: false,
        };
        // Each job takes 9,000 bytes.
        for (most, wanted) in [(1, 12), (11_100, 8), (12_100, 4), (30_000, 2), (50_000, 1)] {
            let mut pieces = push.clone().cut(most, |_| 9_000).into_iter();
            assert_eq!(pieces.len(), wanted, "{most}");
            let mut joined = pieces.next().expect("there is one");
            for piece in pieces {
                assert!(joined.more);
                joined.join(piece);
            }
            assert_eq!(said(&joined), said(&push));
            let rest = |push: &AllocPush| {
                let AllocPush { index, complete, report, ended, removed, cluster, more, disks, .. } =
                    push.clone();
                (index, complete, report, ended, removed, cluster, more, disks, push.ineligible)
            };
            assert_eq!(rest(&joined), rest(&push));
        }
    }
}
