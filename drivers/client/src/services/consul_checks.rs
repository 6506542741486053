//! Results of checks on their way from and to Consul.
//!
//! Consul runs HTTP, TCP and gRPC checks, and is polled for their results. Scripts run in their tasks, and their results
//! go to TTL checks.

use std::collections::{BTreeMap, HashMap};
use std::time::{Duration, Instant};

use integrations::{ConsulSettings, RemoteError};
use model::{AllocId, Name};
use serde_json::{Map, Value, json};
use tokio::sync::watch;

use super::check::{CheckKind, CheckSpec, Outcome};
use super::consul_format::{result_of, status_code, wanted_check};
use super::consul_requests::{get, put};
use crate::shared::Shared;
use crate::shared::checks::{CheckResult, CheckStatus};
use crate::shared::consul::{ConsulService, ProbeResult, RegisteredState, Status, WantedCheck};

/// Time between two exchanges of results.
pub(super) const TICK: Duration = Duration::from_secs(1);

/// Follows one check that Consul runs. Consul does not say when it ran, so an unchanged status counts once per interval.
pub(super) struct ResultReader {
    id: Name,
    results: watch::Receiver<HashMap<Name, ProbeResult>>,
    status: Option<Status>,
    has_changed: bool,
}

impl ResultReader {
    pub(super) fn new(shared: &Shared, spec: &CheckSpec) -> Self {
        let results = shared.consul.results.subscribe();
        Self { id: wanted_check(spec).id, results, status: None, has_changed: false }
    }

    /// Waits until Consul has a result. An outage of Consul is thus no failure, and restarts no task.
    pub(super) async fn next(&mut self, kind: &CheckKind) -> Outcome {
        let results = self.results.wait_for(|results| results.contains_key(&self.id)).await;
        let ProbeResult { status, output } =
            results.expect("the client outlives its checks")[&self.id].clone();
        self.has_changed = self.status.replace(status) != Some(status);

        let warning = status == Status::Warning;
        let passing = status == Status::Passing
            || (warning && matches!(kind, CheckKind::Http { warning_passes: true, .. }));
        Outcome { passing, warning, status_code: status_code(&output).unwrap_or(0), output }
    }

    /// Waits until the status changes, or Consul must have run the check again.
    pub(super) async fn rest(&mut self, interval: Duration) {
        // Without this allowance for polling, a single failure could count twice.
        let lag = if self.has_changed { TICK } else { Duration::ZERO };
        let changed = self.results.wait_for(|results| {
            results.get(&self.id).is_some_and(|result| Some(result.status) != self.status)
        });
        let _ = tokio::time::timeout(interval + lag, changed).await;
    }
}

/// Fetches and publishes the results of the checks that Consul runs.
pub(super) async fn read_results(
    shared: &Shared,
    settings: &ConsulSettings,
    told: &mut RegisteredState,
) -> Result<(), RemoteError> {
    let (mut listed, mut results) = (Map::new(), HashMap::new());
    for (id, registered) in &mut told.services {
        let Some(service) = registered.as_ref() else { continue };
        let probes: Vec<&WantedCheck> = service.checks.iter().filter(|check| check.probe.is_some()).collect();
        let has_all =
            |listed: &Map<String, Value>| probes.iter().all(|check| listed.contains_key(&*check.id));

        // Most tokens may read every service, so one request is usually enough.
        if !has_all(&listed) {
            match get(shared, settings, id, "/v1/agent/checks").await {
                Ok(Value::Object(checks)) => listed.extend(checks),
                Ok(_) | Err(RemoteError::Refused { .. }) => {}
                Err(outage) => return Err(outage),
            }
        }
        // Consul has lost a check, maybe everything, or rejects the token. Registering again repairs each of these.
        if !has_all(&listed) {
            (*registered, told.looked) = (None, None);
            continue;
        }

        // A restart between two polls shows only in the outputs that it wipes.
        let was_reset = probes.iter().any(|check| {
            result_of(&listed[&*check.id]).output.is_empty()
                && shared.consul.results.borrow().get(&check.id).is_some_and(|last| !last.output.is_empty())
        });
        if was_reset {
            told.checked_since.remove(id);
        }

        let age = told.checked_since.entry(Name::clone(id)).or_insert_with(Instant::now).elapsed();
        for check in probes {
            let result = result_of(&listed[&*check.id]);
            if is_conclusive(check, &result, age) {
                results.insert(Name::clone(&check.id), result);
            }
        }
    }

    publish_results(shared, results);
    Ok(())
}

pub(super) fn publish_results(shared: &Shared, results: HashMap<Name, ProbeResult>) {
    if *shared.consul.results.borrow() != results {
        shared.consul.results.send_replace(results);
    }
}

/// Whether a status comes from a run of the check, or from the job's `initial_status`. One that a new check has merely
/// inherited must not complete a deployment.
fn is_conclusive(check: &WantedCheck, result: &ProbeResult, age: Duration) -> bool {
    // With `discard_check_output`, only time tells.
    let has_run = !result.output.is_empty() || age > check.period + TICK;
    has_run || (result.status == check.initial && result.status != Status::Critical)
}

/// Passes on what scripts have found, before Consul takes the last word for too old.
pub(super) async fn tell_results(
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
        let checks: Vec<WantedCheck> = scripts(registered).cloned().collect();
        let results = if checks.is_empty() { Vec::new() } else { shared.checks.of(*alloc) };
        for check in &checks {
            let Some((status, output)) = status_for(check, service, &results) else { continue };
            let fresh =
                |(last, at): &(Status, Instant)| *last == status && at.elapsed() < check.refresh_interval();
            if told.checks.get(&check.id).is_some_and(fresh) {
                continue;
            }
            let body = json!({ "Status": status.as_str(), "Output": output });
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

fn scripts(service: &ConsulService) -> impl Iterator<Item = &WantedCheck> {
    service.checks.iter().filter(|check| check.probe.is_none())
}

/// Returns what to report for a registered script. While Consul refuses an update it has scripts that no longer run: they
/// get the worst result of the service's current ones, rather than expire.
fn status_for<'a>(
    check: &WantedCheck,
    service: &ConsulService,
    results: &'a [CheckResult],
) -> Option<(Status, &'a str)> {
    if scripts(service).any(|current| current.id == check.id) {
        return latest(check, results);
    }

    let current: Vec<_> = scripts(service).map(|check| latest(check, results)).collect::<Option<_>>()?;
    Some(current.into_iter().max().unwrap_or((Status::Passing, "")))
}

/// Returns the status and the output of a script, once it has run.
fn latest<'a>(check: &WantedCheck, results: &'a [CheckResult]) -> Option<(Status, &'a str)> {
    let result = results.iter().find(|result| result.id == check.id)?;
    let status = match result.status {
        CheckStatus::Pending => return None,
        _ if result.warning => Status::Warning,
        CheckStatus::Success => Status::Passing,
        CheckStatus::Failure => Status::Critical,
    };
    Some((status, &result.output))
}
