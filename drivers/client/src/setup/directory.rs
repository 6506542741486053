//! The directories of a task, and the check that its job asks for nothing that is not obeyed.

use std::os::unix::net::UnixListener;
use std::sync::Arc;

use driver::FsIsolation;
use model::Task;

use crate::alloc_dir::{Barrier, CreateError, create_task, open_inside};
use crate::credentials::{bind_socket, serve_socket};
use crate::setup_error::SetupError;
use crate::shared::Shared;
use crate::task::{AllocContext, unsupported_in_task};

/// An error from creating a task's directories.
#[derive(Debug, thiserror::Error)]
enum DirectoryError {
    /// The job has no such task.
    #[error("job {job} has no task {task:?} in group {group:?}")]
    NoSuchTask {
        /// Id of the job.
        job: String,
        /// Name of the group.
        group: String,
        /// Name of the task.
        task: String,
    },
    /// A block that this client does not obey.
    #[error("{0}")]
    Unsupported(String),
    /// A directory.
    #[error(transparent)]
    Create(#[from] CreateError),
    /// The socket of its API.
    #[error("cannot open the socket of the task's API")]
    Socket(#[source] std::io::Error),
}

/// Makes the directories of a task, with the socket of its API; the allocation's own exist.
pub(super) async fn make(
    shared: &Arc<Shared>,
    context: &Arc<AllocContext>,
    task: &str,
) -> Result<(), SetupError> {
    let driver = context.driver(&shared.drivers, task);
    let users = match driver {
        Some(driver) if driver.capabilities().fs_isolation == FsIsolation::Image => {
            Users::OfImage(barrier(shared, context))
        }
        driver => Users::OfHost { default: driver.and_then(|driver| driver.default_user()) },
    };
    let (own, name) = (Arc::clone(context), task.to_owned());
    let made = shared.block(move || make_now(&own, &name, users)).await;
    let listener = made.ok_or_else(SetupError::shutting_down)?.map_err(|error| {
        // Only what is about the host may pass: a user can still be added.
        SetupError::new(
            &error,
            matches!(
                error,
                DirectoryError::Create(CreateError::Io { .. } | CreateError::User(_))
                    | DirectoryError::Socket(_)
            ),
        )
    })?;
    let Some(listener) = listener else { return Ok(()) };
    let served = serve_socket(shared, context, task, listener);
    served.map_err(|source| SetupError::new(&DirectoryError::Socket(source), true))
}

/// Relies on the allocation's directory if none of its tasks can have a user of the host admitted to it.
fn barrier(shared: &Shared, context: &AllocContext) -> Barrier {
    let needs_no_access =
        |task: &Task| shared.drivers.get(&task.driver).is_some_and(|driver| !driver.may_use_host_users());
    if context.task_group().is_some_and(|group| group.tasks.iter().all(needs_no_access)) {
        Barrier::AllocDir
    } else {
        Barrier::TaskDir
    }
}

/// The user database in which a task's user is looked up.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Users {
    /// The host's; this one runs a task whose job names nobody.
    OfHost { default: Option<&'static str> },
    /// An image's, which the host does not know.
    OfImage(Barrier),
}

/// Returns the socket of the task's API; a simulated node has none.
fn make_now(alloc: &AllocContext, name: &str, users: Users) -> Result<Option<UnixListener>, DirectoryError> {
    let no_such_task = || DirectoryError::NoSuchTask {
        job: alloc.job.id.clone(),
        group: alloc.group.to_string(),
        task: name.to_owned(),
    };
    let task = alloc.task(name).ok_or_else(no_such_task)?;
    if let Some(text) = unsupported_in_task(task) {
        return Err(DirectoryError::Unsupported(text));
    }
    let Some(paths) = &alloc.paths else { return Ok(None) };
    let secrets = match users {
        Users::OfHost { default } => {
            let user = Some(task.user.as_str()).filter(|user| !user.is_empty()).or(default);
            create_task(paths, name, user, secrets_mb(task))?
        }
        Users::OfImage(barrier) => {
            let secrets = create_task(paths, name, None, secrets_mb(task))?;
            open_inside(paths, name, barrier)?;
            secrets
        }
    };
    bind_socket(&secrets).map(Some).map_err(DirectoryError::Socket)
}

fn secrets_mb(task: &Task) -> u32 {
    let asked = task.resources.as_ref().map_or(0, |resources| resources.secrets_mb);
    u32::try_from(asked).unwrap_or(0).max(1)
}
