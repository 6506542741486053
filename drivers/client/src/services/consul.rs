//! The Consul agent of this host: it hears of the services whose jobs mean Consul, and runs their checks.
//!
//! ```text
//!  reports of allocations ─▶ wanted ── compared with what the agent was told ──▶ register, deregister
//! ```
//! Now and then the agent is asked what it has: one that was started anew hears everything again, and what an earlier
//! client of this node left there goes. What it refuses, such as a name that its token may not write, is tried again
//! later and later, and holds up nothing else. Limits: one request at a time, on one connection.

use std::collections::{BTreeMap, HashMap, HashSet};
use std::sync::Arc;
use std::time::{Duration, Instant};

use hyper::StatusCode;
use integrations::{ConsulSettings, RemoteError, consul_attributes};
use model::{AllocId, AllocUpdate, Name, RunState, SERVICE_ID_PREFIX, ServiceInstance};
use serde_json::Value;
use text::percent_encode;
use tokio::sync::mpsc;

use super::CheckSpec;
use super::consul_checks::{TICK, publish_results, read_results, tell_results};
use super::consul_format::{NODE, wanted_check};
use super::consul_requests::{put, register};
use crate::message::Message;
use crate::notes::Notes;
use crate::shared::Shared;
use crate::shared::consul::{Consul, ConsulService, OfConsul, Refusal, RegisteredState, Status, WantedCheck};

/// Time between two questions what the agent has.
const LOOK: Duration = Duration::from_secs(30);
/// The delay before an agent that does not answer is tried again.
const RETRY: Duration = Duration::from_secs(5);
/// The initial and maximum delay before a service that the agent refused is tried again.
const PATIENCE: (Duration, Duration) = (Duration::from_secs(5), Duration::from_mins(5));

impl Consul {
    /// Takes the services that are Consul's out of a report for the servers.
    pub(crate) fn take(
        &self,
        update: &mut AllocUpdate,
        of_consul: &BTreeMap<Name, OfConsul>,
        specs: &[CheckSpec],
    ) {
        let mut wanted = self.wanted.lock();
        if of_consul.is_empty() && !wanted.contains_key(&update.id) {
            return;
        }
        let all = std::mem::take(&mut update.services);
        let (own, native): (Vec<_>, Vec<_>) =
            all.into_iter().partition(|one| of_consul.contains_key(&one.id));
        update.services = native;
        update.services.extend(own.iter().filter(|instance| instance.mesh.is_some()).cloned());
        let with_checks = |mut instance: ServiceInstance| {
            // Consul has its own results, and a new one is no reason to register again.
            instance.checks.clear();
            let checks =
                specs.iter().filter(|spec| spec.instance == instance.id && spec.is_made()).map(wanted_check);
            let rest = of_consul.get(&instance.id).cloned().unwrap_or_default();
            ConsulService { checks: checks.collect(), rest, instance }
        };
        let own: Vec<ConsulService> = own.into_iter().map(with_checks).collect();
        let before =
            if own.is_empty() { wanted.remove(&update.id) } else { wanted.insert(update.id, own.clone()) };
        if before.unwrap_or_default() != own {
            self.changed.notify_one();
        }
    }

    /// Publishes the revisions that Consul serves.
    fn set_served(&self, revisions: HashSet<Name>) {
        if *self.served.borrow() != revisions {
            self.served.send_replace(revisions);
        }
    }

    /// Returns a message for each service that an outage keeps out of Consul, unless its revision is in `notified`.
    async fn held_up(&self, error: &RemoteError, notified: &mut HashSet<Name>) -> Vec<TaskMessage> {
        let told = self.told.lock().await;
        let before = std::mem::take(notified);
        let mut messages = Vec::new();
        for (alloc, services) in self.wanted.lock().iter() {
            for service in services.iter().filter(|service| !told.has(service)) {
                notified.insert(Name::clone(&service.rest.revision));
                if !before.contains(&service.rest.revision) {
                    messages.push(not_registered(*alloc, service, &error.to_string()));
                }
            }
        }
        messages
    }
}

/// Keeps the agent up to date, for ever.
pub(crate) async fn run(shared: Arc<Shared>, engine: mpsc::Sender<Message>) {
    if shared.config.consul.is_none() {
        return;
    }
    let mut notified = HashSet::new();
    loop {
        let synced = sync(&shared).await;
        let failure = synced.as_ref().err().map(|error| {
            format!("services are not registered with Consul now: {}", text::with_causes(error))
        });
        shared.conditions.report(model::ConditionKind::Consul, "services", failure);
        let has_refusals = !shared.consul.told.lock().await.refused.is_empty();
        // Whoever may read the node sees this, so it names no service.
        let refusal =
            "Consul refuses to register or deregister some services; the client's log has the reasons";
        shared.conditions.report(model::ConditionKind::Consul, "refusals", has_refusals.then_some(refusal));

        let silent = synced.is_err();
        let served = if silent { HashSet::new() } else { shared.consul.told.lock().await.served() };
        shared.consul.set_served(served);
        if silent {
            publish_results(&shared, HashMap::new());
            // It may come back without its services, and runs their checks from the start.
            let mut told = shared.consul.told.lock().await;
            told.looked = None;
            told.checked_since.clear();
        }

        let messages = match synced {
            Ok(messages) => messages,
            Err(error) => shared.consul.held_up(&error, &mut notified).await,
        };
        for (alloc, task, message) in messages {
            tracing::warn!(%alloc, "{message}");
            Notes::new(engine.clone(), alloc, &task).hook("Consul", message).await;
        }
        tokio::select! {
            () = tokio::time::sleep(if silent { RETRY } else { TICK }) => {}
            () = shared.consul.changed.notified(), if !silent => {}
        }
    }
}

/// A sentence for a task.
type TaskMessage = (AllocId, Name, String);

fn not_registered(alloc: AllocId, service: &ConsulService, reason: &str) -> TaskMessage {
    let message = format!("service {:?} is not registered: {reason}", service.instance.name);
    (alloc, Name::clone(&service.rest.task), message)
}

/// Tells the agent once what has changed. Returns what it refuses now and did not before.
pub(crate) async fn sync(shared: &Shared) -> Result<Vec<TaskMessage>, RemoteError> {
    let Some(settings) = &shared.config.consul else { return Ok(Vec::new()) };
    let settings = &settings.with_connection(shared.consul.connection.clone());
    let mut told = shared.consul.told.lock().await;
    // Without checks to poll, a closed connection is the only sign of a restart.
    let interval = if shared.consul.connection.is_closed() { RETRY } else { LOOK };
    if told.looked.is_none_or(|at| at.elapsed() >= interval) {
        look(shared, settings, &mut told).await?;
    }
    let wanted: BTreeMap<Name, (AllocId, ConsulService)> = {
        let all = shared.consul.wanted.lock();
        let of_alloc = |(alloc, own): (&AllocId, &Vec<ConsulService>)| {
            let alloc = *alloc;
            own.clone().into_iter().map(move |one| (Name::clone(&one.instance.id), (alloc, one)))
        };
        all.iter().flat_map(of_alloc).collect()
    };
    let mut said = Vec::new();
    let tokens = &shared.consul.tokens;
    for (id, (alloc, one)) in &wanted {
        if told.has(one) || told.must_wait(id, Some(one)) {
            continue;
        }
        let registered = register(shared, settings, *alloc, one, told.services.contains_key(id)).await;
        if let Err(news) = told.taken(id, Some(one), registered)? {
            said.extend(news.map(|reason| not_registered(*alloc, one, &reason)));
            continue;
        }
        for check in &one.checks {
            told.checks.remove(&check.id);
        }
        told.services.insert(Name::clone(id), Some(one.clone()));
        told.checked_since.insert(Name::clone(id), Instant::now());
    }
    let is_starting = told.first_look.is_none_or(|at| at.elapsed() < LOOK);
    let over = told.services.iter().filter(|(id, known)| {
        // Of what an earlier client registered some may go on, and be reported in a moment.
        let may_go_on = is_starting && known.is_none() && runs(shared, id);
        !wanted.contains_key(*id) && !may_go_on && !told.must_wait(id, None)
    });
    let over: Vec<Name> = over.map(|(id, _)| Name::clone(id)).collect();
    for id in over {
        let path = format!("/v1/agent/service/deregister/{}", percent_encode(&id));
        let gone = put(shared, settings, &id, &path, &Value::Null).await;
        match told.taken(&id, None, gone)? {
            Ok(()) => drop(told.services.remove(&id)),
            Err(Some(reason)) => tracing::warn!("service {id} stays in Consul: {reason}"),
            Err(None) => {}
        }
    }
    let RegisteredState { refused, services, checked_since, .. } = &mut *told;
    checked_since.retain(|id, _| services.contains_key(id));
    refused.retain(|id, _| match wanted.get(id) {
        Some((_, service)) => services.get(id).and_then(Option::as_ref) != Some(service),
        None => services.contains_key(id),
    });
    tell_results(shared, settings, &mut told, &wanted).await?;
    read_results(shared, settings, &mut told).await?;
    for id in tokens.services() {
        if !wanted.contains_key(&id) && !told.services.contains_key(&id) && !runs(shared, &id) {
            tokens.retire_service(&shared.db, &id);
        }
    }
    if let Err(error) = tokens.log_out(&shared.db, settings).await {
        tracing::debug!(%error, "a logout from Consul is tried again later");
    }
    Ok(said)
}

impl RegisteredState {
    /// Whether the agent has accepted exactly this service.
    fn has(&self, service: &ConsulService) -> bool {
        self.services.get(&service.instance.id).and_then(Option::as_ref) == Some(service)
    }

    /// Returns the revisions that the agent has accepted, together with a good result for every script that counts.
    fn served(&self) -> HashSet<Name> {
        let is_good = |check: &WantedCheck| {
            !check.counts
                || check.probe.is_some()
                || self.checks.get(&check.id).is_some_and(|(status, _)| *status != Status::Critical)
        };
        let served = self.services.values().flatten().filter(|service| service.checks.iter().all(is_good));
        served.map(|service| Name::clone(&service.rest.revision)).collect()
    }

    /// Whether the agent refused just this, not long ago.
    fn must_wait(&self, id: &Name, wanted: Option<&ConsulService>) -> bool {
        let same = |refusal: &&Refusal| refusal.wanted.as_ref() == wanted;
        self.refused.get(id).filter(same).is_some_and(|refusal| Instant::now() < refusal.next)
    }

    /// Notes what the agent answered. It took it, or refuses: the first time with the reason. Fails when it was not
    /// reached.
    fn taken(
        &mut self,
        id: &Name,
        wanted: Option<&ConsulService>,
        answer: Result<(), RemoteError>,
    ) -> Result<Result<(), Option<String>>, RemoteError> {
        let before = self.refused.remove(id).filter(|before| before.wanted.as_ref() == wanted);
        let reason = match answer {
            Ok(()) => return Ok(Ok(())),
            // It does not know what is to go.
            Err(RemoteError::Refused { status: StatusCode::NOT_FOUND, .. }) if wanted.is_none() => {
                return Ok(Ok(()));
            }
            Err(error @ RemoteError::Refused { .. }) => error.to_string(),
            Err(other) => return Err(other),
        };
        let wait = before.as_ref().map_or(PATIENCE.0, |before| (before.wait * 2).min(PATIENCE.1));
        let refusal = Refusal { wanted: wanted.cloned(), wait, next: Instant::now() + wait };
        self.refused.insert(Name::clone(id), refusal);
        Ok(Err(before.is_none().then_some(reason)))
    }
}

/// Finds out which services of this node the agent has, and what it is.
async fn look(
    shared: &Shared,
    settings: &ConsulSettings,
    told: &mut RegisteredState,
) -> Result<(), RemoteError> {
    let node = shared.node.current();
    let services = settings.get("/v1/agent/services").await?;
    let ours = |entry: &Value| entry["Meta"][NODE].as_str() == Some(&*node.id.to_string());
    let found = services.as_object().into_iter().flatten().filter(|(_, entry)| ours(entry));
    let mut found: HashSet<Name> = found.map(|(id, _)| Name::from(id.as_str())).collect();
    // The agent's token need not see services that have their own.
    for id in shared.consul.tokens.services() {
        let path = format!("/v1/agent/service/{}", percent_encode(&id));
        match shared.consul.tokens.session(settings, &id).get(&path).await {
            Ok(_) => _ = found.insert(id),
            // With a deleted token Consul cannot update its catalog. Registering again gets a new one.
            Err(RemoteError::Refused { .. }) => _ = told.services.remove(&id),
            Err(outage @ (RemoteError::Unavailable(_) | RemoteError::TooLarge(_))) => return Err(outage),
        }
    }
    let mut before = std::mem::take(&mut told.services);
    told.services = found.into_iter().map(|id| (Name::clone(&id), before.remove(&id).flatten())).collect();
    told.looked = Some(Instant::now());
    told.first_look = told.first_look.or(told.looked);
    if !shared.config.fingerprints.allows("consul") {
        return Ok(());
    }
    let own = match settings.get("/v1/agent/self").await {
        // Services can be registered without the right to read this.
        Err(RemoteError::Refused { .. }) => return Ok(()),
        other => other?,
    };
    let private_ip = || (shared.config.expand_address)("{{ GetPrivateIP }}").ok();
    shared.node.set_attributes(consul_attributes(&own, private_ip));
    Ok(())
}

/// Whether the allocation of a service has a task that runs.
fn runs(shared: &Shared, service: &str) -> bool {
    let alloc = service.strip_prefix(SERVICE_ID_PREFIX).and_then(|rest| rest.get(..36)?.parse().ok());
    let view = alloc.and_then(|alloc| shared.allocs.get(alloc));
    view.is_some_and(|view| view.tasks.iter().any(|(_, state)| *state == RunState::Running))
}
