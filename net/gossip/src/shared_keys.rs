//! The keys of a server that runs: all its parts use the same ones, and a change reaches the file.
//!
//! A server that wants into a cluster shows by proofs which keys it has, so that one whose gossip nobody would understand
//! is not taken in. Limits: a proof tells nothing about its key, and is worth nothing for another server.

use std::path::PathBuf;
use std::sync::Arc;

use parking_lot::RwLock;
use primitives::Blob;

use crate::keyring::{KeyError, KeyOrder, Keyring};

/// The keys of a server that runs, with the file that has them too. Clones share them.
#[derive(Clone, Debug, Default)]
pub struct SharedKeys {
    ring: Arc<RwLock<Keyring>>,
    file: Option<PathBuf>,
}

impl SharedKeys {
    /// Shares a ring whose changes are kept in a file.
    #[must_use]
    pub fn new(ring: Keyring, file: Option<PathBuf>) -> Self {
        Self { ring: Arc::new(RwLock::new(ring)), file }
    }

    /// Proves that the server of this id has its keys; the proof of the one in use comes first.
    #[must_use]
    pub fn proofs(&self, server: u64) -> Vec<Blob> {
        self.ring.read().proofs(&of_server(server))
    }

    /// Whether the server of this id, which gave these proofs, and this one understand each other.
    #[must_use]
    pub fn understand(&self, server: u64, proofs: &[Blob]) -> bool {
        self.fit(&of_server(server), proofs)
    }

    /// Whether there are any.
    #[must_use]
    pub fn is_empty(&self) -> bool {
        self.ring.read().proofs(&[]).is_empty()
    }

    /// Proves that whoever says `parts` has the keys; `purpose` tells what they are for.
    #[must_use]
    pub fn proofs_over(&self, purpose: &str, parts: &[&[u8]]) -> Vec<Blob> {
        self.ring.read().proofs(&said(purpose, parts))
    }

    /// Whether the server that said `parts` with these proofs and this one understand each other.
    #[must_use]
    pub fn understand_over(&self, purpose: &str, parts: &[&[u8]], proofs: &[Blob]) -> bool {
        self.fit(&said(purpose, parts), proofs)
    }

    fn fit(&self, text: &[u8], proofs: &[Blob]) -> bool {
        let ours = self.ring.read().proofs(text);
        match (ours.first(), proofs.first()) {
            (None, None) => true,
            // Each has the key that the other one uses.
            (Some(our), Some(their)) => proofs.contains(our) && ours.contains(their),
            (None, Some(_)) | (Some(_), None) => false,
        }
    }

    pub(crate) fn seal(&self, message: &[u8]) -> Vec<u8> {
        self.ring.read().seal(message)
    }

    pub(crate) fn open(&self, sealed: &[u8]) -> Option<Vec<u8>> {
        self.ring.read().open(sealed).map(<[u8]>::to_vec)
    }

    pub(crate) fn obey(&self, order: &KeyOrder) -> Result<Vec<String>, String> {
        let mut ring = self.ring.write();
        let mut changed = ring.clone();
        let keys = changed.obey(order).map_err(|error: KeyError| error.to_string())?;
        if let Some(file) = self.file.as_ref().filter(|_| changed != *ring) {
            changed.save(file).map_err(|error| format!("cannot write {}: {error}", file.display()))?;
        }
        *ring = changed;
        Ok(keys)
    }
}

fn of_server(id: u64) -> Vec<u8> {
    [b"a gossip key of server ".as_slice(), &id.to_le_bytes()].concat()
}

/// Each part with its length before it, so that no two lists become the same text.
fn said(purpose: &str, parts: &[&[u8]]) -> Vec<u8> {
    let mut text = b"a gossip key for ".to_vec();
    for part in [purpose.as_bytes()].iter().chain(parts) {
        text.extend_from_slice(&(part.len() as u64).to_be_bytes());
        text.extend_from_slice(part);
    }
    text
}

#[cfg(test)]
mod tests {
    use super::*;

    const OLD: &str = "9Ea1xkT0OjWx3gkU0zZyXlT5Z4J2r1zj3Qy1lqf0m8A=";
    const NEW: &str = "MTIzNDU2Nzg5MDEyMzQ1Njc4OTAxMjM0NTY3ODkwMTI=";

    fn keys(key: &str) -> SharedKeys {
        SharedKeys::new(Keyring::new(key).unwrap(), None)
    }

    #[test]
    fn servers_understand_each_other_when_each_has_the_key_that_the_other_uses() {
        let cluster = keys(OLD);
        let let_in = |newcomer: &SharedKeys| cluster.understand(4, &newcomer.proofs(4));
        assert!(let_in(&keys(OLD)));
        assert!(!let_in(&keys(NEW)));
        assert!(!let_in(&keys("")));
        cluster.obey(&KeyOrder::Install(NEW.to_owned())).unwrap();
        assert!(!let_in(&keys(NEW)), "it could not read what the cluster says");
        cluster.obey(&KeyOrder::Use(NEW.to_owned())).unwrap();
        assert!(let_in(&keys(NEW)));
        assert!(!let_in(&keys(OLD)), "a retired key that is still installed");
        assert!(!cluster.understand(5, &keys(NEW).proofs(4)), "a proof of another server");
        assert!(keys("").understand(4, &keys("").proofs(4)));
    }

    #[test]
    fn a_proof_is_worth_something_for_what_was_said_only() {
        let (ours, theirs) = (keys(OLD), keys(OLD));
        let proofs = theirs.proofs_over("admission", &[b"request", b"door"]);
        assert!(ours.understand_over("admission", &[b"request", b"door"], &proofs));
        for (purpose, parts) in [
            ("answer", [b"request".as_slice(), b"door"]),
            ("admission", [b"request", b"back"]),
            ("admission", [b"requestd", b"oor"]),
        ] {
            assert!(!ours.understand_over(purpose, &parts, &proofs), "{purpose} {parts:?}");
        }
        assert!(!keys(NEW).understand_over("admission", &[b"request", b"door"], &proofs));
        assert!(!keys("").understand_over("admission", &[b"request", b"door"], &proofs));
    }
}
