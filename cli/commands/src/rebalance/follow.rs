//! Following a rebalance to its end.

use std::time::Duration;

use api::view::RebalanceView;
use api::{Client, Query, Reply};
use frontend::follow::{next_step, say};
use frontend::{CommandError, CommandResult, Context, Exit};

use super::show::{name, progress};

/// The time that a job gets to leave the queue once its room is free.
const START_TIMEOUT: Duration = Duration::from_secs(5);
const POLL: Duration = Duration::from_millis(200);

pub(super) async fn follow(
    context: &Context<'_>,
    client: &Client,
    mut reply: Reply<RebalanceView>,
    detach: bool,
) -> CommandResult {
    context.ui.print("");
    say(context, true, "The servers move the allocations. To end that, run 'nomadctl rebalance -cancel'");

    let gain = reply.raw["Gain"].take();
    while !detach && reply.value.status == "running" {
        let last = reply.value;
        let read = async |query| client.rebalance().last(query).await;
        let indexes = |view: &RebalanceView| (view.create_index, view.modify_index);
        reply = next_step("rebalance", indexes(&last), read, indexes).await?;
        report_changes(context, &last, &reply.value);
    }

    reply.raw["Gain"] = gain;
    context.ui.document(&reply.raw);
    let RebalanceView { status, status_description, .. } = &reply.value;
    let done = progress(&reply.value);
    match status.as_str() {
        "running" => {}
        "successful" => {
            say(context, true, &format!("Rebalance finished: {done}"));
            if reply.value.moves.iter().any(|step| step.phase == "skipped") {
                context.ui.warn("Warning: without the skipped moves, the gain is less than planned. Plan again to see what is left");
            }
        }
        "cancelled" => return Err(CommandError::failed(format!("Rebalance cancelled after {done}"))),
        _ => {
            return Err(CommandError::failed(format!(
                "Rebalance {status} after {done}: {status_description}"
            )));
        }
    }
    Ok(Exit::OK)
}

/// Fails if the job that room was made for goes on waiting, as when a job ahead of it has taken that room.
pub(super) async fn await_start(client: &Client, id: &str) -> Result<(), CommandError> {
    let deadline = tokio::time::Instant::now() + START_TIMEOUT;
    loop {
        let queue = client.explain().queue(Query::prefix(id)).await;
        let queue = queue.map_err(|error| CommandError::request("querying the queue", &error))?.value;
        let Some(job) = queue.iter().find(|job| job.job_id == id && job.position > 0) else { return Ok(()) };
        if tokio::time::Instant::now() >= deadline {
            return Err(CommandError::failed(format!("Job {id:?} still waits: {}", job.brief_reason)));
        }
        tokio::time::sleep(POLL).await;
    }
}

fn report_changes(context: &Context<'_>, last: &RebalanceView, next: &RebalanceView) {
    for (_, step) in last.moves.iter().zip(&next.moves).filter(|(before, after)| before.phase != after.phase)
    {
        let news = match step.phase.as_str() {
            "moving" if step.from.id == step.to.id => "restarts with its gang".to_owned(),
            "moving" => format!("is moving from {} to {}", step.from.name, step.to.name),
            "done" => format!("is healthy on {}", step.to.name),
            "skipped" => "is skipped: it has ended, or something else has taken it".to_owned(),
            _ => continue,
        };
        say(context, false, &format!("{} {news}", name(step)));
    }
    if next.status == "running"
        && next.status_description != last.status_description
        && !next.status_description.is_empty()
    {
        say(context, false, &format!("{} done; {}", progress(next), next.status_description));
    }
}
