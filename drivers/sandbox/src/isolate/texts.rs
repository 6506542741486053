//! Texts for `execve`, made before the fork so that the child allocates nothing.

use std::ffi::{CString, c_char};
use std::io;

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
    /// Returns a list of arguments.
    pub(crate) fn arguments<'a>(args: impl Iterator<Item = &'a [u8]>) -> io::Result<Self> {
        args.map(text).collect::<io::Result<_>>().map(Self::new)
    }

    /// Returns an environment of names with their values.
    pub(crate) fn variables<'a>(env: impl Iterator<Item = (&'a [u8], &'a [u8])>) -> io::Result<Self> {
        env.map(|(key, value)| text(&[key, b"=", value].concat())).collect::<io::Result<_>>().map(Self::new)
    }

    fn new(owned: Vec<CString>) -> Self {
        let pointers = owned.iter().map(|text| text.as_ptr()).chain([std::ptr::null()]).collect();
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
