//! Read-ahead of the log at a start: another thread reads and decodes entries while the caller applies earlier ones.
//!
//! That thread frees them as well, which is a sixth of the work of applying them, and reuses their memory at once.
//! Limits: [`AHEAD`] runs of little more than [`RUN_BYTES`] wait for the caller.

use std::collections::VecDeque;
use std::io;
use std::ops::Range;
use std::sync::mpsc::{SyncSender, sync_channel};

use crate::machine::Machine;
use crate::wal::{Entry, Payload, Wal};

/// Runs that are decoded and not taken yet.
const AHEAD: usize = 4;
/// Bytes of commands that are handed over together.
const RUN_BYTES: usize = 128 << 10;

/// Hands over the entries at `indexes` in order. It ends early where the log lacks one; openraft reports that.
pub(super) fn each_entry(
    wal: &Wal,
    machine: &dyn Machine,
    indexes: Range<u64>,
    take: &mut dyn FnMut(Entry) -> io::Result<()>,
) -> io::Result<()> {
    std::thread::scope(|scope| {
        // The thread ends with its channel, also when an entry is refused.
        let (done, runs) = sync_channel::<Vec<Entry>>(AHEAD);
        let reader = scope.spawn(move || decode_all(wal, machine, indexes, &done));
        for entry in runs.into_iter().flatten() {
            take(entry)?;
        }
        reader.join().unwrap_or_else(|panic| std::panic::resume_unwind(panic))
    })
}

fn decode_all(
    wal: &Wal,
    machine: &dyn Machine,
    mut left: Range<u64>,
    done: &SyncSender<Vec<Entry>>,
) -> io::Result<()> {
    // Holds on to the runs that wait and to the one that is applied, so that this thread is their last owner.
    let mut sent = VecDeque::new();
    loop {
        let mut run = wal.read(left.clone(), RUN_BYTES)?;
        if run.first().is_none_or(|entry| entry.log_id.index != left.start) {
            return Ok(());
        }
        left.start += run.len() as u64;
        wal.count_replayed(&run);
        for entry in &mut run {
            if let Payload::Normal(command) = &mut entry.payload
                && command.part.is_none()
            {
                machine.decode(command);
            }
        }
        sent.push_back(run.clone());
        if done.send(run).is_err() {
            return Ok(());
        }
        if sent.len() > AHEAD + 1 {
            sent.pop_front();
        }
    }
}
