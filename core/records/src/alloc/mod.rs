//! The parts of an allocation that need no job: its statuses, its tasks' states and events, and the metrics of its placement.

mod metrics;
mod near_miss;
mod reschedule;
mod status;
mod task_event;
mod task_state;
mod task_states;

pub use metrics::{AllocMetric, NodeScore, PassMetrics, ScorePart};
pub use near_miss::{ExhaustedAsk, Lack, NearMiss};
pub use reschedule::{RescheduleEvent, RescheduleTracker};
pub use status::{AllocTransition, ClientStatus, DesiredStatus, StopReason};
pub use task_event::{TaskEvent, TaskEventKind};
pub use task_state::{RunState, TaskState};
pub use task_states::TaskStates;
