//! Killing a task's processes by their process group. One that leaves the group, as a daemon does, escapes.
//!
//! The number of a group may be another program's soon after the group has ended. So the task of a killed executor is ended at
//! once, by a watchdog, and never by whoever finds its state later.

use std::io;
use std::time::{Duration, Instant};

pub use os::process::descendants as of;
use os::watchdog::Watchdog;
use rustix::process::{Pid, Signal, getsid, kill_process_group, test_kill_process_group};

/// The processes of this executor's task.
#[derive(Debug)]
pub struct Family {
    watchdog: Watchdog,
    group: Option<Pid>,
}

impl Family {
    /// Starts the watchdog.
    pub fn new() -> io::Result<Self> {
        Ok(Self { watchdog: Watchdog::start()?, group: None })
    }

    /// Takes note of the task's first process, which leads its group.
    pub fn follow(&mut self, leader: i32) {
        self.group = Pid::from_raw(leader);
        self.watchdog.watch(leader);
    }

    /// Kills them and waits until they are gone. `reap` is called in every pass: the caller collects its zombies there.
    pub fn kill(&mut self, deadline: Duration, mut reap: impl FnMut()) {
        let Some(group) = self.group else { return };
        let is_gone = wait_until(deadline, || {
            let is_gone = kill_process_group(group, Signal::KILL).is_err();
            reap();
            is_gone
        });
        if is_gone {
            self.group = None;
            self.watchdog.release();
        }
    }
}

/// Waits for the watchdog of a dead executor, and returns 1 if the task's group is still there: its watchdog was killed too.
///
/// That keeps the task from running twice. The group is not killed, since it may be another program's by now.
pub fn kill_session(leader: i32, _start_ticks: u64, deadline: Duration) -> usize {
    let Some(group) = Pid::from_raw(leader) else { return 0 };
    // A task leads its session too, unlike the jobs of a shell.
    let is_foreign = || getsid(Some(group)).is_ok_and(|session| session != group);
    usize::from(!wait_until(deadline, || test_kill_process_group(group).is_err() || is_foreign()))
}

/// Polls a condition, and returns whether it has come true in time.
pub(super) fn wait_until(timeout: Duration, mut is_done: impl FnMut() -> bool) -> bool {
    let start = Instant::now();
    while !is_done() {
        if start.elapsed() >= timeout {
            return false;
        }
        std::thread::sleep(Duration::from_millis(1));
    }
    true
}
