//! The authority that signs the certificates of a region whose agents have no `tls` block, sealed like a root key.
//!
//! Limits: the keyring does not look into it. Every server has one, so that none takes it along when it is lost.

use primitives::Blob;
use zeroize::Zeroizing;

use crate::sealing_key::seal_for;
use crate::{Keyring, KeyringError};

/// Name of its file, and what is bound to its sealed bytes.
const AUTHORITY: &str = "authority";

impl Keyring {
    /// Returns the authority, if this server has one.
    ///
    /// # Errors
    /// Its file cannot be read or is damaged.
    pub fn authority(&self) -> Result<Option<Zeroizing<Vec<u8>>>, KeyringError> {
        let sealed = self.files.read(AUTHORITY).map_err(|source| self.unusable(AUTHORITY, source))?;
        let opened = sealed.map(|sealed| self.sealing_key.open(AUTHORITY.as_bytes(), &sealed)).transpose();
        opened.map_err(|_| KeyringError::DamagedAuthority(self.files.path(AUTHORITY)))
    }

    /// Keeps an authority in the place of the one before.
    ///
    /// # Errors
    /// It cannot be written to disk.
    pub fn keep_authority(&self, authority: &[u8]) -> Result<(), KeyringError> {
        let sealed = seal_for(self.sealing_key.public(), AUTHORITY.as_bytes(), authority)?;
        self.files.write(AUTHORITY, &sealed).map_err(|source| self.unusable(AUTHORITY, source))
    }

    /// Seals the authority for the server with that public sealing key; none if it is not here.
    ///
    /// # Errors
    /// It cannot be read, or the sealing key is invalid.
    pub fn hand_over_authority(&self, recipient: &Blob) -> Result<Option<Blob>, KeyringError> {
        let Some(authority) = self.authority()? else { return Ok(None) };
        Ok(Some(seal_for(&recipient.0, AUTHORITY.as_bytes(), &authority)?.into()))
    }

    /// Opens an authority that another server sealed for this one.
    ///
    /// # Errors
    /// It is damaged, or was sealed for another one.
    pub fn open_authority(&self, sealed: &Blob) -> Result<Zeroizing<Vec<u8>>, KeyringError> {
        self.sealing_key.open(AUTHORITY.as_bytes(), &sealed.0)
    }
}
