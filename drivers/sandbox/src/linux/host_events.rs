//! Notifications from the kernel that something on the host has changed. They never say what: whoever wakes has to look.

use std::io;
use std::os::fd::OwnedFd;
use std::path::Path;

use rustix::fs::inotify::{self, CreateFlags, WatchFlags};
use rustix::io::Errno;
use rustix::net::netlink::{NETFILTER, SocketAddrNetlink};
use rustix::net::{AddressFamily, Protocol, SocketFlags, SocketType, bind, socket_with};
use tokio::io::Interest;
use tokio::io::unix::AsyncFd;

/// The most messages that are discarded at a time.
const MAX_DRAINED: usize = 10_000;

/// One source of notifications. It stays silent if the host refuses it, so its reader also needs a timer.
#[derive(Debug)]
pub struct HostEvents(Option<AsyncFd<OwnedFd>>);

impl HostEvents {
    /// Links, addresses, IPv4 routes and forwarding.
    #[must_use]
    pub fn of_interfaces() -> Self {
        let groups = [
            libc::RTNLGRP_LINK,
            libc::RTNLGRP_IPV4_IFADDR,
            libc::RTNLGRP_IPV6_IFADDR,
            libc::RTNLGRP_IPV4_ROUTE,
            libc::RTNLGRP_IPV4_NETCONF,
        ];
        Self::new(subscribe(None, &groups))
    }

    /// The rules of nftables, which includes those of today's `iptables`.
    #[must_use]
    pub fn of_firewall() -> Self {
        Self::new(subscribe(Some(NETFILTER), &[libc::NFNLGRP_NFTABLES.unsigned_abs()]))
    }

    /// Files in the directories that are given to [`Self::watch`].
    #[must_use]
    pub fn of_files() -> Self {
        Self::new(inotify::init(CreateFlags::CLOEXEC | CreateFlags::NONBLOCK).map_err(io::Error::from))
    }

    fn new(fd: io::Result<OwnedFd>) -> Self {
        // SAFETY: the `OwnedFd` moves into the `AsyncFd`, and keeps its descriptor open until that drops it.
        Self(fd.ok().and_then(|fd| unsafe { AsyncFd::register_with_interest(fd, Interest::READABLE) }.ok()))
    }

    /// Adds a directory, if it exists. Adding one twice does no harm.
    pub fn watch(&self, dir: &Path) {
        if let Some(fd) = &self.0 {
            let _ = inotify::add_watch(
                fd,
                dir,
                WatchFlags::CLOSE_WRITE | WatchFlags::CREATE | WatchFlags::MOVED_TO,
            );
        }
    }

    /// Waits for a notification, and discards all that there are.
    pub async fn changed(&self) {
        while let Some(fd) = &self.0
            && let Ok(mut ready) = fd.readable().await
        {
            if self.drain() {
                return;
            }
            ready.clear_ready();
        }
        std::future::pending().await
    }

    /// Discards the notifications so far, and returns whether there were any.
    pub fn drain(&self) -> bool {
        let Some(fd) = &self.0 else { return false };
        let mut buffer = [0_u8; 4_096];
        // An overflow is a notification too.
        let has_more =
            |_: &usize| matches!(rustix::io::read(fd, &mut buffer[..]), Ok(_) | Err(Errno::NOBUFS));
        (0..MAX_DRAINED).take_while(has_more).count() > 0
    }
}

fn subscribe(protocol: Option<Protocol>, groups: &[u32]) -> io::Result<OwnedFd> {
    let flags = SocketFlags::CLOEXEC | SocketFlags::NONBLOCK;
    let socket = socket_with(AddressFamily::NETLINK, SocketType::RAW, flags, protocol)?;
    bind(&socket, &SocketAddrNetlink::new(0, groups.iter().map(|group| 1 << (group - 1)).sum()))?;
    Ok(socket)
}
