//! The plan of a recovery: what it keeps and what it gives up.
//!
//! Limits: nothing is changed before [`Recovery::carry_out`], and that adds one entry to the log.

use std::path::{Path, PathBuf};

use keyring::Keyring;
use model::Timestamp;
use raft::offline::{Content, Directory};
use raft::{GroupMember, Member, OpenError, ServerId};
use state::codec;

use crate::offline::{OfflineError, OfflineLog};

/// An error from recovering a server.
#[derive(Debug, thiserror::Error)]
pub enum RecoveryError {
    /// Its directory cannot be used.
    #[error(transparent)]
    Log(#[from] OfflineError),
    /// Its root keys cannot be read.
    #[error(transparent)]
    Keyring(#[from] keyring::KeyringError),
    /// It cannot be written.
    #[error("the group could not be changed; nothing is lost, try again")]
    Write(#[source] OpenError),
    /// It never was a member.
    #[error("this server belongs to no cluster yet: start its agent, and it joins one")]
    NoGroup,
    /// A server that is to be kept is none of the group.
    #[error("no server {wanted:?} is part of the group: it has {known}")]
    Unknown {
        /// The requested name, id or address.
        wanted: String,
        /// The servers that there are.
        known: String,
    },
    /// Nobody would be given up.
    #[error("there is nothing to recover: the group already is {0}; start the agent")]
    Unchanged(String),
}

impl RecoveryError {
    /// The process that runs the server, if that is the reason.
    #[must_use]
    pub fn process(&self) -> Option<u32> {
        let (Self::Log(OfflineError::Open(error)) | Self::Write(error)) = self else { return None };
        if let OpenError::Locked { pid, .. } = error { Some(*pid) } else { None }
    }
}

/// A server that does not run, and who its group would be.
#[derive(Debug)]
pub struct Recovery {
    /// The location of its log.
    pub path: PathBuf,
    /// Its region.
    pub region: String,
    /// The server.
    pub this: Member,
    /// The servers that remain, including this one.
    pub kept: Vec<GroupMember>,
    /// The servers that are dropped.
    pub dropped: Vec<GroupMember>,
    /// The servers that had a vote.
    pub(super) voting: Vec<ServerId>,
    /// Root keys that are not in the keyring of this server: what they seal cannot be read any more.
    pub lost_keys: Vec<String>,
    /// Index and term of the newest entry of its log.
    pub last: (u64, u64),
    /// The time at which that entry was written, if the log records it.
    pub written: Option<Timestamp>,
    /// Entries at the end of the log that were not known to be committed. They count from then on.
    pub uncertain: u64,
}

impl Recovery {
    /// Finds out what it means that the server below `dir` goes on alone, or with the servers of these names, ids or
    /// addresses.
    ///
    /// # Errors
    /// It runs, belongs to no group, or nothing would change.
    pub fn plan(dir: &Path, keep: &[String]) -> Result<Self, RecoveryError> {
        let log = OfflineLog::read(dir)?;
        let group = &log.directory.group;
        let this = this_server(&log.directory)?;
        let mut ids = vec![this.id];
        for wanted in keep {
            let suffix = format!(".{}", log.directory.identity.region);
            let bare = wanted.strip_suffix(&suffix).unwrap_or(wanted);
            let is_meant = |one: &&GroupMember| {
                let Member { id, info } = &one.member;
                info.name == bare || info.address == *wanted || id.to_string() == *wanted
            };
            let unknown = || RecoveryError::Unknown { wanted: wanted.clone(), known: names(group) };
            ids.push(group.iter().find(is_meant).ok_or_else(unknown)?.member.id);
        }
        let kept = group.iter().filter(|one| ids.contains(&one.member.id));
        // Whoever is left is needed.
        let kept: Vec<GroupMember> = kept.map(|one| GroupMember { voter: true, ..one.clone() }).collect();
        let lost_keys = lost_keys(&log)?;
        Ok(Self { lost_keys, ..Self::of(log, this, kept)? })
    }

    /// Whether a server had a vote.
    pub(super) fn voted(&self, member: &Member) -> bool {
        self.voting.contains(&member.id)
    }

    /// Finds out what it means that this is the whole group.
    pub(super) fn of(log: OfflineLog, this: Member, kept: Vec<GroupMember>) -> Result<Self, RecoveryError> {
        let OfflineLog { path, directory } = log;
        if kept == directory.group {
            return Err(RecoveryError::Unchanged(names(&kept)));
        }
        let is_kept = |id: ServerId| kept.iter().any(|one| one.member.id == id);
        let committed =
            directory.committed.unwrap_or(0).max(directory.snapshot().map_or(0, |(last, _)| last));
        let written = directory.entries.iter().rev().find_map(|entry| match &entry.content {
            Content::Command(bytes) => codec::decode(bytes).ok().map(|entry| entry.now),
            Content::Blank | Content::Part | Content::Membership(_) => None,
        });
        Ok(Self {
            dropped: directory.group.iter().filter(|one| !is_kept(one.member.id)).cloned().collect(),
            voting: directory.group.iter().filter(|one| one.voter).map(|one| one.member.id).collect(),
            lost_keys: Vec::new(),
            last: directory.last,
            uncertain: directory.last.0.saturating_sub(committed),
            region: directory.identity.region,
            path,
            this,
            kept,
            written,
        })
    }

    /// Makes it so and returns how often the cluster was recovered by now. The agent can be started afterwards.
    ///
    /// # Errors
    /// The disk fails, or the server was started meanwhile.
    pub async fn carry_out(&self) -> Result<u64, RecoveryError> {
        raft::recover(&self.path, &self.kept).await.map_err(RecoveryError::Write)
    }
}

/// The root keys that the state knows and the server does not have.
fn lost_keys(log: &OfflineLog) -> Result<Vec<String>, RecoveryError> {
    let keyring = log.path.join("keyring");
    if !files::is_dir(&keyring).map_err(|error| OfflineError::Unreadable(keyring.clone(), error))? {
        return Ok(Vec::new());
    }
    let keyring = Keyring::open(&keyring)?;
    let state = log.state(Some(u64::MAX))?;
    Ok(state.root_keys().filter(|key| !keyring.holds(key.id)).map(|key| key.id.to_string()).collect())
}

/// The server that a directory belongs to, as its group knows it.
pub(super) fn this_server(directory: &Directory) -> Result<Member, RecoveryError> {
    let id = directory.identity.server_id();
    let found = directory.group.iter().find(|one| one.member.id == id);
    found.map(|one| one.member.clone()).ok_or(RecoveryError::NoGroup)
}

/// Names servers with their addresses.
pub(super) fn names(group: &[GroupMember]) -> String {
    let name = |one: &GroupMember| format!("{} ({})", one.member.info.name, one.member.info.address);
    group.iter().map(name).collect::<Vec<_>>().join(", ")
}
