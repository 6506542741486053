//! The mount table of this process, and a recursive removal that never reaches into a mount.
//!
//! A path is not looked at itself, only its parent is: it may be the mount of a dead network file system.

use std::ffi::OsString;
use std::os::unix::ffi::OsStringExt;
use std::path::{Path, PathBuf};
use std::{fs, io};

/// A line of `/proc/self/mountinfo`.
#[derive(Debug, PartialEq, Eq)]
struct Entry {
    point: PathBuf,
    shared: bool,
}

/// Returns the mount points at and below a path, innermost first.
///
/// # Errors
/// The table or the path's parent cannot be read.
pub fn mounts_below(path: &Path) -> io::Result<Vec<PathBuf>> {
    let absolute = std::path::absolute(path)?;
    let (parent, name) = absolute.parent().zip(absolute.file_name()).ok_or(io::ErrorKind::InvalidInput)?;
    let path = match parent.canonicalize() {
        Err(error) if error.kind() == io::ErrorKind::NotFound => return Ok(Vec::new()),
        parent => parent?.join(name),
    };
    let mut points: Vec<_> =
        read()?.into_iter().map(|entry| entry.point).filter(|point| point.starts_with(&path)).collect();
    points.sort_by(|a, b| b.cmp(a));
    Ok(points)
}

/// Returns the mount point that a directory is on, unless that mount has shared propagation.
///
/// # Errors
/// The table or the directory cannot be read.
pub fn unshared_mount_of(dir: &Path) -> io::Result<Option<PathBuf>> {
    let dir = dir.canonicalize()?;
    let above = read()?.into_iter().filter(|entry| dir.starts_with(&entry.point));
    let nearest = above.max_by_key(|entry| entry.point.as_os_str().len());
    Ok(nearest.filter(|entry| !entry.shared).map(|entry| entry.point))
}

/// Removes a directory with everything in it; one that is gone is fine.
///
/// # Errors
/// [`io::ErrorKind::ResourceBusy`] if something is mounted in it. Nothing is removed then.
pub fn remove_tree(dir: &Path) -> io::Result<()> {
    if fs::remove_dir(dir).is_ok() {
        return Ok(());
    }
    if let Some(point) = mounts_below(dir)?.first() {
        return Err(io::Error::new(
            io::ErrorKind::ResourceBusy,
            format!("{} is still mounted", point.display()),
        ));
    }
    match fs::remove_dir_all(dir) {
        Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(()),
        other => other,
    }
}

fn read() -> io::Result<Vec<Entry>> {
    Ok(fs::read("/proc/self/mountinfo")?.split(|byte| *byte == b'\n').filter_map(parse).collect())
}

fn parse(line: &[u8]) -> Option<Entry> {
    let mut fields = line.split(|byte| *byte == b' ');
    // The kernel writes white space and backslashes as a backslash and three octal digits.
    let mut parts = fields.nth(4)?.split(|byte| *byte == b'\\');
    let mut point = parts.next()?.to_vec();
    for part in parts {
        let (digits, rest) = part.split_at_checked(3)?;
        point.push(u8::from_str_radix(str::from_utf8(digits).ok()?, 8).ok()?);
        point.extend(rest);
    }
    let shared = fields.take_while(|field| *field != b"-").any(|field| field.starts_with(b"shared:"));
    Some(Entry { point: OsString::from_vec(point).into(), shared })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn mount_points_are_unescaped() {
        let entry = |point: &str, shared| Some(Entry { point: point.into(), shared });
        assert_eq!(parse(br"3 2 8:1 / /a\040b\134c rw shared:7 - ext4 /dev/sda rw"), entry(r"/a b\c", true));
        assert_eq!(parse(b"3 2 8:1 / /a rw master:1 - nfs shared:/x rw"), entry("/a", false));
        assert_eq!(parse(b""), None);
    }
}
