//! Requests to a running dev cluster: `status`, `stop`, and the orders that inject faults.

use std::time::{Duration, Instant};

use agent::dev::Order;
use agent::dev::leftovers::Abandoned;
use agent::dev::owner::Record;
use agent::dev::socket::{ControlError, find_cluster, send_order};
use frontend::{CommandError, CommandResult, Context, ErrorKind, Exit, span};
use rustix::process::{Pid, Signal, kill_process};
use serde_json::json;

use super::DevArgs;
use super::status::ClusterStatus;
use super::stop::abandoned;

/// The time limit for a cluster to stop its tasks and end.
const STOP_TIMEOUT: Duration = Duration::from_mins(2);
const STOP_POLL: Duration = Duration::from_millis(20);

/// The words that begin a request, for shell completion.
pub(crate) const VERBS: [&str; 7] = ["status", "stop", "disks", "partition", "kill", "slow", "heal"];

/// A request to a running cluster.
pub(super) enum Request {
    Status,
    Stop,
    Fault(Order),
}

impl Request {
    /// Reads the words after `dev`; none when they are job files.
    pub(super) fn parse(words: &[String]) -> Result<Option<Self>, CommandError> {
        let words: Vec<&str> = words.iter().map(String::as_str).collect();
        let usage =
            |text: &str| Err(CommandError::usage(format!("This command takes these arguments: dev {text}")));

        Ok(Some(match words[..] {
            ["status"] => Self::Status,
            ["stop"] => Self::Stop,
            ["heal"] => Self::Fault(Order::Heal),
            [verb @ ("status" | "stop" | "heal"), ..] => return usage(verb),
            ["partition", first, second] => {
                Self::Fault(Order::Partition { one: first.to_owned(), other: second.to_owned() })
            }
            ["partition", ..] => return usage("partition <region or agent> <region or agent>"),
            ["kill", name] => Self::Fault(Order::Kill { name: name.to_owned() }),
            ["kill", ..] => return usage("kill <agent>"),
            ["slow", name, delay] => {
                let Some(delay) = span(delay) else { return usage("slow <agent> <delay, such as 200ms>") };
                let millis = u64::try_from(delay.as_millis()).unwrap_or(u64::MAX);
                Self::Fault(Order::Slow { name: name.to_owned(), millis })
            }
            ["slow", ..] => return usage("slow <agent> <delay, such as 200ms>"),
            _ => return Ok(None),
        }))
    }

    /// Sends the request to the cluster with that port and data directory, or to the only one.
    pub(super) async fn send(&self, args: &DevArgs, context: &Context<'_>) -> CommandResult {
        let (http_port, dir) = (args.http_port, args.persist.as_deref());
        let cluster = find_cluster(http_port, dir);
        if matches!(cluster, Err(ControlError::NoCluster))
            && let Some(killed) = Abandoned::find(http_port, dir)
        {
            if !matches!(self, Self::Stop) {
                // Without it, the command would stop another cluster that runs.
                let selector = match &killed {
                    Abandoned::Kept(dir) => format!("-persist {}", dir.display()),
                    Abandoned::Temporary(record) => format!("-http-port {}", record.http_port),
                };
                let hint =
                    format!("One was killed, and its tasks may still run: 'dev stop {selector}' ends them.");
                return Err(control_error(ControlError::NoCluster).hint(hint));
            }
            let cluster = abandoned(killed, args, context).await?;
            report_stop("the tasks of a killed dev cluster", &cluster, context);
            return Ok(Exit::OK);
        }

        let cluster = cluster.map_err(control_error)?;
        match self {
            // In this network namespace, its address would be that of another cluster.
            Self::Status | Self::Stop if !cluster.shares_network() => {
                return Err(
                    control_error(ControlError::NoCluster).hint("There is one in another network namespace.")
                );
            }
            Self::Status => {
                let status = ClusterStatus::read(&cluster, context).await?;
                context.ui.report(&status.render(), &json!(status));
            }
            Self::Stop => {
                stop(&cluster).await?;
                report_stop(&format!("the dev cluster at {}", cluster.http_address()), &cluster, context);
            }
            Self::Fault(order) => {
                let message = send_order(&cluster, order).await.map_err(control_error)?;
                context
                    .ui
                    .report(&message, &json!({ "Address": cluster.http_address(), "Message": message }));
            }
        }
        Ok(Exit::OK)
    }
}

fn report_stop(subject: &str, cluster: &Record, context: &Context<'_>) {
    let mut text = format!("Stopped {subject}");
    if cluster.persist && cluster.dir.exists() {
        text += &format!("; its data is kept in {}", cluster.dir.display());
    }
    context.ui.report(&text, &json!(ClusterStatus::without_jobs(cluster)));
}

/// Asks the process of a cluster to stop its tasks and end.
pub(super) fn terminate(pid: u32) -> Result<(), CommandError> {
    let process = i32::try_from(pid).ok().and_then(Pid::from_raw).ok_or(rustix::io::Errno::SRCH);
    // One that was suspended with Ctrl-Z handles no signal until it continues.
    let sent = process.and_then(|process| {
        kill_process(process, Signal::CONT).and_then(|()| kill_process(process, Signal::TERM))
    });
    sent.map_err(|error| CommandError::failed(format!("Error stopping process {pid}: {error}")))
}

async fn stop(cluster: &Record) -> Result<(), CommandError> {
    terminate(cluster.pid)?;

    let deadline = Instant::now() + STOP_TIMEOUT;
    while cluster.is_alive() {
        if Instant::now() >= deadline {
            return Err(CommandError::because(format!(
                "process {} is still stopping its tasks",
                cluster.pid
            )));
        }
        tokio::time::sleep(STOP_POLL).await;
    }
    Ok(())
}

pub(super) fn control_error(error: ControlError) -> CommandError {
    let kind = match error {
        ControlError::NoCluster => ErrorKind::NotFound,
        ControlError::Several(_) => ErrorKind::Ambiguous,
        ControlError::Socket(_) | ControlError::Refused(_) => ErrorKind::Failed,
    };
    CommandError::caused_by(error).of_kind(kind)
}
