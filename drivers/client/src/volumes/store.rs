//! Records of the dynamic volumes, and whether each is usable.

use std::collections::BTreeMap;
use std::sync::Arc;

use model::{HostVolume, Name, Node};
use parking_lot::Mutex;
use text::with_causes;
use tokio::sync::Notify;

use super::plugin::{MKDIR_VERSION, PluginError};
use super::throttle::MAX_OPEN;
use crate::VolumeSettings;
use crate::node_record::NodeRecord;
use crate::state_db::{NodeVolume, StateDb};

/// Volumes that are locked at a time. Restorations and checks that hang leave 64 locks for changes.
const MAX_LOCKED: usize = 2 * MAX_OPEN + 64;

/// The reason why tasks cannot use a volume.
#[derive(Clone, Debug, thiserror::Error)]
pub(crate) enum Absence {
    /// An earlier agent recorded it. It is offered meanwhile, so that a restart does not disturb placement.
    #[error("it is being restored")]
    Unverified,
    #[error("it is being deleted")]
    Deleting,
    #[error("{path}: {error}")]
    Path { path: String, error: Arc<std::io::Error> },
    #[error("nothing is mounted at {0}")]
    Unmounted(String),
    #[error("{}", with_causes(.0))]
    Plugin(Arc<PluginError>),
}

#[derive(Clone, Debug)]
pub(super) struct Entry {
    pub(super) volume: NodeVolume,
    pub(super) absence: Option<Absence>,
    pub(super) deleting: bool,
}

impl Entry {
    pub(super) const fn is_offered(&self) -> bool {
        !self.deleting && matches!(self.absence, None | Some(Absence::Unverified))
    }
}

/// The dynamic volumes of a node, by id.
#[derive(Debug)]
pub(crate) struct Volumes {
    pub(super) settings: VolumeSettings,
    pub(super) db: StateDb,
    pub(super) known: Mutex<BTreeMap<String, Entry>>,
    /// Ids and names of the volumes that are being changed or restored.
    locked: Mutex<BTreeMap<String, String>>,
    unlocked: Notify,
    /// Notified when a volume may be missing.
    pub(crate) recheck: Notify,
}

/// The exclusive right to change one volume.
pub(super) struct VolumeLock<'a> {
    volumes: &'a Volumes,
    id: String,
}

impl Drop for VolumeLock<'_> {
    fn drop(&mut self) {
        self.volumes.locked.lock().remove(&self.id);
        self.volumes.unlocked.notify_waiters();
    }
}

impl Volumes {
    /// Those that an earlier agent recorded.
    pub(crate) fn read(settings: &VolumeSettings, db: &StateDb) -> Self {
        let unverified =
            |(id, volume)| (id, Entry { volume, absence: Some(Absence::Unverified), deleting: false });
        Self {
            settings: settings.clone(),
            db: db.clone(),
            known: Mutex::new(db.read_volumes().into_iter().map(unverified).collect()),
            locked: Mutex::default(),
            unlocked: Notify::new(),
            recheck: Notify::new(),
        }
    }

    /// Locks a volume. The lock also covers its name, so that a name is never given twice.
    pub(super) async fn lock(&self, id: &str, name: &str) -> VolumeLock<'_> {
        loop {
            let unlocked = self.unlocked.notified();
            if let Some(lock) = self.try_lock(id, name) {
                return lock;
            }
            unlocked.await;
        }
    }

    pub(super) fn try_lock(&self, id: &str, name: &str) -> Option<VolumeLock<'_>> {
        let mut locked = self.locked.lock();
        if locked.len() >= MAX_LOCKED || locked.contains_key(id) || locked.values().any(|other| other == name)
        {
            return None;
        }
        locked.insert(id.to_owned(), name.to_owned());
        Some(VolumeLock { volumes: self, id: id.to_owned() })
    }

    pub(super) fn get(&self, id: &str) -> Option<NodeVolume> {
        self.known.lock().get(id).map(|entry| entry.volume.clone())
    }

    pub(crate) fn has(&self, name: &str) -> bool {
        self.named(name).is_some()
    }

    pub(super) fn named(&self, name: &str) -> Option<(String, Entry)> {
        let known = self.known.lock();
        known
            .iter()
            .find(|(_, entry)| entry.volume.name == name)
            .map(|(id, entry)| (id.clone(), entry.clone()))
    }

    /// Tells the servers which volumes are here.
    pub(super) fn announce(&self, record: &NodeRecord) {
        record.change(|node| {
            node.host_volumes.retain(|_, volume| volume.id.is_empty());
            for (id, entry) in self.known.lock().iter().filter(|(_, entry)| entry.is_offered()) {
                offer(node, id, &entry.volume);
            }
        });
    }
}

/// Adds the recorded volumes to a node, and the version of the built-in plugin.
pub(crate) fn describe(db: &StateDb, node: &mut Node) {
    node.attributes.insert(Name::from("plugins.host_volume.mkdir.version"), Name::from(MKDIR_VERSION));
    for (id, volume) in db.read_volumes() {
        offer(node, &id, &volume);
    }
}

fn offer(node: &mut Node, id: &str, volume: &NodeVolume) {
    let offered =
        HostVolume { path: Name::from(volume.path.as_str()), id: Name::from(id), ..HostVolume::default() };
    node.host_volumes.entry(Name::from(volume.name.as_str())).or_insert(offered);
}
