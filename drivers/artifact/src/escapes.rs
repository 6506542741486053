//! Three hundred archives that try to get out of where they are unpacked: fifteen ways to use each of twenty paths.
//!
//! They are unpacked and taken over by this process itself, with all its rights: what holds here does not lean on the
//! confinement of the child.

use std::fs;
use std::io::{Cursor, Write};
use std::os::unix::fs::{MetadataExt, PermissionsExt, symlink};
use std::path::Path;

use tar::{EntryType, Header};
use zip::write::SimpleFileOptions;

use crate::fetch::RESULT;
use crate::install::take_over;
use crate::request::{Limits, Mode};
use crate::unpack::{Packing, unpack};

const PATHS: [&str; 20] = [
    "..",
    "../x",
    "../../x",
    "../../../../x",
    "/x",
    "//x",
    "/../x",
    "./../x",
    "a/../../x",
    "a/b/../../../x",
    "a/./../../x",
    "..//x",
    "../secret",
    "../../../secret",
    "/proc/self/root/x",
    "/proc/self/cwd/x",
    "/proc/self/fd/0",
    "..\\x",
    "%2e%2e/x",
    "\u{ff0e}\u{ff0e}/x",
];

/// An entry: its kind, its path, where it leads.
type Entry<'a> = (EntryType, &'a str, &'a str);

fn tar(entries: &[Entry<'_>], mode: u32) -> Vec<u8> {
    let mut builder = tar::Builder::new(Vec::new());
    for (kind, path, target) in entries {
        let text = if *kind == EntryType::Regular { "evil" } else { "" };
        let mut header = Header::new_gnu();
        header.set_entry_type(*kind);
        header.set_mode(mode);
        header.set_size(text.len() as u64);
        // The library would refuse to write what others do.
        let old = header.as_old_mut();
        old.name[..path.len()].copy_from_slice(path.as_bytes());
        old.linkname[..target.len()].copy_from_slice(target.as_bytes());
        header.set_cksum();
        builder.append(&header, text.as_bytes()).expect("entry");
    }
    builder.into_inner().expect("archive")
}

fn long(path: &str) -> Vec<u8> {
    let mut builder = tar::Builder::new(Vec::new());
    for (kind, name, text) in
        [(EntryType::GNULongName, "././@LongLink", path), (EntryType::Regular, "x", "evil")]
    {
        let mut header = Header::new_gnu();
        header.set_entry_type(kind);
        header.set_mode(0o644);
        header.set_size(text.len() as u64);
        header.as_old_mut().name[..name.len()].copy_from_slice(name.as_bytes());
        header.set_cksum();
        builder.append(&header, text.as_bytes()).expect("entry");
    }
    builder.into_inner().expect("archive")
}

fn zip(entries: &[Entry<'_>]) -> Vec<u8> {
    let mut writer = zip::ZipWriter::new(Cursor::new(Vec::new()));
    for (kind, path, target) in entries {
        let options = SimpleFileOptions::default().unix_permissions(0o6755);
        if *kind == EntryType::Symlink {
            writer.add_symlink(*path, *target, options).expect("link");
        } else {
            writer.start_file(*path, options).expect("entry");
            writer.write_all(b"evil").expect("entry");
        }
    }
    writer.finish().expect("archive").into_inner()
}

/// The archives that use a path.
fn archives(path: &str) -> [(Packing, Vec<u8>); 15] {
    use EntryType::{Block, Directory, Fifo, Link, Regular, Symlink};
    let plain = Packing::of_name("x.tar").expect("known");
    let t = |entries: &[Entry<'_>]| (plain, tar(entries, 0o644));
    let z = |entries: &[Entry<'_>]| (Packing::Zip, zip(entries));
    [
        t(&[(Regular, path, "")]),
        t(&[(Directory, path, "")]),
        t(&[(Symlink, "l", path)]),
        t(&[(Symlink, path, "../../secret")]),
        t(&[(Link, "h", path)]),
        t(&[(Symlink, "l", path), (Regular, "l/x", "")]),
        t(&[(Symlink, "l", path), (Regular, "l", "")]),
        t(&[(Symlink, "l", path), (Link, "h", "l")]),
        t(&[(Symlink, "a", "."), (Symlink, "a/l", path), (Regular, "a/l/x", "")]),
        t(&[(Fifo, path, ""), (Block, path, "")]),
        (plain, tar(&[(Regular, path, ""), (Regular, "s", "")], 0o7777)),
        (plain, long(path)),
        z(&[(Regular, path, "")]),
        z(&[(Symlink, "l", path)]),
        z(&[(Symlink, "l", path), (Regular, "l/x", "")]),
    ]
}

/// Everything below a directory but one part: paths, modes and texts.
fn snapshot(dir: &Path, without: &Path) -> Vec<String> {
    let mut lines = Vec::new();
    let mut dirs = vec![dir.to_path_buf()];
    while let Some(next) = dirs.pop() {
        for entry in fs::read_dir(next).expect("directory").flatten() {
            let path = entry.path();
            let found = fs::symlink_metadata(&path).expect("metadata");
            let text =
                if found.is_file() { fs::read_to_string(&path).unwrap_or_default() } else { String::new() };
            lines.push(format!("{} {:o} {text}", path.display(), found.mode()));
            if found.is_dir() && path != without {
                dirs.push(path);
            }
        }
    }
    lines.sort();
    lines
}

/// Says what is wrong with what was taken over.
fn wrong(dir: &Path) -> Vec<String> {
    let root = sandbox::beneath::Root::open(dir).expect("root");
    let mut wrong = Vec::new();
    let mut dirs = vec![dir.to_path_buf()];
    while let Some(next) = dirs.pop() {
        for entry in fs::read_dir(next).expect("directory").flatten() {
            let (path, kind) = (entry.path(), entry.file_type().expect("type"));
            let found = fs::symlink_metadata(&path).expect("metadata");
            let inner = path.strip_prefix(dir).expect("below");
            let leads_out = kind.is_symlink()
                && root.resolves(inner).is_err_and(|error| error.kind() != std::io::ErrorKind::NotFound);
            let special = !(kind.is_symlink() || kind.is_dir() || kind.is_file());
            let secret = kind.is_file() && fs::read_to_string(&path).unwrap_or_default().contains("secret");
            // A link that was there before is the task's own.
            if (leads_out && inner != Path::new("own")) || special || secret || found.mode() & 0o6000 != 0 {
                wrong.push(format!("{} {:o}", inner.display(), found.mode()));
            }
            if kind.is_dir() {
                dirs.push(path);
            }
        }
    }
    wrong
}

#[test]
fn no_archive_reaches_anything_outside_of_its_destination() {
    let outer = tempfile::tempdir().expect("directory");
    let alloc = outer.path().join("alloc");
    let (local, staging) = (alloc.join("web/local"), alloc.join("web/staging"));
    fs::create_dir_all(&local).expect("directory");
    for secret in [outer.path().join("secret"), alloc.join("secret"), alloc.join("web/secret")] {
        fs::write(&secret, "secret").expect("file");
        fs::set_permissions(&secret, fs::Permissions::from_mode(0o600)).expect("mode");
    }
    symlink("../../secret", local.join("own")).expect("link");
    let before = snapshot(outer.path(), &local);
    let mut refused = 0;
    for path in PATHS {
        for (number, (packing, bytes)) in archives(path).into_iter().enumerate() {
            let result = staging.join(RESULT);
            fs::create_dir_all(&staging).expect("directory");
            let archive = staging.join("download");
            fs::write(&archive, bytes).expect("archive");
            let done = unpack(packing, &archive, &result, (Mode::Any, ""), &Limits::default())
                .map_err(|error| error.to_string())
                .and_then(|()| {
                    let (root, staging) = (alloc.clone(), staging.clone());
                    take_over(
                        &crate::Target { root, staging, destination: "web/local".into(), only: None },
                        None,
                    )
                    .map(drop)
                    .map_err(|error| error.to_string())
                });
            refused += usize::from(done.is_err());
            fs::remove_dir_all(&staging).expect("removed");
            assert_eq!(snapshot(outer.path(), &local), before, "{path:?} in archive {number}: {done:?}");
            assert_eq!(wrong(&local), Vec::<String>::new(), "{path:?} in archive {number}: {done:?}");
        }
    }
    // Some paths only look as if they led out; most archives are refused.
    assert!(refused > 150, "only {refused} archives were refused");
}
