//! Drives the machine of an allocation with written events and reads what it does.

mod alloc_order;
mod check_results;
mod disk;
mod earlier_ends;
mod events;
mod expiry;
mod garbage;
mod interruptions;
mod lost_dir;
mod offers;
mod poststart;
mod reattach;
mod reconcile;
mod restart;
mod restart_delays;
mod restart_order;
mod rolling_restart;
mod script;
mod stops;
mod upgrades;
