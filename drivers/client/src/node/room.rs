//! Room on the disks that a client needs. Without it the node takes no new work, says why, and goes on by itself
//! once there is some.
//!
//! Its drivers are reported as unhealthy meanwhile ([`super::refresh`]): servers of every version heed that and leave alone
//! what runs, and whether an operator wants the node to be eligible stays as it is.

use std::path::Path;
use std::sync::Arc;
use std::time::Duration;

use model::Name;
use tokio::sync::mpsc;

use crate::message::Message;
use crate::shared::Shared;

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
    let mut reported: Option<Name> = None;
    loop {
        let problem = unwritable.borrow_and_update().clone();
        let before = shared.node.shortage.borrow().clone();
        let now = shortage(&shared, before.clone(), problem).await;
        // What was found at the start is not reported yet.
        if now != before || now != reported {
            reported.clone_from(&now);
            shared.conditions.report(model::ConditionKind::Disk, "", now.as_ref());
            match &now {
                Some(why) => {
                    tracing::error!(
                        "{why}: this node takes no new allocations, and goes on by itself once there is disk space"
                    );
                    // What has ended may be all that takes room; without an engine the client ends.
                    let _ = engine.send(Message::CollectGarbage).await;
                }
                None => tracing::info!("the disk has free space again: this node takes allocations"),
            }
            shared.node.shortage.send_replace(now);
        }
        tokio::select! {
            () = tokio::time::sleep(EVERY) => {}
            Ok(()) = unwritable.changed() => {}
        }
    }
}

/// Returns the reason why the node cannot work, given the previous reason and any error from writing its state.
async fn shortage(shared: &Shared, before: Option<Name>, problem: Option<Name>) -> Option<Name> {
    let dirs = [shared.config.alloc_dir.clone(), shared.config.state_dir.clone()];
    let was_full = before.is_some();
    let full = shared
        .block(move || dirs.into_iter().find(|dir| room(dir).is_some_and(|room| room.is_full(was_full))));
    match (full.await.flatten(), problem) {
        (Some(dir), _) => Some(Name::from(format!("the disk of {} is full", dir.display()))),
        // It is about to be written anew.
        (None, Some(_)) if was_full => before,
        (None, Some(problem)) => Some(Name::from(format!("the client's state cannot be written: {problem}"))),
        (None, None) => None,
    }
}

fn room(dir: &Path) -> Option<Room> {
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
