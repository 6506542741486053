//! The trait that every driver implements.

use std::collections::BTreeMap;
use std::net::{IpAddr, SocketAddr};
use std::path::{Path, PathBuf};
use std::pin::Pin;
use std::sync::Arc;
use std::time::Duration;

use serde::{Deserialize, Serialize};

use crate::config::ConfigErrors;
use crate::signal::{Signal, UnknownSignal};
use crate::{
    ConfigMap, ExecRequest, ExecSession, ExitResult, Fingerprint, RecoverError, StartError, TaskConfig,
    TaskError, TaskHandle, TaskId,
};
use crate::{Resources, SharedCores, TaskStats};

/// A boxed future: the trait is used as `dyn Driver`.
pub type BoxFuture<'a, T> = Pin<Box<dyn Future<Output = T> + Send + 'a>>;

/// The reason why output may be missing from a task's log files. It displays as the message of a task event.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub enum OutputGap {
    /// The daemon dropped it before it was copied.
    #[error(
        "Output may be lost or repeated: the daemon's log was rotated before it was copied; raise max-size in logging"
    )]
    Overrun,
    /// The daemon did not deliver it.
    #[error("Output may be lost: the daemon's log could not be read to its end")]
    Unreadable,
    /// The log files did not take it.
    #[error("Output was lost: the task's log files could not be written")]
    Unwritable,
}

/// The isolation of a task from the host's file system.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum FsIsolation {
    /// Everything.
    None,
    /// A root made of its task directory and parts of the host.
    Chroot,
    /// The files of an image.
    Image,
}

/// The features that a driver supports.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Capabilities {
    /// Whether signals can be sent to a task.
    pub send_signals: bool,
    /// Whether commands can be run inside a task.
    pub exec: bool,
    /// The isolation of a task from the host's file system.
    pub fs_isolation: FsIsolation,
}

/// The parameters for stopping a task.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct StopRequest {
    /// The stop signal; `None` leaves the choice to the driver.
    pub signal: Option<Signal>,
    /// The grace period before all its processes are killed.
    pub timeout: Duration,
}

/// The network that a driver has given to a task.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct DriverNetwork {
    /// The task's address.
    pub address: IpAddr,
    /// Whether services of the task with the address mode `auto` are registered at it.
    pub advertise: bool,
    /// Ports at that address by their labels, where they differ from the job's.
    pub ports: BTreeMap<String, u16>,
}

impl DriverNetwork {
    /// A network that is only an address, for services that ask for it.
    #[must_use]
    pub const fn at(address: IpAddr) -> Self {
        Self { address, advertise: false, ports: BTreeMap::new() }
    }
}

/// The place to which a driver's proxy forwards a port of the host.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum PortTarget {
    /// An address that this host can connect to.
    Reachable(SocketAddr),
    /// An address in a virtual machine or a rootless network.
    Hidden,
}

/// The progress of an image pull.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct ImagePull {
    /// Name of the image.
    pub image: String,
    /// Its layers; 0 while they are unknown.
    pub layers: usize,
    /// The layers that are ready to use.
    pub finished_layers: usize,
    /// Bytes received so far.
    pub received_bytes: u64,
    /// Bytes to receive, once the size of every missing layer is known.
    pub total_bytes: Option<u64>,
}

/// Is called when a pull begins and whenever it advances.
pub type PullObserver<'a> = &'a (dyn Fn(ImagePull) + Sync);

/// Says whether the tasks of an allocation, given by its id, are still wanted.
pub type KeepAlloc = Arc<dyn Fn(&str) -> bool + Send + Sync>;

/// The tasks of earlier agents that a driver has tried to remove.
#[derive(Debug, Default)]
pub struct Leftovers {
    /// Those that are gone now.
    pub removed: Vec<String>,
    /// Those that are still there, each with the reason.
    pub failed: Vec<(String, String)>,
}

/// Runs tasks of one kind.
///
/// A driver holds the tasks that it started or recovered, by id, until they are destroyed. Every method may be called
/// at any time and from any task of the runtime; dropping a future abandons the call, never the task.
pub trait Driver: Send + Sync {
    /// Returns the name that job files use.
    fn name(&self) -> &str;

    /// Returns what the driver can do.
    fn capabilities(&self) -> Capabilities;

    /// Returns whether a command in one of its tasks sees the whole host.
    fn is_unconfined(&self) -> bool {
        let capabilities = self.capabilities();
        capabilities.exec && capabilities.fs_isolation == FsIsolation::None
    }

    /// Returns who runs a task whose job names nobody; `None` is the agent's own user.
    fn default_user(&self) -> Option<&'static str> {
        None
    }

    /// Returns the socket of the service that would run a task, if that service may be unprivileged. The socket's owner is
    /// let into the task's directories.
    fn service_socket(&self, _task: &TaskConfig) -> Option<&std::path::Path> {
        None
    }

    /// Returns whether unprivileged users of the host may have to enter the directories of its tasks.
    fn may_use_host_users(&self) -> bool {
        self.capabilities().fs_isolation == FsIsolation::None
    }

    /// Finds out whether the driver works on this host.
    fn fingerprint(&self) -> BoxFuture<'_, Fingerprint>;

    /// Checks the `config` block of a task, without starting anything.
    ///
    /// # Errors
    /// Every mistake, each with its place.
    fn validate(&self, config: &ConfigMap) -> Result<(), ConfigErrors>;

    /// Starts a task and returns what is needed to find it again. On an error nothing of it is left. The id of a task that
    /// the driver holds is free again after [`Driver::destroy`], also when the task has ended.
    ///
    /// # Errors
    /// [`StartError::Recoverable`] if a later try may succeed.
    fn start(&self, task: TaskConfig) -> BoxFuture<'_, Result<TaskHandle, StartError>>;

    /// Like [`Driver::start`], and reports the pull of the task's image. Only drivers with images implement it.
    ///
    /// # Errors
    /// Those of [`Driver::start`].
    fn start_observed<'a>(
        &'a self,
        task: TaskConfig,
        _observer: PullObserver<'a>,
    ) -> BoxFuture<'a, Result<TaskHandle, StartError>> {
        self.start(task)
    }

    /// Returns a handle of a task that an earlier agent started, if something of it is still there: for agents that were
    /// killed before they could record one.
    ///
    /// # Errors
    /// When the driver cannot tell. The task may be running then.
    fn find(&self, id: &TaskId) -> std::io::Result<Option<TaskHandle>> {
        let _ = id;
        Ok(None)
    }

    /// Returns the directory of its tasks' state if other drivers may use it too. [`Driver::remove_leftovers`] of any of them
    /// then covers the tasks of all.
    fn shared_state_dir(&self) -> Option<&Path> {
        None
    }

    /// Removes what earlier agents left of allocations whose ids `keep` refuses. Returns what the client is to log; a driver
    /// that logs for itself returns nothing.
    ///
    /// # Errors
    /// When the tasks cannot be listed.
    fn remove_leftovers(&self, keep: KeepAlloc) -> BoxFuture<'_, std::io::Result<Leftovers>> {
        drop(keep);
        Box::pin(async { Ok(Leftovers::default()) })
    }

    /// Takes over a task that an earlier agent started; one that has ended meanwhile counts as found, and
    /// [`Driver::wait`] then says at once how it ended. Otherwise a stop could overtake the exit, and hide a failure.
    ///
    /// # Errors
    /// [`RecoverError::Lost`] if it cannot be found; nothing of it runs any more then.
    fn recover<'a>(&'a self, handle: &'a TaskHandle) -> BoxFuture<'a, Result<(), RecoverError>>;

    /// Waits for the end of a task; all its output is in the log files then. May be called again, by anybody.
    ///
    /// # Errors
    /// [`TaskError::NotFound`] for an id that the driver does not hold.
    fn wait<'a>(&'a self, id: &'a TaskId) -> BoxFuture<'a, Result<ExitResult, TaskError>>;

    /// Waits for a gap in a task's output that no earlier call has returned. Gaps between two calls count as one, and all
    /// are known when [`Driver::wait`] returns. Safe to cancel.
    fn output_gap<'a>(&'a self, _id: &'a TaskId) -> BoxFuture<'a, OutputGap> {
        Box::pin(std::future::pending())
    }

    /// Returns the network that the driver has given to a running task; `None` when it has that of its allocation or host.
    fn network<'a>(&'a self, id: &'a TaskId) -> BoxFuture<'a, Option<DriverNetwork>> {
        let _ = id;
        Box::pin(async { None })
    }

    /// Returns the host's ID of a running task's main process, if the driver knows it.
    fn pid<'a>(&'a self, _id: &'a TaskId) -> BoxFuture<'a, Option<i32>> {
        Box::pin(async { None })
    }

    /// Returns where a TCP port on the host's loopback leads, if the driver forwards it to a running task.
    fn port_target<'a>(&'a self, _id: &'a TaskId, _port: u16) -> BoxFuture<'a, Option<PortTarget>> {
        Box::pin(async { None })
    }

    /// Gives a running task its limits again if it has lost them, and keeps it on `shared` unless it has cores of its own.
    fn keep_limits<'a>(
        &'a self,
        _id: &'a TaskId,
        _resources: Resources,
        _shared: &'a SharedCores,
    ) -> BoxFuture<'a, Result<(), TaskError>> {
        Box::pin(async { Ok(()) })
    }

    /// Whether the daemon for a task with this `config` block answers. While it does not, starts wait instead of failing.
    fn is_reachable(&self, _config: Option<&ConfigMap>) -> BoxFuture<'_, bool> {
        Box::pin(async { true })
    }

    /// Returns when that daemon has stopped or started.
    fn daemon_changed(&self) -> BoxFuture<'_, ()> {
        Box::pin(std::future::pending())
    }

    /// Returns the files of the host that are mounted into a task one by one. Such a mount does not follow a rename, so the
    /// client updates these files in place. May block briefly.
    fn mounted_files(&self, _id: &TaskId) -> Vec<PathBuf> {
        Vec::new()
    }

    /// Makes a network namespace for an allocation, for drivers whose tasks can join no other; `None` leaves it to the
    /// client. The client wires it, and asks for its end with [`Driver::remove_network`].
    ///
    /// # Errors
    /// Why there is none.
    fn make_network<'a>(
        &'a self,
        alloc: &'a str,
        hostname: Option<&'a str>,
    ) -> BoxFuture<'a, Result<Option<PathBuf>, StartError>> {
        let _ = (alloc, hostname);
        Box::pin(async { Ok(None) })
    }

    /// Removes what [`Driver::make_network`] made; an allocation without one is fine.
    ///
    /// # Errors
    /// When something could not be removed.
    fn remove_network<'a>(&'a self, alloc: &'a str) -> BoxFuture<'a, Result<(), StartError>> {
        let _ = alloc;
        Box::pin(async { Ok(()) })
    }

    /// Asks a task to stop and has all its processes killed after the timeout. Returns at once; the timeout holds even
    /// if this agent dies. A task that has ended is fine.
    ///
    /// # Errors
    /// [`TaskError::NotFound`], or why the request could not be made.
    fn stop<'a>(&'a self, id: &'a TaskId, request: StopRequest) -> BoxFuture<'a, Result<(), TaskError>>;

    /// Parses the name of a signal that a user wants to send. By default an unknown name means SIGINT, as it does for
    /// Nomad's process drivers, but real-time signals are refused.
    ///
    /// # Errors
    /// The driver refuses the name.
    fn parse_signal(&self, name: &str) -> Result<Signal, UnknownSignal> {
        name.parse()
            .or_else(|unknown| if name.starts_with("SIGRTM") { Err(unknown) } else { Ok(Signal::INTERRUPT) })
    }

    /// Sends a signal to a task's first process.
    ///
    /// # Errors
    /// [`TaskError::NotRunning`] once it has ended.
    fn signal<'a>(&'a self, id: &'a TaskId, signal: Signal) -> BoxFuture<'a, Result<(), TaskError>>;

    /// Returns what a task uses.
    ///
    /// # Errors
    /// [`TaskError::NotRunning`] once it has ended.
    fn stats<'a>(&'a self, id: &'a TaskId) -> BoxFuture<'a, Result<TaskStats, TaskError>>;

    /// Runs a command in a task, with the task's user, environment, limits and view of the host. It ends with the task
    /// at the latest.
    ///
    /// # Errors
    /// [`TaskError::NotRunning`] once the task has ended, [`TaskError::Failed`] when the command cannot be run, or none can.
    fn exec<'a>(
        &'a self,
        id: &'a TaskId,
        request: ExecRequest,
    ) -> BoxFuture<'a, Result<ExecSession, TaskError>>;

    /// Kills a task if it still runs and forgets it, with everything that the driver kept about it. One that the driver
    /// does not hold is fine.
    ///
    /// # Errors
    /// When the task may still run, or something could not be removed. The call is then repeated, so the driver must keep
    /// what it needs to finish.
    fn destroy<'a>(&'a self, id: &'a TaskId) -> BoxFuture<'a, Result<(), TaskError>>;
}
