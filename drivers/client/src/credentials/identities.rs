//! The identities of a task: signed by a server, then written where the task looks for them.

use std::path::PathBuf;
use std::sync::Arc;
use std::time::Duration;

use driver::FsIsolation;
use model::{ConditionKind, Identity, IdentityName, Name, Secret, Task};

use crate::LinkError;
use crate::alloc_dir::{Outside, inside};
use crate::notes::Notes;
use crate::setup_error::SetupError;
use crate::shared::Shared;
use crate::shared::credentials::{DEFAULT, wanted};
use crate::state_db::IssuedIdentity;
use crate::task::{AllocContext, Rights, write_file};

/// Time between two calls when no server answers.
const RETRY: Duration = Duration::from_secs(1);

/// An error from obtaining a task's identity or token.
#[derive(Debug, thiserror::Error)]
pub(super) enum CredentialError {
    /// The servers do not sign it.
    #[error("the servers sign no identity for the task: {0}")]
    Refused(String),
    /// Its file would leave the allocation.
    #[error(transparent)]
    Outside(#[from] Outside),
    /// The user who shall read it.
    #[error(transparent)]
    User(#[from] sandbox::user::UserError),
    /// Its file.
    #[error("cannot write a token to {path:?}")]
    Write {
        /// The file.
        path: PathBuf,
        /// The system's answer.
        source: std::io::Error,
    },
    /// The task needs a server that this client does not know.
    #[error("{0} is not enabled on this client")]
    Disabled(&'static str),
    /// Vault or Consul rejects the identity.
    #[error("cannot log in to {0}")]
    Login(&'static str, #[source] crate::RemoteError),
    /// The client is shutting down.
    #[error("the client is shutting down")]
    ShuttingDown,
}

impl CredentialError {
    /// Returns it as the failure of a start.
    pub(super) fn into_setup(self, shared: &Shared, context: &AllocContext) -> SetupError {
        let recoverable = match self {
            Self::Disabled(_) => false,
            // Another server may know a new allocation already. One that is stopping would keep its replacement waiting in vain.
            Self::Refused(_) => !shared.allocs.is_stopping(context.id),
            Self::Outside(_) | Self::User(_) | Self::Write { .. } | Self::Login(..) | Self::ShuttingDown => {
                true
            }
        };
        SetupError::new(&self, recoverable)
    }
}

/// Has every identity signed that a task wants to see, and gives them to it. Waits for a server.
pub(crate) async fn fetch(
    shared: &Arc<Shared>,
    context: &Arc<AllocContext>,
    notes: &Notes,
) -> Result<(), SetupError> {
    let Some(task) = context.task(notes.task()) else { return Ok(()) };
    renew(shared, context, task, &names_of(task)).await.map_err(|error| error.into_setup(shared, context))
}

/// Writes the files of the identities that a task holds, which a reboot may have taken. Returns whether that has worked.
pub(crate) async fn write_held(shared: &Shared, context: &AllocContext, task: &Task) -> bool {
    let written = write(shared, context, task, &names_of(task)).await;
    written
        .inspect_err(|error| tracing::warn!(alloc = %context.id, %error, "cannot reuse identities"))
        .is_ok()
}

fn names_of(task: &Task) -> Vec<&str> {
    wanted(task).map(|identity| identity.name.as_str()).collect()
}

/// Has identities of a task signed, and gives them to it.
pub(super) async fn renew(
    shared: &Arc<Shared>,
    context: &Arc<AllocContext>,
    task: &Task,
    names: &[&str],
) -> Result<(), CredentialError> {
    let held = sign(shared, context, &task.name, names).await?;
    let all = context.credentials.put_identities(&task.name, held);
    shared.db.put_identities(context.id, &task.name, &all);
    write(shared, context, task, names).await
}

/// Asks until a server answers.
pub(super) async fn sign(
    shared: &Shared,
    context: &AllocContext,
    task: &str,
    names: &[&str],
) -> Result<Vec<IssuedIdentity>, CredentialError> {
    let name =
        |name: &&str| IdentityName { task: task.into(), service: Name::from(""), identity: (*name).into() };
    let reporter = shared.conditions.reporter(ConditionKind::Credentials, format!("{}/signing", context.id));
    loop {
        match shared.link.identities(context.id, names.iter().map(name).collect()).await {
            Ok(signed) => {
                // They say exactly what the servers' date is, even if it has just jumped.
                let issued = |signed: &model::SignedIdentity| {
                    let identity = wanted(context.task(task)?)
                        .find(|identity| *identity.name == *signed.name.identity)?;
                    (!signed.expires.is_never()).then(|| signed.expires - identity.ttl)
                };
                if let Some(date) = signed.iter().find_map(issued) {
                    shared.server_date.learn(Some(date));
                }
                let since = shared.server_date.now();
                return Ok(signed.into_iter().map(|signed| IssuedIdentity { signed, since }).collect());
            }
            Err(LinkError::Refused(reason)) => return Err(CredentialError::Refused(reason)),
            Err(error @ LinkError::Outdated(_)) => return Err(CredentialError::Refused(error.to_string())),
            Err(LinkError::Unavailable(reason) | LinkError::Busy(reason)) => {
                reporter.failed(format!(
                    "no server signs the identities of allocation {}: {reason}",
                    context.id.short()
                ));
            }
        }
        tokio::time::sleep(RETRY).await;
    }
}

/// Writes tokens to the files that the job wants.
async fn write(
    shared: &Shared,
    context: &AllocContext,
    task: &Task,
    names: &[&str],
) -> Result<(), CredentialError> {
    let Some(paths) = &context.paths else { return Ok(()) };
    let mut files = Vec::new();
    for identity in wanted(task).filter(|one| one.file && names.contains(&one.name.as_str())) {
        if let Some(held) = context.credentials.identity(&task.name, &identity.name) {
            files.push((inside(paths, &task.name, &file_of(identity))?, held.signed.token));
        }
    }
    write_tokens(shared, context, task, files).await
}

/// Writes tokens to files below the allocation's directory, which nobody but the task's user reads.
pub(super) async fn write_tokens(
    shared: &Shared,
    context: &AllocContext,
    task: &Task,
    files: Vec<(PathBuf, Secret)>,
) -> Result<(), CredentialError> {
    let Some(paths) = context.paths.as_ref().filter(|_| !files.is_empty()) else { return Ok(()) };
    let driver = shared.drivers.get(&task.driver);
    let in_image =
        driver.as_ref().is_some_and(|driver| driver.capabilities().fs_isolation == FsIsolation::Image);
    let default = driver.and_then(|driver| driver.default_user()).unwrap_or_default();
    let user = if task.user.is_empty() { default } else { &task.user }.to_owned();
    let (root, mounted) = (paths.root.clone(), context.mounted_files(&shared.drivers));
    let written = shared.block(move || {
        let rights = match user.as_str() {
            // The host does not know the users of an image, and the directory around is closed to its own.
            _ if in_image => Rights { mode: 0o644, uid: None, gid: None },
            "" => Rights { mode: 0o600, uid: None, gid: None },
            name => {
                let user = sandbox::user::lookup(name)?;
                Rights { mode: 0o600, uid: Some(user.uid), gid: Some(user.gid) }
            }
        };
        for (path, token) in files {
            write_file(&root, &path, token.reveal(), &rights, &mounted)
                .map_err(|source| CredentialError::Write { path, source })?;
        }
        Ok(())
    });
    written.await.ok_or(CredentialError::ShuttingDown)?
}

/// Returns the path of an identity's file, relative to the task's directory.
fn file_of(identity: &Identity) -> String {
    match (identity.filepath.as_str(), identity.name.as_str()) {
        ("", DEFAULT) => "secrets/nomad_token".to_owned(),
        ("", name) => format!("secrets/nomad_{name}.jwt"),
        (path, _) => path.to_owned(),
    }
}
