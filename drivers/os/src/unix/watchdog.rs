//! A shell that kills a process group at once if this process dies. Later, the group's number could be another program's.

use std::io::{self, Write as _};
use std::os::unix::process::CommandExt as _;
use std::process::{Child, Command, Stdio};

/// Reads the group, and kills it if the input ends before a second line.
const SCRIPT: &str = r#"read group && { read released || kill -s KILL -- "-$group"; }"#;

/// A running watchdog. Dropping it counts as this process's death.
#[derive(Debug)]
pub struct Watchdog(Child);

impl Watchdog {
    /// Starts one that has no group yet.
    pub fn start() -> io::Result<Self> {
        let mut shell = Command::new("/bin/sh");
        shell.args(["-c", SCRIPT, "watchdog"]).process_group(0);
        shell.stdin(Stdio::piped()).stdout(Stdio::null()).stderr(Stdio::null()).spawn().map(Self)
    }

    /// Returns its own pid.
    #[must_use]
    pub fn pid(&self) -> i32 {
        self.0.id().cast_signed()
    }

    /// Names its group.
    pub fn watch(&mut self, group: i32) {
        self.tell(&format!("{group}\n"));
    }

    /// Has it exit without killing anything.
    pub fn release(&mut self) {
        self.tell("released\n");
    }

    fn tell(&mut self, line: &str) {
        if let Some(input) = &mut self.0.stdin {
            // The work goes on without a watchdog that somebody has killed.
            let _ = input.write_all(line.as_bytes());
        }
    }
}
