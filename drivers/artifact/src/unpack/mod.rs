//! Taking archives apart, without trusting a byte of them.
//!
//! Entries are only written below one directory, by [`Tree`], which counts files and bytes against the budget. Links to
//! files within the archive become copies; devices and pipes are refused; a decoder may use 256 MB of memory.

mod budget;
mod decoder;
mod packing;
mod sparse;
mod tar;
#[cfg(test)]
mod tests;
mod tree;
mod zip;

use std::fs::{self, File};
use std::io::BufReader;
use std::path::Path;

pub(crate) use budget::Counted;
pub(crate) use packing::{Coding, Packing};
pub(crate) use tree::Tree;

use crate::error::FetchError;
use crate::request::{Limits, Mode};

/// Unpacks `archive` into the directory `to`. In mode [`Mode::File`] it must hold one file, which is then called `name`.
pub(crate) fn unpack(
    packing: Packing,
    archive: &Path,
    to: &Path,
    (mode, name): (Mode, &str),
    limits: &Limits,
) -> Result<(), FetchError> {
    let file = File::open(archive).map_err(FetchError::io("cannot open the archive"))?;
    let read = BufReader::with_capacity(1 << 16, file);
    match packing {
        Packing::One(coding) if mode != Mode::File => Err(FetchError::Unusable(format!(
            "a file packed by {coding} is not a directory: use mode = \"file\", or the option archive = \"false\""
        ))),
        Packing::One(coding) => {
            let mut tree = Tree::create(to, limits)?;
            tree.file(Path::new(name), 0o644, &mut decoder::open(coding, read)?).map(drop)
        }
        Packing::Tar(coding) => {
            let mut tree = Tree::create(to, limits)?;
            let mut content = decoder::open(coding, read)?;
            tar::unpack(&mut content, &mut tree)?;
            content.finish(limits.unpacked_bytes)?;
            only_file(to, mode, name)
        }
        Packing::Zip => {
            let mut tree = Tree::create(to, limits)?;
            zip::unpack(read, &mut tree)?;
            only_file(to, mode, name)
        }
    }
}

/// Checks that a directory holds one file when one file is wanted, and gives it its name.
fn only_file(dir: &Path, mode: Mode, name: &str) -> Result<(), FetchError> {
    if mode != Mode::File {
        return Ok(());
    }
    let failed = || FetchError::io("cannot read what was unpacked");
    let entries = fs::read_dir(dir).map_err(failed())?.collect::<Result<Vec<_>, _>>().map_err(failed())?;
    match entries.as_slice() {
        [only] if only.file_type().is_ok_and(|kind| kind.is_file()) => {
            fs::rename(only.path(), dir.join(name)).map_err(failed())
        }
        entries => Err(FetchError::Unusable(format!(
            "mode = \"file\" needs an archive of one file, and this one has {} entries",
            entries.len()
        ))),
    }
}
