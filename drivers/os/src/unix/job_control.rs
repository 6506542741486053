//! Job control for a program in a process group of its own, so that it behaves like a member of its caller's.
//!
//! The program gets the terminal only when it asks for it. Until then, keys such as Ctrl-C signal the caller, which passes them on.

use std::fs::File;

use rustix::process::{Pid, Signal, getpgrp, getsid, kill_current_process_group, kill_process_group};
use rustix::termios::{tcgetpgrp, tcsetpgrp};

use super::signals::with_blocked;

/// The controlling terminal, shared with a process group. Dropping it takes the terminal back.
pub(super) struct SharedTerminal {
    terminal: File,
    group: Pid,
}

impl SharedTerminal {
    /// Opens the terminal, if there is one.
    pub(super) fn open(group: Pid) -> Option<Self> {
        Some(Self { terminal: File::open("/dev/tty").ok()?, group })
    }

    /// Lends the terminal to a program that has stopped for want of it, or else stops the caller as well, so that its shell takes over.
    pub(super) fn follow_stop(&self, signal: i32) {
        let wants_terminal = [libc::SIGTTIN, libc::SIGTTOU].contains(&signal);
        // Without a shell above the caller, as under `ssh -t`, nobody would continue the program.
        let is_unattended = signal == libc::SIGTSTP && getsid(None) == Ok(getpgrp());
        // Either group may have ended meanwhile.
        if is_unattended || (wants_terminal && self.pass(getpgrp(), self.group)) {
            let _ = kill_process_group(self.group, Signal::CONT);
        } else if wants_terminal || self.pass(self.group, getpgrp()) {
            let _ = kill_current_process_group(Signal::TSTP);
        }
    }

    /// Moves the foreground if `from` has it, and returns whether it did.
    fn pass(&self, from: Pid, to: Pid) -> bool {
        tcgetpgrp(&self.terminal) == Ok(from)
            && with_blocked(libc::SIGTTOU, || tcsetpgrp(&self.terminal, to).is_ok())
    }
}

impl Drop for SharedTerminal {
    fn drop(&mut self) {
        self.pass(self.group, getpgrp());
    }
}
