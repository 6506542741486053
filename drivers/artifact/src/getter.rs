//! The agent's side: a staging directory, the child, and what is taken over from it.

use std::collections::BTreeMap;
use std::ffi::OsString;
use std::io;
use std::os::unix::fs::DirBuilderExt as _;
use std::os::unix::process::CommandExt;
use std::path::{Path, PathBuf};
use std::process::Stdio;

use connector::CaLocations;
use rustix::fs::{Gid, Mode as Permissions, Uid, fchmod, fchown};
use sandbox::beneath::Root;
use tokio::io::{AsyncBufReadExt, AsyncReadExt, AsyncWriteExt, BufReader};
use tokio::process::Command;

use crate::install::{InstallError, take_over};
use crate::progress::{Transfer, relay};
use crate::request::{FetchOutcome, Limits, MAX_LINE, Mode, Request};

/// The settings for fetching artifacts on this host.
#[derive(Clone, Debug)]
pub struct Getter {
    /// The program that is the child: this binary with [`crate::SUBCOMMAND`].
    pub program: PathBuf,
    /// User and supplementary group of the child; `None` when the agent has no rights to give up.
    pub identity: Option<(u32, u32)>,
    /// The [`crate::tenant_group`] of the child, if it has one.
    pub group: Option<u32>,
    /// Budgets.
    pub limits: Limits,
    /// Leaves Landlock out.
    pub unconfined: bool,
    /// Further paths of the host that may be read.
    pub extra_paths: Vec<PathBuf>,
    /// Variables of the agent that the child gets, such as `HTTPS_PROXY`.
    pub environment: Vec<String>,
    /// The agent's `SSL_CERT_FILE` and `SSL_CERT_DIR`.
    pub ca_locations: CaLocations,
}

/// An artifact to fetch, with every reference interpolated.
#[derive(Clone, Debug, Default)]
pub struct Artifact {
    /// The source address, in go-getter syntax.
    pub source: String,
    /// Options beside those in the source.
    pub options: BTreeMap<String, String>,
    /// Headers of HTTP requests.
    pub headers: BTreeMap<String, String>,
    /// The expected kind of result.
    pub mode: Mode,
    /// Skips verification of certificates.
    pub insecure: bool,
}

/// The destination of an artifact.
#[derive(Clone, Debug)]
pub struct Target {
    /// The allocation's directory, by a name that only we control.
    pub root: PathBuf,
    /// A directory to work in, on the file system of `root` but outside of it. Its parent is for such directories only: it is
    /// created as needed, and where the agent may not mount, the child's group may pass through it.
    pub staging: PathBuf,
    /// The destination, relative to `root` and below it: a directory, and in mode [`Mode::File`] the file.
    pub destination: PathBuf,
    /// A directory relative to `root`. If it is set, only what belongs into it is placed.
    pub only: Option<PathBuf>,
}

/// The owner of the fetched files.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Owner {
    /// User.
    pub uid: u32,
    /// Group.
    pub gid: u32,
}

/// An error from fetching or installing an artifact.
#[derive(Debug, thiserror::Error)]
pub enum ArtifactError {
    /// The child says so.
    #[error("{message}")]
    Fetch {
        /// The error message.
        message: String,
        /// Whether trying again may help.
        recoverable: bool,
    },
    /// The child cannot be started, or says nothing.
    #[error("cannot run the process that downloads")]
    Child(#[source] io::Error),
    /// The fetched files cannot be moved to their destination.
    #[error(transparent)]
    Install(#[from] InstallError),
}

impl ArtifactError {
    /// Whether trying again may help.
    #[must_use]
    pub const fn is_recoverable(&self) -> bool {
        match self {
            Self::Fetch { recoverable, .. } => *recoverable,
            Self::Child(_) => true,
            Self::Install(error) => error.is_recoverable(),
        }
    }
}

/// Fetches an artifact, puts it into its place, and returns its directories, relative to the root. Dropping the future ends the child;
/// what it left is removed with the next artifact, or with the allocation.
///
/// # Errors
/// See [`ArtifactError`]; nothing reaches the destination before everything was fetched and checked.
pub async fn fetch(
    getter: &Getter,
    artifact: Artifact,
    target: Target,
    owner: Option<Owner>,
    observer: impl Fn(Transfer),
) -> Result<Vec<PathBuf>, ArtifactError> {
    let name = target.destination.file_name().map(|name| name.to_string_lossy().into_owned());
    let request = Request {
        source: artifact.source,
        options: artifact.options,
        headers: artifact.headers,
        mode: artifact.mode,
        file_name: name.unwrap_or_default(),
        insecure: artifact.insecure,
        limits: getter.limits.clone(),
        identity: getter.identity,
        group: getter.group,
        unconfined: getter.unconfined,
        extra_paths: getter.extra_paths.clone(),
        ca_locations: getter.ca_locations.clone(),
    };
    let staging = target.staging.clone();
    let identity = getter.identity;
    let made = staging.clone();
    blocking(move || prepare(&made, identity)).await?.map_err(InstallError::io("the staging directory"))?;
    let answer = ask(getter, &staging, &request, observer).await.map_err(ArtifactError::Child)?;
    if let FetchOutcome::Failed { message, recoverable } = answer {
        blocking(move || std::fs::remove_dir_all(staging))
            .await?
            .map_err(InstallError::io("what was left"))?;
        return Err(ArtifactError::Fetch { message, recoverable });
    }
    let file_mode = artifact.mode == Mode::File;
    let installed = blocking(move || {
        let mut target = target;
        if file_mode {
            target.destination.pop();
        }
        let taken = take_over(&target, owner);
        let removed = std::fs::remove_dir_all(&staging).map_err(InstallError::io("the staging directory"));
        taken.and_then(|directories| removed.map(|()| directories))
    });
    Ok(installed.await??)
}

async fn blocking<T: Send + 'static>(work: impl FnOnce() -> T + Send + 'static) -> Result<T, ArtifactError> {
    let joined = tokio::task::spawn_blocking(work).await;
    joined.map_err(|error| ArtifactError::Child(io::Error::other(error)))
}

/// Makes an empty staging directory that belongs to the child.
fn prepare(staging: &Path, identity: Option<(u32, u32)>) -> io::Result<()> {
    match std::fs::remove_dir_all(staging) {
        Err(error) if error.kind() != io::ErrorKind::NotFound => return Err(error),
        _ => std::fs::DirBuilder::new().recursive(true).mode(0o700).create(staging)?,
    }
    let staging = Root::open(staging)?;
    fchmod(&staging, Permissions::from_raw_mode(0o700))?;
    if let Some((uid, gid)) = identity {
        fchown(&staging, Some(Uid::from_raw(uid)), Some(Gid::from_raw(gid)))?;
    }
    Ok(())
}

async fn ask(
    getter: &Getter,
    staging: &Path,
    request: &Request,
    observer: impl Fn(Transfer),
) -> io::Result<FetchOutcome> {
    let mut command = std::process::Command::new(&getter.program);
    command.arg0("nomadctl").arg(crate::SUBCOMMAND).current_dir(staging).process_group(0);
    command.env_clear().env("PATH", "/usr/local/bin:/usr/bin:/bin");
    let passed = getter.environment.iter().filter_map(|name| Some((name, std::env::var_os(name)?)));
    command.envs(passed.collect::<Vec<(&String, OsString)>>());
    command.stdin(Stdio::piped()).stdout(Stdio::piped()).stderr(Stdio::piped());
    let mut child = Command::from(command).spawn()?;
    let gone = || io::Error::from(io::ErrorKind::BrokenPipe);
    // Kept until the answer is there: the child ends with it.
    let mut input = child.stdin.take().ok_or_else(gone)?;
    let output = child.stdout.take().ok_or_else(gone)?;
    let reports = child.stderr.take().ok_or_else(gone)?;
    let mut line = serde_json::to_vec(request)?;
    line.push(b'\n');
    input.write_all(&line).await?;
    let mut answer = String::new();
    let read_answer = async {
        let result = BufReader::new(output.take(MAX_LINE)).read_line(&mut answer).await;
        drop(input);
        result
    };
    let (result, ()) = tokio::join!(read_answer, relay(reports, observer));
    result?;

    let status = child.wait().await?;
    if answer.is_empty() {
        return Err(io::Error::other(format!("it ended with {status} and said nothing")));
    }
    Ok(serde_json::from_str(&answer)?)
}
