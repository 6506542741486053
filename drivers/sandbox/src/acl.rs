//! POSIX access control lists, to let single users pass through a private directory. Blocks.
//!
//! Limits: on a file system without them the user's group is let in instead, and everybody once a second group needs it.

use std::collections::BTreeMap;
use std::fs::{File, Metadata, Permissions};
use std::io;
use std::os::unix::fs::{MetadataExt as _, PermissionsExt as _, fchown};
use std::path::Path;

use rustix::fs::{XattrFlags, fgetxattr, fsetxattr};
use rustix::io::Errno;

/// The attribute holds this header, then entries of a tag, permissions and an id, sorted by tag and id.
const ATTRIBUTE: &str = "system.posix_acl_access";
const HEADER: [u8; 4] = 2_u32.to_le_bytes();
const MAX_ATTRIBUTE: usize = 64 << 10;

const USER_TAG: u16 = 0x02;
const OWNER: Subject = (0x01, u32::MAX);
const GROUP: Subject = (0x04, u32::MAX);
const MASK: Subject = (0x10, u32::MAX);
const OTHERS: Subject = (0x20, u32::MAX);
const SEARCH: u16 = 1;

/// The tag and the id of an entry.
type Subject = (u16, u32);

/// A user of the host.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct User {
    /// User id.
    pub uid: u32,
    /// Primary group id.
    pub gid: u32,
}

impl User {
    /// Returns the owner of a file, if it exists.
    #[must_use]
    pub fn owner_of(path: &Path) -> Option<Self> {
        path.metadata().ok().map(|file| Self { uid: file.uid(), gid: file.gid() })
    }
}

/// Lets a user pass through a directory, unless everybody may.
///
/// # Errors
/// When the directory cannot be opened or changed.
pub fn admit(dir: &Path, user: User) -> io::Result<()> {
    let dir = File::open(dir)?;
    if dir.metadata()?.mode() & 0o001 != 0 {
        return Ok(());
    }

    // Tasks that start together change the same list.
    dir.lock()?;
    let metadata = dir.metadata()?;
    grant(&dir, &metadata, metadata.mode(), &[user])
}

/// Closes a directory to all but its owner and `users`, who are not locked out for a moment.
///
/// # Errors
/// When the directory cannot be opened or changed.
pub fn restrict(dir: &Path, users: &[User]) -> io::Result<()> {
    let dir = File::open(dir)?;
    grant(&dir, &dir.metadata()?, 0o700, users)
}

/// Gives a directory `mode`, and passage to `users` besides.
fn grant(dir: &File, metadata: &Metadata, mode: u32, users: &[User]) -> io::Result<()> {
    let set_mode = |mode| dir.set_permissions(Permissions::from_mode(mode));
    let guests: Vec<User> =
        users.iter().copied().filter(|user| ![0, metadata.uid()].contains(&user.uid)).collect();
    let Some(first) = guests.first() else { return set_mode(mode) };

    match extend_list(dir, mode, &guests) {
        Err(Errno::OPNOTSUPP) => {}
        result => return Ok(result?),
    }

    let group = if mode & 0o010 == 0 { first.gid } else { metadata.gid() };
    fchown(dir, None, Some(group))?;
    set_mode(mode | if guests.iter().all(|user| user.gid == group) { 0o010 } else { 0o011 })
}

fn extend_list(dir: &File, mode: u32, users: &[User]) -> Result<(), Errno> {
    // macOS would store the attribute, and take no notice of it.
    if !os::IS_LINUX {
        return Err(Errno::OPNOTSUPP);
    }
    let bits = |shift: u32| u16::try_from((mode >> shift) & 0o7).unwrap_or(0);
    let mut entries = read_list(dir)?;
    entries.entry(GROUP).or_insert(bits(3));
    entries.extend([(OWNER, bits(6)), (MASK, bits(3) | SEARCH), (OTHERS, bits(0))]);
    for user in users {
        *entries.entry((USER_TAG, user.uid)).or_default() |= SEARCH;
    }

    let mut bytes = HEADER.to_vec();
    for ((tag, id), permissions) in entries {
        bytes.extend(tag.to_le_bytes());
        bytes.extend(permissions.to_le_bytes());
        bytes.extend(id.to_le_bytes());
    }
    fsetxattr(dir, ATTRIBUTE, &bytes, XattrFlags::empty())
}

fn read_list(dir: &File) -> Result<BTreeMap<Subject, u16>, Errno> {
    let mut bytes = vec![0_u8; MAX_ATTRIBUTE];
    let length = match fgetxattr(dir, ATTRIBUTE, &mut bytes[..]) {
        Err(Errno::NODATA) => 0,
        length => length?,
    };

    let (entries, _) = bytes.get(HEADER.len()..length).unwrap_or_default().as_chunks::<8>();
    let decode = |&[tag, _, permissions, _, id @ ..]: &[u8; 8]| {
        ((u16::from(tag), u32::from_le_bytes(id)), u16::from(permissions))
    };
    Ok(entries.iter().map(decode).collect())
}
