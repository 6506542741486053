//! A task finds what its predecessor wrote (`help storage`, "What survives what").

use std::collections::{BTreeMap, BTreeSet};

use model::{Alloc, AllocId, ClientStatus, Job, Nanos, NodeId, Placement, Timestamp};
use state::{Change, Command, State};

use super::{Scene, Verdict, is_lost, plain_search};
use crate::combined::host::{Absence, Status};
use crate::combined::processes::Process;
use crate::combined::servers::{Commit, Decision};
use crate::combined::storage::{Data, Place, Storage};

/// The time within which the scheduler has acted on an event.
const REACTION: Nanos = Nanos::from_secs(5);

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
enum Kind {
    Disk,
    StickyVolume,
    CsiVolume,
}

/// One kind of storage of one instance.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
struct Owner {
    job: String,
    index: u32,
    /// Set for a system job.
    node: Option<NodeId>,
    kind: Kind,
}

impl Owner {
    fn new(job: &Job, index: u32, node: NodeId, kind: Kind) -> Self {
        Self { job: job.id.clone(), index, node: job.kind().is_system().then_some(node), kind }
    }
}

/// The last write of an instance.
struct Write {
    data: Data,
    place: Place,
    writer: AllocId,
    migrates: bool,
    is_stopping: bool,
}

#[derive(Default)]
pub(super) struct Ledger {
    promised: BTreeMap<Owner, Write>,
    /// Jobs whose writes promise nothing until then, since their allocations may be about to stop.
    unsettled: BTreeMap<String, Timestamp>,
    /// Allocations that could not be placed where their sticky disk is.
    displaced: BTreeSet<AllocId>,
    /// What was promised of the disks that instances have left, by their last writers.
    left: BTreeMap<AllocId, Write>,
    /// Allocations that go back to an earlier disk, each with the holder of that.
    returning: BTreeMap<AllocId, AllocId>,
    /// The disks of running allocations that the last restored snapshot lacks.
    orphaned: Vec<Place>,
    /// The last node that was the cluster's only one, and until when it may act on that.
    only_node: Option<(NodeId, Timestamp)>,
}

impl Ledger {
    /// Has every main task read its storage and add a row.
    pub(super) fn write(&mut self, scene: &Scene<'_>, storage: &mut Storage) -> Verdict {
        if let Some(place) = self.orphaned.iter().find(|place| !storage.contains_key(place)) {
            return Err(format!("data is lost: a restore has deleted {place:?}"));
        }
        self.release_lost_disks(scene, storage);
        for host in scene.hosts {
            for (id, process) in host.running(scene.now) {
                for (kind, place) in mounts(host.node.id, id, process) {
                    let data = storage.entry(place.clone()).or_insert(Data::new(id));
                    data.rows += 1;
                    let migrates = process.job.task_groups[0].sticky_disk().is_some_and(|disk| disk.migrate);
                    let owner = Owner::new(&process.job, process.index, host.node.id, kind);
                    self.record(
                        scene,
                        owner,
                        Write { data: *data, place, writer: id, migrates, is_stopping: process.signalled },
                    )?;
                }
            }
        }
        Ok(())
    }

    /// A disk is lost with its node, unless `disconnect` waits for it, or the node has shut down in good order and the disk could have moved.
    fn release_lost_disks(&mut self, scene: &Scene<'_>, storage: &Storage) {
        let mut nodes = scene.state.nodes();
        if let (Some(node), None) = (nodes.next(), nodes.next()) {
            self.only_node = Some((node.id, scene.now + Nanos::from_secs(1)));
        }
        for host in scene.hosts.iter().filter(|host| is_lost(scene.state, host.node.id)) {
            let has_shut_down = matches!(host.status, Status::Away(Absence::Shutdown, _));
            let is_alone = scene.state.nodes().all(|node| node.id == host.node.id)
                || self.only_node.is_some_and(|(node, until)| node == host.node.id && scene.now <= until);
            self.left.retain(|_, last| last.place.node() != Some(host.node.id));
            self.promised.retain(|owner, last| {
                let is_here = |(place, data): (&Place, &Data)| {
                    matches!(place, Place::Disk(node, _) if *node == host.node.id) && data.contains(last.data)
                };
                let could_move = has_shut_down && !is_alone && last.migrates && owner.node.is_none();
                let writer = scene.state.alloc(last.writer);
                let is_awaited = writer.is_some_and(|alloc| scene.state.awaits_disk_of(scene.now, alloc));
                owner.kind != Kind::Disk || could_move || is_awaited || !storage.iter().any(is_here)
            });
        }
    }

    fn record(&mut self, scene: &Scene<'_>, owner: Owner, write: Write) -> Verdict {
        let state = scene.state;
        let is_disk = owner.kind == Kind::Disk;
        let serves = |alloc: &Alloc| !alloc.is_terminal() && (!is_disk || !alloc.is_canary());
        let Some(alloc) = state.alloc(write.writer).filter(|alloc| serves(alloc) && !write.is_stopping)
        else {
            // What a task writes while it stops counts too.
            if let Some(last) =
                self.promised.get_mut(&owner).filter(|last| last.writer == write.writer && is_disk)
            {
                last.data = write.data;
            }
            return Ok(());
        };

        let key = alloc.job_key();
        let is_twin = |other: &Alloc| other.id != alloc.id && other.index == alloc.index && serves(other);
        let has_twin = owner.node.is_none() && state.allocs_of_job(&key).any(|other| is_twin(other));
        let is_settled = self.unsettled.get(&owner.job).is_none_or(|until| *until < scene.now);
        let last = self.promised.remove(&owner);
        if is_disk && (has_twin || !is_wanted(state, alloc)) {
            return Ok(());
        }
        if let Some(last) = last.as_ref().filter(|last| !write.data.contains(last.data)) {
            let (name, id, earlier) = (alloc.name(), alloc.id.short(), last.writer.short());
            return Err(format!(
                "data is lost: {name} ({id}) does not find on its {:?} what {earlier} wrote",
                owner.kind
            ));
        }
        // Until the servers know of an empty start, they may still send the instance back to its old disk.
        let is_known = is_settled && write.data.rows > REACTION.to_duration().as_secs();
        if last.is_some() || (is_known && can_promise(state, alloc, owner.kind, write.migrates)) {
            self.promised.insert(owner, write);
        }
        Ok(())
    }

    /// Drops the promises that an entry ends.
    pub(super) fn follow(&mut self, commit: &Commit) {
        let Commit { before, after, command, applied, .. } = commit;
        if before.restored != after.restored {
            let is_orphaned = |last: &&Write| {
                matches!(last.place, Place::Disk(..))
                    && before.alloc(last.writer).is_some_and(|alloc| !alloc.is_terminal())
                    && after.alloc(last.writer).is_none()
            };
            self.orphaned =
                self.promised.values().filter(is_orphaned).map(|last| last.place.clone()).collect();
            self.promised.retain(|owner, _| owner.kind == Kind::CsiVolume);
            self.left.clear();
            self.unsettled.extend(after.jobs().map(|job| (job.id.clone(), commit.at + REACTION)));
        }
        if let Command::PromoteDeployment { id, .. } = command
            && let Some(deployment) = after.deployment(*id).filter(|_| applied.reply.is_ok())
        {
            for canary in before.allocs_of_deployment(*id).filter(|alloc| alloc.is_canary()) {
                self.release(commit.at, &deployment.job.id, |owner| {
                    owner.kind == Kind::Disk && owner.index == canary.index
                });
            }
        }

        for change in &applied.changes {
            match change {
                Change::JobRemoved(key) if matches!(command, Command::DeregisterJob { .. }) => {
                    self.release(commit.at, &key.id, |owner| owner.kind != Kind::CsiVolume);
                }
                Change::Job(key) => {
                    let Some((old, new)) = before.job(key).zip(after.job(key)) else { continue };
                    // A new version of a batch job is other work.
                    let is_over = new.stop
                        || (new.kind().is_batch() && (old.version != new.version || new.status == "dead"));
                    let count = if is_over { 0 } else { new.task_groups[0].count };
                    if count < old.task_groups[0].count {
                        self.release(commit.at, &key.id, |owner| {
                            owner.kind == Kind::Disk && i64::from(owner.index) >= count
                        });
                    }
                }
                Change::Alloc { alloc, .. } => self.follow_move(alloc),
                _ => {}
            }
        }
    }

    /// Ends the promise of the disk that a new allocation leaves, and renews that of one to which it returns.
    fn follow_move(&mut self, alloc: &Alloc) {
        let holder = self.returning.remove(&alloc.id);
        if self.displaced.remove(&alloc.id) || holder.is_some() {
            let owner = Owner::new(&alloc.job, alloc.index, alloc.node, Kind::Disk);
            self.left.extend(self.promised.remove(&owner).map(|last| (last.writer, last)));
            self.promised
                .extend(holder.and_then(|holder| self.left.remove(&holder)).map(|last| (owner, last)));
        }
    }

    fn release(&mut self, now: Timestamp, job: &str, is_released: impl Fn(&Owner) -> bool) {
        self.promised.retain(|owner, _| owner.job != job || !is_released(owner));
        self.unsettled.insert(job.to_owned(), now + REACTION);
    }

    /// Notes the placements that have to leave a disk without `migrate` behind, because its node does not take them, and those that
    /// return to one.
    pub(super) fn note_moves(&mut self, decision: &Decision) {
        let (state, plan) = (&decision.state, &decision.outcome.plan);
        let Some(job) = state.job(&plan.job) else { return };
        let home = |placement: &Placement| {
            let last = self.promised.get(&Owner::new(job, placement.index, placement.node, Kind::Disk))?;
            last.place.node().filter(|_| !last.migrates && !placement.canary)
        };
        let placements = || plan.placements.iter().flat_map(|run| &run.placements);
        let has_room = |placement: &Placement, node: NodeId| {
            let leaves = |alloc: &Alloc| {
                let is_predecessor =
                    alloc.job.id == job.id && alloc.index == placement.index && !alloc.is_canary();
                is_predecessor || alloc.desired != model::DesiredStatus::Run
            };
            let has_returned = |other: &&Placement| {
                let previous = other.rare.as_ref().and_then(|rare| state.alloc(rare.previous));
                other.node == node
                    && previous.is_some_and(|last| state.lineage(last.id).any(|alloc| alloc.node == node))
            };
            plain_search::places(state, job, node, leaves) > placements().filter(has_returned).count()
                && state.holds().all(|held| held.job.id == job.id || held.hold.on(node).is_none())
        };

        // The members of such a gang follow each other to another rack.
        let moves_together = job.task_groups[0].gang.as_ref().is_some_and(|gang| !gang.same.is_empty())
            && placements().any(|placement| home(placement).is_none_or(|node| !has_room(placement, node)));
        let is_displaced = |placement: &&Placement| {
            home(placement)
                .is_some_and(|node| node != placement.node && (moves_together || !has_room(placement, node)))
        };
        let displaced: Vec<AllocId> =
            placements().filter(is_displaced).map(|placement| placement.id).collect();
        self.displaced.extend(displaced);

        self.returning.extend(placements().filter_map(|placement| {
            let previous = state.alloc(placement.rare.as_ref()?.previous)?;
            let holder = state.earlier_disk(previous)?.holder;
            (holder.node == placement.node).then_some((placement.id, holder.id))
        }));
    }
}

/// Whether an allocation's first write starts a promise.
fn can_promise(state: &State, alloc: &Alloc, kind: Kind, migrates: bool) -> bool {
    match kind {
        // The move that leaves the disk behind may be decided already.
        Kind::Disk => !is_reconnecting(alloc) && (migrates || !alloc.transition().should_migrate()),
        // A purge ends the job's claims.
        Kind::StickyVolume => {
            state.job(&alloc.job_key()).is_some_and(|job| job.create_index == alloc.job.create_index)
        }
        Kind::CsiVolume => true,
    }
}

/// Whether an allocation was unknown, and the scheduler has yet to keep it or give it up.
pub(super) fn is_reconnecting(alloc: &Alloc) -> bool {
    let last = alloc.rare.as_ref().and_then(|rare| rare.states.last());
    last.is_some_and(|state| state.status == ClientStatus::Unknown)
}

/// Whether the job's newest version still has an allocation's instance.
fn is_wanted(state: &State, alloc: &Alloc) -> bool {
    state.job(&alloc.job_key()).is_some_and(|job| {
        let is_same_work = job.create_index == alloc.job.create_index
            && (!job.kind().is_batch() || job.version == alloc.job.version);
        !job.stop && is_same_work && i64::from(alloc.index) < job.task_groups[0].count
    })
}

fn mounts(node: NodeId, alloc: AllocId, process: &Process) -> impl Iterator<Item = (Kind, Place)> {
    let group = &process.job.task_groups[0];
    let sticky = group
        .sticky_volumes()
        .map(move |volume| (Kind::StickyVolume, Place::HostVolume(node, volume.source.clone())));
    let csi = group
        .csi_volumes()
        .map(|volume| (Kind::CsiVolume, Place::CsiVolume(volume.source_of(process.index).into_owned())));
    sticky.chain(csi).chain(group.sticky_disk().map(|_| (Kind::Disk, Place::Disk(node, alloc))))
}
