//! Requests to the kernel's sockets for links, addresses and flows: one at a time, each answered.

use std::io;
use std::os::fd::{AsFd, BorrowedFd, OwnedFd};

use rustix::net::{
    AddressFamily, Protocol, RecvFlags, SendFlags, SocketFlags, SocketType, recv, send, socket_with,
};

/// Length of the head of a message.
const HEAD: usize = 16;
/// Longest answer that is read; only its first message counts.
const ANSWER: usize = 8 << 10;
const ERROR: u16 = 2;
/// The kind of the message that ends a list.
const DONE: u16 = 3;
/// The maximum size of one part of a list that the kernel sends.
const PART: usize = 64 << 10;

/// Flags of requests.
pub(super) const CREATE: u16 = 0x400;
pub(super) const EXCLUSIVE: u16 = 0x200;
pub(super) const LIST: u16 = 0x300;
const REQUEST_WITH_ANSWER: u16 = 0x1 | 0x4;

/// A connection to the kernel, in the namespace in which it was opened.
#[derive(Debug)]
pub(super) struct Socket(OwnedFd);

/// A message that is being written.
#[derive(Debug)]
pub(super) struct Request(Vec<u8>);

impl Socket {
    /// To the part of the kernel that has links and addresses.
    pub(super) fn open() -> io::Result<Self> {
        Self::open_to(None)
    }

    /// To another part of the kernel.
    pub(super) fn open_to(part: Option<Protocol>) -> io::Result<Self> {
        Ok(Self(socket_with(AddressFamily::NETLINK, SocketType::RAW, SocketFlags::CLOEXEC, part)?))
    }

    fn send(&self, request: Request) -> io::Result<()> {
        let mut bytes = request.0;
        let length = u32::try_from(bytes.len()).map_err(|_| io::ErrorKind::InvalidInput)?;
        bytes[..4].copy_from_slice(&length.to_ne_bytes());
        send(&self.0, &bytes, SendFlags::empty())?;
        Ok(())
    }

    /// Sends a request for a list, and shows each of its messages without the head.
    pub(super) fn list(&self, request: Request, mut each: impl FnMut(&[u8])) -> io::Result<()> {
        self.send(request)?;
        let mut part = vec![0; PART];
        loop {
            let (read, _) = recv(&self.0, &mut part[..], RecvFlags::empty())?;
            let mut rest = &part[..read];
            while let Some((head, _)) = rest.split_at_checked(HEAD) {
                let length = u32::from_ne_bytes([head[0], head[1], head[2], head[3]]) as usize;
                let Some(body) = rest.get(HEAD..length) else {
                    return Err(io::ErrorKind::InvalidData.into());
                };
                match u16::from_ne_bytes([head[4], head[5]]) {
                    DONE => return Ok(()),
                    ERROR => {
                        let code = body.first_chunk().map_or(0, |code| i32::from_ne_bytes(*code));
                        return Err(io::Error::from_raw_os_error(-code));
                    }
                    _ => each(body),
                }
                rest = rest.get(length.next_multiple_of(4)..).unwrap_or_default();
            }
        }
    }

    /// Sends a request and waits until the kernel has carried it out.
    pub(super) fn ask(&self, request: Request) -> io::Result<()> {
        self.send(request)?;
        let mut answer = [0; ANSWER];
        let (read, _) = recv(&self.0, &mut answer[..], RecvFlags::empty())?;
        let kind = answer.get(4..6).and_then(|kind| kind.try_into().ok()).map(u16::from_ne_bytes);
        let code = answer.get(HEAD..HEAD + 4).and_then(|code| code.try_into().ok()).map(i32::from_ne_bytes);
        match (kind, code) {
            (Some(ERROR), Some(0)) if read >= HEAD + 4 => Ok(()),
            (Some(ERROR), Some(code)) if read >= HEAD + 4 => Err(io::Error::from_raw_os_error(-code)),
            _ => Err(io::Error::new(io::ErrorKind::InvalidData, "the kernel's answer cannot be read")),
        }
    }
}

impl AsFd for Socket {
    fn as_fd(&self) -> BorrowedFd<'_> {
        self.0.as_fd()
    }
}

impl Request {
    /// Begins a message of a kind with its fixed part.
    pub(super) fn new(kind: u16, flags: u16, body: &[u8]) -> Self {
        let mut bytes = vec![0; HEAD];
        bytes[4..6].copy_from_slice(&kind.to_ne_bytes());
        bytes[6..8].copy_from_slice(&(flags | REQUEST_WITH_ANSWER).to_ne_bytes());
        bytes.extend_from_slice(body);
        Self(bytes)
    }

    /// Adds an attribute.
    pub(super) fn with(mut self, kind: u16, value: &[u8]) -> Self {
        put(&mut self.0, kind, value);
        self
    }

    /// Adds an attribute that holds a text, which the kernel wants to end in a zero.
    pub(super) fn with_text(self, kind: u16, value: &str) -> Self {
        self.with(kind, &text(value))
    }
}

/// A text as the kernel reads it.
pub(super) fn text(value: &str) -> Vec<u8> {
    value.bytes().chain([0]).collect()
}

/// Appends an attribute: length, kind, value, and zeros up to a multiple of four.
pub(super) fn put(bytes: &mut Vec<u8>, kind: u16, value: &[u8]) {
    let length = u16::try_from(value.len() + 4).expect("attributes of this module are short");
    bytes.extend_from_slice(&length.to_ne_bytes());
    bytes.extend_from_slice(&kind.to_ne_bytes());
    bytes.extend_from_slice(value);
    bytes.resize(bytes.len().next_multiple_of(4), 0);
}

/// Returns the value of an attribute; `None` when there is none of that kind.
pub(super) fn find(mut attributes: &[u8], wanted: u16) -> Option<&[u8]> {
    /// Marks of the kernel in the kind.
    const MARKS: u16 = 0xc000;
    loop {
        let [a, b, c, d, ..] = *attributes else { return None };
        let length = usize::from(u16::from_ne_bytes([a, b]));
        let value = attributes.get(4..length)?;
        if u16::from_ne_bytes([c, d]) & !MARKS == wanted {
            return Some(value);
        }
        attributes = attributes.get(length.next_multiple_of(4)..)?;
    }
}
