//! Unpacking the data that another node sent. Everything here blocks.
//!
//! What is in the archive was written by tasks: every path is opened below the directory, no link is followed, and
//! nothing but files, directories and links is made, none of which changes who runs it. Limits: the bytes that the caller
//! allows, ten million entries, 64 levels of directories.

use std::fs::File;
use std::io::{self, Read};
use std::os::fd::AsFd;
use std::path::{Component, Path};

use rustix::fs::{AtFlags, Gid, Mode, Uid, chownat, fchmod, fchown, symlinkat};
use sandbox::beneath::{Links, Root};
use tar::{Archive, Entry, EntryType};

use super::pack::{COMPLETE, MAX_DEPTH};

const MAX_ENTRIES: usize = 10_000_000;
/// The maximum number of bytes after the last entry: a tar archive ends in two empty blocks.
const MAX_TRAILER: u64 = 10_240;

/// Unpacks an archive of [`pack`](super::pack()) into a directory that exists.
pub(crate) fn unpack(from: impl Read, into: &Path, max_bytes: u64) -> io::Result<()> {
    let root = Root::open(into)?;
    let mut left = max_bytes;
    let mut archive = Archive::new(from);
    for entry in archive.entries()?.take(MAX_ENTRIES) {
        let mut entry = entry?;
        let path = entry.path()?.into_owned();
        if path == Path::new(COMPLETE) {
            drop(entry);
            // Read to its end, so that whoever writes it does not find the reader gone. All data is here by now,
            // whatever becomes of the rest.
            let _ = io::copy(&mut archive.into_inner().take(MAX_TRAILER), &mut io::sink());
            return Ok(());
        }
        let plain = path.components().all(|part| matches!(part, Component::Normal(_)));
        if !plain || path.components().count() > MAX_DEPTH + 4 {
            return Err(refused(&path, "its path leads somewhere else"));
        }
        left = left
            .checked_sub(entry.size())
            .ok_or_else(|| refused(&path, "there is not enough disk space for it"))?;
        add(&root, &path, &mut entry)?;
    }
    Err(io::Error::new(io::ErrorKind::UnexpectedEof, "the data ends too early"))
}

fn add(root: &Root, path: &Path, entry: &mut Entry<'_, impl Read>) -> io::Result<()> {
    let header = entry.header();
    let (mode, owner) = (Mode::from_raw_mode(header.mode()? & 0o1777), owner(header)?);
    match header.entry_type() {
        EntryType::Directory => {
            let dir = root.create_dir(path, 0o700)?;
            fchown(&dir, owner.0, owner.1)?;
            fchmod(&dir, mode)?;
        }
        EntryType::Regular => {
            let mut file: File = root.create_file(path, 0o600)?;
            io::copy(entry, &mut file)?;
            fchown(&file, owner.0, owner.1)?;
            fchmod(&file, mode)?;
        }
        EntryType::Symlink => {
            let target = entry.link_name()?.ok_or_else(|| refused(path, "it leads nowhere"))?;
            let parent = root.open_dir(path.parent().unwrap_or(Path::new(".")), Links::Refused)?;
            let name = path.file_name().unwrap_or_default();
            symlinkat(&*target, parent.as_fd(), name)?;
            chownat(parent.as_fd(), name, owner.0, owner.1, AtFlags::SYMLINK_NOFOLLOW)?;
        }
        _ => return Err(refused(path, "it is neither a file nor a directory nor a link")),
    }
    Ok(())
}

/// Returns whose it was. An agent that is not root owns everything itself, and changes no owner.
fn owner(header: &tar::Header) -> io::Result<(Option<Uid>, Option<Gid>)> {
    if !rustix::process::geteuid().is_root() {
        return Ok((None, None));
    }
    let narrow = |id: u64| {
        u32::try_from(id).ok().filter(|id| *id != u32::MAX).ok_or_else(|| io::Error::other("bad owner"))
    };
    Ok((Some(Uid::from_raw(narrow(header.uid()?)?)), Some(Gid::from_raw(narrow(header.gid()?)?))))
}

fn refused(path: &Path, reason: &str) -> io::Error {
    io::Error::new(io::ErrorKind::InvalidData, format!("{} is refused: {reason}", path.display()))
}

#[cfg(test)]
mod tests {
    use std::fs;
    use std::os::unix::fs::{MetadataExt, PermissionsExt, symlink};

    use super::super::{AllocPaths, create_alloc, create_task, pack, remove_alloc};
    use super::*;

    #[test]
    #[ignore = "needs root"]
    fn data_arrives_as_it_was_and_nothing_else_does() {
        let dir = tempfile::tempdir().expect("directory");
        let paths = AllocPaths::new(dir.path(), model::AllocId(1));
        create_alloc(&paths).expect("alloc");
        create_task(&paths, "web", None, 1).expect("task");
        let long = "n".repeat(200);
        fs::create_dir_all(paths.root.join("alloc/data/a/b")).expect("directory");
        for file in [
            "alloc/data/a/b/one",
            "alloc/logs/no",
            "web/local/two",
            "web/secrets/no",
            &format!("web/local/{long}"),
        ] {
            fs::write(paths.root.join(file), file).expect(file);
        }
        fs::set_permissions(paths.root.join("web/local/two"), fs::Permissions::from_mode(0o4750))
            .expect("mode");
        symlink("/etc/passwd", paths.root.join("alloc/data/link")).expect("link");
        std::os::unix::fs::chown(paths.root.join("web/local/two"), Some(65_534), Some(65_534))
            .expect("owner");

        let mut archive = Vec::new();
        pack(&paths, &["web".into(), "never-started".into()], &mut archive).expect("packed");
        let to = dir.path().join("to");
        fs::create_dir(&to).expect("directory");
        unpack(&*archive, &to, 10_000).expect("unpacked");
        assert_eq!(fs::read_to_string(to.join("alloc/data/a/b/one")).expect("text"), "alloc/data/a/b/one");
        assert!(to.join("web/local").join(&long).exists());
        assert_eq!(fs::read_link(to.join("alloc/data/link")).expect("link"), Path::new("/etc/passwd"));
        let two = fs::metadata(to.join("web/local/two")).expect("file");
        assert_eq!((two.mode() & 0o7777, two.uid()), (0o750, 65_534));
        assert_eq!(fs::metadata(to.join("alloc/data")).expect("data").mode() & 0o777, 0o777);
        assert!(!to.join("alloc/logs").exists() && !to.join("web/secrets").exists());

        for (length, bytes, what) in [(archive.len() / 2, 10_000, "EOF"), (archive.len(), 10, "space")] {
            let again = dir.path().join(what);
            fs::create_dir(&again).expect("directory");
            let error = unpack(&archive[..length], &again, bytes).expect_err("error").to_string();
            assert!(error.contains(what), "{error}");
        }
        remove_alloc(&paths).expect("removed");
    }

    #[test]
    fn no_entry_leads_out() {
        let outer = tempfile::tempdir().expect("directory");
        let inner = outer.path().join("inner");
        let check = |build: &dyn Fn(&mut tar::Builder<Vec<u8>>)| {
            let _ = fs::remove_dir_all(&inner);
            fs::create_dir(&inner).expect("directory");
            let mut archive = tar::Builder::new(Vec::new());
            build(&mut archive);
            unpack(&*archive.into_inner().expect("archive"), &inner, 1_000).expect_err("an escape");
            assert_eq!(fs::read_dir(outer.path()).expect("list").count(), 1);
        };
        let entry = |kind, name: &str| {
            let mut header = tar::Header::new_gnu();
            header.set_entry_type(kind);
            header.set_mode(0o644);
            // As it is, since the library refuses such paths.
            header.as_gnu_mut().expect("gnu").name[..name.len()].copy_from_slice(name.as_bytes());
            header.set_size(0);
            header
        };
        let put = |archive: &mut tar::Builder<Vec<u8>>, mut header: tar::Header| {
            header.set_cksum();
            archive.append(&header, io::empty()).expect("entry");
        };
        for name in ["../out", "/out", "a/../../out"] {
            check(&|archive| put(archive, entry(EntryType::Regular, name)));
        }
        check(&|archive| {
            let mut link = entry(EntryType::Symlink, "link");
            link.set_link_name("..").expect("target");
            put(archive, link);
            put(archive, entry(EntryType::Regular, "link/out"));
        });
        for kind in [EntryType::Link, EntryType::Char, EntryType::Block, EntryType::Fifo] {
            check(&|archive| put(archive, entry(kind, "odd")));
        }
    }
}
