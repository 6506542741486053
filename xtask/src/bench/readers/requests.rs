//! The requests that cost a server most.

/// A path with the body to put there; one without a body is read with GET.
pub(super) type Request = (&'static str, &'static str);

/// The requests of the readers. The filters match nothing, so they examine every record.
pub(super) const READS: &[Request] = &[
    ("/v1/allocations", ""),
    ("/v1/allocations?resources=true&namespace=*", ""),
    ("/v1/allocations?filter=ClientStatus==%22failed%22", ""),
    ("/v1/allocations?filter=TaskStates.t.State==%22dead%22", ""),
    ("/v1/allocations?per_page=100&filter=Job.Name%20matches%20%22w.*x%22", ""),
    ("/v1/evaluations", ""),
    ("/v1/jobs", ""),
    ("/v1/jobs/statuses", ""),
    ("/v1/jobs/queue", ""),
    ("/v1/jobs/queue/shares", ""),
    ("/v1/nodes?resources=true", ""),
    ("/v1/metrics?format=prometheus", ""),
    ("/v1/search", r#"{"Prefix":"ff","Context":"all"}"#),
    ("/v1/search/fuzzy", r#"{"Text":"nowhere","Context":"all"}"#),
    ("/v1/whatif", r#"{"Lose":{"Meta":{"rack":"r2"}}}"#),
    ("/v1/ui/overview", ""),
    ("/v1/ui/jobs", ""),
    ("/v1/ui/clients", ""),
    ("/v1/ui/topology", ""),
    ("/v1/ui/activity", ""),
    ("/v1/ui/queue", ""),
    ("/v1/ui/search?q=work", ""),
    ("/v1/ui/whatif?ask=lose&lose=meta.rack%3Dr7", ""),
];

/// The requests of an operator meanwhile.
pub(super) const UPKEEP: [Request; 2] = [("/v1/system/gc", "{}"), ("/v1/operator/snapshot", "")];
