//! Records about the host: the node's addresses, the epoch of its state, where allocations and volumes have their directories, and by its clocks when allocations arrived or became
//! healthy and servers last answered.

use std::net::IpAddr;
use std::path::{Path, PathBuf};
use std::time::SystemTime;

use model::{AllocId, EpochClaim, Name, Nanos, NodeNetwork, Now, Timestamp};
use serde::{Deserialize, Serialize};

use super::write::{StateDb, encode};

/// The key that marks a database which was started empty, until its first registration.
const BLANK: &str = "blank";

/// The directory of an allocation or a volume that tasks were given.
#[derive(Debug, Default, Serialize, Deserialize)]
#[serde(default)]
pub(crate) struct Location {
    pub(crate) path: PathBuf,
    /// Device and inode, which a rename, a link and a bind mount keep, and a copy does not.
    pub(crate) identity: (u64, u64),
    /// Device numbers hold for one boot.
    pub(crate) boot: String,
    /// The date of its creation, if the file system keeps one. That tells it from a copy after a reboot too.
    pub(crate) created: Option<SystemTime>,
}

impl Location {
    /// Blocks.
    pub(crate) fn of(path: &Path) -> std::io::Result<Self> {
        let found = path.metadata()?;
        Ok(Self {
            path: path.canonicalize()?,
            identity: os::fs::identity(&found),
            boot: sandbox::pidfd::boot_id()?,
            created: found.created().ok(),
        })
    }

    /// Returns the record of a directory that is known to be gone.
    pub(crate) fn vacant(path: PathBuf) -> Self {
        Self { path, ..Self::default() }
    }

    pub(crate) const fn is_vacant(&self) -> bool {
        self.boot.is_empty()
    }

    /// Whether it was created with the `recorded` one, and so is no copy of it.
    pub(crate) fn is_as_old_as(&self, recorded: Option<&Self>) -> bool {
        recorded.is_some_and(|recorded| recorded.created == self.created)
    }

    /// Whether it is another directory than `old` under the same path. Only the inode tells, since a remount may change the device.
    pub(crate) fn has_replaced(&self, old: &Self) -> bool {
        self.path == old.path && self.boot == old.boot && self.identity.1 != old.identity.1
    }
}

impl StateDb {
    /// Records the claim for the next registration; the database is not blank from then on.
    pub(crate) fn put_epoch(&self, claim: EpochClaim) {
        self.put("epoch".to_owned(), encode(&claim));
        self.put(BLANK.to_owned(), None);
    }

    /// Returns that claim; none if this database was started empty and has never been registered, since it is no copy then.
    pub(crate) fn epoch(&self) -> Option<EpochClaim> {
        self.get::<bool>(BLANK).is_none().then(|| self.get("epoch").unwrap_or_default())
    }

    pub(super) fn put_blank(&self) {
        self.put(BLANK.to_owned(), encode(&true));
    }

    pub(crate) fn put_location(&self, alloc: AllocId, location: &Location) {
        self.put(format!("location/{alloc}"), encode(location));
    }

    /// Records that an allocation's directory is being removed, unless the allocation is forgotten already.
    pub(crate) fn vacate_location(&self, alloc: AllocId) {
        if let Some(old) = self.location(alloc) {
            self.put_location(alloc, &Location::vacant(old.path));
        }
    }

    pub(crate) fn location(&self, alloc: AllocId) -> Option<Location> {
        self.get(&format!("location/{alloc}"))
    }

    pub(crate) fn put_alloc_dir(&self, location: &Location) {
        self.put("alloc_dir".to_owned(), encode(location));
    }

    pub(crate) fn alloc_dir(&self) -> Option<Location> {
        self.get("alloc_dir")
    }

    pub(crate) fn put_executors_dir(&self, location: &Location) {
        self.put("executors_dir".to_owned(), encode(location));
    }

    pub(crate) fn executors_dir(&self) -> Option<Location> {
        self.get("executors_dir")
    }

    pub(crate) fn put_volume_location(&self, id: &str, location: Option<&Location>) {
        self.put(format!("volume_location/{id}"), location.and_then(encode));
    }

    pub(crate) fn volume_location(&self, id: &str) -> Option<Location> {
        self.get(&format!("volume_location/{id}"))
    }

    pub(crate) fn put_volumes_dir(&self, dir: &Path) {
        self.put("volumes_dir".to_owned(), encode(&dir));
    }

    pub(crate) fn volumes_dir(&self) -> Option<PathBuf> {
        self.get("volumes_dir")
    }

    pub(crate) fn put_address(&self, address: IpAddr) {
        self.put("address".to_owned(), encode(&address.to_string()));
    }

    pub(crate) fn address(&self) -> Option<IpAddr> {
        self.get::<String>("address")?.parse().ok()
    }

    /// Records the address that has last taken the place of the node's own, which was late.
    pub(crate) fn put_stand_in(&self, ip: Option<&str>) {
        self.put("stand_in".to_owned(), ip.as_ref().and_then(encode));
    }

    pub(crate) fn stand_in(&self) -> Option<Name> {
        self.get("stand_in")
    }

    pub(crate) fn put_networks(&self, networks: &[NodeNetwork]) {
        self.put("networks".to_owned(), encode(&networks));
    }

    pub(crate) fn networks(&self) -> Vec<NodeNetwork> {
        self.get("networks").unwrap_or_default()
    }

    /// Records the last contact with a leader, which outdates any missed one.
    pub(crate) fn put_contact(&self, at: Option<Now>) {
        self.put("contact".to_owned(), at.as_ref().and_then(encode));
        self.put("missed_contact".to_owned(), None);
    }

    /// Records that an agent is without a leader. If no contact is recorded, the absence counts from `now`.
    pub(crate) fn put_missed_contact(&self, now: Now) {
        if self.contact().is_none() {
            self.put_contact(Some(now));
        }
        self.put("missed_contact".to_owned(), encode(&now.date));
    }

    pub(crate) fn missed_contact(&self) -> Option<Timestamp> {
        self.get("missed_contact")
    }

    pub(crate) fn contact(&self) -> Option<Now> {
        self.get("contact")
    }

    pub(crate) fn put_arrival(&self, alloc: AllocId, at: Now) {
        self.put(format!("arrival/{alloc}"), encode(&at));
    }

    pub(crate) fn arrival(&self, alloc: AllocId) -> Option<Now> {
        self.get(&format!("arrival/{alloc}"))
    }

    /// Records the verdict on a version of an allocation if it is "healthy". Any other is made anew by the next agent.
    pub(crate) fn put_verdict(&self, alloc: AllocId, version: u64, verdict: Option<(bool, Timestamp)>) {
        let healthy = verdict.filter(|(healthy, _)| *healthy);
        self.put(format!("healthy/{alloc}"), healthy.and_then(|(_, time)| encode(&(version, time))));
    }

    pub(crate) fn healthy_at(&self, alloc: AllocId, version: u64) -> Option<Timestamp> {
        let (judged, time): (u64, Timestamp) = self.get(&format!("healthy/{alloc}"))?;
        (judged == version).then_some(time)
    }

    pub(crate) fn put_run_delay(&self, alloc: AllocId, delay: Nanos) {
        self.put(format!("run_delay/{alloc}"), encode(&delay.0));
    }

    /// Returns none while it is still to be measured. The record decides, since later assignments name no victims.
    pub(crate) fn run_delay(&self, alloc: AllocId, victims: &[AllocId]) -> Option<Nanos> {
        self.get(&format!("run_delay/{alloc}"))
            .map(Nanos)
            .or_else(|| victims.is_empty().then_some(Nanos::ZERO))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test]
    async fn the_wait_for_victims_is_remembered_when_they_are_no_longer_named() {
        let dir = tempfile::tempdir().expect("directory");
        let (db, id) = (StateDb::open(dir.path(), model::Timestamp::NEVER).expect("database"), AllocId(1));
        assert_eq!((db.run_delay(id, &[]), db.run_delay(id, &[AllocId(2)])), (Some(Nanos::ZERO), None));

        db.put_run_delay(id, Nanos(7));
        assert_eq!(db.run_delay(id, &[]), Some(Nanos(7)));
    }
}
