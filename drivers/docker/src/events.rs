//! The Docker daemon's events, which tell when it stops, and whether it has restarted since a container ran.

use std::time::Duration;

use serde_json::json;
use text::percent_encode;

use crate::api::{Call, Error};
use crate::daemon::{Connection, Daemon};
use crate::exit::{ContainerState, nanoseconds};

/// With so many events the daemon may have forgotten some. It keeps 256, and new ones arrive while it is asked.
const MANY: usize = 200;
const POLL: Duration = Duration::from_secs(2);

/// The cause of a container's end, beyond its exit code.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Cause {
    Unknown,
    OutOfMemory,
    DaemonStopped,
}

/// Finds out why a container has ended. A daemon keeps its events in memory, and without `live-restore` it ends all containers when
/// it stops. So one that remembers everything since its start, and nothing of the container, has restarted.
pub(crate) async fn cause_of_end(
    connection: &Connection,
    container: &str,
    state: &ContainerState,
    had_live_restore: bool,
) -> Result<Cause, Error> {
    let info = connection.api.get("/info").await?;
    // The daemon would wait for a date that is ahead of its own.
    let Some(now) = info["SystemTime"].as_str().and_then(nanoseconds) else { return Ok(Cause::Unknown) };
    let path = format!("/events?since=1&until={}.{:09}", now / 1_000_000_000, now % 1_000_000_000);
    let answer = connection.api.bytes(Call::new("GET", &path)).await?;
    let events: Vec<serde_json::Value> =
        serde_json::Deserializer::from_slice(&answer).into_iter().flatten().collect();

    if let Some(cause) = recorded_cause(&events, container) {
        return Ok(cause);
    }
    let may_have_lived_on = had_live_restore && info["LiveRestoreEnabled"] == true;
    let is_unknown =
        may_have_lived_on || (events.len() >= MANY && !has_newer_bridge(connection, state).await?);
    Ok(if is_unknown { Cause::Unknown } else { Cause::DaemonStopped })
}

/// Returns what the events say of a container's end; none if they do not know the container.
fn recorded_cause(events: &[serde_json::Value], container: &str) -> Option<Cause> {
    let has = |action: &str| {
        events.iter().any(|event| event["Actor"]["ID"] == container && event["Action"] == action)
    };
    if has("oom") { Some(Cause::OutOfMemory) } else { (has("start") || has("die")).then_some(Cause::Unknown) }
}

/// The sign of a restart that outlasts the events: a daemon that starts without containers makes its default network anew.
async fn has_newer_bridge(connection: &Connection, state: &ContainerState) -> Result<bool, Error> {
    let created = connection.api.get("/networks/bridge").await?["Created"].as_str().and_then(nanoseconds);
    let started = state.started_at.as_deref().and_then(nanoseconds);
    Ok(created.zip(started).is_some_and(|(created, started)| created > started))
}

/// Whether the daemon answers, be it with a refusal.
pub(crate) async fn answers(daemon: &Daemon) -> bool {
    let Ok(connection) = daemon.connect().await else { return false };
    matches!(connection.api.order("GET", "/_ping").await, Ok(()) | Err(Error::Refused { .. }))
}

/// Returns when the daemon has stopped, or has started to answer.
pub(crate) async fn stopped_or_started(daemon: &Daemon) {
    let was_up = answers(daemon).await;
    let path = format!("/events?filters={}", percent_encode(&json!({ "type": ["daemon"] }).to_string()));
    loop {
        if was_up
            && let Ok(connection) = daemon.connect().await
            && let Ok(mut events) = connection.api.open(Call::new("GET", &path)).await
        {
            while let Ok(Some(_)) = events.report().await {}
            return tokio::time::sleep(POLL).await;
        }
        tokio::time::sleep(POLL).await;
        if answers(daemon).await != was_up {
            return;
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_oom_event_explains_the_end_of_its_own_container() {
        let events = [("hungry", "start"), ("modest", "start"), ("hungry", "oom"), ("hungry", "die")]
            .map(|(id, action)| json!({ "Type": "container", "Action": action, "Actor": { "ID": id } }));

        let causes = ["hungry", "modest", "forgotten"].map(|container| recorded_cause(&events, container));
        assert_eq!(causes, [Some(Cause::OutOfMemory), Some(Cause::Unknown), None]);
    }
}
