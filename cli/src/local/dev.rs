//! `dev`: a whole cluster in this process, or an order to one that is running.

use std::path::PathBuf;

use agent::dev::socket::send_order;
use agent::dev::{DevCluster, DevOptions, DevReport, Order};
use frontend::job_file::JobFile;
use frontend::subcommands::one_thread;
use frontend::{CommandError, CommandResult, Context, Exit, span};
use telemetry::log;

use crate::runtime;

/// Port of the first server's HTTP API unless told otherwise.
const DEFAULT_PORT: u16 = 4646;

/// Run a cluster on this machine
///
/// Servers and clients run in this process, with the same code as in production. Job files given as arguments are run
/// as soon as the cluster is ready. Ctrl-C stops every task and removes everything, unless -persist names a directory.
/// Tasks of the raw_exec driver run as your user: only run job files that you trust.
///
/// To inject faults into a running cluster, use another terminal: 'dev partition east west' cuts two regions or agents
/// off from each other, 'dev kill server-2' kills an agent, 'dev slow client-1 200ms' delays its traffic, and 'dev
/// heal' ends all faults.
#[derive(clap::Args, Debug)]
pub(crate) struct DevArgs {
    /// Number of servers in each region
    #[arg(long, value_name = "count", default_value_t = 3)]
    servers: usize,

    /// Number of clients in each region; they share this machine evenly
    #[arg(long, value_name = "count", default_value_t = 3)]
    clients: usize,

    /// Number of regions, federated: east, west, north and south; a single one is called global
    #[arg(long, value_name = "count", default_value_t = 1)]
    regions: usize,

    /// Number of simulated nodes, which run tasks of mock_driver
    #[arg(long, value_name = "count", default_value_t = 0)]
    sim_nodes: usize,

    /// Port of the first server's HTTP API on 127.0.0.1. Default: 4646
    #[arg(long, value_name = "port")]
    http_port: Option<u16>,

    /// Directory to keep the cluster's state in, so that the next start resumes from it
    #[arg(long, value_name = "dir")]
    persist: Option<PathBuf>,

    /// Level of the log on standard error: trace, debug, info, warn, error or off
    #[arg(long, value_name = "level", default_value = "warn")]
    log_level: String,

    /// Job files to run; or partition, kill, slow or heal with its arguments
    #[arg(value_name = "job file")]
    jobs: Vec<String>,
}

impl DevArgs {
    /// Sends the order that the arguments give, or runs a cluster.
    ///
    /// # Errors
    /// An argument is wrong, or the cluster does not start or answer.
    pub(crate) fn run(&self, context: &Context<'_>) -> CommandResult {
        if let Some(order) = order(&self.jobs)? {
            let said = one_thread()?.block_on(send_order(&order, self.http_port));
            context.ui.print(&said.map_err(CommandError::caused_by)?);
            return Ok(Exit::OK);
        }
        for job in &self.jobs {
            JobFile::require(job, context)?;
        }
        let level: log::Level = self.log_level.parse().map_err(CommandError::failed)?;
        log::start(&log::Settings::new(level)).map_err(CommandError::caused_by)?;
        let options = DevOptions {
            regions: self.regions,
            servers: self.servers,
            clients: self.clients,
            sim_nodes: self.sim_nodes,
            http_port: self.http_port.unwrap_or(DEFAULT_PORT),
            persist: self.persist.clone(),
        };
        runtime::many_threads()?.block_on(serve(options, &self.jobs, context))
    }
}

/// The order that the words after `dev` give to a running cluster; none when they are job files.
fn order(words: &[String]) -> Result<Option<Order>, CommandError> {
    let words: Vec<&str> = words.iter().map(String::as_str).collect();
    let usage =
        |text: &str| Err(CommandError::failed(format!("This command takes these arguments: dev {text}")));
    match words.as_slice() {
        ["partition", one, other] => {
            Ok(Some(Order::Partition { one: (*one).to_owned(), other: (*other).to_owned() }))
        }
        ["partition", ..] => usage("partition <region or agent> <region or agent>"),
        ["kill", name] => Ok(Some(Order::Kill { name: (*name).to_owned() })),
        ["kill", ..] => usage("kill <agent>"),
        ["slow", name, delay] => {
            let Some(delay) = span(delay) else { return usage("slow <agent> <delay, such as 200ms>") };
            let millis = u64::try_from(delay.as_millis()).unwrap_or(u64::MAX);
            Ok(Some(Order::Slow { name: (*name).to_owned(), millis }))
        }
        ["slow", ..] => usage("slow <agent> <delay, such as 200ms>"),
        ["heal"] => Ok(Some(Order::Heal)),
        ["heal", ..] => usage("heal"),
        _ => Ok(None),
    }
}

/// Runs the cluster, and the job files in it, until the user ends it.
async fn serve(options: DevOptions, jobs: &[String], context: &Context<'_>) -> CommandResult {
    let mut cluster = DevCluster::start(options).await.map_err(CommandError::caused_by)?;
    let report = cluster.report().clone();
    let mut exit = Exit::OK;
    let run_jobs = async {
        context.ui.print(&describe(&report));
        for job in jobs {
            context.ui.print(&format!("\n==> Running {job}"));
            if let Err(error) = run_job(context, job, &report.http_address).await {
                context.ui.warn(&error.to_string());
                exit = Exit::FAILED;
            }
        }
        context.ui.print("\nPress Ctrl-C to stop every task and end the cluster.");
        std::future::pending::<()>().await;
    };
    // Signals are listened for first: until then Ctrl-C would end the process and leave its tasks running.
    tokio::select! {
        biased;
        _ = cluster.stop_requested() => {}
        () = run_jobs => {}
    }
    context.ui.print("\n==> Stopping every task");
    cluster.shutdown().await;
    context.ui.print("==> Stopped");
    Ok(exit)
}

/// Runs a job file as `job run` does.
async fn run_job(context: &Context<'_>, job: &str, address: &str) -> CommandResult {
    let args = commands::RunArgs::for_file(job, address);
    args.run(context).await
}

/// Describes the parts of a ready cluster.
fn describe(report: &DevReport) -> String {
    let mut lines = Vec::new();
    if report.swept > 0 {
        lines.push(format!("==> Swept what {} killed dev cluster(s) left", report.swept));
    }
    lines.push(format!("==> The cluster is ready after {} ms\n", report.ready_after.as_millis()));
    lines.push(format!("    Open      {}/ui/", report.http_address));
    lines.push(format!("    HTTP API  {}", report.http_address));
    for region in &report.regions {
        if report.regions.len() > 1 {
            lines.push(format!("    Region    {}", region.name));
        }
        let servers = region.servers.iter().map(|(name, http)| format!("{name} ({http})"));
        lines.push(format!("    Servers   {}", servers.collect::<Vec<_>>().join(", ")));
        if !region.clients.is_empty() {
            lines.push(format!("    Clients   {}", region.clients.join(", ")));
        }
    }
    if report.sim_nodes > 0 {
        lines.push(format!("    Simulated {} nodes", report.sim_nodes));
    }
    let stays = if report.persists { " (kept)" } else { "" };
    lines.push(format!("    Data      {}{stays}", report.data_dir.display()));
    if !report.http_address.ends_with(":4646") {
        lines.push(format!("\nexport NOMAD_ADDR={}", report.http_address));
    }
    lines.join("\n")
}
