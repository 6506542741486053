//! Job types and their differences.

mod batch;
mod coming_growth;
mod fall_back;
mod generic;
mod give_way;
mod hold;
mod later_steps;
mod make_way;
mod quota_hold;
mod resize;
mod return_home;
mod service;
mod small_steps;
mod stay;
mod swap;
mod sysbatch;
mod system;
mod system_blocked;
mod system_deployment;
mod system_diff;
mod system_distinct;
mod system_health;
mod system_plan;
mod system_surplus;
mod system_survey;
mod system_version;
mod writer;

pub(crate) use batch::batch;
pub(crate) use service::service;
pub(crate) use sysbatch::sysbatch;
pub(crate) use system::system;
