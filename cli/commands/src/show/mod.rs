//! Output of commands, as text.
//!
//! Purpose: one function per answer, so that tests feed recorded answers and compare texts.
//! Limits: nothing is asked and nothing is printed here.

mod acl;
mod agent_info;
mod alloc;
mod alloc_tasks;
mod autopilot;
mod checks;
mod cluster;
mod csi;
mod deployment;
mod devices;
mod eval;
mod explain;
mod files;
mod job;
mod job_list;
mod metadata;
mod node;
mod node_list;
mod plan;
mod quota;
mod server;
mod service;
mod stats;
mod version;
mod volume;
mod what_if;

pub use acl::{
    acl_auth_method, acl_auth_method_list, acl_binding_rule, acl_binding_rule_list, acl_own_policies,
    acl_policy, acl_policy_list, acl_role, acl_role_list, acl_token, acl_token_list,
};
pub use agent_info::agent_info;
pub use alloc::{AllocPage, alloc_short, alloc_status, alloc_table};
pub use autopilot::{autopilot_config, autopilot_health};
pub use checks::alloc_checks;
pub use cluster::{
    namespace, namespace_list, node_pool, node_pool_list, pool_job_list, pool_node_list, scheduler_config,
};
pub use csi::{
    csi_external_volumes, csi_plugin, csi_plugin_list, csi_snapshots, csi_volume, csi_volume_list,
};
pub use deployment::deployment_list;
pub use eval::{eval_list, eval_status};
pub use explain::{explained, planned};
pub use files::{file_list, file_stat};
pub use job::{JobPage, job_status, summary_table};
pub use job_list::job_list;
pub use metadata::node_metadata;
pub use node::{NodePage, node_status};
pub use node_list::{NodeColumns, node_list};
pub use plan::{PlanPage, plan, plan_why, warnings_block};
pub use quota::{quota, quota_list};
pub use server::{members, raft_peers};
pub use service::{service_info, service_list, service_names};
pub use version::{VersionPage, job_version, scaling_events};
pub use volume::{volume, volume_claims, volume_list};
pub use what_if::what_if;

pub use frontend::follow::{DrainMonitor, EvalMonitor, Verdict, deployment_block};
