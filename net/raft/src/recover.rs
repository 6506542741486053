//! Recovery of a group that lost most of its servers for good: the log of a survivor gets an entry that names who goes on.
//!
//! ```text
//! the log as it was │ the group that goes on, in its next generation
//! ```
//! Several survivors are recovered one by one, in any order, each with the same group. The id of the entry follows from
//! the log under it: of two survivors the one with the newer log has the newer entry and wins the election, and equal
//! logs stay equal. It is a single record, so a recovery that is cut short has not happened. Limits: nothing is
//! removed from the log; entries of which nobody knows whether they were committed count from then on.

use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;
use std::sync::Arc;

use futures::channel::oneshot;

use crate::disk::{Disk, RealDisk};
use crate::member::StoredNode;
use crate::snapshot::newest_on;
use crate::wal::{
    Entry, LeaderId, Limits, LogId, Membership, Payload, Vote, Wal, encode_entry, generation_of,
};
use crate::{GroupMember, OpenError, ServerId};

const LIMITS: Limits = Limits { segment_bytes: 1 << 20, cache_bytes: 1 << 20, cache_from: 0 };
/// Bits of an id that tell different groups after the same log apart.
const CONTENT_BITS: u32 = 24;

/// Makes `group` the whole group of the stopped server whose directory is `dir`, and returns its generation.
///
/// # Errors
/// The directory is damaged, in use or none of a server, or the disk failed.
pub async fn recover(dir: &Path, group: &[GroupMember]) -> Result<u64, OpenError> {
    // Opening makes what is missing.
    std::fs::metadata(dir.join(crate::identity::FILE))
        .map_err(OpenError::io("open", crate::identity::FILE))?;
    let disk: Arc<dyn Disk> = Arc::new(RealDisk::open(dir)?);
    let identity = crate::identity::read(disk.as_ref())?;
    let saved = newest_on(disk.as_ref())?.map(|stored| stored.meta);
    let (wal, _torn, ended) = Wal::open(disk.clone(), identity.incarnation, LIMITS).await?;
    let saved_last = saved.as_ref().and_then(|meta| meta.last_log_id);
    let saved_generation = saved.map_or(0, |meta| generation_of(meta.last_membership.membership()));
    let generation = wal.generation().max(saved_generation) + 1;

    let last = wal.last().max(saved_last).ok_or(OpenError::NoGroup)?;
    let entry = entry_after(last, group, generation).map_err(OpenError::io("write", "."))?;
    let term = wal.vote().map_or(0, |vote| vote.leader_id.term).max(entry.log_id.leader_id.term) + 1;
    let vote = Vote { leader_id: LeaderId { term, node_id: identity.server_id() }, committed: false };
    let (done, durable) = oneshot::channel();
    let write = || {
        if let Some(saved) = saved_last.filter(|saved| wal.last() < Some(*saved)) {
            // The snapshot came from another server, and the log does not reach it.
            wal.purge(saved)?;
        }
        wal.save_vote(vote, Box::new(|_| ()))?;
        wal.append([entry], Box::new(move |result| drop(done.send(result))))
    };
    write().map_err(OpenError::io("write", "."))?;
    let written = durable.await.unwrap_or_else(|_| Err(std::io::Error::other("the log's writer ended")));
    wal.close();
    // It has ended as well when it says nothing.
    let _ = ended.await;
    disk.release();
    written.map_err(OpenError::io("write", "."))?;
    give_to_owner(dir).map_err(OpenError::io("change the owner of files in", dir.display().to_string()))?;
    Ok(generation)
}

/// Gives what was made here to the owner of the directory: an operator may be root, the agent another user.
fn give_to_owner(dir: &Path) -> std::io::Result<()> {
    let owner = std::fs::metadata(dir)?;
    for entry in std::fs::read_dir(dir)? {
        let entry = entry?;
        if !os::fs::have_same_owner(&entry.metadata()?, &owner) {
            os::fs::copy_owner(&owner, &entry.path())?;
        }
    }
    Ok(())
}

fn entry_after(last: LogId, group: &[GroupMember], generation: u64) -> std::io::Result<Entry> {
    let voters: BTreeSet<ServerId> = group.iter().filter(|one| one.voter).map(|one| one.member.id).collect();
    let nodes = group.iter().map(|one| (one.member.id, StoredNode::new(one.member.info.clone(), generation)));
    let group = Membership::new(vec![voters], nodes.collect::<BTreeMap<_, _>>());
    let payload = Payload::Membership(group.map_err(std::io::Error::other)?);
    let mut content = Vec::new();
    encode_entry(&mut content, last, &payload)?;
    let content = u64::from(crc32fast::hash(&content)) & ((1 << CONTENT_BITS) - 1);
    // In the place of a leader: none wrote it.
    let writer = ServerId(last.index << CONTENT_BITS | content);
    let leader_id = LeaderId { term: last.leader_id.term + 1, node_id: writer };
    Ok(Entry { log_id: LogId { leader_id, index: last.index + 1 }, payload })
}
