//! The image of a task: from local storage, a registry or an archive. Images are never removed.

use std::path::Path;

use driver::{PullObserver, StartError, TaskConfig};

use super::Libpod;
use crate::config::Config;
use crate::daemon::{Connection, is_missing, reason};
use crate::image::{Images, load, require_pull};
use crate::mounts::{DISABLED, plain};
use crate::settings::DockerSettings;

const ARCHIVES: [&str; 2] = ["oci-archive:", "docker-archive:"];
/// Keys of a task that select a platform, with the API's names for them.
const PLATFORM: [(&str, &str); 3] = [("arch", "Arch"), ("os", "OS"), ("variant", "Variant")];

/// Makes the image available and returns its id.
pub(super) async fn acquire(
    images: &Images,
    connection: &Connection,
    libpod: &Libpod,
    settings: &DockerSettings,
    config: &Config,
    task: &TaskConfig,
    observer: PullObserver<'_>,
) -> Result<String, StartError> {
    let failed = |error| StartError::Recoverable(reason(&error));
    let written = config.text("image").unwrap_or_default();
    if let Some(path) = ARCHIVES.iter().find_map(|transport| written.strip_prefix(transport)) {
        let name = load_archive(connection, settings, task, path).await?;
        return libpod.image_id(&name).await.map_err(failed);
    }
    let mut parameters: Vec<_> =
        PLATFORM.iter().filter_map(|(key, name)| Some((*name, config.filled(key)?))).collect();
    // A local image of that name may be for another platform.
    if parameters.is_empty() && !config.on("force_pull") {
        match libpod.image_id(&config.image).await {
            Err(error) if is_missing(&error) => {}
            found => return found.map_err(failed),
        }
    }
    require_pull(config, task)?;
    let verify = config.block("auth").and_then(|auth| auth.bool("tls_verify"));
    parameters.extend(verify.map(|verify| ("tlsVerify", verify.to_string())));
    images.pull(connection, settings, config, parameters, observer).await?;
    libpod.image_id(&config.image).await.map_err(failed)
}

/// Loads an archive and returns the name of its first image. A relative path starts at the task's directory.
async fn load_archive(
    connection: &Connection,
    settings: &DockerSettings,
    task: &TaskConfig,
    written: &str,
) -> Result<String, StartError> {
    let fatal = |why: &str| StartError::Fatal(format!("cannot load {written:?}: {why}"));
    let mut path = plain(&task.dirs.task.join(written));
    let root = if path.starts_with(&task.dirs.alloc) {
        &task.dirs.alloc
    } else if settings.volumes {
        path = path.canonicalize().map_err(|error| fatal(&error.to_string()))?;
        Path::new("/")
    } else {
        return Err(fatal(DISABLED));
    };
    let report = load(connection, root, &path.strip_prefix(root).unwrap_or(&path).to_string_lossy()).await?;
    let name = report.split_once(": ").and_then(|(_, names)| names.split([',', '\n']).next());
    name.map(str::to_owned).ok_or_else(|| fatal("it contains no image"))
}
