//! The flags of `dev`, and the choice between running a cluster and asking one.

use std::path::{Path, PathBuf};

use agent::dev::{DevOptions, WantedShape, load_config};
use frontend::subcommands::one_thread;
use frontend::{CommandError, CommandResult, Context, ErrorKind};

use super::control::Request;
use super::disks::DisksRequest;
use super::{detach, serve};
use crate::local::runtime::many_threads;

/// Port of the first server's HTTP API unless told otherwise.
const DEFAULT_PORT: u16 = 4646;

/// Run a cluster on this machine
///
/// Servers and clients run in this process, with the same code as in production. Job files given as arguments are run
/// as soon as the cluster is ready, and the addresses of their services are printed once they are healthy. Ctrl-C stops
/// every task and removes everything, unless -persist names a directory. Tasks of the raw_exec driver run as your user:
/// only run job files that you trust. See 'nomadctl help development'.
///
/// 'dev status' shows a running cluster with its jobs and services, and 'dev stop' ends it. If several run, choose one
/// with -http-port or -persist. 'dev disks' lists the sticky disks that -persist keeps, and 'dev disks delete ID' deletes one.
///
/// To inject faults into a running cluster, use another terminal: 'dev partition east west' cuts two regions or agents
/// off from each other, 'dev kill server-2' kills an agent, 'dev slow client-1 200ms' delays its traffic, and 'dev
/// heal' ends all faults.
#[derive(clap::Args, Debug)]
pub(crate) struct DevArgs {
    /// Number of servers in each region. Default: 3, or as last time with -persist
    #[arg(long, value_name = "count")]
    servers: Option<usize>,

    /// Number of clients in each region; they share this machine evenly. Default: 3, or as last time with -persist
    #[arg(long, value_name = "count")]
    clients: Option<usize>,

    /// Number of regions, federated: east, west, north and south; a single one is called global. Default: 1, or as last
    /// time with -persist
    #[arg(long, value_name = "count")]
    regions: Option<usize>,

    /// Number of simulated nodes, which run tasks of mock_driver
    #[arg(long, value_name = "count", default_value_t = 0)]
    sim_nodes: usize,

    /// JSON file of machines to simulate: a list of objects with Count, CPU, MemoryMB, GPUs and GPUModel, and optionally
    /// GPUMemoryMB, DiskMB, MBits, Datacenter, NodeClass and Meta. See 'nomadctl help gpus'
    #[arg(long, value_name = "file")]
    sim_fleet: Option<PathBuf>,

    /// Port of the first server's HTTP API on 127.0.0.1. Default: 4646
    #[arg(long, value_name = "port")]
    pub(super) http_port: Option<u16>,

    /// Directory to keep the cluster's state in, so that the next start resumes from it
    #[arg(long, value_name = "dir")]
    pub(super) persist: Option<PathBuf>,

    /// Agent configuration file or folder, for all servers and clients. May be repeated
    #[arg(long, value_name = "path")]
    config: Vec<PathBuf>,

    /// Set a variable in the job files that declare it: -var 'key=value'. May be repeated
    #[arg(long = "var", value_name = "key=value")]
    pub(super) vars: Vec<String>,

    /// Read variables from a file. May be repeated
    #[arg(long = "var-file", value_name = "path")]
    pub(super) var_files: Vec<PathBuf>,

    /// Print the output of all tasks
    #[arg(long)]
    pub(super) logs: bool,

    /// Run a job file again when it changes, or a file that it reads
    #[arg(long)]
    watch: bool,

    /// Restart tasks when this file or directory changes; name=path restarts only the job, group or task of that name.
    /// Implies -watch. May be repeated
    #[arg(long = "watch-path", value_name = "path")]
    pub(super) watch_paths: Vec<String>,

    /// Files below a -watch-path that restart nothing: a name or the end of a path, with * for any text. May be repeated
    #[arg(long = "watch-ignore", value_name = "pattern", requires = "watch_paths")]
    pub(super) watch_ignores: Vec<String>,

    /// Run a shell command before the job, group or task of that name first starts, and before -watch-path restarts it.
    /// May be repeated
    #[arg(long = "build", value_name = "name=command")]
    pub(super) builds: Vec<String>,

    /// Return once the jobs have started, and keep the cluster running in the background
    #[arg(long)]
    pub(super) detach: bool,

    /// Be the process that -detach starts
    #[arg(long, hide = true, requires = "detach")]
    background: bool,

    /// Level of the log on standard error: trace, debug, info, warn, error or off. Default: warn
    #[arg(long, value_name = "level")]
    log_level: Option<String>,

    /// Job files to run; or status, stop, disks, partition, kill, slow or heal with its arguments
    #[arg(value_name = "job file")]
    pub(super) jobs: Vec<String>,
}

impl DevArgs {
    /// Sends the request that the arguments name, or runs a cluster.
    ///
    /// # Errors
    /// An argument is wrong, or the cluster does not start or answer.
    pub(crate) fn run(&self, context: &Context<'_>) -> CommandResult {
        let request = Request::parse(&self.jobs)?;
        let disks = DisksRequest::parse(&self.jobs)?;
        self.check_flags(request.is_some() || disks.is_some())?;
        if let Some(disks) = disks {
            return disks.run(self.http_port, self.persist.as_deref(), context);
        }
        if let Some(request) = request {
            return many_threads()?.block_on(request.send(self, context));
        }

        if self.background {
            detach::leave_session()?;
        } else if self.detach {
            return one_thread()?.block_on(detach::launch(self, context));
        }
        serve::run(self, context)
    }

    pub(super) fn watches(&self) -> bool {
        self.watch || !self.watch_paths.is_empty()
    }

    pub(super) const fn simulates_nodes(&self) -> bool {
        self.sim_nodes > 0 || self.sim_fleet.is_some()
    }

    /// Refuses flags that would have no effect.
    fn check_flags(&self, is_request: bool) -> Result<(), CommandError> {
        let needs_jobs =
            self.watches() || !self.vars.is_empty() || !self.var_files.is_empty() || !self.builds.is_empty();
        // A killed cluster needs its configuration in order to stop.
        let is_configured = !self.config.is_empty() && self.jobs != ["stop"];
        let problem = if is_request && (needs_jobs || self.logs || self.detach || is_configured) {
            "-build, -config, -detach, -logs, -var, -var-file and -watch are for starting a cluster"
        } else if needs_jobs && self.jobs.is_empty() {
            "-build, -var, -var-file, -watch and -watch-path need a job file"
        } else if self.watches() && self.jobs.iter().any(|path| path == "-") {
            "-watch cannot follow a job on standard input"
        } else if self.watches() && self.jobs.iter().any(|path| Path::new(path).is_dir()) {
            "A directory is not a job file: to watch it, use -watch-path"
        } else {
            return Ok(());
        };
        Err(CommandError::usage(problem))
    }

    /// Reads the configuration, and returns the cluster that the flags describe.
    pub(super) fn options(
        &self,
        persist: Option<PathBuf>,
        context: &Context<'_>,
    ) -> Result<DevOptions, CommandError> {
        let mut config = load_config(&self.config)
            .map_err(|error| CommandError::caused_by(error).of_kind(ErrorKind::Invalid))?;
        if let Some(level) = &self.log_level {
            config.log_level.clone_from(level);
        }

        let wanted = WantedShape { regions: self.regions, servers: self.servers, clients: self.clients };
        let shape = wanted.resolve(persist.as_deref());
        if !wanted.is_met_by(shape) {
            context.ui.warn(&format!(
                "Resuming with {shape}, since the kept cluster needs these agents. See 'nomadctl help development'."
            ));
        }

        Ok(DevOptions {
            regions: shape.regions,
            servers: shape.servers,
            clients: shape.clients,
            sim_nodes: self.sim_nodes,
            sim_fleet: match &self.sim_fleet {
                Some(path) => agent::dev::load_fleet(path).map_err(CommandError::caused_by)?,
                None => Vec::new(),
            },
            http_port: self.http_port.unwrap_or(DEFAULT_PORT),
            persist,
            config,
        })
    }
}
