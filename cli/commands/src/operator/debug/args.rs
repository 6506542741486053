//! The flags of `operator debug`.

use std::path::PathBuf;
use std::time::Duration;

use frontend::CommandError;
use frontend::GlobalArgs;
use frontend::span;

use super::consul_vault::ConsulVaultArgs;

/// Collect debugging data into an archive
///
/// Captures the state of the cluster at intervals, along with the logs and profiles of its servers and of selected
/// clients. Variables, tokens and keys are never read. If something could not be read, the archive is still written and
/// the exit code is 2.
#[derive(clap::Args, Debug)]
pub(crate) struct DebugArgs {
    #[command(flatten)]
    pub(super) global: GlobalArgs,
    #[command(flatten)]
    pub(super) outside: ConsulVaultArgs,

    /// Duration of the capture
    #[arg(long, value_name = "duration", default_value = "5m")]
    duration: String,

    /// Time between captures of the state
    #[arg(long, value_name = "duration", default_value = "30s")]
    interval: String,

    /// Level of the captured logs
    #[arg(long, value_name = "level", default_value = "debug")]
    pub(super) log_level: String,

    /// Include the source location in each log line
    #[arg(long)]
    pub(super) log_include_location: bool,

    /// Also capture the hosts' journal for the unit nomadctl, going back this far
    #[arg(long, value_name = "duration")]
    log_lookback: Option<String>,

    /// Also capture the log files of the agents
    #[arg(long)]
    pub(super) log_file_export: bool,

    /// Names or IDs of the servers to capture, separated by commas; or leader, or all of the region
    #[arg(long, value_name = "servers", value_delimiter = ',', default_value = "all")]
    pub(super) server_id: Vec<String>,

    /// IDs or ID prefixes of the client nodes to capture, separated by commas; or all
    #[arg(long, value_name = "nodes", value_delimiter = ',', default_value = "all")]
    pub(super) node_id: Vec<String>,

    /// Capture only nodes of this class
    #[arg(long, value_name = "class")]
    pub(super) node_class: Option<String>,

    /// Maximum number of clients to capture; 0 means no limit
    #[arg(long, value_name = "count", default_value_t = 10)]
    pub(super) max_nodes: usize,

    /// Event topics to capture, such as Job or Job:web, separated by commas; or none, or all
    #[arg(long, value_name = "topics", value_delimiter = ',', default_value = "none")]
    pub(super) event_topic: Vec<String>,

    /// Index to start capturing events from
    #[arg(long, value_name = "index", default_value_t = 0)]
    pub(super) event_index: u64,

    /// Duration of each CPU profile
    #[arg(long, value_name = "duration", default_value = "1s")]
    pprof_duration: String,

    /// Time between profiles. Default: a single profile at the start
    #[arg(long, value_name = "duration")]
    pprof_interval: Option<String>,

    /// Allow any server to answer, even without a leader
    #[arg(long)]
    pub(super) stale: bool,

    /// Print each item as it is captured
    #[arg(long)]
    pub(super) verbose: bool,

    /// Directory or file to write. Default: the current directory
    #[arg(long, value_name = "path")]
    pub(super) output: Option<PathBuf>,
}

/// The times that the flags name.
pub(super) struct Times {
    pub(super) duration: Duration,
    pub(super) interval: Duration,
    pub(super) lookback: Option<String>,
    pub(super) profile: Duration,
    pub(super) profile_interval: Duration,
}

impl DebugArgs {
    pub(super) fn times(&self) -> Result<Times, CommandError> {
        let time = |flag: &str, text: &str| {
            span(text).ok_or_else(|| {
                CommandError::usage(format!("Error parsing -{flag}: {text:?} is not a valid duration"))
            })
        };
        let duration = time("duration", &self.duration)?;
        let every = self.pprof_interval.as_deref().map(|text| time("pprof-interval", text)).transpose()?;
        if let Some(text) = &self.log_lookback {
            time("log-lookback", text)?;
        }
        let second = Duration::from_secs(1);
        let profile = time("pprof-duration", &self.pprof_duration)?.max(second);
        Ok(Times {
            duration,
            interval: time("interval", &self.interval)?.max(second),
            lookback: self.log_lookback.clone(),
            profile,
            profile_interval: every.unwrap_or(duration).max(profile),
        })
    }
}
