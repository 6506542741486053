//! Records of the volumes that are or may be mounted on this node. They outlive their allocations until the unmount.

use std::collections::{BTreeMap, HashMap};
use std::sync::{Arc, Weak};

use model::Name;
use parking_lot::Mutex;
use tokio::sync::{OwnedMutexGuard, watch};

use crate::state_db::{MountProgress, MountRecord, StateDb};

type VolumeLock = tokio::sync::Mutex<()>;

/// All records, by target.
pub(crate) struct Mounts {
    db: StateDb,
    pub(crate) records: watch::Sender<BTreeMap<String, MountRecord>>,
    locks: Mutex<HashMap<(Name, Name), Weak<VolumeLock>>>,
}

impl Mounts {
    /// Reads the records of an earlier agent.
    pub(crate) fn read(db: &StateDb) -> Self {
        Self { db: db.clone(), records: watch::Sender::new(db.read_csi_mounts()), locks: Mutex::default() }
    }

    /// Waits until no volume is mounted.
    pub(crate) async fn all_released(&self) {
        let _ =
            self.records.subscribe().wait_for(|records| records.values().all(|record| record.forced)).await;
    }

    pub(crate) fn get(&self, target: &str) -> Option<MountRecord> {
        self.records.borrow().get(target).cloned()
    }

    pub(crate) fn select(&self, wanted: impl Fn(&MountRecord) -> bool) -> Vec<MountRecord> {
        self.records.borrow().values().filter(|record| wanted(record)).cloned().collect()
    }

    /// The other mounts with the same staging directory.
    pub(crate) fn staged_with(&self, record: &MountRecord) -> Vec<MountRecord> {
        self.select(|other| {
            !other.forced
                && other.target != record.target
                && (&other.base, &other.staging) == (&record.base, &record.staging)
        })
    }

    /// Adds, replaces or removes a record.
    pub(crate) fn replace(&self, target: &str, new: impl FnOnce(Option<MountRecord>) -> Option<MountRecord>) {
        self.records.send_modify(|records| {
            let record = new(records.remove(target));
            self.db.put_csi_mount(target, record.as_ref());
            records.extend(record.map(|record| (target.to_owned(), record)));
        });
    }

    pub(crate) fn set_progress(&self, target: &str, progress: MountProgress) {
        self.replace(target, |old| Some(MountRecord { progress, ..old? }));
    }

    /// Waits for the turn of a volume: plugins expect one call for it at a time.
    pub(crate) async fn lock(&self, volume: &(Name, Name)) -> OwnedMutexGuard<()> {
        let lock = {
            let mut locks = self.locks.lock();
            locks.retain(|_, lock| lock.strong_count() > 0);
            let lock = locks.get(volume).and_then(Weak::upgrade).unwrap_or_default();
            locks.insert(volume.clone(), Arc::downgrade(&lock));
            lock
        };
        lock.lock_owned().await
    }
}
