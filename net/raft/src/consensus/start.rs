//! Starting: check the directory, read the log while the machine is restored, replay, stand for election.
//!
//! Limits: reading blocks, so it runs where the disk may block; a server that was part of a group asks for an election
//! at once, by pre-vote, which cannot depose a healthy leader.

use std::io;
use std::sync::atomic::{AtomicU64, AtomicUsize};
use std::sync::{Arc, OnceLock, Weak};
use std::time::Duration;

use futures::future::join;
use openraft::AsyncRuntime;
use parking_lot::Mutex;

use super::node::Node;
use crate::disk::{Disk, run_on};
use crate::engine::{LogStore, Network, Raft, StateMachine, settings};
use crate::group::Group;
use crate::snapshot::{Incoming, Snapshots, Stored};
use crate::wal::{Limits, LogId, SnapshotMeta, Wal, generation_of};
use crate::{Config, Identity, Machine, OpenError, StartError, Transport};

/// The longest time that the commit index waits for the disk.
const MARKS_EVERY: Duration = Duration::from_secs(1);

/// The contents of an opened data directory.
struct Opened {
    identity: Identity,
    wal: Wal,
    writer: futures::channel::oneshot::Receiver<()>,
    snapshots: Arc<Snapshots>,
    /// The snapshot that the machine was restored from; none if there was none.
    restored: io::Result<Option<SnapshotMeta>>,
}

/// The components of a server.
#[derive(Clone)]
pub(super) struct Parts {
    pub(super) config: Config,
    pub(super) disk: Arc<dyn Disk>,
    pub(super) machine: Arc<dyn Machine>,
    pub(super) transport: Arc<dyn Transport>,
}

/// Starts a server. One that ran in this process before hands its snapshots on: another may still be on its way to them.
pub(super) async fn start<Rt: AsyncRuntime>(
    parts: Parts,
    snapshots: Option<Arc<Snapshots>>,
) -> Result<Node<Rt>, StartError> {
    let Parts { config, disk, machine, transport } = parts;
    check_name("region", &config.region)?;
    check_name("cluster", &config.cluster)?;
    let settings = settings(&config).map_err(|error| StartError::Config(error.to_string()))?;

    let opening = open(config.clone(), disk.clone(), machine.clone(), fresh_incarnation::<Rt>(), snapshots);
    let opened = run_on(&disk, "raft-open", opening).await.map_err(OpenError::io("read", "."))?;
    let Opened { identity, wal, writer, snapshots, restored } = opened?;
    let wal = Arc::new(wal);
    let id = identity.server_id();
    let saved =
        snapshots.newest().map_or(0, |stored| generation_of(stored.meta.last_membership.membership()));
    let group = Arc::new(Group::new(&config.region, &config.cluster, wal.generation().max(saved)));
    let network = Network::<Rt>::new(
        transport,
        group.clone(),
        id,
        config.timing,
        config.chunk_bytes,
        snapshots.clone(),
    );
    let known = !is_blank(&wal);

    let halted = Arc::new(OnceLock::new());
    let mut applying = StateMachine::new(machine, halted.clone(), snapshots.clone(), wal.clone());
    let resumed = restored.and_then(|restored| applying.resume(restored));
    resumed.map_err(|error| StartError::Restore(error.to_string()))?;
    let raft = Raft::<Rt>::new(
        id,
        Arc::new(settings),
        network.clone(),
        LogStore::new(wal.clone(), config.replication_bytes),
        applying,
    )
    .await
    .map_err(|error| StartError::Restore(halted.get().cloned().unwrap_or_else(|| error.to_string())))?;
    // Its first answer comes after it has said which group it is part of.
    let begun = raft.with_raft_state(|_| ()).await;
    begun.map_err(|error| StartError::Restore(error.to_string()))?;
    if known {
        raft.trigger().elect(true).await.map_err(|error| StartError::Restore(error.to_string()))?;
    }
    drop(Rt::spawn(write_marks::<Rt>(Arc::downgrade(&wal))));
    Ok(Node {
        id,
        config,
        raft,
        halted,
        network,
        group,
        wal,
        incoming: futures::lock::Mutex::new(Incoming::new(snapshots.clone())),
        snapshots,
        in_flight: AtomicUsize::new(0),
        changing: futures::lock::Mutex::new(()),
        heard: Mutex::new(None),
        snapshot_mark: AtomicU64::new(0),
        writer: Mutex::new(Some(writer)),
    })
}

/// Saves the commit index of an idle log, until that is dropped. A server that crashes and finds no leader shows only what its own
/// log calls committed, and would otherwise lack its last write, however old that is.
async fn write_marks<Rt: AsyncRuntime>(wal: Weak<Wal>) {
    loop {
        Rt::sleep(MARKS_EVERY).await;
        let Some(wal) = wal.upgrade() else { return };
        wal.write_marks();
    }
}

async fn open(
    config: Config,
    disk: Arc<dyn Disk>,
    machine: Arc<dyn Machine>,
    fresh: u128,
    snapshots: Option<Arc<Snapshots>>,
) -> Result<Opened, OpenError> {
    let identity = Identity::load(disk.as_ref(), &config.region, &config.cluster, fresh).await?;
    let snapshots = match snapshots {
        Some(snapshots) => snapshots,
        None => Arc::new(Snapshots::open(disk.clone())?),
    };
    snapshots.forget_log();
    let snapshot = snapshots.newest().and_then(|stored| stored.meta.last_log_id);
    let cache_from = snapshot.map_or(0, |id| id.index + 1);
    let limits = Limits { segment_bytes: config.segment_bytes, cache_bytes: config.cache_bytes, cache_from };
    // The first is handed to a thread of its own before the second blocks this one.
    let restoring = restore(disk.clone(), machine, snapshots.newest());
    let (restored, opened) = join(restoring, Wal::open(disk, identity.incarnation, limits)).await;
    let (wal, torn, writer) = opened?;
    if let Some(torn) = torn {
        tracing::warn!(
            file = torn.file,
            offset = torn.offset,
            "cut off an unfinished write at the end of the log"
        );
    }

    check_complete(&wal, snapshot)?;
    if is_blank(&wal) && identity.incarnation != fresh {
        tracing::warn!(
            "this server has run before, but has no log (wal-*.log): if it was a member of a cluster, it has lost its data \
             and needs the other servers to get it back"
        );
    }
    Ok(Opened { identity, wal, writer, snapshots, restored })
}

fn is_blank(wal: &Wal) -> bool {
    wal.last().is_none() && wal.vote().is_none()
}

/// Checks that the log and the snapshot together have everything that either says was there.
fn check_complete(wal: &Wal, snapshot: Option<LogId>) -> Result<(), OpenError> {
    if snapshot.is_some() && is_blank(wal) {
        return Err(OpenError::MissingLog);
    }
    if let Some(purged) = wal.purged().filter(|purged| Some(*purged) > snapshot) {
        return Err(OpenError::MissingSnapshot { purged: purged.index });
    }

    let last = wal.last().max(snapshot).map(|id| id.index);
    let committed = wal.committed().map(|id| id.index);
    if committed > last {
        return Err(OpenError::Lost { last: last.unwrap_or(0), committed: committed.unwrap_or(0) });
    }
    Ok(())
}

/// Gives the machine the state of a snapshot, and returns what that covers.
async fn restore(
    disk: Arc<dyn Disk>,
    machine: Arc<dyn Machine>,
    stored: Option<Stored>,
) -> io::Result<Option<SnapshotMeta>> {
    let Some(stored) = stored.filter(|stored| stored.meta.last_log_id.is_some()) else { return Ok(None) };
    let meta = stored.meta.clone();
    let job = async move { machine.restore(&mut stored.content()) };
    run_on(&disk, "raft-restore", job).await??;
    Ok(Some(meta))
}

/// Draws the number that a new directory is told apart by.
fn fresh_incarnation<Rt: AsyncRuntime>() -> u128 {
    use rand::Rng;
    let mut random = Rt::thread_rng();
    u128::from(random.next_u64()) << 64 | u128::from(random.next_u64())
}

fn check_name(what: &str, name: &str) -> Result<(), StartError> {
    if name.is_empty() || name.len() > 128 || name.chars().any(char::is_control) {
        return Err(StartError::Config(format!("the {what} \"{}\" is not a name", name.escape_debug())));
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::{Encoded, Frozen, NodeInfo, RealDisk, Reply};

    /// The machine of a directory that has neither entries nor a snapshot.
    struct Unused;

    impl Machine for Unused {
        fn apply(&self, _: u64, _: &Encoded) -> io::Result<Reply> {
            unreachable!("there is no entry")
        }

        fn applied(&self, _: u64) {}

        fn freeze(&self) -> Box<dyn Frozen> {
            unreachable!("no snapshot is made")
        }

        fn restore(&self, _: &mut dyn io::Read) -> io::Result<()> {
            unreachable!("there is no snapshot")
        }
    }

    #[tokio::test]
    async fn a_log_that_is_opened_again_is_not_covered_by_the_bytes_of_an_earlier_life() {
        let dir = tempfile::tempdir().unwrap();
        let disk: Arc<dyn Disk> = Arc::new(RealDisk::open(dir.path()).unwrap());
        let snapshots = Arc::new(Snapshots::open(disk.clone()).unwrap());
        snapshots.covers_log(1 << 30);
        let info = NodeInfo { name: "a".into(), address: "a:4648".into(), http_address: "a:4646".into() };
        let config = Config::dev("global", "test", info);
        let opened = open(config, disk, Arc::new(Unused), 1, Some(snapshots)).await.unwrap();
        assert_eq!(opened.snapshots.log_covered(), opened.wal.written_bytes());
    }
}
