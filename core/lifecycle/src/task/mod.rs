//! Decides what one task does next.
//!
//! ```text
//!           Start          Prepared        Started            Exited, policy says restart
//!  waiting ──────▶ preparing ──────▶ starting ─────▶ running ─────────────────────▶ backing off
//!     ▲               │ failed          │ failed       │ │ Stop                       │   │
//!     │               ▼                 ▼              │ ▼            delay is over    │   │ Stop
//!     │          (policy: as if it had ended)          │ (shutdown delay)              │   │
//!     │                                                │ stopping ── 5 s beyond kill_timeout: Kill
//!     └────────────────────────────────────────────────┼──┼────────────────────────────┘   │
//!                                  policy says no      ▼  ▼ Exited, Killed                 ▼
//!                                                      dead ◀──────────────────────────────┘
//! ```
//!
//! Preparing is a sequence of [`Step`]s. A dead task stays dead. What it reports is a [`TaskState`], kept in step with the machine.
//! Limits: restarts by the policy; events [`TaskState::MAX_EVENTS`]; a stop that the driver does not carry out
//! is enforced [`STOP_MARGIN`] after the kill timeout. A task counts as running until its driver confirms the end.

mod event;
mod machine;
mod rules;
mod stagger;
mod step;
mod stop;

pub use event::{Action, Event, Exit, StopCause};
pub(crate) use machine::{CUT_OFF, left_of_delay, start_of_unexplained_stop};
pub use machine::{EXPIRED, MOVED, TaskMachine};
pub use rules::{DEFAULT_KILL_SIGNAL, TaskRules};
pub use stagger::restart_stagger;
pub use step::Step;
pub use stop::STOP_MARGIN;
