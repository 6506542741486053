//! Reading and writing rendered files. Blocks; no link is followed when something is written.

use std::fs::File;
use std::io::{self, Read, Write};
use std::os::fd::AsFd;
use std::os::unix::fs::{FileExt, MetadataExt};
use std::path::{Path, PathBuf};

use files::ignore_unsyncable;
use model::Template;
use rustix::fs::{Gid, Uid, fchmod, fchown, fsync, renameat};
use sandbox::beneath::{Links, Root, permissions};

/// Longest file that a template reads, or is.
const MAX_FILE: u64 = 16 << 20;

/// Reads a text below a root.
pub(crate) fn read(root: &Root, path: &Path, links: Links) -> io::Result<String> {
    read_text(root.open_file(path, links)?)
}

/// Reads an open file, unless it is too long.
pub(crate) fn read_text(file: impl Read) -> io::Result<String> {
    let mut bytes = Vec::new();
    if file.take(MAX_FILE + 1).read_to_end(&mut bytes)? as u64 > MAX_FILE {
        return Err(io::Error::new(io::ErrorKind::FileTooLarge, format!("more than {MAX_FILE} bytes")));
    }
    Ok(render::from_bytes(&bytes))
}

/// The mode and owner of a file.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Rights {
    /// Its mode; special bits are left out.
    pub(crate) mode: u32,
    /// Its owner, if not the agent's.
    pub(crate) uid: Option<u32>,
    /// Its group, if not the agent's.
    pub(crate) gid: Option<u32>,
}

impl Rights {
    /// Those that a template asks for.
    pub(crate) fn of(spec: &Template) -> Self {
        let id = |id: Option<i64>| id.and_then(|id| u32::try_from(id).ok());
        let mode = u32::from_str_radix(&spec.perms, 8).unwrap_or(0o644);
        Self { mode, uid: id(spec.uid), gid: id(spec.gid) }
    }

    fn apply(&self, file: &File) -> io::Result<()> {
        // Owner first: a change of it takes special bits away.
        fchown(file, self.uid.map(Uid::from_raw), self.gid.map(Gid::from_raw))?;
        Ok(fchmod(file, permissions(self.mode & 0o777))?)
    }
}

/// Writes a file in one step: nobody sees half of it. The exception is a file among `mounted`, which is overwritten, because
/// its mount would go on showing the one that was replaced. The file is synced, since a later start keeps it.
pub(crate) fn write(
    root: &Path,
    path: &Path,
    text: &str,
    rights: &Rights,
    mounted: &[PathBuf],
) -> io::Result<()> {
    let is_mounted = mounted.contains(&root.join(path));
    let root = Root::open(root)?;
    // With a second name it may be a file that the task itself could not write.
    if is_mounted
        && let Ok(file) = root.open_file(path, Links::Refused)
        && file.metadata()?.nlink() == 1
    {
        let written = overwrite(&root, path, &file, &render::to_bytes(text));
        return written.and(rights.apply(&file)).and_then(|()| ignore_unsyncable(file.sync_all()));
    }
    let parent = path.parent().unwrap_or(Path::new(""));
    let name = path.file_name().and_then(|name| name.to_str());
    let name = name.ok_or_else(|| io::Error::from(io::ErrorKind::IsADirectory))?;
    let dir = root.create_dir(parent, 0o777)?;
    let hidden = format!(".{name}.new");
    let mut file = dir.replace_file(&hidden, 0o600)?;
    let written = file.write_all(&render::to_bytes(text)).and_then(|()| rights.apply(&file));
    if let Err(error) = written.and_then(|()| ignore_unsyncable(file.sync_all())) {
        // Half a file would keep a full disk full; the error says enough if it stays.
        let _ = dir.remove_file(&hidden);
        return Err(error);
    }
    drop(file);
    renameat(dir.as_fd(), &*hidden, dir.as_fd(), name)?;
    ignore_unsyncable(fsync(&dir).map_err(io::Error::from))
}

/// Replaces the content of a file that is open for reading. It is never empty in between.
fn overwrite(root: &Root, path: &Path, file: &File, bytes: &[u8]) -> io::Result<()> {
    let before = file.metadata()?;
    // An agent without root could not open a read-only file.
    fchmod(file, permissions((before.mode() & 0o777) | 0o200))?;
    let file = root.reopen_for_writing(path, file)?;
    // The growth comes first, so that a full disk leaves the old content intact.
    let (head, growth) = bytes.split_at(usize::try_from(before.len()).unwrap_or(usize::MAX).min(bytes.len()));
    if let Err(error) = file.write_all_at(growth, before.len()) {
        return file.set_len(before.len()).and(Err(error));
    }
    file.write_all_at(head, 0)?;
    file.set_len(bytes.len() as u64)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_binary_file_is_written_and_read_unchanged() {
        let dir = tempfile::tempdir().unwrap();
        let (path, bytes) = (Path::new("keystore"), [0xfe_u8, 0xed, 0, b'a']);
        let text = render::from_bytes(&bytes);
        write(dir.path(), path, &text, &Rights { mode: 0o600, uid: None, gid: None }, &[]).unwrap();
        assert_eq!(std::fs::read(dir.path().join(path)).unwrap(), bytes);
        assert_eq!(read(&Root::open(dir.path()).unwrap(), path, Links::Refused).unwrap(), text);
    }
}
