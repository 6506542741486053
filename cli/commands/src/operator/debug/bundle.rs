//! The file: a tar.gz with a folder of its own.

use std::fs::File;
use std::io;
use std::path::Path;

use flate2::Compression;
use flate2::write::GzEncoder;
use os::fs::OpenOptionsExt as _;

/// A bundle that is being written.
pub(super) struct Bundle {
    folder: String,
    tar: tar::Builder<GzEncoder<File>>,
    /// Names of what is in it.
    pub(super) names: Vec<String>,
}

impl Bundle {
    /// Begins a file that only its owner can read; one that is there already stays as it is.
    pub(super) fn create(path: &Path, folder: &str) -> io::Result<Self> {
        let file = File::options().write(true).create_new(true).mode(0o600).open(path)?;
        let tar = tar::Builder::new(GzEncoder::new(file, Compression::default()));
        Ok(Self { folder: folder.to_owned(), tar, names: Vec::new() })
    }

    /// Adds a text.
    pub(super) fn add(&mut self, name: &str, text: &[u8]) -> io::Result<()> {
        let mut header = tar::Header::new_gnu();
        header.set_size(text.len() as u64);
        header.set_mode(0o600);
        self.tar.append_data(&mut header, format!("{}/{name}", self.folder), text)?;
        self.names.push(name.to_owned());
        Ok(())
    }

    /// Writes the end.
    pub(super) fn finish(self) -> io::Result<()> {
        self.tar.into_inner()?.finish()?.sync_all()
    }
}
