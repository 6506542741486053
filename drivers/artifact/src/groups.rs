//! The groups of downloads. Neither `useradd` nor systemd hands them out, and a container's user namespace still maps them.
//!
//! A firewall tells by the group whose download a connection is.

use std::ops::RangeInclusive;

/// The group of every download of an agent that is root is among these.
pub const GROUPS: RangeInclusive<u32> = 61_000..=61_183;
/// Those that stand for no tenant.
pub(crate) const SHARED: RangeInclusive<u32> = 61_176..=*GROUPS.end();

/// Returns the group of the tenant with a number; `None` if there are not so many.
#[must_use]
pub fn tenant_group(number: u16) -> Option<u32> {
    Some(GROUPS.start() + u32::from(number)).filter(|group| group < SHARED.start())
}
