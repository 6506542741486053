//! `tls ca rotate`.

use std::path::PathBuf;
use std::time::Duration;

use api::{Client, Request};
use frontend::{CommandError, CommandResult, Context, Exit, GlobalArgs};
use serde_json::{Value, json};
use tokio::time::Instant;

use super::ca_rotate_files::Move;

/// Time between two looks.
pub(super) const LOOK: Duration = Duration::from_millis(500);

/// Move the region to a new certificate authority (CA)
///
/// The cluster keeps running. There are three steps: all agents trust the new CA as well, then all get new
/// certificates, then all stop trusting the old CA. The command waits for every server and client to complete a
/// step before it starts the next.
///
/// If the agents have tls blocks from 'nomadctl tls init', run it with -dir on the first server. It then stops before
/// the last step, so that CLI users can get new certificates; -finish takes that step.
///
/// If the command is interrupted, run it again to resume.
#[derive(clap::Args, Debug)]
pub(crate) struct CaRotateArgs {
    #[command(flatten)]
    global: GlobalArgs,

    /// Only show the progress of the rotation
    #[arg(long)]
    status: bool,

    /// Continue without the agents that do not complete a step in time. Like new hosts, they need a new certificate
    /// when they return
    #[arg(long)]
    force: bool,

    /// For agents with tls blocks: the folder with ca.pem and ca-key.pem
    #[arg(long, value_name = "dir")]
    dir: Option<PathBuf>,

    /// With -dir: stop trusting the old CA
    #[arg(long, requires = "dir")]
    finish: bool,

    /// Maximum time to wait for the agents at each step
    #[arg(long, value_name = "duration", default_value = "2m")]
    wait: String,
}

impl CaRotateArgs {
    pub(crate) async fn run(&self, context: &Context<'_>) -> CommandResult {
        let wait: Result<primitives::Nanos, _> = self.wait.parse();
        let wait = wait.map_err(|error| CommandError::usage(format!("Error parsing -wait: {error}")))?;
        let client = context.client(&self.global)?;
        let mut seen = look(&client).await?;
        if self.status {
            context.ui.report(&describe(&seen), &seen);
            return Ok(Exit::OK);
        }
        if let Some(dir) = &self.dir {
            let way = Move { context, client: &client, dir, wait: wait.to_duration(), force: self.force };
            return if self.finish { way.finish().await } else { way.begin(&seen).await };
        }
        // A move that is found at its last step may be that of a restore, back to the very CA that is to be retired.
        let mut is_replaced = false;
        loop {
            let (step, told) = match stage(&seen) {
                "settled" => ("begin", "The servers make a new CA, and all agents come to trust it."),
                "introduced" => ("renew", "All agents trust it. Now all get new certificates."),
                _ if !is_replaced => ("finish", "An earlier move to the present CA is complete."),
                _ => ("finish", "All have new certificates. Nobody trusts the old CA any more."),
            };
            let deadline = Instant::now() + wait.to_duration();
            let mut late = None;
            while step != "begin" && !behind(&seen).is_empty() && Instant::now() < deadline {
                if late.replace(progress(&seen)) != Some(progress(&seen)) {
                    context.ui.print(&progress(&seen));
                }
                tokio::time::sleep(LOOK).await;
                seen = look(&client).await?;
            }
            let body = json!({ "Step": step, "Regardless": self.force });
            let taken = Request::put("/v1/tls/rollover", api::Query::default(), body);
            let taken = client.json::<Value>(taken).await;
            seen = taken
                .map_err(|error| {
                    let failed = CommandError::request("moving to a new CA", &error);
                    failed.hint(
                        "Run the command again to go on from here; -force goes on without those that have not followed.",
                    )
                })?
                .value;
            context.ui.print(&format!("==> {told}"));
            is_replaced |= step == "renew";
            if step == "finish" && is_replaced {
                context.ui.print("    Save a new snapshot: older ones bring the old CA back on new servers.");
                context.ui.report(&format!("    The region has the CA {}.", text(&seen, "Authority")), &seen);
                return Ok(Exit::OK);
            }
        }
    }
}

pub(super) async fn look(client: &Client) -> Result<Value, CommandError> {
    let asked = client.json::<Value>(Request::get("/v1/tls/rollover", api::Query::default())).await;
    asked.map(|reply| reply.value).map_err(|error| CommandError::request("reading the CA", &error))
}

pub(super) fn text<'a>(seen: &'a Value, name: &str) -> &'a str {
    seen[name].as_str().unwrap_or_default()
}

fn stage(seen: &Value) -> &str {
    text(seen, "Stage")
}

pub(super) fn behind(seen: &Value) -> Vec<&str> {
    seen["Behind"].as_array().into_iter().flatten().filter_map(Value::as_str).collect()
}

fn counts(seen: &Value) -> String {
    let number = |name: &str| seen[name].as_u64().unwrap_or(0);
    format!("{} of {} members have yet to follow", number("BehindCount"), number("Members"))
}

/// Returns the line that is shown while members are waited for. It names them when they are few.
pub(super) fn progress(seen: &Value) -> String {
    match behind(seen).as_slice() {
        few @ ([_] | [_, _] | [_, _, _]) => format!("    {}: {}.", counts(seen), few.join(", ")),
        _ => format!("    {}.", counts(seen)),
    }
}

fn describe(seen: &Value) -> String {
    let (authority, other) = (text(seen, "Authority"), text(seen, "Other"));
    let mut lines = vec![match stage(seen) {
        "settled" => format!("The region has the CA {authority}."),
        "introduced" => {
            format!("The region moves to the CA {other}: all come to trust it, and {authority} still signs.")
        }
        _ => format!(
            "The region moves to the CA {authority}: all get new certificates, and {other} is still trusted."
        ),
    }];
    lines.push(format!("{}.", counts(seen)));
    lines.extend(behind(seen).iter().map(|one| format!("  {one}")));
    lines.join("\n")
}
