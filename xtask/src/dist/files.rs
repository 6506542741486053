//! Files of the packages, with their places on a host.

use std::path::{Path, PathBuf};

use anyhow::{Context, Result};

use super::help::Page;
use super::{Program, man};
use crate::run::root;

/// A file of a package.
#[derive(Clone)]
pub(super) struct Packed {
    /// Its installation path, without the leading slash. That of an empty folder ends with one.
    pub(super) path: String,
    /// Its mode, or [`LINK`].
    pub(super) mode: u32,
    /// Its bytes; of a link the path that it leads to.
    pub(super) bytes: Vec<u8>,
}

/// Mode of a symbolic link, as inode(7) has it.
pub(super) const LINK: u32 = 0o120_777;

/// Settings hold secrets, and people who edit them rarely think of that.
pub(super) const SETTINGS: &str = "etc/nomadctl.d/";

/// Mode of a folder, whose path ends with a slash.
pub(super) fn folder_mode(path: &str) -> u32 {
    if path.ends_with(SETTINGS) {
        0o700
    } else if path == "tmp/" {
        0o1777
    } else {
        0o755
    }
}

/// The notices of third-party code: those of the crates, and copies of the toolchain's files under new names.
pub(super) fn notices(crates: String, toolchain: &[(&str, PathBuf)]) -> Result<Vec<Packed>> {
    let notice = |name: &str, bytes| file(&format!("usr/share/doc/nomadctl/third-party/{name}"), bytes);

    let mut notices = vec![notice("crates.txt", crates.into_bytes())];
    for (name, path) in toolchain {
        notices.push(notice(name, read(path)?));
    }
    Ok(notices)
}

/// The files that every download has: the program under a name, the README and the licence, along with `more`.
pub(super) fn essential(binary: &Path, name: &str, more: &[Packed]) -> Result<Vec<Packed>> {
    let mut files = vec![
        Packed { mode: 0o755, ..file(&format!("usr/bin/{name}"), read(binary)?) },
        file("usr/share/doc/nomadctl/README.md", source("README.md")?),
        file("usr/share/doc/nomadctl/copyright", source("LICENSE")?),
    ];
    files.extend_from_slice(more);
    Ok(files)
}

/// Moves the program and its documents to the top.
pub(super) fn flattened(mut files: Vec<Packed>) -> Vec<Packed> {
    for file in &mut files {
        file.path = file.path.replace("usr/bin/", "").replace("usr/share/doc/nomadctl/", "");
    }
    files
}

/// Everything, ordered by place.
pub(super) fn all(binary: &Path, pages: &[Page], generated: &[Packed]) -> Result<Vec<Packed>> {
    let mut files = vec![
        Packed {
            mode: 0o600,
            ..file(&format!("{SETTINGS}nomadctl.hcl"), source("xtask/dist/nomadctl.hcl")?)
        },
        file("usr/lib/systemd/system/nomadctl.service", source("xtask/dist/nomadctl.service")?),
        file("usr/share/nomadctl/nomadctl.hcl", source("xtask/dist/nomadctl.hcl")?),
    ];
    let page =
        |page: &Page| file(&format!("usr/share/man/man1/{}", man::name(page)), man::write(page).into_bytes());
    files.extend(pages.iter().map(page));
    files.extend(essential(binary, "nomadctl", generated)?);
    files.sort_by(|a, b| a.path.cmp(&b.path));
    Ok(files)
}

/// The program's completion scripts, for the command name `name`.
pub(super) fn completions(program: &Program, name: &str) -> Result<Vec<Packed>> {
    let script = |shell: &str, path: String| {
        let text = program.run(&["completion", shell])?;
        anyhow::Ok(file(&path, text.replace("nomadctl", name).into_bytes()))
    };

    Ok(vec![
        script("bash", format!("usr/share/bash-completion/completions/{name}"))?,
        script("zsh", format!("usr/share/zsh/vendor-completions/_{name}"))?,
        script("fish", format!("usr/share/fish/vendor_completions.d/{name}.fish"))?,
    ])
}

pub(super) fn file(path: &str, bytes: Vec<u8>) -> Packed {
    Packed { path: path.to_owned(), mode: 0o644, bytes }
}

fn source(name: &str) -> Result<Vec<u8>> {
    read(&root().join(name))
}

fn read(path: &Path) -> Result<Vec<u8>> {
    std::fs::read(path).with_context(|| format!("cannot read {}", path.display()))
}
