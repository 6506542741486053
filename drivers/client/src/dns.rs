//! Running the DNS server for tasks: who may ask it, and the healthy instances of their namespaces.

use std::collections::{BTreeMap, BTreeSet};
use std::io;
use std::net::{IpAddr, SocketAddr};
use std::sync::Arc;
use std::time::Duration;

use driver::TaskId;
use model::Name;
use model::catalog::{Catalog, NamespaceCatalog};
use resolver::{Instance, Settings, Zone};

use crate::Config;
use crate::shared::Shared;
use crate::task::AllocContext;

/// The port that queries for port 53 are led to, so that it does not collide with a DNS server on all addresses.
pub(crate) const PORT: u16 = 8653;
/// Marks a state directory that a release with this server has begun.
const DEFAULT_ON_FILE: &str = "service-dns";
/// The time after which a server that has died is started again.
const LOOK_EVERY: Duration = Duration::from_secs(1);
/// The unanswered queries in a row that one broken domain no longer explains.
const MAX_UNANSWERED: u64 = 10;

/// Whether tasks get the server. Those of an upgraded client keep their resolvers until its operator says otherwise.
pub(crate) fn is_enabled(config: &Config, is_new: bool) -> bool {
    let marker = config.state_dir.join(DEFAULT_ON_FILE);
    if is_new && let Err(error) = files::write_atomic(&marker, "", 0o600) {
        tracing::warn!(%error, "cannot record that this client is new, so service_dns is off unless it is set");
    }
    config.dns.enabled.unwrap_or_else(|| marker.exists())
}

/// Lets a container ask from its address in the engine's own network.
pub(crate) fn add_container(shared: &Shared, context: &AllocContext, task: &str, address: IpAddr) {
    let namespace = Name::from(context.job.namespace.as_str());
    shared.dns.containers.lock().insert(address, (context.task_id(task), namespace));
    shared.networks.changes.send_replace(());
}

/// Forgets the address of a task that has ended, since the engine gives it to others.
pub(crate) fn remove_container(shared: &Shared, task: &TaskId) {
    if shared.dns.containers.lock().extract_if(.., |_, (owner, _)| owner == task).count() > 0 {
        shared.networks.changes.send_replace(());
    }
}

/// Keeps the server running and informed for as long as tasks need it.
pub(crate) async fn run(shared: Arc<Shared>) {
    let (mut catalog, mut networks) =
        (shared.catalog.subscribe(BTreeSet::new()), shared.networks.changes.subscribe());
    let mut was_needed = false;
    loop {
        let namespaces = namespaces(&shared);
        let is_needed = !namespaces.is_empty();
        catalog.set_namespaces(namespaces);
        if is_needed || was_needed {
            let outcome = publish(&shared).await;
            let failure = outcome
                .err()
                .map(|error| format!("the DNS server for tasks cannot be kept up to date: {error}"));
            shared.conditions.report(model::ConditionKind::Dns, "", failure.filter(|_| is_needed));
            let silence = silent_resolvers(&shared).await.filter(|_| is_needed);
            shared.conditions.report(model::ConditionKind::Dns, "outside", silence);
        }
        was_needed = is_needed;

        tokio::select! {
            () = catalog.changed() => {}
            _ = networks.changed() => {}
            () = tokio::time::sleep(LOOK_EVERY), if is_needed => {}
        }
    }
}

async fn silent_resolvers(shared: &Arc<Shared>) -> Option<&'static str> {
    let owned = Arc::clone(shared);
    let counts = shared.block(move || owned.dns.directory.counts()).await??;
    (counts.failed_in_a_row >= MAX_UNANSWERED)
        .then_some("the host's resolvers do not answer, so tasks cannot resolve outside names")
}

/// Writes what has changed, and starts the server if tasks need it.
pub(crate) async fn publish(shared: &Arc<Shared>) -> io::Result<()> {
    let owned = Arc::clone(shared);
    shared.block(move || write_and_start(&owned)).await.unwrap_or(Ok(()))
}

fn write_and_start(shared: &Shared) -> io::Result<()> {
    let (directory, mut written) = (&shared.dns.directory, shared.dns.written.lock());
    let (namespaces, catalog) = (namespaces(shared), Arc::clone(&shared.catalog.current.borrow()));

    if written.catalog.as_ref().is_none_or(|(old, of)| !Arc::ptr_eq(old, &catalog) || *of != namespaces) {
        // A zone that an earlier agent wrote stays until the servers have sent a newer one.
        for (name, namespace) in catalog.namespaces.iter().filter(|(name, _)| namespaces.contains(*name)) {
            let zone = zone(&catalog, namespace);
            if written.zones.get(name) != Some(&zone) {
                directory.write_zone(name, &zone)?;
                written.zones.insert(Name::clone(name), zone);
            }
        }
        written.zones.retain(|name, _| namespaces.contains(name));
        directory.retain_zones(|name| namespaces.contains(name))?;
        written.catalog = Some((catalog, namespaces.clone()));
    }

    let settings = settings(shared, !namespaces.is_empty());
    if written.settings.as_ref() != Some(&settings) {
        directory.write_settings(&settings)?;
        written.settings = Some(settings);
    }
    if namespaces.is_empty() { Ok(()) } else { directory.start(&shared.config.executor.path) }
}

/// Returns the allocations that use the server, each with its namespace and its address on the bridge.
fn users(shared: &Shared) -> Vec<(Name, Option<IpAddr>)> {
    let networks = shared.networks.all().into_iter().filter(|(_, network)| network.resolves);
    let users = networks.filter_map(|(alloc, network)| {
        let context = shared.allocs.context(alloc)?;
        Some((Name::from(context.job.namespace.as_str()), network.address.map(IpAddr::from)))
    });
    users.collect()
}

fn namespaces(shared: &Shared) -> BTreeSet<Name> {
    users(shared).into_iter().map(|(namespace, _)| namespace).collect()
}

fn settings(shared: &Shared, is_needed: bool) -> Settings {
    let network = &shared.config.network;
    let on_bridge =
        users(shared).into_iter().filter_map(|(namespace, address)| Some((address?, namespace.to_string())));
    let mut askers: BTreeMap<IpAddr, String> = on_bridge.collect();
    askers.extend(
        shared
            .dns
            .containers
            .lock()
            .iter()
            .map(|(address, (_, namespace))| (*address, namespace.to_string())),
    );

    Settings {
        listen: SocketAddr::new(network.resolver().into(), PORT),
        host: vec![network.gateway().into(), network.resolver().into()],
        askers,
        forwarders: shared.config.dns.forwarders.clone(),
        is_needed,
    }
}

fn zone(catalog: &Catalog, namespace: &NamespaceCatalog) -> Zone {
    let mut zone = Zone { answers_consul: catalog.no_consul, ..Zone::default() };
    for entry in namespace.entries().filter(|entry| entry.health.gets_traffic()) {
        let instance = &entry.instance;
        zone.services.entry(instance.name.to_ascii_lowercase()).or_default().push(Instance {
            address: instance.address.to_string(),
            port: instance.port,
            tags: instance.tags.iter().map(ToString::to_string).collect(),
            datacenter: entry.datacenter.to_string(),
        });
    }
    zone
}
