//! Requests of the agent to the child, and the answers. JSON, one line each way.

use std::collections::BTreeMap;
use std::path::PathBuf;
use std::time::Duration;

use serde::{Deserialize, Serialize};

/// Longest request and longest answer, in bytes.
pub(crate) const MAX_LINE: u64 = 1 << 20;

/// What is to come out of a source.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub enum Mode {
    /// Whatever it is.
    #[default]
    Any,
    /// One file.
    File,
    /// A directory.
    Dir,
}

/// How much an artifact may cost.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Limits {
    /// Bytes of a download.
    pub download_bytes: u64,
    /// Bytes of everything in an archive.
    pub unpacked_bytes: u64,
    /// Files, directories and links in an archive.
    pub unpacked_files: u64,
    /// How long a download by HTTP may take.
    pub http_timeout: Duration,
    /// How long `git` may take.
    pub git_timeout: Duration,
    /// How long a download from S3 may take.
    pub s3_timeout: Duration,
}

impl Default for Limits {
    /// Nomad's: 100 GB, 4,096 files, half an hour.
    fn default() -> Self {
        let half_an_hour = Duration::from_mins(30);
        Self {
            download_bytes: 100_000_000_000,
            unpacked_bytes: 100_000_000_000,
            unpacked_files: 4_096,
            http_timeout: half_an_hour,
            git_timeout: half_an_hour,
            s3_timeout: half_an_hour,
        }
    }
}

/// A request.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub(crate) struct Request {
    /// Where it comes from, as go-getter writes it.
    pub(crate) source: String,
    /// Options beside those in the source.
    pub(crate) options: BTreeMap<String, String>,
    /// Headers of HTTP requests.
    pub(crate) headers: BTreeMap<String, String>,
    /// What is to come out.
    pub(crate) mode: Mode,
    /// Name of the file in mode [`Mode::File`].
    pub(crate) file_name: String,
    /// Skips verification of certificates.
    pub(crate) insecure: bool,
    /// Budgets.
    pub(crate) limits: Limits,
    /// Who to become; `None` when the agent has no rights to give up.
    pub(crate) identity: Option<(u32, u32)>,
    /// Whether Landlock is left out.
    pub(crate) unconfined: bool,
    /// Further paths that may be read.
    pub(crate) extra_paths: Vec<PathBuf>,
}

/// The answer.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) enum FetchOutcome {
    /// It lies in the staging directory.
    Fetched,
    /// It does not.
    Failed {
        /// Why.
        message: String,
        /// Whether trying again may help.
        recoverable: bool,
    },
}
