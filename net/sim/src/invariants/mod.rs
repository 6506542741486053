//! Invariants that always hold, or hold in the end: one rule a file.
//!
//! | rule | when |
//! |---|---|
//! | [`node_room`] no node and no GPU is given more than it has | after every entry, where it changed something, on every server |
//! | [`one_each`] nothing is placed twice | after every entry, where it changed something, on every server |
//! | [`equal_states`] an entry does the same on all servers | after every entry |
//! | [`equal_states`] servers at one index have one state | after every 256th entry, and when healed |
//! | [`start_order`] nothing starts before its dependencies are met | after every entry, on every server |
//! | [`whole_gangs`] no gang is placed or evicted in part | after every entry, on every server |
//! | [`queue_order`] nothing starts in room that is held for a job ahead, except by backfill | after every entry, on every server |
//! | [`once`] what a client sent once is done once | after every entry |
//! | [`streams_whole`] event streams leave nothing out | after every event that somebody reads |
//! | [`session`] a server never shows an older state than before | after every read without a barrier |
//! | [`real_time`] reads and writes are linearizable | after every read behind a barrier and every acknowledged write |
//! | [`wanted_go_on`] no server has a client end what the cluster wants | after every push to a client |
//! | [`grace_kept`] a client that is back within its grace loses no task | at every proposal of a leader |
//! | [`accounted`] every index and summary agrees with its table | after every 256th entry, and when healed |
//! | [`jobs_kept`] no acknowledged job is lost | when healed |
//! | [`evals_end`] every evaluation ends, or waits for room | when healed |
//! | [`start_order`] nothing waits once its dependencies are met | when healed |
//! | [`queue_order`] every job that fits has left the queue | when healed |
//! | [`nodes_back`] every node is ready and takes allocations | when healed |
//! | [`changes_told`] blocking queries miss nothing | when healed |
//! | [`one_process`] every allocation that should run has its process, and nothing else runs | when healed |
//! | [`jobs_run`] every job has what it wants, running or done | when healed |
//!
//! No task may panic. That all servers have one history and nothing acknowledged is replaced is the [oracle](crate::oracle)'s own rule.

pub(crate) mod accounted;
pub(crate) mod changes_told;
pub(crate) mod equal_states;
pub(crate) mod evals_end;
pub(crate) mod grace_kept;
pub(crate) mod jobs_kept;
pub(crate) mod jobs_run;
pub(crate) mod node_room;
pub(crate) mod nodes_back;
pub(crate) mod once;
pub(crate) mod one_each;
pub(crate) mod one_process;
pub(crate) mod queue_order;
pub(crate) mod real_time;
pub(crate) mod session;
pub(crate) mod start_order;
pub(crate) mod streams_whole;
pub(crate) mod wanted_go_on;
pub(crate) mod whole_gangs;
