//! Texts for `execve`, made before the fork so that the child allocates nothing.

use std::ffi::{CString, c_char};
use std::io;

/// A list of texts in one block of memory.
#[derive(Debug)]
pub(crate) struct Texts {
    _owned: Vec<u8>,
    pointers: Vec<*const c_char>,
}

// SAFETY: the pointers lead into `_owned`, which lives as long and is never changed.
unsafe impl Send for Texts {}
// SAFETY: as above; nothing is ever written through them.
unsafe impl Sync for Texts {}

impl Texts {
    /// Returns a list of arguments.
    pub(crate) fn arguments<'a>(args: impl Iterator<Item = &'a [u8]> + Clone) -> io::Result<Self> {
        Self::joined(args.map(|arg| [arg]))
    }

    /// Returns an environment of names with their values.
    pub(crate) fn variables<'a>(env: impl Iterator<Item = (&'a [u8], &'a [u8])> + Clone) -> io::Result<Self> {
        Self::joined(env.map(|(key, value)| [key, b"=".as_slice(), value]))
    }

    /// Makes each text of its pieces.
    fn joined<'a, const N: usize>(texts: impl Iterator<Item = [&'a [u8]; N]> + Clone) -> io::Result<Self> {
        let count = texts.clone().count();
        let length: usize = texts.clone().flatten().map(<[u8]>::len).sum();
        let mut owned: Vec<u8> = Vec::with_capacity(length + count);
        for pieces in texts {
            for piece in pieces {
                owned.extend_from_slice(piece);
            }
            owned.push(0);
        }
        let mut pointers: Vec<*const c_char> = Vec::with_capacity(count + 1);
        pointers.extend(owned.split_inclusive(|byte| *byte == 0).map(|text| text.as_ptr().cast::<c_char>()));
        if pointers.len() != count {
            return Err(zero_byte());
        }
        pointers.push(std::ptr::null());
        Ok(Self { _owned: owned, pointers })
    }

    /// Returns the list, which ends in a null pointer.
    pub(crate) fn as_ptr(&self) -> *const *const c_char {
        self.pointers.as_ptr()
    }
}

pub(crate) fn text(bytes: &[u8]) -> io::Result<CString> {
    CString::new(bytes).map_err(|_| zero_byte())
}

fn zero_byte() -> io::Error {
    io::Error::new(io::ErrorKind::InvalidInput, "a text has a zero byte")
}
