//! Requests of the agent to the child, and the answers. JSON, one line each way.

use std::collections::BTreeMap;
use std::path::PathBuf;
use std::time::Duration;

use connector::CaLocations;
use serde::{Deserialize, Serialize};

/// Longest request and longest answer, in bytes.
pub(crate) const MAX_LINE: u64 = 1 << 20;

/// The kind of result expected from a source.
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

/// The size and time limits of an artifact.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Limits {
    /// Bytes of a download.
    pub download_bytes: u64,
    /// Bytes of everything in an archive.
    pub unpacked_bytes: u64,
    /// Files, directories and links in an archive.
    pub unpacked_files: u64,
    /// The timeout of an HTTP download.
    pub http_timeout: Duration,
    /// The timeout of `git`.
    pub git_timeout: Duration,
    /// The timeout of an S3 download.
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
    /// The source address, in go-getter syntax.
    pub(crate) source: String,
    /// The group to run as, unless the host uses it.
    pub(crate) group: Option<u32>,
    /// Options beside those in the source.
    pub(crate) options: BTreeMap<String, String>,
    /// Headers of HTTP requests.
    pub(crate) headers: BTreeMap<String, String>,
    /// The expected kind of result.
    pub(crate) mode: Mode,
    /// Name of the file in mode [`Mode::File`].
    pub(crate) file_name: String,
    /// Skips verification of certificates.
    pub(crate) insecure: bool,
    /// Budgets.
    pub(crate) limits: Limits,
    /// The user and supplementary group to switch to; `None` when the agent has no privileges to drop.
    pub(crate) identity: Option<(u32, u32)>,
    /// Whether Landlock is left out.
    pub(crate) unconfined: bool,
    /// Further paths that may be read.
    pub(crate) extra_paths: Vec<PathBuf>,
    /// The agent's `SSL_CERT_FILE` and `SSL_CERT_DIR`.
    #[serde(default)]
    pub(crate) ca_locations: CaLocations,
}

/// The answer.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) enum FetchOutcome {
    /// It lies in the staging directory.
    Fetched,
    /// It does not.
    Failed {
        /// The error message.
        message: String,
        /// Whether trying again may help.
        recoverable: bool,
    },
}
