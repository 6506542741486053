//! Keys that the servers of all regions share, beside their certificates.
//!
//! Purpose: gossip rides on mutual TLS, so nobody can read or forge it without a certificate. With a key
//! (`server.encrypt`) each message also carries a seal, and a server that has a certificate but none of the keys is not
//! listened to. Keys can be changed while everything runs: install the new one everywhere, use it, remove the old one.
//! Limits: at most [`MAX_KEYS`] keys; without any, only messages without a seal are taken.

use std::fs;
use std::io;
use std::path::Path;

use aws_lc_rs::{constant_time, hmac};
use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use primitives::Blob;
use serde::{Deserialize, Serialize};

/// Bytes of a seal.
pub(crate) const SEAL: usize = 16;
/// Keys at a time.
const MAX_KEYS: usize = 16;
/// Longest file in bytes.
const MAX_FILE: u64 = 4_096;

/// Keys in base64; the first one seals, all of them open.
#[derive(Clone, Default, PartialEq, Eq)]
pub struct Keyring {
    keys: Vec<String>,
}

impl std::fmt::Debug for Keyring {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("Keyring").field("keys", &self.keys.len()).finish()
    }
}

/// An operation on the gossip keys of a server.
#[derive(Clone, PartialEq, Eq, Serialize, Deserialize)]
pub enum KeyOrder {
    /// Say which there are.
    List,
    /// Add one.
    Install(String),
    /// Seal with this one.
    Use(String),
    /// Remove one.
    Remove(String),
}

/// An error from changing the gossip keys.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub enum KeyError {
    /// It is no key.
    #[error("a key has 16, 24 or 32 bytes in base64")]
    Form,
    /// There are no keys, so none can be changed.
    #[error("gossip has no keys here: set server.encrypt")]
    Off,
    /// It is not installed.
    #[error("the key is not installed")]
    Unknown,
    /// It is in use.
    #[error("the key is in use: use another one first")]
    InUse,
    /// There are enough.
    #[error("there are {MAX_KEYS} keys already")]
    Full,
}

impl Keyring {
    /// A ring with one key, or none.
    ///
    /// # Errors
    /// The text is no key.
    pub fn new(key: &str) -> Result<Self, KeyError> {
        if key.is_empty() {
            return Ok(Self::default());
        }
        check(key)?;
        Ok(Self { keys: vec![key.to_owned()] })
    }

    /// Reads the ring of a file; none when there is no such file.
    ///
    /// # Errors
    /// It cannot be read, or holds something else.
    pub fn load(path: &Path) -> io::Result<Option<Self>> {
        match fs::metadata(path) {
            Ok(found) if found.len() > MAX_FILE => return Err(io::Error::other("it is too long")),
            Ok(_) => {}
            Err(error) if error.kind() == io::ErrorKind::NotFound => return Ok(None),
            Err(error) => return Err(error),
        }
        let text = fs::read_to_string(path)?;
        let keys: Vec<String> = text.lines().map(str::to_owned).filter(|line| !line.is_empty()).collect();
        if keys.is_empty() || keys.len() > MAX_KEYS || keys.iter().any(|key| check(key).is_err()) {
            return Err(io::Error::other("it holds something else than keys"));
        }
        Ok(Some(Self { keys }))
    }

    /// Writes the ring to a file that only its owner can read, one key a line.
    ///
    /// # Errors
    /// It cannot be written.
    pub fn save(&self, path: &Path) -> io::Result<()> {
        files::write_atomic(path, self.keys.join("\n"), 0o600)
    }

    /// Carries an order out and returns the keys that there are, the one in use first.
    ///
    /// # Errors
    /// There are no keys at all, or the order makes no sense.
    pub fn obey(&mut self, order: &KeyOrder) -> Result<Vec<String>, KeyError> {
        if self.keys.is_empty() {
            return Err(KeyError::Off);
        }
        let place = |key: &String| self.keys.iter().position(|known| known == key);
        match order {
            KeyOrder::List => {}
            KeyOrder::Install(key) => {
                check(key)?;
                if place(key).is_none() {
                    if self.keys.len() >= MAX_KEYS {
                        return Err(KeyError::Full);
                    }
                    self.keys.push(key.clone());
                }
            }
            KeyOrder::Use(key) => {
                let at = place(key).ok_or(KeyError::Unknown)?;
                self.keys.swap(0, at);
            }
            KeyOrder::Remove(key) => match place(key) {
                Some(0) => return Err(KeyError::InUse),
                Some(at) => drop(self.keys.remove(at)),
                // What is not there needs no removing.
                None => {}
            },
        }
        Ok(self.keys.clone())
    }

    /// Puts a seal before a message.
    pub(crate) fn seal(&self, message: &[u8]) -> Vec<u8> {
        let seal = self.keys.first().map_or([0; SEAL], |key| tag(key, message));
        [seal.as_slice(), message].concat()
    }

    /// Proves over a text that each key is here; the proof of the one in use comes first.
    pub(crate) fn proofs(&self, text: &[u8]) -> Vec<Blob> {
        self.keys.iter().map(|key| Blob::from(tag(key, text).to_vec())).collect()
    }

    /// Checks the seal and returns the message behind it.
    pub(crate) fn open<'a>(&self, sealed: &'a [u8]) -> Option<&'a [u8]> {
        let (seal, message) = sealed.split_at_checked(SEAL)?;
        let fits = |key: &String| constant_time::verify_slices_are_equal(&tag(key, message), seal).is_ok();
        let opens = if self.keys.is_empty() { seal == [0; SEAL] } else { self.keys.iter().any(fits) };
        opens.then_some(message)
    }
}

fn check(key: &str) -> Result<(), KeyError> {
    let bytes = STANDARD.decode(key).map_err(|_| KeyError::Form)?;
    if matches!(bytes.len(), 16 | 24 | 32) { Ok(()) } else { Err(KeyError::Form) }
}

fn tag(key: &str, message: &[u8]) -> [u8; SEAL] {
    let key = hmac::Key::new(hmac::HMAC_SHA256, key.as_bytes());
    let mut seal = [0; SEAL];
    seal.copy_from_slice(&hmac::sign(&key, message).as_ref()[..SEAL]);
    seal
}

#[cfg(test)]
mod tests {
    use super::*;

    const OLD: &str = "9Ea1xkT0OjWx3gkU0zZyXlT5Z4J2r1zj3Qy1lqf0m8A=";
    const NEW: &str = "MTIzNDU2Nzg5MDEyMzQ1Njc4OTAxMjM0NTY3ODkwMTI=";

    #[test]
    fn keys_are_changed_without_a_moment_in_which_nobody_understands() {
        let (mut left, mut right) = (Keyring::new(OLD).unwrap(), Keyring::new(OLD).unwrap());
        let understand = |left: &Keyring, right: &Keyring| {
            right.open(&left.seal(b"news")) == Some(b"news")
                && left.open(&right.seal(b"news")) == Some(b"news")
        };
        for order in [
            KeyOrder::Install(NEW.to_owned()),
            KeyOrder::Use(NEW.to_owned()),
            KeyOrder::Remove(OLD.to_owned()),
        ] {
            left.obey(&order).unwrap();
            assert!(understand(&left, &right));
            right.obey(&order).unwrap();
            assert!(understand(&left, &right));
        }
        assert_eq!(left.obey(&KeyOrder::List), Ok(vec![NEW.to_owned()]));
        assert_eq!(left.open(&Keyring::new(OLD).unwrap().seal(b"news")), None);
        assert_eq!(left.open(&Keyring::default().seal(b"news")), None);
        assert_eq!(Keyring::default().open(&left.seal(b"news")), None);
    }

    #[test]
    fn orders_that_make_no_sense_are_refused() {
        let mut ring = Keyring::new(OLD).unwrap();
        let mut refused = |order: KeyOrder| ring.obey(&order).unwrap_err();
        assert_eq!(refused(KeyOrder::Remove(OLD.to_owned())), KeyError::InUse);
        assert_eq!(refused(KeyOrder::Use(NEW.to_owned())), KeyError::Unknown);
        assert_eq!(refused(KeyOrder::Install("short".to_owned())), KeyError::Form);
        assert_eq!(Keyring::default().obey(&KeyOrder::List), Err(KeyError::Off));
    }

    #[test]
    fn a_ring_survives_in_a_file_that_others_cannot_read() {
        use std::os::unix::fs::PermissionsExt as _;
        let dir = tempfile::tempdir().unwrap();
        let path = dir.path().join("gossip.keyring");
        assert_eq!(Keyring::load(&path).unwrap(), None);
        let ring = Keyring::new(OLD).unwrap();
        ring.save(&path).unwrap();
        assert_eq!(Keyring::load(&path).unwrap(), Some(ring));
        assert_eq!(fs::metadata(&path).unwrap().permissions().mode() & 0o777, 0o600);
    }
}
