//! Signals by the names that job files use.

use std::fmt;
use std::str::FromStr;

/// Names and numbers on Linux, in order.
const NAMES: [(&str, i32); 32] = [
    ("SIGNULL", 0),
    ("SIGHUP", 1),
    ("SIGINT", 2),
    ("SIGQUIT", 3),
    ("SIGILL", 4),
    ("SIGTRAP", 5),
    ("SIGABRT", 6),
    ("SIGBUS", 7),
    ("SIGFPE", 8),
    ("SIGKILL", 9),
    ("SIGUSR1", 10),
    ("SIGSEGV", 11),
    ("SIGUSR2", 12),
    ("SIGPIPE", 13),
    ("SIGALRM", 14),
    ("SIGTERM", 15),
    ("SIGSTKFLT", 16),
    ("SIGCHLD", 17),
    ("SIGCONT", 18),
    ("SIGSTOP", 19),
    ("SIGTSTP", 20),
    ("SIGTTIN", 21),
    ("SIGTTOU", 22),
    ("SIGURG", 23),
    ("SIGXCPU", 24),
    ("SIGXFSZ", 25),
    ("SIGVTALRM", 26),
    ("SIGPROF", 27),
    ("SIGWINCH", 28),
    ("SIGIO", 29),
    ("SIGPWR", 30),
    ("SIGSYS", 31),
];

/// The range of real-time signals, as glibc and container engines number them.
const RTMIN: i32 = 34;
const RTMAX: i32 = 64;

/// A signal that can be sent.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Signal(i32);

/// A name that is no signal.
#[derive(Debug, PartialEq, Eq, thiserror::Error)]
#[error("invalid signal {0:?}")]
pub struct UnknownSignal(pub String);

impl Signal {
    /// Sent to stop a task unless its job says otherwise.
    pub const INTERRUPT: Self = Self(2);
    /// Cannot be ignored.
    pub const KILL: Self = Self(9);

    /// Returns the signal with this number.
    #[must_use]
    pub fn from_number(number: i32) -> Option<Self> {
        (1..32).contains(&number).then_some(Self(number))
    }

    /// Returns its number.
    #[must_use]
    pub fn number(self) -> i32 {
        self.0
    }

    /// Parses a name or number like `from_str`, and also accepts real-time signals such as `SIGRTMIN+3`.
    ///
    /// # Errors
    /// The text is not a signal.
    pub fn parse_with_real_time(text: &str) -> Result<Self, UnknownSignal> {
        text.parse().or_else(|unknown| real_time(text).map(Self).ok_or(unknown))
    }
}

fn real_time(text: &str) -> Option<i32> {
    let upper = text.to_ascii_uppercase();
    let name = upper.strip_prefix("SIG").unwrap_or(&upper);
    let offset = |digits: &str| digits.parse::<u8>().ok().map(i32::from);
    let number = match name.split_at_checked(6) {
        Some(("RTMIN+", digits)) => RTMIN + offset(digits)?,
        Some(("RTMAX-", digits)) => RTMAX - offset(digits)?,
        _ if name == "RTMIN" => RTMIN,
        _ if name == "RTMAX" => RTMAX,
        _ => text.parse().ok()?,
    };
    (RTMIN..=RTMAX).contains(&number).then_some(number)
}

/// Returns the names that a node announces as `os.signals`: those that job files may ask for.
#[must_use]
pub fn announced() -> String {
    let hidden = ["SIGSTKFLT", "SIGCHLD", "SIGURG", "SIGVTALRM", "SIGPWR"];
    let names: Vec<&str> =
        NAMES.iter().map(|(name, _)| *name).filter(|name| !hidden.contains(name)).collect();
    format!("{},SIGIOT", names.join(","))
}

impl FromStr for Signal {
    type Err = UnknownSignal;

    fn from_str(text: &str) -> Result<Self, Self::Err> {
        let unknown = || UnknownSignal(text.to_owned());
        if let Ok(number) = text.parse() {
            return Self::from_number(number).ok_or_else(unknown);
        }
        let upper = text.to_ascii_uppercase();
        let full = if upper.starts_with("SIG") { upper } else { format!("SIG{upper}") };
        let name = if full == "SIGIOT" { "SIGABRT" } else { &full };
        NAMES
            .iter()
            .find(|(known, number)| *known == name && *number != 0)
            .map(|(_, number)| Self(*number))
            .ok_or_else(unknown)
    }
}

impl fmt::Display for Signal {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        if let Some((name, _)) = NAMES.iter().find(|(_, number)| *number == self.0) {
            return f.write_str(name);
        }
        // Counted from the nearer end: container engines know only these names.
        match (self.0 - RTMIN, RTMAX - self.0) {
            (0, _) => f.write_str("SIGRTMIN"),
            (_, 0) => f.write_str("SIGRTMAX"),
            (above, below) if above <= below => write!(f, "SIGRTMIN+{above}"),
            (_, below) => write!(f, "SIGRTMAX-{below}"),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn signals_are_found_by_name_and_number() {
        for (text, number) in [("SIGTERM", 15), ("term", 15), ("SigUsr1", 10), ("9", 9), ("SIGIOT", 6)] {
            assert_eq!(text.parse::<Signal>().map(Signal::number), Ok(number), "{text}");
        }
        for text in ["", "SIG", "SIGNULL", "0", "32", "-1", "SIGFOO"] {
            assert_eq!(text.parse::<Signal>(), Err(UnknownSignal(text.to_owned())));
        }
        assert_eq!(UnknownSignal("NOPE".to_owned()).to_string(), "invalid signal \"NOPE\"");
        assert_eq!(Signal::INTERRUPT.to_string(), "SIGINT");
    }

    #[test]
    fn real_time_signals_are_counted_from_either_end() {
        let name = |text| Signal::parse_with_real_time(text).map(|signal| signal.to_string());
        for text in ["SIGHUP", "SIGRTMIN", "SIGRTMIN+15", "SIGRTMAX-14", "SIGRTMAX"] {
            assert_eq!(name(text).as_deref(), Ok(text));
        }
        assert_eq!(name("37").as_deref(), Ok("SIGRTMIN+3"));
        assert_eq!(name("rtmin+29").as_deref(), Ok("SIGRTMAX-1"));
        for text in ["SIGRTMIN+31", "SIGRTMIN-1", "SIGRTMAX+1", "SIGRTMIN+", "33", "65", "INVALID-SIGNAL"] {
            assert_eq!(name(text), Err(UnknownSignal(text.to_owned())));
        }
    }

    #[test]
    fn the_announced_names_are_those_that_nomad_nodes_announce() {
        let mut names: Vec<String> = announced().split(',').map(str::to_owned).collect();
        names.sort();
        let mut recorded: Vec<&str> = "SIGIOT,SIGPIPE,SIGTERM,SIGTRAP,SIGTSTP,SIGALRM,SIGFPE,SIGPROF,SIGSEGV,SIGXCPU,\
            SIGXFSZ,SIGNULL,SIGABRT,SIGKILL,SIGQUIT,SIGSTOP,SIGSYS,SIGUSR2,SIGWINCH,SIGBUS,SIGCONT,SIGHUP,SIGILL,SIGIO,\
            SIGTTIN,SIGTTOU,SIGUSR1,SIGINT"
            .split(',')
            .collect();
        recorded.sort_unstable();
        assert_eq!(names, recorded);
    }
}
