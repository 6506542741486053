//! Getting an artifact, in the child: download, check, unpack, choose the part that is wanted.
//!
//! ```text
//!  download ──▶ checksum ──▶ archive? ── no ──▶ result/<name>
//!                               └─ yes ─▶ tree ──▶ subdir ──▶ result/…
//!  git ─────────────────────────────────▶ tree ──▶ subdir ──▶ result/…
//! ```

mod checksum;
mod content_encoding;
mod git;
mod http;
mod local;
mod proxy;
mod redirect;
mod s3;
mod sign;
mod subdir;

use std::os::unix::fs::PermissionsExt as _;
use std::path::Path;
use std::time::Duration;
use std::{fs, io};

use connector::CaLocations;
use content_encoding::Decoding;
use http::Http;
use rustls::pki_types::CertificateDer;

use crate::error::FetchError;
use crate::request::{Limits, Mode, Request};
use crate::source::{Getter, Source};
use crate::unpack::unpack;

/// The path of the final result, relative to the staging directory.
pub(crate) const RESULT: &str = "result";
const DOWNLOAD: &str = "download";
const TREE: &str = "tree";

/// The kind of output that a download produced.
enum Brought {
    /// One file, as [`DOWNLOAD`].
    File,
    /// A directory, as [`TREE`].
    Tree,
}

/// Returns the timeout for fetching a source.
pub(crate) const fn timeout(source: &Source, limits: &Limits) -> Duration {
    match source.getter {
        Getter::Http | Getter::File => limits.http_timeout,
        Getter::Git => limits.git_timeout,
        Getter::S3 => limits.s3_timeout,
    }
}

/// Gets a source into the working directory.
pub(crate) fn run(request: &Request, source: &Source, cas: &[CertificateDer<'_>]) -> Result<(), FetchError> {
    let made = || FetchError::io("cannot write to the staging directory");
    fs::create_dir(RESULT).map_err(made())?;
    let http = Http::new(request, timeout(source, &request.limits), cas);
    if matches!(source.getter, Getter::Git) && request.ca_locations != CaLocations::default() {
        git::write_ca_bundle(cas)?;
    }
    let brought = bring(request, source, &http)?;
    let is_file = match brought {
        Brought::File => {
            let download = Path::new(DOWNLOAD);
            checksum::verify(source, &request.headers, download, &http)?;
            let name = if request.mode == Mode::File { &request.file_name } else { &source.file_name };
            match source.packing {
                Some(packing) => {
                    unpack(packing, download, Path::new(TREE), (request.mode, name), &request.limits)?;
                }
                None => {
                    make_readable(download).map_err(made())?;
                    fs::rename(download, Path::new(RESULT).join(name)).map_err(made())?;
                }
            }
            source.packing.is_none()
        }
        Brought::Tree if source.checksum.is_empty() => {
            make_readable(Path::new(TREE)).map_err(made())?;
            false
        }
        Brought::Tree => {
            return Err(FetchError::Unusable("a directory has no checksum: name a file".to_owned()));
        }
    };
    if is_file {
        return Ok(());
    }
    let wanted = subdir::find(Path::new(TREE), &source.subdir)?;
    fs::rename(wanted, RESULT).map_err(made())
}

/// Lets the task's user read files that came without modes, whatever our umask. `.git` is left out: it may hold a password.
fn make_readable(path: &Path) -> io::Result<()> {
    let mut pending = vec![path.to_owned()];
    while let Some(path) = pending.pop() {
        let found = path.symlink_metadata()?;
        if found.is_symlink() || path.ends_with(".git") {
            continue;
        }
        let mode = found.permissions().mode() & 0o777;
        let added = if mode & 0o100 == 0 { 0o044 } else { 0o055 };
        fs::set_permissions(&path, fs::Permissions::from_mode(mode | added))?;
        if found.is_dir() {
            for entry in fs::read_dir(&path)? {
                pending.push(entry?.path());
            }
        }
    }
    Ok(())
}

fn bring(request: &Request, source: &Source, http: &Http) -> Result<Brought, FetchError> {
    let (to, limit) = (Path::new(DOWNLOAD), request.limits.download_bytes);
    let wants_file = source.packing.is_some() || request.mode == Mode::File;
    match source.getter {
        Getter::Http if !wants_file && (request.mode == Mode::Dir || source.address.path.ends_with('/')) => {
            Err(FetchError::Unusable("http delivers files: name an archive to get a directory".to_owned()))
        }
        Getter::Http => http
            .download(&source.address, &request.headers, Decoding::of(source), to, limit)
            .map(|()| Brought::File),
        Getter::File => local::copy(&source.address, to, limit).map(|()| Brought::File),
        Getter::S3 if wants_file => s3::object(source, http, to, limit).map(|()| Brought::File),
        Getter::S3 if request.mode == Mode::Dir => {
            s3::directory(source, http, Path::new(TREE), &request.limits).map(|()| Brought::Tree)
        }
        Getter::S3 => match s3::object(source, http, to, limit) {
            Ok(()) => Ok(Brought::File),
            Err(FetchError::Unavailable(text)) if text.ends_with(http::NOT_FOUND) => {
                s3::directory(source, http, Path::new(TREE), &request.limits).map(|()| Brought::Tree)
            }
            Err(error) => Err(error),
        },
        Getter::Git if wants_file => {
            Err(FetchError::Unusable("git delivers directories: leave out mode = \"file\"".to_owned()))
        }
        Getter::Git => git::clone(source, Path::new(TREE)).map(|()| Brought::Tree),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_checkout_becomes_readable_without_its_repository() {
        let dir = tempfile::tempdir().expect("directory");
        let at = |name: &str| dir.path().join(name);
        fs::create_dir(at(".git")).expect("directory");
        fs::create_dir(at("docs")).expect("directory");
        fs::write(at("docs/page"), "").expect("file");
        std::os::unix::fs::symlink(".git", at("link")).expect("link");
        for (name, mode) in [(".git", 0o700), ("docs", 0o700), ("docs/page", 0o600)] {
            fs::set_permissions(at(name), fs::Permissions::from_mode(mode)).expect("mode");
        }

        make_readable(dir.path()).expect("modes");
        let mode = |name: &str| at(name).metadata().expect(name).permissions().mode() & 0o777;
        assert_eq!([".git", "docs", "docs/page"].map(mode), [0o700, 0o755, 0o644]);
    }
}
