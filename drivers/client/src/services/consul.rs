//! The Consul agent of this host: it hears of the services whose jobs mean Consul, and how their checks go.
//!
//! ```text
//!  reports of allocations ─▶ wanted ── compared with what the agent was told ──▶ register, deregister
//!  results of checks ─────────▶ status of their checks; Consul takes silence for a failure
//! ```
//! Now and then the agent is asked what it has: one that was started anew hears everything again, and what an earlier
//! client of this node left there goes. What it refuses, such as a name that its token may not write, is tried again
//! later and later, and holds up nothing else. Limits: the checks are made by this client, not by Consul; one request
//! at a time.

use std::collections::{BTreeMap, HashSet};
use std::sync::Arc;
use std::time::{Duration, Instant};

use hyper::StatusCode;
use integrations::{ConsulSettings, RemoteError, consul_attributes};
use model::{AllocId, AllocUpdate, Name, RunState, SERVICE_ID_PREFIX, ServiceInstance};
use serde_json::{Value, json};
use text::percent_encode;
use tokio::sync::mpsc;

use super::CheckSpec;
use super::consul_format::{NODE, definition, latest, stale_checks, status_for};
use crate::message::Message;
use crate::notes::Notes;
use crate::shared::Shared;
use crate::shared::consul::{Consul, ConsulService, OfConsul, Refusal, RegisteredState, WantedCheck};

/// Time between two looks at the results of checks.
const TICK: Duration = Duration::from_secs(1);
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
        let check = |spec: &CheckSpec| WantedCheck {
            id: Name::clone(&spec.id),
            name: Name::clone(&spec.name),
            counts: spec.counts,
            initial: Name::clone(&spec.initial),
            notes: Name::clone(&spec.notes),
            ttl: (spec.interval + spec.timeout).saturating_mul(3).max(Duration::from_secs(30)),
        };
        let with_checks = |instance: ServiceInstance| {
            let checks =
                specs.iter().filter(|spec| spec.instance == instance.id && spec.is_made()).map(check);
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
    let mut silent = false;
    let mut notified = HashSet::new();
    loop {
        let synced = sync(&shared).await;
        if let Err(error) = &synced
            && !silent
        {
            tracing::warn!(error = text::with_causes(error), "services are not registered with Consul now");
        }
        silent = synced.is_err();
        let served = if silent { HashSet::new() } else { shared.consul.told.lock().await.served() };
        shared.consul.set_served(served);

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
    let mut told = shared.consul.told.lock().await;
    if told.looked.is_none_or(|at| at.elapsed() >= LOOK) {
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
        if told.has(one) || told.must_wait(id, Some(one)) || awaits_result(shared, &told, *alloc, one) {
            continue;
        }
        let registered = register(shared, settings, *alloc, one).await;
        if let Err(news) = told.taken(id, Some(one), registered)? {
            said.extend(news.map(|reason| not_registered(*alloc, one, &reason)));
            continue;
        }
        for check in &one.checks {
            told.checks.remove(&check.id);
        }
        told.services.insert(Name::clone(id), Some(one.clone()));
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
    let RegisteredState { refused, services, .. } = &mut *told;
    refused.retain(|id, _| wanted.contains_key(id) || services.contains_key(id));
    tell_results(shared, settings, &mut told, &wanted).await?;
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

/// Whether an update waits for the first result of a new check. In-place updates reach all instances at once, and a
/// check that starts as critical would take them all out of Consul.
fn awaits_result(shared: &Shared, told: &RegisteredState, alloc: AllocId, service: &ConsulService) -> bool {
    let is_update = matches!(told.services.get(&service.instance.id), Some(Some(_)));
    let results = shared.checks.of(alloc);
    is_update && service.checks.iter().any(|check| latest(check, &results).is_none())
}

async fn register(
    shared: &Shared,
    settings: &ConsulSettings,
    alloc: AllocId,
    service: &ConsulService,
) -> Result<(), RemoteError> {
    let id = &service.instance.id;
    if let Some(identity) = &service.rest.identity
        && let Err(error) =
            shared.consul.tokens.login(&*shared.link, &shared.db, settings, alloc, id, identity).await
    {
        return Err(isolated(settings, error).await);
    }

    let body = definition(service, &shared.node.current().id.to_string(), &shared.checks.of(alloc));
    put(shared, settings, id, "/v1/agent/service/register", &body).await?;
    remove_stale_checks(shared, settings, service).await
}

/// Consul keeps the checks that a registration leaves out, and they turn the service critical when their TTL ends. Its
/// option `replace-existing-checks` would also end an operator's maintenance mode, which is a check too.
async fn remove_stale_checks(
    shared: &Shared,
    settings: &ConsulSettings,
    service: &ConsulService,
) -> Result<(), RemoteError> {
    let id = &service.instance.id;
    // Unlike the id, the name has no characters that a filter would have to escape.
    let filter = percent_encode(&format!("ServiceName == \"{}\"", service.instance.name));
    let session = shared.consul.tokens.session(settings, id);
    let listed = match session.get(&format!("/v1/agent/checks?filter={filter}")).await {
        Ok(listed) => listed,
        Err(error) => return Err(isolated(settings, error).await),
    };

    for check in stale_checks(service, &listed) {
        put(shared, settings, id, &format!("/v1/agent/check/deregister/{check}"), &Value::Null).await?;
    }
    Ok(())
}

/// Writes with the token of a service. One that Consul rejects is given up, so that the next attempt logs in again.
async fn put(
    shared: &Shared,
    settings: &ConsulSettings,
    service: &str,
    path: &str,
    body: &Value,
) -> Result<(), RemoteError> {
    let Err(error) = shared.consul.tokens.session(settings, service).put(path, body).await else {
        return Ok(());
    };
    if error.status() == Some(StatusCode::FORBIDDEN) {
        shared.consul.tokens.retire_service(&shared.db, service);
    }
    Err(isolated(settings, error).await)
}

/// Consul answers some bad requests with 500. Unless it is out altogether that is a refusal, and holds up no other service.
async fn isolated(settings: &ConsulSettings, error: RemoteError) -> RemoteError {
    match error {
        RemoteError::Unavailable(message) if settings.outage().await.is_none() => {
            RemoteError::Refused { status: StatusCode::INTERNAL_SERVER_ERROR, message }
        }
        other => other,
    }
}

impl RegisteredState {
    /// Whether the agent has accepted exactly this service.
    fn has(&self, service: &ConsulService) -> bool {
        self.services.get(&service.instance.id).and_then(Option::as_ref) == Some(service)
    }

    /// Returns the revisions that the agent has accepted, together with a good result for every check that counts.
    fn served(&self) -> HashSet<Name> {
        let is_good = |check: &WantedCheck| {
            !check.counts || self.checks.get(&check.id).is_some_and(|(status, _)| *status != "critical")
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
    let mut found: Vec<Name> = found.map(|(id, _)| Name::from(id.as_str())).collect();
    // The agent's token need not see services that have their own.
    for id in shared.consul.tokens.services() {
        if !found.contains(&id) {
            let path = format!("/v1/agent/service/{}", percent_encode(&id));
            match shared.consul.tokens.session(settings, &id).get(&path).await {
                Ok(_) => found.push(id),
                Err(RemoteError::Refused { .. }) => {}
                Err(outage @ (RemoteError::Unavailable(_) | RemoteError::TooLarge(_))) => return Err(outage),
            }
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
    shared.node.set_attributes(consul_attributes(&own));
    Ok(())
}

/// Whether the allocation of a service has a task that runs.
fn runs(shared: &Shared, service: &str) -> bool {
    let alloc = service.strip_prefix(SERVICE_ID_PREFIX).and_then(|rest| rest.get(..36)?.parse().ok());
    let view = alloc.and_then(|alloc| shared.allocs.get(alloc));
    view.is_some_and(|view| view.tasks.iter().any(|(_, state)| *state == RunState::Running))
}

/// Passes on what checks have found, before Consul takes the last word for too old.
async fn tell_results(
    shared: &Shared,
    settings: &ConsulSettings,
    told: &mut RegisteredState,
    wanted: &BTreeMap<Name, (AllocId, ConsulService)>,
) -> Result<(), RemoteError> {
    let registered_checks = || told.services.values().flatten().flat_map(|service| &service.checks);
    told.checks.retain(|id, _| registered_checks().any(|check| check.id == *id));
    for (id, (alloc, service)) in wanted {
        // Consul may still have an earlier revision, without the newest checks.
        let Some(Some(registered)) = told.services.get(id) else { continue };
        let checks: Vec<WantedCheck> = registered.checks.clone();
        let results = if checks.is_empty() { Vec::new() } else { shared.checks.of(*alloc) };
        for check in &checks {
            let Some((status, output)) = status_for(check, service, &results) else { continue };
            let fresh = |(last, at): &(&str, Instant)| *last == status && at.elapsed() < check.ttl / 3;
            if told.checks.get(&check.id).is_some_and(fresh) {
                continue;
            }
            let body = json!({ "Status": status, "Output": output });
            match put(shared, settings, id, &format!("/v1/agent/check/update/{}", check.id), &body).await {
                // The others are still to be told. It may have forgotten all, so it is asked soon what it has.
                Err(error @ RemoteError::Refused { .. }) => {
                    tracing::debug!(%error, "a result was not taken");
                    told.looked = None;
                    // Registering it again brings back a check that was removed, and gets it a new token.
                    told.services.insert(Name::clone(id), None);
                }
                other => other?,
            }
            told.checks.insert(Name::clone(&check.id), (status, Instant::now()));
        }
    }
    Ok(())
}
