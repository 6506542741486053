//! The endpoints, one noun a file.
//!
//! Which index (`X-Nomad-Index`) a route answers with:
//!
//! | routes | index |
//! |---|---|
//! | `/v1/jobs`, `/v1/node/pool/:name/jobs` | newest of jobs and summaries |
//! | `/v1/job/:id`, `versions`, `submission` | the job's own modify index; of all jobs when it is not there |
//! | `/v1/job/:id/allocations` | newest of the job's allocations; of all allocations when it has none |
//! | `/v1/job/:id/evaluations` | newest of the job's evaluations; of all evaluations when it has none |
//! | `/v1/job/:id/deployment(s)` | newest of the job's deployments; of all deployments when it has none |
//! | `/v1/job/:id/summary` | the summary's modify index |
//! | `/v1/allocations`, `/v1/evaluations`, `/v1/deployments`, `/v1/nodes` | the table's |
//! | `/v1/allocation/:id`, `/v1/evaluation/:id`, `/v1/deployment/:id`, `/v1/node/:id` | the record's |
//! | `/v1/node/:id/allocations`, `…/allocations` of evaluations and deployments | newest of those allocations |
//! | `/v1/quotas`, `/v1/quota/:name`, their usages | the newest of all tables that they follow from |
//! | `/v1/namespaces`, `/v1/node/pools`, lists of `/v1/acl` | the table's |
//! | `/v1/scaling/policies`, `/v1/scaling/policy/:id` | the newest of the policies, or the table's |
//! | `/v1/services`, `/v1/service/:name`, `…/services` of jobs and allocations | the table's |
//! | `/v1/vars`, `/v1/operator/keyring/keys`, `/.well-known/jwks.json` | the table's |
//! | `/v1/var/:path` | the variable's own modify index; of all variables when it is not there |
//! | `/v1/volumes?type=host`, `/v1/volumes/claims`; `/v1/volume/host/:id` | the table's; the volume's |
//! | `…/explain` of jobs, allocations and evaluations, `/v1/whatif` | the state's |
//! | `/v1/ui/…` | the state's |
//! | `/v1/jobs/statuses` | the newest modify index on the page |
//! | writes | the index of the write |
//! | `/v1/status/*`, `/v1/regions`, `/v1/agent/*`, `/v1/client/*`, parse, validate | none |
//! | `/v1/operator/raft/*`, `/v1/operator/autopilot/*`, `/v1/operator/snapshot` | none |

mod acl;
mod agent;
mod alloc_data;
mod allocations;
mod body;
mod client;
mod client_allocs;
mod csi;
mod csi_register;
mod csi_remove;
mod csi_storage;
mod deployments;
mod diagnostics;
mod errors;
mod evaluations;
mod events;
mod exec;
mod explain;
mod files;
mod forward_agent;
mod job;
mod job_adoption;
mod job_launches;
mod job_queue;
mod job_reads;
mod job_region;
mod job_rights;
mod job_scale;
mod job_statuses;
mod job_versions;
mod job_writes;
mod jobs;
mod keyring;
mod locate;
mod logs;
mod members;
mod monitor;
mod namespaces;
mod node_pools;
mod node_volumes;
mod nodes;
mod operator;
mod operator_autopilot;
mod operator_raft;
mod operator_snapshot;
mod pages;
mod quotas;
mod reading;
mod scaling;
mod search;
mod search_fuzzy;
mod services;
mod status;
mod trust;
mod ui;
mod unlicensed;
mod variables;
mod volumes;

pub use alloc_data::{HEIR, heir_proof};
pub use node_volumes::MadeVolume;
pub(crate) use node_volumes::ask_node;

pub(crate) use body::field;
pub(crate) use errors::refused;
pub(crate) use events::EVENT_STREAM;
pub(crate) use job_writes::job_draft;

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
        search::routes(),
        services::routes(),
        scaling::routes(),
        status::routes(),
        agent::routes(),
        members::routes(),
        trust::routes(),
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
    RouteTable::new(groups.into_iter().flatten().chain(events::routes()).chain([job_queue::route()]))
}
