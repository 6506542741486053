//! From the events of `tracing` to lines.

use std::io::Write as _;
use std::sync::Arc;

use parking_lot::Mutex;
use tracing::level_filters::LevelFilter;
use tracing::span::{Attributes, Id, Record};
use tracing::subscriber::Interest;
use tracing::{Event, Metadata, Subscriber};

use super::file::LogFile;
use super::follow;
use super::level::{Level, SharedLevel};
use super::line::Line;
use super::repeats::{Repeats, Verdict};
use super::syslog::{Syslog, severity};

/// The agent's own log level.
pub(super) static OWN: SharedLevel = SharedLevel::new(Level::Off);

/// Writes events everywhere they should go.
#[derive(Debug)]
pub(super) struct Sinks {
    pub(super) json: bool,
    pub(super) place: bool,
    /// Whether the systemd journal reads standard error.
    pub(super) journal: bool,
    pub(super) file: Option<Mutex<LogFile>>,
    pub(super) syslog: Option<Syslog>,
    pub(super) repeats: Mutex<Repeats>,
}

fn wants(metadata: &Metadata<'_>) -> bool {
    let most = OWN.get().max(follow::wanted());
    metadata.is_event() && most.shows(metadata.level().into(), metadata.target())
}

impl Subscriber for Sinks {
    fn register_callsite(&self, metadata: &'static Metadata<'static>) -> Interest {
        if wants(metadata) { Interest::always() } else { Interest::never() }
    }

    fn enabled(&self, metadata: &Metadata<'_>) -> bool {
        wants(metadata)
    }

    fn max_level_hint(&self) -> Option<LevelFilter> {
        Some(match OWN.get().max(follow::wanted()) {
            Level::Off => LevelFilter::OFF,
            Level::Error => LevelFilter::ERROR,
            Level::Warn => LevelFilter::WARN,
            Level::Info => LevelFilter::INFO,
            Level::Debug => LevelFilter::DEBUG,
            Level::Trace => LevelFilter::TRACE,
        })
    }

    fn event(&self, event: &Event<'_>) {
        let Some(line) = self.new_to_readers(Line::of(event)) else { return };
        if OWN.get().shows(line.level, line.target) {
            self.write(&line);
        }
        follow::tell(Arc::new(line));
    }

    // No span is ever enabled, so there is nothing to keep about them.
    fn new_span(&self, _: &Attributes<'_>) -> Id {
        Id::from_u64(1)
    }

    fn record(&self, _: &Id, _: &Record<'_>) {}

    fn record_follows_from(&self, _: &Id, _: &Id) {}

    fn enter(&self, _: &Id) {}

    fn exit(&self, _: &Id) {}
}

impl Sinks {
    /// The line, unless readers know it already. Who asks for details gets all of them.
    fn new_to_readers(&self, mut line: Line) -> Option<Line> {
        if line.level > Level::Info {
            return Some(line);
        }
        let place = line.place.unwrap_or((line.target, 0));
        let mut repeats = self.repeats.lock();
        match repeats.judge(line.time, place, &line.content()) {
            Verdict::Write { left_out: 0 } => Some(line),
            Verdict::Write { left_out } => {
                line.add("repeated", left_out.to_string());
                Some(line)
            }
            Verdict::TooMany => Some(line.left_out()),
            Verdict::Skip => None,
        }
    }

    /// Writes a line. A sink that fails loses it: there is no better place to say so.
    fn write(&self, line: &Line) {
        let text = if self.json { line.json(self.place) } else { line.text(self.place) };
        let prefix = if self.journal { format!("<{}>", severity(line.level)) } else { String::new() };
        let _ = std::io::stderr().write_all(format!("{prefix}{text}\n").as_bytes());
        if let Some(file) = &self.file {
            let _ = file.lock().write(&text);
        }
        if let Some(syslog) = &self.syslog {
            let _ = syslog.write(line.level, &text);
        }
    }
}
