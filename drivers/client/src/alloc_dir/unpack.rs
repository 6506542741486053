//! Unpacking the data that another node sent. Everything here blocks.
//!
//! What is in the archive was written by tasks: every path is opened below the directory, no link is followed, and
//! nothing but files, directories and links is made, none of which changes who runs it. Limits: the bytes that the caller
//! allows, ten million entries, 64 levels of directories.

use std::collections::BTreeMap;
use std::ffi::OsStr;
use std::fs::File;
use std::io::{self, Read};
use std::os::unix::fs::FileExt as _;
use std::path::{Component, Path, PathBuf};
use std::time::{Duration, UNIX_EPOCH};

use rustix::fs::{AtFlags, Gid, Mode, Uid, chownat, fchmod, fchown, linkat, symlinkat};
use sandbox::beneath::{Links, Root, permissions};
use tar::{Archive, Entry, EntryType};

use super::layout::SHARED;
use super::pack::{COMPLETE, INODE, MAX_DEPTH, SPARSE, kept_mode_bits};

const MAX_ENTRIES: usize = 10_000_000;
/// The maximum number of bytes after the last entry: a tar archive ends in two empty blocks.
const MAX_TRAILER: u64 = 10_240;
/// Memory for the paths of files with hard links; further links become copies.
const MAX_LINK_BYTES: usize = 64 << 20;
/// The smallest hole in a sparse file.
const BLOCK: u64 = 4 << 10;

/// Unpacks an archive of [`pack`](super::pack()) into a directory that exists.
pub(crate) fn unpack(from: impl Read, into: &Path, max_bytes: u64) -> io::Result<()> {
    let mut tree =
        Tree { root: Root::open(into)?, bytes_left: max_bytes, linked: BTreeMap::new(), link_bytes: 0 };
    let mut archive = Archive::new(from);
    for entry in archive.entries()?.take(MAX_ENTRIES) {
        let mut entry = entry?;
        let path = entry.path()?.into_owned();
        if path == Path::new(COMPLETE) {
            drop(entry);
            // Any part makes it a disk, even if a task has removed `alloc/data`.
            if !tree.root.entries(1)?.is_empty() {
                tree.root.create_dir(Path::new(SHARED), 0o700)?;
            }
            // Read to its end, so that whoever writes it does not find the reader gone. All data is here by now,
            // whatever becomes of the rest.
            let _ = io::copy(&mut archive.into_inner().take(MAX_TRAILER), &mut io::sink());
            return Ok(());
        }
        let plain = path.components().all(|part| matches!(part, Component::Normal(_)));
        if !plain || path.components().count() > MAX_DEPTH + 4 {
            return Err(refused(&path, "its path leads somewhere else"));
        }
        tree.add(&path, &mut entry)?;
    }
    Err(io::Error::new(
        io::ErrorKind::UnexpectedEof,
        "the data ends too early; see the log of the node that sent it",
    ))
}

/// The directory that is being filled.
struct Tree {
    root: Root,
    bytes_left: u64,
    /// The first path of each file with hard links, by the sender's inode.
    linked: BTreeMap<Vec<u8>, PathBuf>,
    link_bytes: usize,
}

impl Tree {
    fn add(&mut self, path: &Path, entry: &mut Entry<'_, impl Read>) -> io::Result<()> {
        let header = entry.header();
        let kind = header.entry_type();
        let (mode, (uid, gid)) = (permissions(header.mode()? & kept_mode_bits(kind)), owner(header)?);
        match kind {
            EntryType::Directory => {
                let dir = self.root.create_dir(path, 0o700)?;
                fchown(&dir, uid, gid)?;
                // Only root could fill a read-only directory.
                fchmod(&dir, if uid.is_some() { mode } else { mode | Mode::RWXU })?;
            }
            EntryType::Regular => {
                if !self.link(path, entry)? {
                    let file = self.write(path, entry)?;
                    fchown(&file, uid, gid)?;
                    fchmod(&file, mode)?;
                }
            }
            EntryType::Symlink => {
                let target = entry.link_name()?.ok_or_else(|| refused(path, "it leads nowhere"))?;
                let (parent, name) = self.open_parent(path)?;
                symlinkat(&*target, &parent, name)?;
                chownat(&parent, name, uid, gid, AtFlags::SYMLINK_NOFOLLOW)?;
            }
            _ => return Err(refused(path, "it is neither a file nor a directory nor a link")),
        }
        Ok(())
    }

    /// Makes a hard link if the file has arrived before under another name, and returns whether it did.
    fn link(&mut self, path: &Path, entry: &mut Entry<'_, impl Read>) -> io::Result<bool> {
        let Some(inode) = pax_value(entry, INODE)? else { return Ok(false) };
        if let Some(first) = self.linked.get(&inode) {
            let (first_parent, first_name) = self.open_parent(first)?;
            let (parent, name) = self.open_parent(path)?;
            // A file system that refuses the link gets a copy.
            return Ok(linkat(&first_parent, first_name, &parent, name, AtFlags::empty()).is_ok());
        }

        if self.link_bytes < MAX_LINK_BYTES {
            self.link_bytes += size_of::<(Vec<u8>, PathBuf)>() + inode.len() + path.as_os_str().len();
            self.linked.insert(inode, path.to_owned());
        }
        Ok(false)
    }

    fn write(&mut self, path: &Path, entry: &mut Entry<'_, impl Read>) -> io::Result<File> {
        let mut file = self.root.create_file(path, 0o600)?;
        if pax_value(entry, SPARSE)?.is_some() {
            self.write_sparse(path, entry, &file)?;
        } else {
            self.reserve(path, entry.size())?;
            io::copy(entry, &mut file)?;
        }

        if let Some(modified) = UNIX_EPOCH.checked_add(Duration::from_secs(entry.header().mtime()?)) {
            file.set_modified(modified)?;
        }
        Ok(file)
    }

    /// Leaves a hole for every block of zeros.
    fn write_sparse(&mut self, path: &Path, content: &mut impl Read, file: &File) -> io::Result<()> {
        let (mut block, mut offset) = (Vec::new(), 0);
        while content.by_ref().take(BLOCK).read_to_end(&mut block)? > 0 {
            if block.iter().any(|byte| *byte != 0) {
                self.reserve(path, BLOCK)?;
                file.write_all_at(&block, offset)?;
            }
            offset += block.len() as u64;
            block.clear();
        }
        file.set_len(offset)
    }

    fn reserve(&mut self, path: &Path, bytes: u64) -> io::Result<()> {
        let left = self.bytes_left.checked_sub(bytes);
        self.bytes_left = left.ok_or_else(|| refused(path, "there is not enough disk space for it"))?;
        Ok(())
    }

    fn open_parent<'a>(&self, path: &'a Path) -> io::Result<(Root, &'a OsStr)> {
        let parent = self.root.open_dir(path.parent().unwrap_or(Path::new(".")), Links::Refused)?;
        Ok((parent, path.file_name().unwrap_or_default()))
    }
}

fn pax_value(entry: &mut Entry<'_, impl Read>, key: &str) -> io::Result<Option<Vec<u8>>> {
    let Some(extensions) = entry.pax_extensions()? else { return Ok(None) };
    let found = extensions.flatten().find(|extension| extension.key_bytes() == key.as_bytes());
    Ok(found.map(|extension| extension.value_bytes().to_vec()))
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

    use super::super::{AllocPaths, create_alloc, create_task, has_disk, mark_vacant, pack, remove_alloc};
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
    fn hard_links_holes_times_and_setgid_directories_survive() {
        const SIZE: u64 = 1 << 20;
        let dir = tempfile::tempdir().expect("directory");
        let [old, new] = [1, 2].map(|id| AllocPaths::new(dir.path(), model::AllocId(id)));
        let (data, long) = (old.root.join("alloc/data"), "n".repeat(200));
        create_alloc(&old).expect("alloc");
        fs::set_permissions(&data, fs::Permissions::from_mode(0o2775)).expect("mode");
        let file = File::create(data.join("sparse")).expect("file");
        file.write_all_at(b"middle", SIZE / 2).expect("written");
        file.set_len(SIZE).expect("length");
        file.set_modified(UNIX_EPOCH + Duration::from_secs(1_000)).expect("time");
        fs::hard_link(data.join("sparse"), data.join(&long)).expect("link");

        let mut archive = Vec::new();
        pack(&old, &[], &mut archive).expect("packed");
        fs::create_dir(&new.root).expect("directory");
        unpack(&*archive, &new.root, BLOCK).expect("holes and links take no room");

        let moved = new.root.join("alloc/data");
        let file = fs::metadata(moved.join("sparse")).expect("file");
        assert_eq!((file.nlink(), file.mtime()), (2, 1_000));
        assert!(file.blocks() * 512 < SIZE / 2);
        assert_eq!(fs::read(moved.join(&long)).expect("link"), fs::read(data.join(&long)).expect("original"));
        assert_eq!(fs::metadata(moved).expect("data").mode() & 0o7777, 0o2775);

        // An older client sees two whole files.
        let mut archive = Archive::new(&*archive);
        let entries = archive.entries().expect("entries").flatten();
        let seen: Vec<_> = entries.map(|entry| (entry.header().entry_type(), entry.size())).collect();
        assert_eq!(seen[1..3], [(EntryType::Regular, SIZE); 2]);
    }

    #[test]
    fn a_disk_arrives_without_shared_data_but_not_from_a_vacant_allocation() {
        let dir = tempfile::tempdir().expect("directory");
        let [old, first, second] = [1, 2, 3].map(|id| AllocPaths::new(dir.path(), model::AllocId(id)));
        for part in ["alloc", "web/local/kept"] {
            fs::create_dir_all(old.root.join(part)).expect(part);
        }
        let send = |to: &AllocPaths| {
            let mut archive = Vec::new();
            pack(&old, &["web".into()], &mut archive).expect("packed");
            fs::create_dir(&to.root).expect("directory");
            unpack(&*archive, &to.root, BLOCK).expect("unpacked");
        };

        send(&first);
        assert!(has_disk(&first).expect("readable") && first.root.join("web/local/kept").exists());
        mark_vacant(&old).expect("vacant");
        send(&second);
        assert!(!has_disk(&second).expect("readable"));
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
