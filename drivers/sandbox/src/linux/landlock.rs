//! Landlock, by which a process gives up its access to files.

use std::io;
use std::path::Path;

use landlock::{ABI, Access, AccessFs, Ruleset, RulesetAttr, RulesetCreatedAttr, path_beneath_rules};

/// Returns the version of the kernel's Landlock interface; `None` without it, or where it is switched off.
#[must_use]
pub fn abi_version() -> Option<u32> {
    const VERSION_FLAG: u32 = 1;
    // SAFETY: with a null attribute, size 0 and the version flag the call only returns a number.
    let version = unsafe {
        libc::syscall(
            libc::SYS_landlock_create_ruleset,
            std::ptr::null::<libc::c_void>(),
            0_usize,
            VERSION_FLAG,
        )
    };
    u32::try_from(version).ok().filter(|version| *version > 0)
}

/// Leaves this process its working directory, and these paths to read and run, as far as the kernel can.
///
/// # Errors
/// The kernel refuses a rule.
pub fn restrict_to_working_dir(readable: &[&Path]) -> io::Result<()> {
    restrict(readable).map_err(io::Error::other)
}

/// Keeps set-user-id programs from giving this process more rights. Restricting it does so too.
///
/// # Errors
/// As `prctl`.
pub fn forbid_new_rights() -> io::Result<()> {
    Ok(rustix::thread::set_no_new_privs(true)?)
}

fn restrict(readable: &[&Path]) -> Result<(), landlock::RulesetError> {
    let abi = ABI::V5;
    let read = AccessFs::from_read(abi);
    Ruleset::default()
        .handle_access(AccessFs::from_all(abi))?
        .create()?
        .add_rules(path_beneath_rules(readable, read))?
        .add_rules(path_beneath_rules(["/dev/null"], read | AccessFs::WriteFile))?
        // Not by its absolute path: the directories above it are closed to this user.
        .add_rules(path_beneath_rules(["."], AccessFs::from_all(abi)))?
        .restrict_self()
        .map(drop)
}
