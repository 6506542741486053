//! Seccomp profiles in `security_opt`. Jobs name a file, and the daemon takes its content.

use std::io::{self, BufReader, Read as _};
use std::path::Path;

use driver::{StartError, TaskConfig};
use sandbox::beneath::{Links, Root};
use serde_json::Value;

use crate::config::Config;

const MAX_PROFILE_BYTES: u64 = 1 << 20;
/// Profiles that the daemon knows by name.
const NAMED_PROFILES: [&str; 2] = ["unconfined", "builtin"];

/// Returns `security_opt` with each profile in the place of its path. A relative path starts at the task's directory.
pub(crate) fn security_options(
    config: &Config,
    task: &TaskConfig,
) -> Result<Option<Vec<String>>, StartError> {
    let mut options = config.list("security_opt");
    for option in options.iter_mut().flatten() {
        let Some(("seccomp", value)) = option.split_once(['=', ':']) else { continue };
        if NAMED_PROFILES.contains(&value) || value.trim_start().starts_with('{') {
            continue;
        }

        let profile = read_profile(&task.dirs.task.join(value)).map_err(|error| {
            StartError::Fatal(format!("security_opt: cannot read the seccomp profile {value:?}: {error}"))
        })?;
        *option = format!("seccomp={profile}");
    }
    Ok(options)
}

/// Reads a profile. A job can name any file of the host, so nothing of another kind of file is passed on or quoted.
fn read_profile(path: &Path) -> io::Result<Value> {
    let path = path.canonicalize()?;
    if !path.is_file() {
        return Err(io::Error::other("not a regular file"));
    }

    // Unlike `File::open`, this does not block if a task has put a pipe there meanwhile.
    let file =
        Root::open(Path::new("/"))?.open_file(path.strip_prefix("/").unwrap_or(&path), Links::Refused)?;
    let profile = serde_json::from_reader::<_, Value>(BufReader::new(file.take(MAX_PROFILE_BYTES)))?;
    if profile.get("defaultAction").is_none() {
        return Err(io::Error::other("it has no defaultAction"));
    }
    Ok(profile)
}
