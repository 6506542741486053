//! Fetchers: programs on the host that connect wherever a job sends them. A container daemon follows a registry's redirects, and a
//! proxy fetches artifacts. Guards let the host in, so the host's own rules keep these programs from guarded addresses.

use std::collections::{BTreeMap, BTreeSet};
use std::net::UdpSocket;
use std::os::unix::fs::MetadataExt as _;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::{Duration, Instant};

use hyper::http::uri::Authority;
use model::{AllocId, ConditionKind};
use sandbox::cgroup::Hierarchies;
use sandbox::neighbours::Neighbour;

use super::tenants::is_beside_isolated;
use super::{closed_to, fetcher_rule, repair};
use crate::shared::Shared;
use crate::shared::networks::{Fetch, Fetcher, FetcherSearch};

const LOOKUP_TIMEOUT: Duration = Duration::from_secs(1);
const PROXY_VARIABLES: [&str; 3] = ["http_proxy", "https_proxy", "all_proxy"];
const DEFAULT_PROXY_PORTS: [u16; 3] = [80, 443, 1080];
const DOCKER_CONFIG: &str = "/etc/docker/daemon.json";

/// The error from [`confine_fetchers`]. The node's conditions have the cause.
#[derive(Debug, thiserror::Error)]
pub(crate) enum Unconfined {
    #[error("cannot set the rules that keep downloads out of other namespaces")]
    Rules,
    #[error(
        "this node downloads nothing through its proxy, which could reach isolated namespaces; see its conditions"
    )]
    Program,
}

/// Makes sure that the rules name the current fetchers before anything is fetched for an allocation.
pub(crate) async fn confine_fetchers(
    shared: &Arc<Shared>,
    alloc: AllocId,
    fetch: Fetch,
) -> Result<(), Unconfined> {
    if closed_to(shared, alloc).is_empty() {
        return Ok(());
    }

    find_fetchers(shared).await;
    if shared.networks.fetcher_search.lock().await.unconfined.contains(&fetch)
        && is_beside_isolated(shared, alloc)
    {
        return Err(Unconfined::Program);
    }
    let is_done = || {
        let fetchers = shared.networks.fetchers.lock().clone();
        fetchers
            .iter()
            .all(|fetcher| shared.networks.written.lock().text.contains(&fetcher_rule::text(*fetcher)))
    };
    if is_done() || repair(shared).await || is_done() { Ok(()) } else { Err(Unconfined::Rules) }
}

/// Records the fetchers for the next rules, if any network has a guard. Callers that wait for each other share one search.
pub(crate) async fn find_fetchers(shared: &Shared) {
    let arrived = Instant::now();
    let mut search = shared.networks.fetcher_search.lock().await;
    if search.began.is_some_and(|began| began > arrived) {
        return;
    }
    search.began = Some(Instant::now());

    let networks = shared.networks.all();
    let has_guards = networks.values().any(|network| network.guarded_address().is_some());
    let found = if has_guards { look_around(shared, &mut search).await } else { Some(Found::default()) };
    let Some(Found { fetchers, services, unconfined }) = found else { return };
    search.services = services;
    search.unconfined = unconfined.iter().map(|(fetch, _)| *fetch).collect();
    *shared.networks.fetchers.lock() = fetchers;

    let is_refused = networks.values().any(|network| network.isolated);
    for (fetch, subject) in [(Fetch::Image, "images"), (Fetch::Artifact, "artifacts")] {
        let programs: Vec<&str> =
            unconfined.iter().filter(|(of, _)| *of == fetch).map(|(_, program)| &**program).collect();
        let failure = (is_refused && !programs.is_empty()).then(|| {
            format!(
                "no {subject} are fetched through {}, which could reach isolated namespaces; run it as a service with its own cgroup (v2) or user",
                programs.join(" and ")
            )
        });
        shared.conditions.report(ConditionKind::Network, subject, failure);
    }
}

/// Returns the directories in which the cgroup of a fetcher appears when its service is restarted.
pub(crate) async fn fetcher_directories(shared: &Shared) -> Vec<PathBuf> {
    let search = shared.networks.fetcher_search.lock().await;
    search.services.iter().filter_map(|cgroup| Some(directory_of(cgroup)?.parent()?.to_owned())).collect()
}

#[derive(Debug, Default)]
struct Found {
    fetchers: BTreeSet<Fetcher>,
    services: BTreeSet<String>,
    /// The programs that no rule can tell from the agent, and what they fetch.
    unconfined: BTreeSet<(Fetch, String)>,
}

/// Finds the container daemons, and the proxies on this host that they or the agent use. None if the client is ending.
async fn look_around(shared: &Shared, search: &mut FetcherSearch) -> Option<Found> {
    let (daemons, proxies) = shared.block(daemons_and_proxies).await?;
    let addresses: BTreeSet<String> = proxies.iter().map(|(_, proxy)| proxy.clone()).collect();
    search.local_ports.retain(|proxy, _| addresses.contains(proxy));
    for proxy in addresses {
        // Without an answer the last one holds.
        if let Ok(Ok(mut addresses)) =
            tokio::time::timeout(LOOKUP_TIMEOUT, tokio::net::lookup_host(proxy.clone())).await
        {
            let local = addresses.find(|address| UdpSocket::bind((address.ip(), 0)).is_ok());
            search.local_ports.insert(proxy, local.map(|address| address.port()));
        }
    }

    let ports: BTreeSet<(Fetch, u16)> = proxies
        .iter()
        .filter_map(|(fetch, proxy)| Some((*fetch, (*search.local_ports.get(proxy)?)?)))
        .collect();
    let known = shared.networks.fetchers.lock().clone();
    let services = search.services.clone();
    let identify = move || {
        let mut processes: Vec<_> = daemons.into_iter().map(|daemon| (Fetch::Image, daemon)).collect();
        for (fetch, port) in ports {
            processes.extend(Neighbour::listening_on(port).into_iter().map(|proxy| (fetch, proxy)));
        }
        identify(&processes, services, &known)
    };
    shared.block(identify).await
}

/// Returns the container daemons, and the addresses of their proxies and of the agent's. Blocks.
fn daemons_and_proxies() -> (Vec<Neighbour>, BTreeSet<(Fetch, String)>) {
    // A rootless Docker connects through the second.
    let mut daemons = Neighbour::named(&["dockerd", "rootlesskit"]);
    let is_service = |podman: &Neighbour| podman.arguments().iter().any(|argument| argument == "service");
    daemons.extend(Neighbour::named(&["podman"]).into_iter().filter(is_service));

    let of_daemons = daemons.iter().map(Neighbour::environment).chain(proxies_of_docker());
    let for_images =
        of_daemons.flat_map(|environment| proxies_in(&environment)).map(|proxy| (Fetch::Image, proxy));
    let for_artifacts =
        proxies_in(&Neighbour::own().environment()).into_iter().map(|proxy| (Fetch::Artifact, proxy));
    let proxies = for_images.chain(for_artifacts).collect();
    (daemons, proxies)
}

/// Returns every address that a program may take for its proxy. Programs differ in the variable that wins, and in the default port.
fn proxies_in(environment: &BTreeMap<String, String>) -> Vec<String> {
    let urls =
        environment.iter().filter(|(name, _)| PROXY_VARIABLES.contains(&name.to_ascii_lowercase().as_str()));
    let mut addresses = Vec::new();
    for (_, url) in urls {
        let url = url.trim().split_once("://").map_or(url.trim(), |(_, rest)| rest);
        let after_password = url.rsplit('@').next().unwrap_or(url);
        let Some(Ok(proxy)) = after_password.split('/').next().map(str::parse::<Authority>) else { continue };

        let ports = proxy.port_u16().map_or(DEFAULT_PROXY_PORTS.to_vec(), |port| vec![port]);
        addresses.extend(ports.iter().map(|port| format!("{}:{port}", proxy.host())));
    }
    addresses
}

/// Returns the proxies in Docker's configuration, as the variables that they stand for.
fn proxies_of_docker() -> Option<BTreeMap<String, String>> {
    let config: serde_json::Value = serde_json::from_slice(&std::fs::read(DOCKER_CONFIG).ok()?).ok()?;
    let proxies = config["proxies"].as_object()?.iter();
    Some(proxies.filter_map(|(key, url)| Some((key.replace('-', "_"), url.as_str()?.to_owned()))).collect())
}

/// Finds what tells each process from the agent, whose checks have to get through. Blocks.
fn identify(
    processes: &[(Fetch, Neighbour)],
    services: BTreeSet<String>,
    known: &BTreeSet<Fetcher>,
) -> Found {
    let is_usable = |fetcher: &Fetcher| known.contains(fetcher) || fetcher_rule::is_supported(*fetcher);
    let usable = |cgroup: &str| by_cgroup(cgroup).filter(is_usable);
    let fetchers = services.iter().filter_map(|cgroup| usable(cgroup)).collect();
    let mut found = Found { fetchers, services, unconfined: BTreeSet::new() };

    for (fetch, process) in processes {
        if let Some(cgroup) = process.cgroup()
            && let Some(fetcher) = usable(&cgroup)
        {
            found.fetchers.insert(fetcher);
            found.services.extend(cgroup.ends_with(".service").then_some(cgroup));
        } else if let Some(user) = process.user().filter(|user| Some(*user) != Neighbour::own().user()) {
            found.fetchers.insert(Fetcher::User(user));
        } else {
            found.unconfined.extend(process.arguments().into_iter().next().map(|program| (*fetch, program)));
        }
    }
    found
}

fn by_cgroup(cgroup: &str) -> Option<Fetcher> {
    if Path::new(&Neighbour::own().cgroup()?).starts_with(cgroup) {
        return None;
    }
    Some(Fetcher::Cgroup {
        level: cgroup.matches('/').count(),
        id: directory_of(cgroup)?.metadata().ok()?.ino(),
    })
}

fn directory_of(cgroup: &str) -> Option<PathBuf> {
    Hierarchies::recent().ok()?.directory(None, cgroup)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_proxy_variable_counts_in_either_case() {
        let variables = [
            ("ALL_PROXY", "socks5h://me:p/w@[::1]:9050"),
            ("HTTP_PROXY", "http://upper:3128/"),
            ("NO_PROXY", "exempt"),
            ("http_proxy", "lower"),
            ("https_proxy", ""),
        ];
        let environment = variables.map(|(name, url)| (name.to_owned(), url.to_owned())).into();
        assert_eq!(
            proxies_in(&environment),
            ["[::1]:9050", "upper:3128", "lower:80", "lower:443", "lower:1080"]
        );
    }
}
