//! The agents that are looked into: their logs and profiles.

use std::time::Duration;

use api::{ApiError, Client, FrameText, LogStream, MonitorQuery, OfAgent, Query, Request};
use tokio::time::{Instant, sleep_until, timeout_at};

use super::args::{DebugArgs, Times};
use super::shared_bundle::SharedBundle;

/// Most that is kept of all logs together, in bytes.
const MAX_LOGS: usize = 256 << 20;
/// Unit of the service manager that runs agents.
const UNIT: &str = "nomadctl";
/// Profiles besides that of the CPU.
const PROFILES: [&str; 4] = ["allocs", "goroutine", "heap", "threadcreate"];
/// Longest profile that is kept, in bytes.
const MAX_PROFILE: usize = 16 << 20;

/// One agent.
pub(super) struct Agent {
    /// Its folder in the bundle.
    folder: String,
    of: OfAgent,
}

impl DebugArgs {
    /// Finds the agents that the flags name.
    pub(super) async fn agents(&self, client: &Client, gathered: &SharedBundle<'_>) -> Vec<Agent> {
        let mut agents = Vec::new();
        let all = |names: &[String]| names.iter().any(|name| name == "all");
        let server = |name: &str| Agent {
            folder: format!("server/{name}"),
            of: OfAgent { node: None, server: Some(name.to_owned()) },
        };
        if all(&self.server_id) {
            match client.agent().members().await {
                Ok(members) => {
                    // Members are those of all regions, and a request reaches the servers of one.
                    let region = client.config().region.as_ref().unwrap_or(&members.value.server_region);
                    let is_local = |tag: &String| tag.eq_ignore_ascii_case(region);
                    let wanted = members.value.members.iter().filter(|member| {
                        member.status == "alive" && member.tags.get("region").is_none_or(is_local)
                    });
                    agents.extend(wanted.map(|member| server(&member.name)));
                }
                Err(error) => gathered.miss("servers", &error),
            }
        } else {
            agents.extend(self.server_id.iter().filter(|name| !name.is_empty()).map(|name| server(name)));
        }
        match client.nodes().list(Query { stale: self.stale, ..Query::default() }).await {
            Ok(nodes) => {
                let class = |class: &str| self.node_class.as_deref().is_none_or(|wanted| wanted == class);
                let named = |id: &str| {
                    let mut named = self.node_id.iter().filter(|prefix| !prefix.is_empty());
                    all(&self.node_id) || named.any(|prefix| id.starts_with(prefix.as_str()))
                };
                let wanted = nodes
                    .value
                    .iter()
                    .filter(|node| node.status == "ready" && class(&node.node_class) && named(&node.id));
                let most = if self.max_nodes == 0 { usize::MAX } else { self.max_nodes };
                agents.extend(wanted.take(most).map(|node| Agent {
                    folder: format!("client/{}", node.id),
                    of: OfAgent { node: Some(node.id.clone()), server: None },
                }));
            }
            Err(error) => gathered.miss("nodes", &error),
        }
        agents
    }

    /// Looks into an agent until the time is over. `share` is how many do.
    pub(super) async fn look_into(
        &self,
        client: &Client,
        agent: &Agent,
        gathered: &SharedBundle<'_>,
        (times, share): (&Times, usize),
    ) {
        let most = MAX_LOGS / share.max(1);
        let deadline = Instant::now() + times.duration;
        let keep = |name: &str, log: Result<Vec<u8>, ApiError>| {
            let name = format!("{}/{name}", agent.folder);
            match log {
                Ok(text) => gathered.add(&name, &text),
                Err(error) => gathered.miss(&name, &error),
            }
        };
        if self.log_file_export {
            let stream = client.agent().log_files(&agent.of).await;
            keep("agent.log", collect(stream, deadline, most).await);
        }
        if let Some(since) = &times.lookback {
            let stream = client.agent().journal(&agent.of, UNIT, since, false).await;
            keep("journal.log", collect(stream, deadline, most).await);
        }
        let followed = async {
            let wanted = MonitorQuery {
                of: agent.of.clone(),
                level: self.log_level.clone(),
                json: false,
                place: self.log_include_location,
            };
            let stream = client.agent().monitor(&wanted).await;
            keep("monitor.log", collect(stream, deadline, most).await);
        };
        tokio::join!(followed, profiles(client, agent, gathered, times, deadline));
    }
}

/// Reads a log until it ends or the time is over.
async fn collect(
    stream: Result<LogStream, ApiError>,
    deadline: Instant,
    most: usize,
) -> Result<Vec<u8>, ApiError> {
    let mut stream = stream?;
    let mut text = Vec::new();
    while let Ok(frame) = timeout_at(deadline, stream.next()).await {
        match frame? {
            Some(FrameText::Data(bytes)) if text.len() + bytes.len() <= most => {
                text.extend_from_slice(&bytes);
            }
            Some(_) => {}
            None => break,
        }
    }
    Ok(text)
}

/// Takes profiles again and again. An agent that lets nobody look into its process has none, which is no failure.
async fn profiles(
    client: &Client,
    agent: &Agent,
    gathered: &SharedBundle<'_>,
    times: &Times,
    deadline: Instant,
) {
    for number in 0_u32.. {
        let next = Instant::now() + times.profile_interval;
        let cpu = [("profile", times.profile)];
        let others = PROFILES.map(|name| (name, Duration::ZERO));
        for (name, seconds) in cpu.into_iter().chain(others) {
            let query = agent.of.query().with("seconds", seconds.as_secs().to_string());
            let request = Request::get(format!("/v1/agent/pprof/{name}"), query);
            let read = async { client.send(request).await?.checked().await?.collect(MAX_PROFILE).await };
            match read.await {
                Ok(profile) => gathered.add(&format!("{}/{name}_{number:04}.prof", agent.folder), &profile),
                Err(ApiError::Status { status: 403 | 404, .. }) => return,
                Err(error) => return gathered.miss(&format!("{}/{name}", agent.folder), &error),
            }
        }
        if next >= deadline {
            return;
        }
        sleep_until(next).await;
    }
}
