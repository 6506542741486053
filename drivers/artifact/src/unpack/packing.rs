//! Archive formats, by the end of a file's name.

use std::fmt;

/// A compression format.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Coding {
    /// Not at all.
    Plain,
    /// gzip.
    Gzip,
    /// bzip2.
    Bzip2,
    /// xz.
    Xz,
    /// Zstandard.
    Zstd,
}

/// The archive and compression format of a download.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Packing {
    /// One compressed file.
    One(Coding),
    /// A tar archive.
    Tar(Coding),
    /// A zip archive.
    Zip,
}

/// Endings; a longer one comes before what it ends with.
const ENDINGS: [(&str, Packing); 14] = [
    (".tar.gz", Packing::Tar(Coding::Gzip)),
    (".tgz", Packing::Tar(Coding::Gzip)),
    (".tar.bz2", Packing::Tar(Coding::Bzip2)),
    (".tbz2", Packing::Tar(Coding::Bzip2)),
    (".tar.xz", Packing::Tar(Coding::Xz)),
    (".txz", Packing::Tar(Coding::Xz)),
    (".tar.zst", Packing::Tar(Coding::Zstd)),
    (".tzst", Packing::Tar(Coding::Zstd)),
    (".tar", Packing::Tar(Coding::Plain)),
    (".zip", Packing::Zip),
    (".gz", Packing::One(Coding::Gzip)),
    (".bz2", Packing::One(Coding::Bzip2)),
    (".xz", Packing::One(Coding::Xz)),
    (".zst", Packing::One(Coding::Zstd)),
];

impl Packing {
    /// Tells by a name what it is packed in.
    pub(crate) fn of_name(name: &str) -> Option<Self> {
        ENDINGS.iter().find(|(ending, _)| name.ends_with(ending)).map(|(_, packing)| *packing)
    }
}

impl fmt::Display for Coding {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Self::Plain => "nothing",
            Self::Gzip => "gzip",
            Self::Bzip2 => "bzip2",
            Self::Xz => "xz",
            Self::Zstd => "zstd",
        })
    }
}
