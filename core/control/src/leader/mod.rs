//! The leader's machines. One concern a file: restoring, changes of the state, evaluations, plans, nodes, reports of
//! clients, purged jobs, and timers.

mod changes;
mod clock;
mod ended_services;
mod evals;
mod graces;
mod leadership;
mod majority;
mod nodes;
mod own_stops;
mod plans;
mod proposals;
mod purged;
mod retries;
mod stranded;
mod successors;
mod system_jobs;
mod timers;
mod update_pause;
mod updates;
mod workers;

pub(crate) use leadership::Leader;
