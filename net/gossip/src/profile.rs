//! Profiles that servers publish about themselves, and servers that have left.
//!
//! Purpose: `foca` knows who answers; this table knows the rest. A profile travels with the datagrams and in whole views;
//! of two about the same server the one with the higher version wins.
//! Limits: a profile has [`MAX_PROFILE`] bytes encoded, the table [`MAX_MEMBERS`](crate::MAX_MEMBERS) of them. Only a
//! server itself can take back that it has left.

use std::collections::BTreeMap;
use std::sync::Arc;

use foca::{BroadcastHandler, Invalidates};
use parking_lot::Mutex;
use serde::{Deserialize, Serialize};

use crate::{Identity, MAX_MEMBERS};

/// Longest profile in bytes.
pub(crate) const MAX_PROFILE: usize = 600;
/// The separator between the version and the spelling of the region in [`Profile::build`].
const SPELLED: &str = "+region.";

/// The metadata that a server advertises about itself.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Profile {
    /// Its id in consensus.
    pub id: u64,
    /// Grows with each change; the time of its start at first.
    pub version: u64,
    /// Its name, without the region.
    pub name: Arc<str>,
    /// Its region, in lower case.
    pub region: Arc<str>,
    /// Its datacenter.
    pub datacenter: Arc<str>,
    /// The address at which other agents reach it, `host:port`.
    pub address: Arc<str>,
    /// Its program's version; see [`Profile::spelling`] for what may follow it.
    pub build: Arc<str>,
    /// Servers that it expects to found the region with.
    pub expect: u32,
    /// Whether it has left, by its own will or an operator's.
    pub left: bool,
}

impl Profile {
    /// Adds how its operators spell the region, unless that is lower case or the profile has no room for it.
    ///
    /// Earlier releases could not read a further field, and compare regions byte by byte. So the spelling follows the version
    /// as build metadata, which they only show and pass on.
    #[must_use]
    pub fn spelling(self, region: &str) -> Self {
        let spelled = Self { build: format!("{}{SPELLED}{region}", self.build).into(), ..self.clone() };
        let fits = postcard::to_stdvec(&spelled).is_ok_and(|encoded| encoded.len() <= MAX_PROFILE);
        if fits && *region != *self.region { spelled } else { self }
    }

    /// Its region as its operators spell it.
    #[must_use]
    pub fn spelled_region(&self) -> &str {
        let spelled = self.build.split_once(SPELLED).map(|(_, region)| region);
        spelled.filter(|region| region.eq_ignore_ascii_case(&self.region)).unwrap_or(&*self.region)
    }

    /// Its program's version.
    #[must_use]
    pub fn release(&self) -> &str {
        self.build.split_once(SPELLED).map_or(&*self.build, |(release, _)| release)
    }

    /// The profile of the same server after it has left.
    pub(crate) fn gone(self) -> Self {
        Self { left: true, version: self.version + 1, ..self }
    }

    /// The profile by which everybody forgets a server: it names no build. It replaces the real one wherever it gets to,
    /// which dropping that one here would not do; a server that does not know it lists one that has left.
    pub(crate) fn forgotten(self) -> Self {
        Self { build: "".into(), ..self.gone() }
    }

    /// Whether the server is to be forgotten.
    pub(crate) fn is_forgotten(&self) -> bool {
        self.left && self.build.is_empty()
    }
}

/// The profiles of a pool. `foca` owns what receives them, so the table is shared with it.
#[derive(Clone, Debug)]
pub(crate) struct Profiles(Arc<Mutex<Table>>);

#[derive(Debug)]
struct Table {
    own: u64,
    known: BTreeMap<u64, Profile>,
    /// The version of a profile that others believe and that this server has to outbid.
    contested: Option<u64>,
}

/// The id and version of the profile in a broadcast.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Key {
    id: u64,
    version: u64,
}

impl Invalidates for Key {
    fn invalidates(&self, other: &Self) -> bool {
        self.id == other.id && self.version >= other.version
    }
}

impl Profiles {
    pub(crate) fn new(own: u64) -> Self {
        Self(Arc::new(Mutex::new(Table { own, known: BTreeMap::new(), contested: None })))
    }

    pub(crate) fn all(&self) -> Vec<Profile> {
        self.0.lock().known.values().cloned().collect()
    }

    pub(crate) fn get(&self, id: u64) -> Option<Profile> {
        self.0.lock().known.get(&id).cloned()
    }

    /// Forgets the profiles of servers that are no members any more.
    pub(crate) fn keep(&self, is_member: impl Fn(u64) -> bool) {
        let mut table = self.0.lock();
        let own = table.own;
        table.known.retain(|id, _| *id == own || is_member(*id));
    }

    /// Takes the version that this server has to outbid, if others believe something else about it.
    pub(crate) fn take_contested(&self) -> Option<u64> {
        self.0.lock().contested.take()
    }

    /// Notes what others say about this server itself; tells whether the profile is about another one.
    pub(crate) fn is_of_others(&self, profile: &Profile) -> bool {
        let mut table = self.0.lock();
        if profile.id != table.own {
            return true;
        }
        if table.known.get(&profile.id).is_some_and(|own| own != profile && profile.version >= own.version) {
            table.contested = Some(profile.version);
        }
        false
    }
}

impl BroadcastHandler<Identity> for Profiles {
    type Key = Key;
    type Error = postcard::Error;

    fn receive_item(
        &mut self,
        data: &[u8],
        sender: Option<&Identity>,
    ) -> Result<Option<Key>, postcard::Error> {
        let profile: Profile = postcard::from_bytes(data)?;
        if sender.is_some() && !self.is_of_others(&profile) {
            return Ok(None);
        }
        let mut table = self.0.lock();
        let known = table.known.get(&profile.id);
        if known.is_some_and(|known| known.version >= profile.version)
            || (known.is_none() && table.known.len() >= MAX_MEMBERS)
        {
            return Ok(None);
        }
        let key = Key { id: profile.id, version: profile.version };
        table.known.insert(profile.id, profile);
        Ok(Some(key))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_spelling_of_a_region_travels_in_the_fields_that_every_release_has() {
        let plain = Profile {
            id: 1,
            version: 1,
            name: "one".into(),
            region: "regionb".into(),
            datacenter: "dc1".into(),
            address: "10.0.0.1:4647".into(),
            build: "1.2.3".into(),
            expect: 1,
            left: false,
        };
        let sent = postcard::to_stdvec(&plain.clone().spelling("regionB")).unwrap();
        let read: Profile = postcard::from_bytes(&sent).unwrap();
        assert_eq!((&*read.region, read.spelled_region(), read.release()), ("regionb", "regionB", "1.2.3"));
        assert_eq!(plain.clone().spelling("regionb"), plain);
        assert_eq!(plain.spelling("other").spelled_region(), "regionb", "it cannot pose as another region");
    }
}
