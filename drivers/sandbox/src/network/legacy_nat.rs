//! The `nat` table of legacy iptables, set by socket options as in `linux/netfilter_ipv4/ip_tables.h`.
//!
//! Limits: it only switches between an empty table and one with a single rule that changes no packet. The kernel refuses a
//! replacement that misstates the number of old entries, which protects the rules of others.

use std::io;
use std::os::fd::{AsRawFd, OwnedFd};

use rustix::net::{AddressFamily, SocketFlags, SocketType, socket_with};

use super::IpVersion;

const SET_REPLACE: i32 = 64;
const GET_ENTRIES: i32 = 65;
/// The entries of an empty table: the policies of four chains, and the end.
const EMPTY: usize = 5;
/// All but `FORWARD`.
const HOOKS: usize = 0b1_1011;
const ACCEPT: i32 = -2;
const NAME_SIZE: usize = 32;
const COMMENT_SIZE: usize = 256;

/// Adds `-A INPUT -m conntrack --ctstate DNAT -m comment --comment COMMENT`, unless the table has rules already.
///
/// # Errors
/// The kernel has no legacy iptables, or refuses.
pub fn add_idle_nat_rule(version: IpVersion, comment: &str) -> io::Result<()> {
    let table = Table::open(version)?;
    unless_in_use(table.replace(EMPTY, &table.rule(comment)))
}

/// Removes the rule of [`add_idle_nat_rule`], if it is the only one.
///
/// # Errors
/// The kernel has no legacy iptables, or refuses.
pub fn remove_idle_nat_rule(version: IpVersion, comment: &str) -> io::Result<()> {
    let table = Table::open(version)?;
    let mark = padded(comment.as_bytes(), COMMENT_SIZE);
    unless_in_use(table.read(table.entries(&table.rule(comment)).len()).and_then(|found| {
        let is_own = found.windows(COMMENT_SIZE).any(|window| window == mark);
        if is_own { table.replace(EMPTY + 1, &[]) } else { Ok(()) }
    }))
}

/// Ignores the kernel's answer that the table has another size than expected.
fn unless_in_use(result: io::Result<()>) -> io::Result<()> {
    result.or_else(|error| if error.kind() == io::ErrorKind::WouldBlock { Ok(()) } else { Err(error) })
}

struct Table {
    socket: OwnedFd,
    level: i32,
    /// The size of `ipt_entry` or `ip6t_entry`.
    head_size: usize,
    /// The position of `target_offset` in it.
    offsets_at: usize,
}

impl Table {
    fn open(version: IpVersion) -> io::Result<Self> {
        let (family, level, head_size, offsets_at) = match version {
            IpVersion::V4 => (AddressFamily::INET, libc::IPPROTO_IP, 112, 88),
            IpVersion::V6 => (AddressFamily::INET6, libc::IPPROTO_IPV6, 168, 140),
        };
        let socket = socket_with(family, SocketType::DGRAM, SocketFlags::CLOEXEC, None)?;
        Ok(Self { socket, level, head_size, offsets_at })
    }

    fn entry(&self, matches: &[u8], target: &[u8]) -> Vec<u8> {
        let target_at = self.head_size + matches.len();
        let mut entry = vec![0_u8; self.offsets_at];
        entry.extend([target_at, target_at + target.len()].into_iter().flat_map(u16_bytes));
        entry.resize(self.head_size, 0);
        [entry.as_slice(), matches, target].concat()
    }

    fn policy(&self) -> Vec<u8> {
        self.entry(&[], &verdict(ACCEPT.to_ne_bytes()))
    }

    fn rule(&self, comment: &str) -> Vec<u8> {
        // `xt_conntrack_mtinfo3`: `match_flags` selects the state, and `state_mask` is DNAT.
        let mut conntrack = [0_u8; 164];
        conntrack[146..148].copy_from_slice(&u16_bytes(1));
        conntrack[150..152].copy_from_slice(&u16_bytes(1 << 7));
        let mut matches = extension("conntrack", 3, &conntrack);
        matches.extend(extension("comment", 0, &padded(comment.as_bytes(), COMMENT_SIZE)));

        // A rule without a target jumps to the next entry.
        let next = 2 * self.policy().len() + matches.len();
        self.entry(&matches, &verdict(u32_bytes(next)))
    }

    /// Returns a table with `rule`, which may be empty, in `INPUT`.
    fn entries(&self, rule: &[u8]) -> Vec<u8> {
        let end = self.entry(&[], &extension("ERROR", 0, &padded(b"ERROR", NAME_SIZE)));
        [self.policy(), rule.to_vec(), self.policy().repeat(3), end].concat()
    }

    fn replace(&self, old_count: usize, rule: &[u8]) -> io::Result<()> {
        let (entries, step) = (self.entries(rule), self.policy().len());
        let policies = [0, step + rule.len(), 0, 2 * step + rule.len(), 3 * step + rule.len()];
        let starts = [0, step, 0, policies[3], policies[4]];
        let summary = [HOOKS, EMPTY + usize::from(!rule.is_empty()), entries.len()];
        let mut counters = vec![[0_u64; 2]; old_count];

        // `ipt_replace`
        let mut request = padded(b"nat", NAME_SIZE);
        request
            .extend(summary.into_iter().chain(starts).chain(policies).chain([old_count]).flat_map(u32_bytes));
        request.extend(padded(&counters.as_mut_ptr().expose_provenance().to_ne_bytes(), 8));
        request.extend(entries);

        let (fd, size) = (self.socket.as_raw_fd(), u32::try_from(request.len()).map_err(io::Error::other)?);
        // SAFETY: the kernel reads `size` bytes of `request` and writes `old_count` pairs to `counters`; both outlive the call.
        let code = unsafe { libc::setsockopt(fd, self.level, SET_REPLACE, request.as_ptr().cast(), size) };
        if code == 0 { Ok(()) } else { Err(io::Error::last_os_error()) }
    }

    /// Returns `ipt_get_entries`, if the entries have the expected size.
    fn read(&self, expected: usize) -> io::Result<Vec<u8>> {
        let mut buffer = padded(b"nat", NAME_SIZE);
        buffer.extend(padded(&u32_bytes(expected), 8 + expected));

        let (fd, mut size) =
            (self.socket.as_raw_fd(), u32::try_from(buffer.len()).map_err(io::Error::other)?);
        let data = buffer.as_mut_ptr().cast();
        // SAFETY: the kernel uses at most `size` bytes of `buffer`, which outlives the call.
        let code = unsafe { libc::getsockopt(fd, self.level, GET_ENTRIES, data, &raw mut size) };
        if code == 0 { Ok(buffer) } else { Err(io::Error::last_os_error()) }
    }
}

/// Returns an `xt_entry_match` or `xt_entry_target`.
fn extension(name: &str, revision: u8, data: &[u8]) -> Vec<u8> {
    let data = padded(data, data.len().next_multiple_of(8));
    [u16_bytes(32 + data.len()).to_vec(), padded(name.as_bytes(), 29), vec![revision], data].concat()
}

fn verdict(value: [u8; 4]) -> Vec<u8> {
    extension("", 0, &value)
}

fn padded(bytes: &[u8], size: usize) -> Vec<u8> {
    let mut padded = bytes.to_vec();
    padded.resize(size, 0);
    padded
}

fn u16_bytes(number: usize) -> [u8; 2] {
    u16::try_from(number).unwrap_or(u16::MAX).to_ne_bytes()
}

fn u32_bytes(number: usize) -> [u8; 4] {
    u32::try_from(number).unwrap_or(u32::MAX).to_ne_bytes()
}
