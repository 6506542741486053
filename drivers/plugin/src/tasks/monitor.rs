//! The streams that a driver plugin sends for as long as it runs: fingerprints and task events.

use std::time::Duration;

use driver::{Fingerprint, Health, TaskId};
use grpc::{Code, Status};
use primitives::TypedValue;
use prost::Message;

use super::destroy::destroy_discarded;
use crate::TaskEvent;
use crate::devices::typed;
use crate::output::shorten;
use crate::proto::driver as proto;
use crate::session::Session;
use crate::supervisor::Plugin;

/// Largest fingerprint, in bytes: it becomes part of the node's registration.
pub(crate) const MAX_FINGERPRINT: usize = 128 << 10;
/// Shortest time between two changes of a fingerprint, each of which registers the node again.
pub(crate) const PACE: Duration = Duration::from_secs(1);

/// Follows a driver plugin until its fingerprints end, and returns why.
pub(crate) async fn monitor(plugin: &Plugin, session: &Session) -> String {
    let background = async {
        // A driver need not have events.
        let _ = tokio::join!(follow_events(plugin, session), destroy_discarded(plugin));
        std::future::pending().await
    };
    tokio::select! {
        ended = follow_fingerprints(plugin, session) => match ended {
            Ok(()) => "it stopped sending fingerprints".to_owned(),
            Err(status) => format!("Fingerprint failed: {}", status.message),
        },
        never = background => never,
    }
}

async fn follow_fingerprints(plugin: &Plugin, session: &Session) -> Result<(), Status> {
    let mut stream = session.service.stream::<proto::Fingerprint>("Fingerprint", &()).await?;
    while let Some(found) = stream.next().await? {
        if found.encoded_len() > MAX_FINGERPRINT {
            return Err(Status::new(Code::ResourceExhausted, "it is too large"));
        }
        let found = Some(fingerprint(&session.info.name, found));
        if plugin.status.borrow().fingerprint != found {
            plugin.report(|status| status.fingerprint = found);
            tokio::time::sleep(PACE).await;
        }
    }
    Ok(())
}

fn fingerprint(name: &str, found: proto::Fingerprint) -> Fingerprint {
    let description = shorten(&found.description);
    let health = match found.health {
        0 => return Fingerprint::undetected(&description),
        2 => Health::Healthy,
        _ => Health::Unhealthy,
    };
    let text = |value| match value {
        TypedValue::Bool(flag) => flag.to_string(),
        TypedValue::Text(text) => text.to_string(),
        TypedValue::Int(number, unit) => format!("{number}{unit}"),
        TypedValue::Float(number, unit) => format!("{number}{unit}"),
    };
    let mut attributes = Fingerprint::healthy(name).attributes;
    attributes
        .extend(found.attributes.into_iter().filter_map(|(key, value)| Some((key, text(typed(value)?)))));
    Fingerprint { health, description, attributes }
}

async fn follow_events(plugin: &Plugin, session: &Session) -> Result<(), Status> {
    let mut stream = session.service.stream("TaskEvents", &()).await?;
    while let Some(proto::Event { alloc_id, task_name, message }) = stream.next().await? {
        let event =
            TaskEvent { task: TaskId { alloc: alloc_id, task: task_name }, message: shorten(&message) };
        // A flood of events is dropped rather than queued.
        let _ = plugin.context.events.try_send(event);
    }
    Ok(())
}
