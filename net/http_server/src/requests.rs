//! Metrics and log lines of requests to the HTTP API.
//!
//! Each endpoint counts as the call that Nomad answers it with: `nomad.nomad.rpc.job.list`. Calls that Nomad measures by
//! themselves are measured by the same name, until the answer begins.

use std::time::Instant;

use http::{Method, StatusCode};
use telemetry::metrics;

use crate::short_text::ShortText;

/// An endpoint in the metrics.
#[derive(Debug)]
pub struct Endpoint {
    /// GET, DELETE, or PUT for all writes.
    pub method: &'static str,
    /// Its path in the route table.
    pub path: &'static str,
    /// The name of the counter of its requests.
    pub counter: &'static str,
    /// The name of their timer; empty for none.
    pub timer: &'static str,
}

/// Returns the routes that metrics count.
#[must_use]
pub fn counted_routes() -> &'static [Endpoint] {
    ENDPOINTS
}

macro_rules! endpoints {
    ($($method:ident $path:literal $counter:literal $($timer:literal)?;)*) => {
        &[$(Endpoint {
            method: stringify!($method),
            path: concat!("/v1/", $path),
            counter: concat!("nomad.nomad.rpc.", $counter),
            timer: concat!($("nomad.", $timer)?),
        }),*]
    };
}

/// All endpoints that stand for a call.
const ENDPOINTS: &[Endpoint] = endpoints! {
    GET "acl/policies" "acl.list" "nomad.acl.list_policies";
    GET "acl/policy/:name" "acl.read" "nomad.acl.get_policy";
    PUT "acl/policy/:name" "acl.write" "nomad.acl.upsert_policies";
    DELETE "acl/policy/:name" "acl.write" "nomad.acl.delete_policies";
    GET "acl/tokens" "acl.list" "nomad.acl.list_tokens";
    GET "acl/token/:accessor" "acl.read" "nomad.acl.get_token";
    PUT "acl/token" "acl.write" "nomad.acl.upsert_tokens";
    PUT "acl/token/:accessor" "acl.write" "nomad.acl.upsert_tokens";
    DELETE "acl/token/:accessor" "acl.write" "nomad.acl.delete_tokens";
    PUT "acl/bootstrap" "acl.write" "nomad.acl.bootstrap";
    GET "agent/host" "agent.read";
    GET "agent/monitor" "agent.read";
    GET "agent/pprof/:name" "agent.read";
    GET "allocations" "alloc.list" "nomad.alloc.list";
    GET "allocation/:id" "alloc.read" "nomad.alloc.get_alloc";
    PUT "allocation/:id/stop" "alloc.write" "nomad.alloc.stop";
    GET "client/allocation/:id/exec" "client_allocations.write" "nomad.alloc.exec";
    GET "client/allocation/:id/stats" "client_allocations.read" "nomad.client_allocations.stats";
    PUT "client/allocation/:id/restart" "client_allocations.write" "nomad.client_allocations.restart";
    PUT "client/allocation/:id/signal" "client_allocations.write" "nomad.client_allocations.signal";
    GET "client/allocation/:id/gc" "client_allocations.write" "nomad.client_allocations.garbage_collect";
    GET "client/gc" "client_allocations.write" "nomad.client_allocations.garbage_collect_all";
    GET "client/fs/ls/:id" "file_system.list" "client.file_system.list";
    GET "client/fs/stat/:id" "file_system.read" "client.file_system.stat";
    GET "client/fs/cat/:id" "file_system.read" "client.file_system.stream";
    GET "client/fs/readat/:id" "file_system.read" "client.file_system.stream";
    GET "client/fs/stream/:id" "file_system.read" "client.file_system.stream";
    GET "client/fs/logs/:id" "file_system.read" "client.file_system.logs";
    GET "client/stats" "client_stats.read" "nomad.client.stats";
    GET "deployments" "deployment.list" "nomad.deployment.list";
    GET "deployment/:id" "deployment.read" "nomad.deployment.get_deployment";
    GET "deployment/allocations/:id" "deployment.list" "nomad.deployment.allocations";
    PUT "deployment/allocation-health/:id" "deployment.write" "nomad.deployment.set_alloc_health";
    PUT "deployment/fail/:id" "deployment.write" "nomad.deployment.fail";
    PUT "deployment/pause/:id" "deployment.write" "nomad.deployment.pause";
    PUT "deployment/promote/:id" "deployment.write" "nomad.deployment.promote";
    PUT "deployment/unblock/:id" "deployment.write" "nomad.deployment.unblock";
    GET "evaluations" "eval.list" "nomad.eval.list";
    DELETE "evaluations" "eval.write" "nomad.eval.reap";
    GET "evaluation/:id" "eval.read" "nomad.eval.get_eval";
    GET "evaluation/:id/allocations" "eval.list" "nomad.eval.allocations";
    GET "jobs" "job.list" "nomad.job.list";
    PUT "jobs" "job.write" "nomad.job.register";
    GET "job/*id" "job.read" "nomad.job.get_job";
    PUT "job/*id" "job.write" "nomad.job.register";
    DELETE "job/*id" "job.write" "nomad.job.deregister";
    GET "job/*id/allocations" "job.list" "nomad.job.allocations";
    GET "job/*id/deployment" "job.read" "nomad.job.latest_deployment";
    GET "job/*id/deployments" "job.list" "nomad.job.deployments";
    GET "job/*id/evaluations" "job.list" "nomad.job.evaluations";
    GET "job/*id/scale" "job.read" "nomad.job.scale_status";
    GET "job/*id/submission" "job.read";
    GET "job/*id/summary" "job.read" "nomad.job_summary.get_job_summary";
    GET "job/*id/versions" "job.read" "nomad.job.get_job_versions";
    PUT "job/*id/dispatch" "job.write" "nomad.job.dispatch";
    PUT "job/*id/evaluate" "job.write" "nomad.job.evaluate";
    PUT "job/*id/periodic/force" "periodic.write" "nomad.periodic.force";
    PUT "job/*id/plan" "job.write" "nomad.job.plan";
    PUT "job/*id/revert" "job.write" "nomad.job.revert";
    PUT "job/*id/scale" "job.write" "nomad.job.scale";
    PUT "job/*id/stable" "job.write" "nomad.job.stable";
    PUT "job/*id/versions/:name/tag" "job.write";
    DELETE "job/*id/versions/:name/tag" "job.write";
    PUT "validate/job" "job.read" "nomad.job.validate";
    GET "namespaces" "namespace.list" "nomad.namespace.list_namespace";
    GET "namespace/:name" "namespace.read" "nomad.namespace.get_namespace";
    PUT "namespace" "namespace.write" "nomad.namespace.upsert_namespaces";
    PUT "namespace/:name" "namespace.write" "nomad.namespace.upsert_namespaces";
    DELETE "namespace/:name" "namespace.write" "nomad.namespace.delete_namespaces";
    GET "nodes" "node.list" "nomad.client.list";
    GET "node/:id" "node.read" "nomad.client.get_node";
    GET "node/:id/allocations" "node.list" "nomad.client.get_allocs";
    PUT "node/:id/drain" "node.write" "nomad.client.update_drain";
    PUT "node/:id/eligibility" "node.write" "nomad.client.update_eligibility";
    PUT "node/:id/evaluate" "node.write" "nomad.client.evaluate";
    PUT "node/:id/purge" "node.write" "nomad.client.deregister";
    GET "node/pools" "node_pool.list" "nomad.node_pool.list";
    GET "node/pool/:name" "node_pool.read" "nomad.node_pool.get_node_pool";
    GET "node/pool/:name/jobs" "node_pool.list" "nomad.node_pool.list_jobs";
    GET "node/pool/:name/nodes" "node_pool.list" "nomad.node_pool.list_nodes";
    PUT "node/pools" "node_pool.write" "nomad.node_pool.upsert_node_pools";
    PUT "node/pool/:name" "node_pool.write" "nomad.node_pool.upsert_node_pools";
    DELETE "node/pool/:name" "node_pool.write" "nomad.node_pool.delete_node_pools";
    GET "operator/keyring/keys" "keyring.list";
    PUT "operator/keyring/rotate" "keyring.write";
    DELETE "operator/keyring/key/:id" "keyring.write";
    GET "operator/autopilot/configuration" "operator.read";
    PUT "operator/autopilot/configuration" "operator.write";
    GET "operator/autopilot/health" "operator.read";
    GET "operator/raft/configuration" "operator.read";
    DELETE "operator/raft/peer" "operator.write";
    PUT "operator/raft/transfer-leadership" "operator.write";
    GET "operator/scheduler/configuration" "operator.read";
    PUT "operator/scheduler/configuration" "operator.write";
    GET "operator/snapshot" "operator.read";
    PUT "operator/snapshot" "operator.write";
    GET "plugins" "csi_plugin.list" "nomad.plugin.list";
    GET "plugin/csi/:id" "csi_plugin.read" "nomad.plugin.get";
    GET "regions" "region.list";
    GET "scaling/policies" "scaling.list" "nomad.scaling.list_policies";
    GET "scaling/policy/:id" "scaling.read" "nomad.scaling.get_policy";
    PUT "search" "search.read" "nomad.search.prefix_search";
    PUT "search/fuzzy" "search.read" "nomad.search.fuzzy_search";
    GET "services" "service_registration.list" "nomad.service_registration.list";
    GET "service/:name" "service_registration.read" "nomad.service_registration.get_service";
    DELETE "service/:name/:id" "service_registration.write" "nomad.service_registration.delete_by_id";
    GET "status/leader" "status.read";
    GET "status/peers" "status.read";
    PUT "system/gc" "system.write";
    PUT "system/reconcile/summaries" "system.write";
    GET "vars" "variables.list" "nomad.variables.list";
    GET "var/*path" "variables.read" "nomad.variables.read";
    PUT "var/*path" "variables.write" "nomad.variables.apply";
    DELETE "var/*path" "variables.write" "nomad.variables.apply";
    GET "volumes" "csi_volume.list" "nomad.volume.list";
    GET "volume/csi/*id" "csi_volume.read" "nomad.volume.get";
    PUT "volume/csi/*id" "csi_volume.write" "nomad.volume.register";
    DELETE "volume/csi/*id" "csi_volume.write" "nomad.volume.deregister";
    PUT "volume/csi/*id/create" "csi_volume.write" "nomad.volume.create";
    DELETE "volume/csi/*id/delete" "csi_volume.write" "nomad.volume.delete";
    DELETE "volume/csi/*id/detach" "csi_volume.write" "nomad.volume.unpublish";
    GET "volume/host/:id" "host_volume.read" "nomad.host_volume.get";
    PUT "volume/host/create" "host_volume.write" "nomad.host_volume.create";
    PUT "volume/host/register" "host_volume.write" "nomad.host_volume.register";
    DELETE "volume/host/:id" "host_volume.write" "nomad.host_volume.delete";
    PUT "client/volume/:action" "client_host_volume.write" "client.host_volume.create";
};

/// The path and query of a request.
pub(crate) type Target = ShortText<88>;

/// Counts a request when it arrives, as its endpoint does.
pub(crate) fn count(method: &Method) {
    metrics::count("nomad.nomad.rpc.request", 1);
    if method == Method::GET {
        metrics::count("nomad.nomad.rpc.query", 1);
    }
}

/// Notes a request that was answered.
pub(crate) fn note(method: &Method, target: &Target, status: StatusCode, start: Instant) {
    tracing::debug!(%method, path = target.as_str(), status = status.as_u16(), duration = ?start.elapsed(), "request complete");
    if status.is_server_error() {
        metrics::count("nomad.nomad.rpc.request_error", 1);
    }
}

/// A request whose endpoint is known; measured until this is dropped.
#[derive(Debug)]
pub(crate) struct Measured {
    timer: &'static str,
    start: Instant,
}

impl Measured {
    /// Counts a request of the route with this `path`.
    pub(crate) fn new(method: &Method, path: &str) -> Option<Measured> {
        let endpoint = find(method, path)?;
        metrics::count(endpoint.counter, 1);
        Some(Measured { timer: endpoint.timer, start: Instant::now() })
    }
}

impl Drop for Measured {
    fn drop(&mut self) {
        if !self.timer.is_empty() {
            metrics::time(self.timer, self.start);
        }
    }
}

fn find(method: &Method, path: &str) -> Option<&'static Endpoint> {
    let method = if method == Method::POST { "PUT" } else { method.as_str() };
    ENDPOINTS.iter().find(|endpoint| endpoint.path == path && endpoint.method == method)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn requests_count_as_the_calls_of_nomad() {
        let names = |method, path| find(&method, path).map(|endpoint| (endpoint.counter, endpoint.timer));
        let list = Some(("nomad.nomad.rpc.job.list", "nomad.nomad.job.list"));
        assert_eq!(names(Method::GET, "/v1/jobs"), list);
        let register = Some(("nomad.nomad.rpc.job.write", "nomad.nomad.job.register"));
        assert_eq!(names(Method::POST, "/v1/jobs"), register);
        assert_eq!(names(Method::PUT, "/v1/jobs"), register);
        assert_eq!(names(Method::GET, "/v1/agent/host"), Some(("nomad.nomad.rpc.agent.read", "")));
        assert_eq!(names(Method::GET, "/v1/metrics"), None);
    }
}
