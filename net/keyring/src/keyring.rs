//! The keyring: root keys in memory and on disk.
//!
//! Limits: a key that cannot be read is reported and left out, so that it can be fetched anew.

use std::collections::BTreeMap;
use std::io;
use std::path::{Path, PathBuf};
use std::sync::Arc;

use parking_lot::RwLock;
use primitives::{Blob, PublicKey, RootKeyId, Sealed};
use serde_json::Value;

use crate::files::Files;
use crate::root::Root;
use crate::sealing_key::{SealingKey, seal_for};
use crate::token;

/// Name of the file of the server's own key pair.
const SEALING_KEY_FILE: &str = "door";

/// An error from a keyring operation.
#[derive(Debug, thiserror::Error)]
pub enum KeyringError {
    /// A file cannot be read or written.
    #[error("keyring file {path}")]
    File {
        /// The file.
        path: PathBuf,
        /// The underlying I/O error.
        source: io::Error,
    },
    /// The file of the region's authority cannot be decrypted.
    #[error("{} is damaged: restore it from a backup of this host, or remove it if another server has the CA", .0.display())]
    DamagedAuthority(PathBuf),
    /// This server does not hold the key.
    #[error("root key {0} is not in this server's keyring")]
    Missing(RootKeyId),
    /// The bytes or the key are not right.
    #[error("cannot {0}")]
    Crypto(&'static str),
}

/// The root keys of a server.
pub struct Keyring {
    pub(crate) files: Files,
    pub(crate) sealing_key: SealingKey,
    roots: RwLock<BTreeMap<RootKeyId, Arc<Root>>>,
}

impl std::fmt::Debug for Keyring {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("Keyring").finish_non_exhaustive()
    }
}

impl Keyring {
    /// Opens the keyring in a directory, which is made if it is not there.
    ///
    /// # Errors
    /// The directory or the server's own key cannot be read or written.
    pub fn open(dir: &Path) -> Result<Self, KeyringError> {
        let at = |path: PathBuf| move |source| KeyringError::File { path, source };
        let files = Files::open(dir).map_err(at(dir.to_owned()))?;
        let path = files.path(SEALING_KEY_FILE);
        let sealing_key = match files.read(SEALING_KEY_FILE).map_err(at(path.clone()))? {
            Some(bytes) => {
                SealingKey::from_bytes(&bytes).ok_or_else(|| at(path)(io::ErrorKind::InvalidData.into()))?
            }
            None => {
                let sealing_key = SealingKey::new()?;
                files.write(SEALING_KEY_FILE, &sealing_key.to_bytes()).map_err(at(path))?;
                sealing_key
            }
        };
        let mut roots = BTreeMap::new();
        for id in files.names().map_err(at(dir.to_owned()))?.iter().filter_map(|name| name.parse().ok()) {
            // What is damaged is fetched from another server, as if it had never been there.
            if let Ok(Some(sealed)) = files.read(&name_of(id))
                && let Ok(root) = unseal(&sealing_key, id, &sealed)
            {
                roots.insert(id, Arc::new(root));
            }
        }
        Ok(Self { files, sealing_key, roots: RwLock::new(roots) })
    }

    /// Whether a key is here.
    #[must_use]
    pub fn holds(&self, id: RootKeyId) -> bool {
        self.root(id).is_ok()
    }

    /// Makes a root key and keeps it. Takes up to some tenths of a second of computing.
    ///
    /// # Errors
    /// It cannot be written to disk.
    pub fn make(&self, id: RootKeyId) -> Result<PublicKey, KeyringError> {
        let root = Root::new()?;
        let public = root.public();
        self.keep_own(id, Arc::new(root))?;
        Ok(public)
    }

    /// The public key for which others seal what this server asks them for.
    #[must_use]
    pub fn public_sealing_key(&self) -> Blob {
        Blob::from(self.sealing_key.public().to_vec())
    }

    /// Seals a root key for the server with that public sealing key.
    ///
    /// # Errors
    /// The key is not here, or the sealing key is invalid.
    pub fn hand_over(&self, id: RootKeyId, recipient: &Blob) -> Result<Blob, KeyringError> {
        Ok(seal_for(&recipient.0, &about_root(id), self.root(id)?.bytes())?.into())
    }

    /// Keeps a root key that another server sealed for this one.
    ///
    /// # Errors
    /// It is damaged or another key, or it cannot be written to disk.
    pub fn take(&self, id: RootKeyId, sealed: &Blob) -> Result<(), KeyringError> {
        let root = unseal(&self.sealing_key, id, &sealed.0)?;
        self.keep(id, &sealed.0, Arc::new(root))
    }

    /// Forgets every key for which `needed` is false.
    ///
    /// # Errors
    /// A file cannot be removed; the others are gone.
    pub fn retain(&self, needed: impl Fn(RootKeyId) -> bool) -> Result<(), KeyringError> {
        let mut roots = self.roots.write();
        let dropped: Vec<RootKeyId> = roots.keys().copied().filter(|id| !needed(*id)).collect();
        for id in dropped {
            roots.remove(&id);
            let name = name_of(id);
            let path = self.files.path(&name);
            self.files.remove(&name).map_err(|source| KeyringError::File { path, source })?;
        }
        Ok(())
    }

    /// Seals bytes with a root key; only who says the same `about` can open them.
    ///
    /// # Errors
    /// The key is not here.
    pub fn seal(&self, key: RootKeyId, about: &str, plain: &[u8]) -> Result<Sealed, KeyringError> {
        let data = self.root(key)?.seal(&about_data(key, about), plain)?;
        Ok(Sealed { key, data: data.into() })
    }

    /// Opens what [`Keyring::seal`] sealed.
    ///
    /// # Errors
    /// The key is not here, or the bytes are damaged or about something else.
    pub fn unseal(&self, about: &str, sealed: &Sealed) -> Result<Vec<u8>, KeyringError> {
        self.root(sealed.key)?.open(&about_data(sealed.key, about), &sealed.data.0)
    }

    /// Signs claims as a JSON Web Token (RS256).
    ///
    /// # Errors
    /// The key is not here.
    pub fn sign(&self, key: RootKeyId, claims: &Value) -> Result<String, KeyringError> {
        let root = self.root(key)?;
        token::sign(key, claims, |message| root.sign(message))
    }

    /// Says which file cannot be used.
    pub(crate) fn unusable(&self, name: &str, source: io::Error) -> KeyringError {
        KeyringError::File { path: self.files.path(name), source }
    }

    pub(crate) fn root(&self, id: RootKeyId) -> Result<Arc<Root>, KeyringError> {
        let roots = self.roots.read();
        roots.get(&id).cloned().ok_or(KeyringError::Missing(id))
    }

    /// Keeps a root key that nobody sealed for this server yet.
    pub(crate) fn keep_own(&self, id: RootKeyId, root: Arc<Root>) -> Result<(), KeyringError> {
        let sealed = seal_for(self.sealing_key.public(), &about_root(id), root.bytes())?;
        self.keep(id, &sealed, root)
    }

    fn keep(&self, id: RootKeyId, sealed: &[u8], root: Arc<Root>) -> Result<(), KeyringError> {
        let name = name_of(id);
        let path = self.files.path(&name);
        let mut roots = self.roots.write();
        self.files.write(&name, sealed).map_err(|source| KeyringError::File { path, source })?;
        roots.insert(id, root);
        Ok(())
    }
}

fn unseal(sealing_key: &SealingKey, id: RootKeyId, sealed: &[u8]) -> Result<Root, KeyringError> {
    Root::from_bytes(sealing_key.open(&about_root(id), sealed)?)
}

fn name_of(id: RootKeyId) -> String {
    id.to_string()
}

/// Returns the associated data of a sealed root key, so that it cannot be mistaken for another one.
fn about_root(id: RootKeyId) -> Vec<u8> {
    id.0.to_be_bytes().to_vec()
}

/// Returns the associated data of sealed data: the id of its key and a description of the data.
fn about_data(key: RootKeyId, about: &str) -> Vec<u8> {
    [key.0.to_be_bytes().as_slice(), about.as_bytes()].concat()
}
