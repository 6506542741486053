//! The scheduler against recorded decisions, and the properties that every plan must have.

#![expect(clippy::unwrap_used, reason = "a test that cannot read its input fails")]

mod absences;
mod affinities;
#[path = "../../benches/placements/cluster.rs"]
mod bench;
mod check;
mod clients;
mod cohorts;
mod compare;
mod config;
mod constraints;
mod counts;
mod csi;
mod decisions;
mod device_packing;
mod doubles;
mod explain;
mod explain_properties;
mod failed_rollouts;
mod generated;
mod golden;
mod groups;
mod homes;
mod host_networks;
mod hostile;
mod jobs;
mod load;
mod near_miss;
mod nodes;
mod numa;
mod overlaps;
mod places;
mod ports;
mod preempts;
mod properties;
mod quotas;
mod reference;
mod reschedule;
mod shares;
mod surplus;
mod swaps;
mod system;
mod system_distinct;
mod ties;
mod updates;
mod view;
mod volumes;
mod world;
mod world_node;
