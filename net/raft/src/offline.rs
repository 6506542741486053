//! Reading the directory of a server that does not run. Nothing in it is changed.
//!
//! Limits: the whole log is in memory while it is looked at.

use std::io::Read;
use std::path::Path;

use bytes::Bytes;

use crate::disk::{Disk, RealDisk};
use crate::parts::Unfinished;
use crate::snapshot::{Stored, newest_on};
use crate::wal::{Entry, LogId, Membership, Payload, generation_of, look};
use crate::{GroupMember, Identity, Member, OpenError};

/// The contents of a server's directory.
pub struct Directory {
    /// The identity of the server that owns it.
    pub identity: Identity,
    /// The entries of the log that are still there, oldest first.
    pub entries: Vec<Logged>,
    /// The last index that the server knew to be committed.
    pub committed: Option<u64>,
    /// Index and term of the newest entry, in the log or in the snapshot.
    pub last: (u64, u64),
    /// The servers of its group, as it last knew them.
    pub group: Vec<GroupMember>,
    /// The number of times that the group was recovered.
    pub generation: u64,
    snapshot: Option<Stored>,
}

/// An entry of the log.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Logged {
    /// Its place in the log.
    pub index: u64,
    /// The term of the leader that wrote it.
    pub term: u64,
    /// The entry's payload.
    pub content: Content,
}

/// The payload of an entry.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Content {
    /// Nothing: a new leader begins with one.
    Blank,
    /// A command, encoded.
    Command(Bytes),
    /// A part of a command that is longer than an entry; the entry of the last part holds all of it.
    Part,
    /// Names of the servers of the group.
    Membership(Vec<String>),
}

impl Directory {
    /// Reads the directory of a server.
    ///
    /// # Errors
    /// It is no such directory, a server uses it, or it is damaged.
    pub fn read(dir: &Path) -> Result<Self, OpenError> {
        // Opening makes what is missing, which nobody who only looks wants.
        std::fs::metadata(dir.join(crate::identity::FILE))
            .map_err(OpenError::io("open", crate::identity::FILE))?;
        let disk = RealDisk::open(dir)?;
        let identity = crate::identity::read(&disk)?;
        let (entries, committed) = look(&disk, identity.incarnation)?;
        let snapshot = newest_on(&disk)?;
        disk.release();
        let saved = snapshot.as_ref().map(|stored| &stored.meta);
        let last = entries.last().map(|entry| entry.log_id).max(saved.and_then(|meta| meta.last_log_id));
        let group = entries.iter().rev().find_map(|entry| match &entry.payload {
            Payload::Membership(group) => Some(group),
            Payload::Blank | Payload::Normal(_) => None,
        });
        let group = group.or_else(|| saved.map(|meta| meta.last_membership.membership()));
        Ok(Self {
            last: last.map_or((0, 0), |id: LogId| (id.index, id.leader_id.term)),
            group: group.map(members).unwrap_or_default(),
            generation: group.map_or(0, generation_of),
            identity,
            entries: all_logged(entries),
            committed: committed.map(|id| id.index),
            snapshot,
        })
    }

    /// The newest snapshot: the last index in it, and the state.
    pub fn snapshot(&self) -> Option<(u64, impl Read + '_)> {
        let stored = self.snapshot.as_ref()?;
        Some((stored.meta.last_log_id.map_or(0, |id| id.index), stored.content()))
    }
}

fn members(group: &Membership) -> Vec<GroupMember> {
    let voters: Vec<_> = group.voter_ids().collect();
    let member = |(id, node): (&crate::ServerId, &crate::member::StoredNode)| GroupMember {
        member: Member { id: *id, info: node.info() },
        voter: voters.contains(id),
    };
    group.nodes().map(member).collect()
}

fn all_logged(entries: Vec<Entry>) -> Vec<Logged> {
    let mut unfinished = Unfinished::default();
    entries.into_iter().map(|entry| logged(entry, &mut unfinished)).collect()
}

fn logged(entry: Entry, unfinished: &mut Unfinished) -> Logged {
    let id = entry.log_id;
    let content = match entry.payload {
        Payload::Blank => Content::Blank,
        Payload::Normal(command) => {
            unfinished.assemble(id, command).map_or(Content::Part, |whole| Content::Command(whole.bytes))
        }
        Payload::Membership(group) => {
            Content::Membership(group.nodes().map(|(_, info)| info.info().name).collect())
        }
    };
    Logged { index: id.index, term: id.leader_id.term, content }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_directory_of_something_else_is_left_alone() {
        let dir = tempfile::tempdir().expect("a directory");
        let error = Directory::read(dir.path()).err().expect("no server was here");
        assert!(error.to_string().contains("IDENTITY"), "{error}");
        assert_eq!(std::fs::read_dir(dir.path()).expect("it is there").count(), 0);
    }
}
