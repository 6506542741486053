//! The endpoints, one noun a file.
//!
//! The index of an answer (`X-Nomad-Index`):
//!
//! - A record has its own modify index, and its table's when it is not there.
//! - A list has the newest of the tables that it is made from. So have the allocations, evaluations or deployments of one
//!   object and `/v1/jobs/statuses`, but a query that already waits for those is answered only when they change.
//! - Answers that are computed from the whole state (`…/explain`, `/v1/whatif`, `/v1/ui/…`) have the state's.
//! - A write has its own.
//! - Answers that do not come from the state (`/v1/status`, `/v1/agent`, `/v1/client`, Raft, parse, validate) have none.

mod acl;
mod agent;
mod alloc_data;
mod allocations;
mod allocations_of;
mod client;
mod client_allocs;
mod csi;
mod csi_access;
mod csi_reads;
mod csi_register;
mod csi_remove;
mod csi_storage;
mod deployments;
mod detached;
mod diagnostics;
mod errors;
mod evaluations;
mod events;
mod exec;
mod explain;
mod files;
mod forward_agent;
mod history;
mod intentions;
mod job;
mod job_adoption;
mod job_history;
mod job_launches;
mod job_list;
mod job_operations;
mod job_parse;
mod job_plan;
mod job_queue;
mod job_reads;
mod job_region;
mod job_scale;
mod job_statuses;
mod job_versions;
mod job_writes;
mod jobs;
mod keyring;
mod lifetime;
mod locate;
mod logs;
mod members;
mod metrics;
mod monitor;
mod namespaces;
mod node_list;
mod node_pools;
mod node_volumes;
mod nodes;
mod openapi;
mod operator;
mod operator_autopilot;
mod operator_raft;
mod operator_snapshot;
mod other_regions;
mod pages;
mod quotas;
mod reading;
mod rebalance;
mod scaling;
mod scheduler_workers;
mod search;
mod search_fuzzy;
mod search_prefix;
mod service_choice;
mod service_lists;
mod services;
mod status;
mod trust;
mod ui;
mod unlicensed;
mod usage;
mod variables;
mod volume_lists;
mod volume_paths;
mod volume_provision;
mod volumes;

pub(crate) use errors::refused;
pub(crate) use job_writes::draft_with_id;
pub use node_volumes::MadeVolume;
pub(crate) use node_volumes::ask_node;
pub use pages::{SharedJobIndex, keep_job_index};

use crate::RouteTable;
use crate::cluster::Cluster;

/// The table of all endpoints.
#[must_use]
pub fn all<C: Cluster>() -> RouteTable<C> {
    let groups = [
        acl::routes::<C>(),
        jobs::routes(),
        job::routes(),
        job_adoption::routes(),
        job_launches::routes(),
        job_operations::routes(),
        job_scale::routes(),
        job_statuses::routes(),
        job_versions::routes(),
        alloc_data::routes(),
        allocations::routes(),
        client::routes(),
        client_allocs::routes(),
        exec::routes(),
        files::routes(),
        logs::routes(),
        nodes::routes(),
        node_pools::routes(),
        namespaces::routes(),
        quotas::routes(),
        evaluations::routes(),
        deployments::routes(),
        explain::routes(),
        rebalance::routes(),
        history::routes(),
        usage::routes(),
        search::routes(),
        services::routes(),
        intentions::routes(),
        scaling::routes(),
        status::routes(),
        agent::routes(),
        members::routes(),
        trust::routes(),
        openapi::routes(),
        operator::routes(),
        operator_raft::routes(),
        operator_autopilot::routes(),
        operator_snapshot::routes(),
        keyring::routes(),
        variables::routes(),
        diagnostics::routes(),
        monitor::routes(),
        search_fuzzy::routes(),
        ui::routes(),
        pages::routes(),
        unlicensed::routes(),
        volumes::routes(),
        csi::routes(),
        node_volumes::routes(),
    ];
    RouteTable::new(groups.into_iter().flatten().chain(events::routes()).chain(job_queue::routes()))
        .with_static_files(|path| web::file(path).is_some())
}
