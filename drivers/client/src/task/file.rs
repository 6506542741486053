//! Reading and writing rendered files. Blocks; no link is followed when something is written.

use std::io::{self, Read, Write};
use std::os::fd::AsFd;
use std::path::Path;

use model::Template;
use rustix::fs::{Gid, Mode, Uid, fchmod, fchown, renameat};
use sandbox::beneath::{Links, Root};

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
}

/// Writes a file in one step: nobody sees half of it.
pub(crate) fn write(root: &Path, path: &Path, text: &str, rights: &Rights) -> io::Result<()> {
    let root = Root::open(root)?;
    let parent = path.parent().unwrap_or(Path::new(""));
    let name = path.file_name().and_then(|name| name.to_str());
    let name = name.ok_or_else(|| io::Error::from(io::ErrorKind::IsADirectory))?;
    let dir = root.create_dir(parent, 0o777)?;
    let hidden = format!(".{name}.new");
    let mut file = dir.replace_file(&hidden, 0o600)?;
    if let Err(error) = file.write_all(&render::to_bytes(text)) {
        // Half a file would keep a full disk full; the error says enough if it stays.
        let _ = dir.remove_file(&hidden);
        return Err(error);
    }
    // Owner first: a change of it takes special bits away.
    fchown(&file, rights.uid.map(Uid::from_raw), rights.gid.map(Gid::from_raw))?;
    fchmod(&file, Mode::from_raw_mode(rights.mode & 0o777))?;
    drop(file);
    Ok(renameat(dir.as_fd(), &*hidden, dir.as_fd(), name)?)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_binary_file_is_written_and_read_unchanged() {
        let dir = tempfile::tempdir().unwrap();
        let (path, bytes) = (Path::new("keystore"), [0xfe_u8, 0xed, 0, b'a']);
        let text = render::from_bytes(&bytes);
        write(dir.path(), path, &text, &Rights { mode: 0o600, uid: None, gid: None }).unwrap();
        assert_eq!(std::fs::read(dir.path().join(path)).unwrap(), bytes);
        assert_eq!(read(&Root::open(dir.path()).unwrap(), path, Links::Refused).unwrap(), text);
    }
}
