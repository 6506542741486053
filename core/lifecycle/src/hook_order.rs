//! The order in which the tasks of an allocation start and stop.
//!
//! ```text
//!  start: prestart (each to its end) and prestart sidecars (running) ▶ main ▶ poststart (once main has started)
//!  stop:  leader ▶ main and what prepares ▶ sidecars ▶ then poststop runs to its end ▶ mesh sidecars
//! ```

use model::{Phase, RunState, TaskState};

/// Whether a task of `phase` may start, given the phases and states of the tasks that it may have to wait for.
pub fn may_start<'a>(phase: Phase, mut tasks: impl Iterator<Item = (Phase, &'a TaskState)>) -> bool {
    match phase {
        Phase::Prestart | Phase::PrestartSidecar => true,
        Phase::Main => tasks.all(|(phase, state)| prepared(phase, state)),
        Phase::Poststart | Phase::PoststartSidecar => tasks.all(|(phase, state)| {
            phase != Phase::Main || state.state == RunState::Running || state.successful()
        }),
        Phase::Poststop => {
            tasks.all(|(phase, state)| phase == Phase::Poststop || state.state == RunState::Dead)
        }
    }
}

fn prepared(phase: Phase, state: &TaskState) -> bool {
    match phase {
        Phase::Prestart => state.successful(),
        Phase::PrestartSidecar => state.state == RunState::Running,
        Phase::Main | Phase::Poststart | Phase::PoststartSidecar | Phase::Poststop => true,
    }
}
