//! Room on the disks that a client needs. Without it the node takes no new work, says why, and goes on by itself
//! once there is some.
//!
//! Its drivers are reported as unhealthy meanwhile ([`super::refresh`]): servers of every version heed that and leave alone
//! what runs, and whether an operator wants the node to be eligible stays as it is.

use std::path::Path;
use std::sync::Arc;
use std::time::Duration;

use tokio::sync::mpsc;

use crate::message::Message;
use crate::node_record::Shortage;
use crate::shared::Shared;
use crate::state_db::{WriteProblem, report_hang};

/// Time between two looks.
const EVERY: Duration = Duration::from_secs(2);
/// A disk with less is full: what is started there would fail soon. Of small disks it is one part in [`SHARE`].
const LEAST_BYTES: u64 = 16 << 20;
/// As `LEAST_BYTES`, for files.
const LEAST_FILES: u64 = 1_000;
const SHARE: u64 = 50;

/// The capacity and free space of a file system.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
struct Room {
    bytes: u64,
    free_bytes: u64,
    files: u64,
    free_files: u64,
}

/// Looks once before the node registers, which would otherwise attract work to a full disk.
pub(crate) async fn check_at_start(shared: &Shared) {
    let Some(why) = shortage(shared, None, None).await else { return };
    shared.node.change(|node| super::refresh::mark_full(node, &why));
    shared.node.shortage.send_replace(Some(why));
}

/// Looks for ever, and notes why the node cannot work.
pub(crate) async fn run(shared: Arc<Shared>, engine: mpsc::Sender<Message>) {
    let mut unwritable = shared.db.problem();
    let mut reported: Option<Shortage> = None;
    loop {
        let problem = unwritable.borrow_and_update().clone();
        let before = shared.node.shortage.borrow().clone();
        let now = shortage(&shared, before, problem).await;
        let has_changed = now != *shared.node.shortage.borrow();
        // What was found at the start is not reported yet.
        if has_changed || now != reported {
            reported.clone_from(&now);
            report(&shared, now);
            if reported.is_some() {
                // What has ended may be all that takes room; without an engine the client ends.
                let _ = engine.send(Message::CollectGarbage).await;
            }
        }
        tokio::select! {
            () = tokio::time::sleep(EVERY) => {}
            Ok(()) = unwritable.changed() => {}
        }
    }
}

/// Returns the reason why the node cannot work, given the previous reason and any error from writing its state.
/// Does not return while a disk hangs, so that probes do not pile up, and reports that itself.
async fn shortage(
    shared: &Shared,
    before: Option<Shortage>,
    problem: Option<WriteProblem>,
) -> Option<Shortage> {
    let was_full = matches!(before, Some(Shortage::Full(_)));
    for dir in [&shared.config.alloc_dir, &shared.config.state_dir] {
        let path = dir.clone();
        // Not `Shared::block`, whose queue may be long although the disk is well.
        let probed = tokio::task::spawn_blocking(move || probe(&path));
        let found = report_hang(probed, || report(shared, Some(Shortage::Hung(dir.clone())))).await;
        if found.ok().flatten().is_some_and(|room| room.is_full(was_full)) {
            return Some(Shortage::Full(dir.clone()));
        }
    }
    match problem? {
        WriteProblem::Hung => Some(Shortage::Hung(shared.config.state_dir.clone())),
        // It is about to be written anew.
        WriteProblem::Failed(_) if was_full => before,
        WriteProblem::Failed(error) => Some(Shortage::Unwritable(error)),
    }
}

fn report(shared: &Shared, now: Option<Shortage>) {
    shared.conditions.report(model::ConditionKind::Disk, "", now.as_ref());
    if let Some(why) = &now {
        tracing::error!(
            "{why}: this node takes no new allocations, and goes on by itself once {}",
            why.remedy()
        );
    } else {
        tracing::info!("the disk is usable again: this node takes allocations");
    }
    shared.node.shortage.send_replace(now);
}

fn probe(dir: &Path) -> Option<Room> {
    // Removing a missing file writes nothing, but waits for a frozen file system as a write does.
    let _ = std::fs::remove_file(dir.join(".probe"));
    let found = rustix::fs::statvfs(dir).ok()?;
    let bytes = |blocks: u64| blocks.saturating_mul(found.f_frsize);
    // What is kept for root does not help tasks.
    let (bytes, free_bytes) = (bytes(found.f_blocks), bytes(found.f_bavail));
    Some(Room { bytes, free_bytes, files: found.f_files, free_files: found.f_favail })
}

impl Room {
    /// Whether it is full. One that was has to have twice as much free, so that it is not full again at once. A file
    /// system that does not say what it has never is.
    fn is_full(self, was_full: bool) -> bool {
        let factor = if was_full { 2 } else { 1 };
        let short = |all: u64, free: u64, least: u64| all > 0 && free < least.min(all / SHARE) * factor;
        short(self.bytes, self.free_bytes, LEAST_BYTES) || short(self.files, self.free_files, LEAST_FILES)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_disk_is_full_before_nothing_is_left_and_until_there_is_real_room() {
        let large =
            |free_mb: u64| Room { bytes: 1 << 40, free_bytes: free_mb << 20, files: 0, free_files: 0 };
        assert!(large(15).is_full(false) && !large(16).is_full(false));
        assert!(large(31).is_full(true) && !large(32).is_full(true));
        let small = |free_kb: u64| Room { bytes: 50 << 20, free_bytes: free_kb << 10, ..large(0) };
        assert!(small(1_023).is_full(false) && !small(1_024).is_full(false));
        let files = |free_files: u64| Room { files: 1 << 20, free_files, ..large(99) };
        assert!(files(999).is_full(false) && !files(1_000).is_full(false));
        assert!(!Room { bytes: 0, free_bytes: 0, files: 0, free_files: 0 }.is_full(true), "it says nothing");
    }
}
