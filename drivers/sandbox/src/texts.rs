//! Texts for `execve`, made before the fork so that the child allocates nothing.

use std::ffi::{CString, OsStr, c_char};
use std::io;
use std::os::unix::ffi::OsStrExt;

/// A list of texts.
#[derive(Debug)]
pub(crate) struct Texts {
    _owned: Vec<CString>,
    pointers: Vec<*const c_char>,
}

// SAFETY: the pointers lead into `_owned`, which lives as long and is never changed.
unsafe impl Send for Texts {}
// SAFETY: as above; nothing is ever written through them.
unsafe impl Sync for Texts {}

impl Texts {
    pub(crate) fn new(owned: Vec<CString>) -> Self {
        let mut pointers: Vec<*const c_char> = owned.iter().map(|text| text.as_ptr()).collect();
        pointers.push(std::ptr::null());
        Self { _owned: owned, pointers }
    }

    /// Returns the list, which ends in a null pointer.
    pub(crate) fn as_ptr(&self) -> *const *const c_char {
        self.pointers.as_ptr()
    }
}

pub(crate) fn text(bytes: &[u8]) -> io::Result<CString> {
    CString::new(bytes).map_err(|_| io::Error::new(io::ErrorKind::InvalidInput, "a text has a zero byte"))
}

/// Returns an entry of an environment.
pub(crate) fn variable(key: &OsStr, value: &OsStr) -> io::Result<CString> {
    text(&[key.as_bytes(), b"=", value.as_bytes()].concat())
}
