//! Discovery of other servers, in this region and in others.
//!
//! ```text
//!  retry_join ──▶ gossip ──▶ servers of this region ──▶ consensus (founding, joining)
//!  the group ────▶   └─────▶ servers that have left  ──▶ the leader takes them out of the group
//! ```
//!
//! Limits: an address is tried until it has answered once, at most every [`FIRST_PAUSE`], later every `retry_interval`.

use std::collections::HashMap;
use std::sync::Arc;
use std::time::{Duration, SystemTime, UNIX_EPOCH};

use agent_config::{AgentConfig, ConfigError};
use futures::FutureExt as _;
use gossip::{Gossip, GossipConfig, Keyring, Profile, SharedKeys, Status, member_log};
use raft::MemberStatus;
use server::Server;
use tokio::sync::watch;
use tokio::task::JoinSet;
use tokio::time::Instant;
use trust::Trust;
use wire::Region;

use crate::assemble::ServerParts;
use crate::error::AgentError;
use crate::host::{HostError, known_servers};

/// Pause after the first round of tries; it doubles up to the configured interval.
const FIRST_PAUSE: Duration = Duration::from_millis(200);
/// Time between two looks of the leader for servers that have left.
const LOOK: Duration = Duration::from_secs(2);
/// The delay before an unreachable server is first reported, and the interval between later reports.
const UNTOLD: Duration = Duration::from_secs(10);
const TOLD_AGAIN: Duration = Duration::from_secs(60);
/// The file that stores changed keys, beside the log.
const KEYRING: &str = "gossip.keyring";

/// The server's keys: those of the file win over `encrypt`.
pub(crate) fn gossip_keys(config: &AgentConfig, parts: &ServerParts) -> Result<SharedKeys, AgentError> {
    let configured = Keyring::new(&config.server.encrypt)
        .map_err(|error| ConfigError::Invalid(format!("server.encrypt: {error}")))?;
    let file = parts.data_dir.with_file_name(KEYRING);
    let kept = if config.server.encrypt.is_empty() { None } else { read_keyring(&file)? };
    Ok(SharedKeys::new(kept.unwrap_or(configured), Some(file)))
}

/// Builds the gossip configuration, with the profile that the server announces.
pub(crate) fn gossip_config(
    config: &AgentConfig,
    server: &Server,
    rpc_address: &str,
) -> Result<GossipConfig, AgentError> {
    let now = SystemTime::now().duration_since(UNIX_EPOCH).unwrap_or_default();
    let region = Region::new(&config.region).map_err(|error| ConfigError::Invalid(error.to_string()))?;
    Ok(GossipConfig {
        profile: Profile {
            id: server.id().0,
            version: u64::try_from(now.as_millis()).unwrap_or(u64::MAX / 2),
            name: config.name.as_str().into(),
            region: region.as_str().into(),
            datacenter: config.datacenter.as_str().into(),
            address: rpc_address.into(),
            // The level tells programs apart that have the same version and know other commands.
            build: format!("{}+level.{}", env!("CARGO_PKG_VERSION"), state::FEATURE_LEVEL).into(),
            expect: u32::try_from(config.server.bootstrap_expect).unwrap_or(u32::MAX),
            left: false,
        }
        .spelling(&config.region),
        keys: server.gossip_keys(),
    })
}

fn read_keyring(file: &std::path::Path) -> Result<Option<Keyring>, AgentError> {
    Ok(Keyring::load(file).map_err(|source| HostError::File { path: file.to_owned(), source })?)
}

/// Starts looking for others.
pub(crate) fn run(
    tasks: &mut JoinSet<()>,
    config: &AgentConfig,
    (server, trust): (&Server, Option<Arc<Trust>>),
    gossip: &Gossip,
    neighbours: watch::Sender<Vec<String>>,
) {
    let wanted = &config.server.join;
    tasks.spawn(meet_the_group(gossip.clone(), server.clone(), trust.clone()).boxed());
    if let Some(file) = known_servers::file(config) {
        let region = config.region.to_ascii_lowercase();
        tasks.spawn(known_servers::run(gossip.clone(), trust.clone(), region, file).boxed());
    }
    tasks.spawn(join(gossip.clone(), trust, config.to_join(), wanted.retry_interval.to_duration()).boxed());
    tasks.spawn(member_log::run(gossip.clone(), server.id().0).boxed());
    tasks.spawn(introduce(gossip.clone(), config.region.to_ascii_lowercase(), neighbours).boxed());
    tasks.spawn(
        warn_of_other_clusters(gossip.clone(), server.clone(), config.region.to_ascii_lowercase()).boxed(),
    );
    tasks.spawn(take_out(gossip.clone(), server.clone(), config.region.to_ascii_lowercase()).boxed());
}

/// Joins the servers at these addresses, whatever their regions.
async fn join(gossip: Gossip, trust: Option<Arc<Trust>>, mut addresses: Vec<String>, interval: Duration) {
    if let Some(trust) = &trust {
        trust.settled().await;
        addresses.extend(trust.founders());
    }
    let mut pause = FIRST_PAUSE;
    while !addresses.is_empty() {
        let mut left = Vec::new();
        for address in addresses {
            match gossip.join(&address).await {
                Ok(other) => tracing::debug!(address, region = %other.region, "joined"),
                Err(error) => {
                    tracing::debug!(address, %error, "no server answers for gossip");
                    if let Some(trust) = &trust
                        && let Some(difference) = trust.difference(&address).await
                    {
                        tracing::warn!(address, difference, "a server cannot be joined");
                    }
                    left.push(address);
                }
            }
        }
        addresses = left;
        tokio::time::sleep(pause).await;
        pause = (pause * 2).min(interval.max(FIRST_PAUSE));
    }
}

/// Tells consensus where the servers of this region are.
async fn introduce(gossip: Gossip, region: String, neighbours: watch::Sender<Vec<String>>) {
    let mut members = gossip.watch();
    loop {
        let known: Vec<String> = members
            .borrow_and_update()
            .iter()
            .filter(|one| one.status == Status::Alive && *one.profile.region == *region)
            .map(|one| one.profile.address.to_string())
            .collect();
        neighbours.send_replace(known);
        if members.changed().await.is_err() {
            return;
        }
    }
}

/// Gets to know the members of the group that gossip has never met: a restarted server remembers them, and its
/// configuration may name none. One that cannot be met has a vote and is not in the list of servers, so it is named.
async fn meet_the_group(gossip: Gossip, server: Server, trust: Option<Arc<Trust>>) {
    let mut strangers: HashMap<raft::ServerId, Instant> = HashMap::new();
    loop {
        tokio::time::sleep(LOOK).await;
        let known = gossip.members();
        let group: Vec<raft::Member> =
            server.view().status.members.into_iter().map(|one| one.member).collect();
        let is_stranger = |one: &raft::Member| {
            one.id != server.id() && !known.iter().any(|known| known.profile.id == one.id.0)
        };
        let unmet: Vec<raft::Member> = group.into_iter().filter(is_stranger).collect();
        strangers.retain(|id, _| unmet.iter().any(|one| one.id == *id));
        for member in unmet {
            let tell_at = strangers.entry(member.id).or_insert_with(|| Instant::now() + UNTOLD);
            let joined = gossip.join(&member.info.address).await;
            // It may have come by itself meanwhile.
            let is_met = gossip.members().iter().any(|known| known.profile.id == member.id.0);
            if let Err(problem) = joined
                && !is_met
                && Instant::now() >= *tell_at
            {
                *tell_at = Instant::now() + TOLD_AGAIN;
                let (name, address) = (member.info.name, member.info.address);
                // This server may have been away while the region moved to another authority.
                let difference = match &trust {
                    Some(trust) => trust.difference(&address).await,
                    None => None,
                };
                let problem = difference.unwrap_or_else(|| problem.to_string());
                tracing::warn!(name, address, %problem, "a server of the group is not in the list of servers");
            }
        }
    }
}

/// Names the servers of this region that belong to another cluster: gossip lists them like any other.
async fn warn_of_other_clusters(gossip: Gossip, server: Server, region: String) {
    let mut pause = LOOK;
    loop {
        tokio::time::sleep(pause).await;
        pause = LOOK;
        let (group, members) = (server.view().status.members, gossip.members());
        let outsiders = members.iter().filter(|one| {
            one.status == Status::Alive
                && *one.profile.region == *region
                && !group.is_empty()
                && group.iter().all(|known| known.member.id.0 != one.profile.id)
        });
        for Profile { name, address, .. } in outsiders.map(|one| &one.profile) {
            if server.is_of_another_cluster(address).await {
                pause = TOLD_AGAIN;
                tracing::warn!(
                    %name,
                    %address,
                    "a server of this region belongs to another cluster, and the two cannot become one: stop the servers whose \
                     jobs are not needed, empty their data_dir and start them again"
                );
            }
        }
    }
}

/// Whether nothing was heard of a member for a while: one that answers has come back.
fn is_silent(member: &MemberStatus) -> bool {
    member.last_contact.is_none_or(|ago| ago >= Duration::from_secs(3))
}

/// While this server leads: takes servers that have left out of the group.
async fn take_out(gossip: Gossip, server: Server, region: String) {
    loop {
        tokio::time::sleep(LOOK).await;
        if !server.is_leader() {
            continue;
        }
        let group = server.view().status.members;
        let members = gossip.members();
        let gone = members.iter().find(|one| {
            one.status == Status::Left
                && *one.profile.region == *region
                && one.profile.id != server.id().0
                && group.iter().any(|known| known.member.id.0 == one.profile.id && is_silent(known))
        });
        if let Some(gone) = gone {
            let id = raft::ServerId(gone.profile.id).to_string();
            match server.remove_server(&id).await {
                Ok(()) => tracing::info!(name = %gone.profile.name, "a server that has left is taken out"),
                Err(error) => {
                    tracing::warn!(name = %gone.profile.name, %error, "a server that has left stays")
                }
            }
        }
    }
}
