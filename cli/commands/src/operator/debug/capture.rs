//! Captures for the debug archive, at once and over time.

use std::path::{Path, PathBuf};
use std::time::Duration;

use api::{Client, Query, Request};
use frontend::Context;
use frontend::{CommandError, CommandResult, Exit};
use futures::future::join_all;
use serde_json::json;
use tokio::time::{Instant, sleep_until, timeout_at};

use super::args::DebugArgs;
use super::bundle::Bundle;
use super::shared_bundle::SharedBundle;

/// The endpoints that are read once, as (name in the bundle, path).
const ONCE: [(&str, &str); 9] = [
    ("cluster/agent-self.json", "/v1/agent/self"),
    ("cluster/members.json", "/v1/agent/members"),
    ("cluster/regions.json", "/v1/regions"),
    ("cluster/namespaces.json", "/v1/namespaces"),
    ("cluster/node-pools.json", "/v1/node/pools"),
    ("cluster/host.json", "/v1/agent/host"),
    ("operator/raft-configuration.json", "/v1/operator/raft/configuration"),
    ("operator/autopilot-configuration.json", "/v1/operator/autopilot/configuration"),
    ("operator/scheduler-configuration.json", "/v1/operator/scheduler/configuration"),
];

/// The endpoints that are read repeatedly.
const REPEATED: [(&str, &str); 8] = [
    ("jobs.json", "/v1/jobs?namespace=*"),
    ("allocations.json", "/v1/allocations?namespace=*"),
    ("evaluations.json", "/v1/evaluations?namespace=*"),
    ("deployments.json", "/v1/deployments?namespace=*"),
    ("nodes.json", "/v1/nodes?resources=true"),
    ("services.json", "/v1/services?namespace=*"),
    ("autopilot-health.json", "/v1/operator/autopilot/health"),
    ("metrics.json", "/v1/metrics"),
];

/// Most that is kept of events, in bytes.
const MAX_EVENTS: usize = 64 << 20;

impl DebugArgs {
    pub(crate) async fn run(&self, context: &Context<'_>) -> CommandResult {
        let times = self.times()?;
        let outside = self.outside.named(context.env)?;
        let client = context.client(&self.global)?;
        let now = std::time::SystemTime::now().duration_since(std::time::UNIX_EPOCH).unwrap_or_default();
        let name = format!("nomad-debug-{}", now.as_secs());
        let path = self.path(&name);
        let written =
            |error: std::io::Error| CommandError::io(format!("Error writing {}: {error}", path.display()));
        let bundle = Bundle::create(&path, &name).map_err(written)?;
        let gathered = SharedBundle::new(bundle, self.verbose.then_some(context.ui));
        let agents = self.agents(&client, &gathered).await;
        context.ui.print(&format!(
            "Capturing {} agents for {:?} into {}",
            agents.len(),
            times.duration,
            path.display()
        ));
        for (name, path) in ONCE {
            gathered.read(&client, name, self.request(path)).await;
        }
        for program in &outside {
            program.read(&gathered).await;
        }
        let looked = agents.iter().map(|agent| {
            let share = (&times, agents.len());
            self.look_into(&client, agent, &gathered, share)
        });
        tokio::join!(
            join_all(looked),
            self.events(&client, &gathered, times.duration),
            self.repeat(&client, &gathered, (times.duration, times.interval)),
        );
        let failures = gathered.finish(context.version).map_err(written)?;
        for failure in &failures {
            context.ui.warn(&format!("not captured: {failure}"));
        }

        let result = json!({ "File": path.to_string_lossy(), "Failures": failures });
        context.ui.report(&format!("Created debug archive: {}", path.display()), &result);
        Ok(if failures.is_empty() { Exit::OK } else { Exit(2) })
    }

    fn path(&self, name: &str) -> PathBuf {
        let file = format!("{name}.tar.gz");
        match &self.output {
            Some(path) if path.is_dir() => path.join(file),
            Some(path) => path.clone(),
            None => Path::new(&file).to_owned(),
        }
    }

    fn request(&self, path: &str) -> Request {
        Request::get(path, Query { stale: self.stale, ..Query::default() })
    }

    /// Reads the state of the cluster until the time is over.
    async fn repeat(
        &self,
        client: &Client,
        gathered: &SharedBundle<'_>,
        (duration, interval): (Duration, Duration),
    ) {
        let deadline = Instant::now() + duration;
        for number in 0_u32.. {
            let next = Instant::now() + interval;
            for (name, path) in REPEATED {
                gathered.read(client, &format!("{number:04}/{name}"), self.request(path)).await;
            }
            if next >= deadline {
                break;
            }
            sleep_until(next).await;
        }
        sleep_until(deadline).await;
    }

    /// Follows the events of the wanted topics until the time is over.
    async fn events(&self, client: &Client, gathered: &SharedBundle<'_>, duration: Duration) {
        if self.event_topic.iter().any(|topic| topic == "none") {
            return;
        }
        let deadline = Instant::now() + duration;
        let client = client.scoped(None, Some("*"));
        let query = Query::default().with("index", self.event_index.to_string());
        let topic = |topic: &String| if topic == "all" { "*".to_owned() } else { topic.clone() };
        let query = self.event_topic.iter().map(topic).fold(query, |query, topic| query.with("topic", topic));
        let mut events = Vec::new();
        let followed = async {
            let mut stream = client.send(Request::get("/v1/event/stream", query)).await?.checked().await?;
            while let Ok(piece) = timeout_at(deadline, stream.chunk()).await {
                match piece? {
                    Some(piece) if events.len() + piece.len() <= MAX_EVENTS => {
                        events.extend_from_slice(&piece)
                    }
                    _ => break,
                }
            }
            Ok::<_, api::ApiError>(())
        };
        if let Err(error) = followed.await {
            gathered.miss("events", &error);
        }
        gathered.add("cluster/eventstream.json", &events);
    }
}
