//! Root keys that travel in a saved state, and with them the authority of the region.
//!
//! ```text
//! sealed with the operators' key( id (16 bytes) │ length (4 bytes) │ root key │ id │ … )
//! ```
//! The authority has the id 0.

use std::sync::Arc;

use primitives::{Blob, RootKeyId};
use zeroize::Zeroizing;

use crate::root::Root;
use crate::{Keyring, KeyringError, SnapshotKey};

const ID_BYTES: usize = 16;
const LENGTH_BYTES: usize = 4;
const AUTHORITY: RootKeyId = RootKeyId(0);

/// Root keys that were taken out of a saved state.
pub struct SavedRoots {
    roots: Vec<(RootKeyId, Arc<Root>)>,
    authority: Option<Zeroizing<Vec<u8>>>,
}

impl SavedRoots {
    /// Opens what [`Keyring::save`] sealed.
    ///
    /// # Errors
    /// It was sealed with another key, or is damaged.
    pub fn open(key: &SnapshotKey, sealed: &Blob) -> Result<Self, KeyringError> {
        let damaged = || KeyringError::Crypto("read the root keys of a snapshot");
        let plain = key.open(&sealed.0)?;
        let (mut rest, mut roots, mut authority) = (plain.as_slice(), Vec::new(), None);
        while !rest.is_empty() {
            let (id, after) = rest.split_first_chunk::<ID_BYTES>().ok_or_else(damaged)?;
            let (length, after) = after.split_first_chunk::<LENGTH_BYTES>().ok_or_else(damaged)?;
            let length = usize::try_from(u32::from_be_bytes(*length)).map_err(|_| damaged())?;
            let (bytes, after) = after.split_at_checked(length).ok_or_else(damaged)?;
            let (id, bytes) = (RootKeyId(u128::from_be_bytes(*id)), Zeroizing::new(bytes.to_vec()));
            if id == AUTHORITY {
                authority = Some(bytes);
            } else {
                roots.push((id, Arc::new(Root::from_bytes(bytes)?)));
            }
            rest = after;
        }
        Ok(Self { roots, authority })
    }

    /// Returns the ids of the keys.
    pub fn ids(&self) -> impl Iterator<Item = RootKeyId> {
        self.roots.iter().map(|(id, _)| *id)
    }

    /// The authority that signed the certificates of the region, if it had one.
    #[must_use]
    pub fn authority(&self) -> Option<Zeroizing<Vec<u8>>> {
        self.authority.clone()
    }
}

impl Keyring {
    /// Seals root keys for a saved state.
    ///
    /// # Errors
    /// One of them is not here.
    pub fn save(&self, ids: &[RootKeyId], key: &SnapshotKey) -> Result<Blob, KeyringError> {
        let authority = self.authority()?;
        let roots: Vec<(RootKeyId, Arc<Root>)> =
            ids.iter().map(|id| Ok((*id, self.root(*id)?))).collect::<Result<_, KeyringError>>()?;
        let parts: Vec<(RootKeyId, &[u8])> = roots
            .iter()
            .map(|(id, root)| (*id, root.bytes()))
            .chain(authority.iter().map(|authority| (AUTHORITY, authority.as_slice())))
            .collect();
        // All at once: a vector that grows would leave copies behind.
        let size = parts.iter().map(|(_, bytes)| ID_BYTES + LENGTH_BYTES + bytes.len()).sum();
        let mut plain = Zeroizing::new(Vec::with_capacity(size));
        for (id, bytes) in parts {
            let length = u32::try_from(bytes.len()).map_err(|_| KeyringError::Crypto("save a root key"))?;
            plain.extend_from_slice(&id.0.to_be_bytes());
            plain.extend_from_slice(&length.to_be_bytes());
            plain.extend_from_slice(bytes);
        }
        Ok(key.seal(&plain)?.into())
    }

    /// Keeps the root keys of a saved state beside those that are here.
    ///
    /// # Errors
    /// One cannot be written to disk.
    pub fn restore(&self, saved: &SavedRoots) -> Result<(), KeyringError> {
        for (id, root) in saved.roots.iter().filter(|(id, _)| !self.holds(*id)) {
            self.keep_own(*id, Arc::clone(root))?;
        }
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_authority_of_the_region_travels_with_the_root_keys() {
        let dir = tempfile::tempdir().unwrap();
        let keyring = Keyring::open(dir.path()).unwrap();
        let key = SnapshotKey::from_secret(&[7; 32]).unwrap();
        let opened = |sealed: &Blob| SavedRoots::open(&key, sealed).unwrap();
        assert!(opened(&keyring.save(&[], &key).unwrap()).authority().is_none());
        keyring.keep_authority(b"an authority").unwrap();
        let saved = opened(&keyring.save(&[], &key).unwrap());
        assert_eq!(saved.authority().unwrap().as_slice(), b"an authority");
        assert_eq!(saved.ids().count(), 0, "it counts as no root key");
    }
}
