//! The flags of `operator debug`.

use std::path::PathBuf;
use std::time::Duration;

use super::consul_vault::ConsulVaultArgs;
use crate::CommandError;
use crate::commands::span;
use crate::global::GlobalArgs;

/// Collect debugging data into an archive
///
/// Reads the state of the cluster again and again for a while, and meanwhile the logs and profiles of its servers and of some
/// clients. Variables, tokens and keys are never read. The exit code is 2 when something could not be read; the file is
/// written all the same.
#[derive(clap::Args, Debug)]
pub(crate) struct DebugArgs {
    #[command(flatten)]
    pub(super) global: GlobalArgs,
    #[command(flatten)]
    pub(super) outside: ConsulVaultArgs,

    /// How long to go on
    #[arg(long, value_name = "duration", default_value = "5m")]
    duration: String,

    /// Time between two readings
    #[arg(long, value_name = "duration", default_value = "30s")]
    interval: String,

    /// Level of the logs
    #[arg(long, value_name = "level", default_value = "debug")]
    pub(super) log_level: String,

    /// Say in the logs which code wrote a line
    #[arg(long)]
    pub(super) log_include_location: bool,

    /// Read also the journal of the hosts, of the unit nomadctl, so far back
    #[arg(long, value_name = "duration")]
    log_lookback: Option<String>,

    /// Read also the log files of the agents
    #[arg(long)]
    pub(super) log_file_export: bool,

    /// Names or ids of the servers that are looked into, separated by commas; leader, or all
    #[arg(long, value_name = "servers", value_delimiter = ',', default_value = "all")]
    pub(super) server_id: Vec<String>,

    /// Ids of the nodes whose clients are looked into, or how they begin, separated by commas; or all
    #[arg(long, value_name = "nodes", value_delimiter = ',', default_value = "all")]
    pub(super) node_id: Vec<String>,

    /// Only nodes of this class
    #[arg(long, value_name = "class")]
    pub(super) node_class: Option<String>,

    /// Most clients that are looked into; 0 for any number
    #[arg(long, value_name = "count", default_value_t = 10)]
    pub(super) max_nodes: usize,

    /// Follow the events of topics such as Job or Job:web, separated by commas; none, or all
    #[arg(long, value_name = "topics", value_delimiter = ',', default_value = "none")]
    pub(super) event_topic: Vec<String>,

    /// Index from which on events are followed
    #[arg(long, value_name = "index", default_value_t = 0)]
    pub(super) event_index: u64,

    /// How long CPU time is measured for a profile
    #[arg(long, value_name = "duration", default_value = "1s")]
    pprof_duration: String,

    /// Time between two profiles. Default: one at the beginning
    #[arg(long, value_name = "duration")]
    pprof_interval: Option<String>,

    /// Take answers from any server, also while there is no leader
    #[arg(long)]
    pub(super) stale: bool,

    /// Say what is read
    #[arg(long)]
    pub(super) verbose: bool,

    /// Folder or file to write; the present folder without it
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
                CommandError::failed(format!("Error parsing -{flag}: {text:?} is no duration"))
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
