//! One event as it is written.

use std::fmt::{Debug, Write as _};
use std::time::SystemTime;

use primitives::Timestamp;
use serde_json::{Map, Value};
use tracing::field::{Field, Visit};

use super::Level;

/// One event.
#[derive(Clone, Debug)]
pub struct Line {
    /// The time of the event.
    pub time: Timestamp,
    /// The severity.
    pub level: Level,
    /// The source module, such as `client::engine`.
    pub target: &'static str,
    /// File and line of the code that says it.
    pub place: Option<(&'static str, u32)>,
    message: String,
    fields: Vec<(&'static str, String)>,
}

impl Line {
    pub(super) fn of(event: &tracing::Event<'_>) -> Self {
        let metadata = event.metadata();
        let mut line = Self {
            time: SystemTime::now().into(),
            level: metadata.level().into(),
            target: metadata.target(),
            place: metadata.file().zip(metadata.line()),
            message: String::new(),
            fields: Vec::new(),
        };
        event.record(&mut line);
        line
    }

    /// A line for the caller to print, whatever the log's level.
    #[must_use]
    pub fn now(level: Level, target: &'static str, message: String) -> Self {
        Self { time: SystemTime::now().into(), level, target, place: None, message, fields: Vec::new() }
    }

    /// A line of the log's own.
    pub(super) fn own(message: String) -> Self {
        let time = Timestamp(0);
        Self { time, level: Level::Warn, target: "telemetry", place: None, message, fields: Vec::new() }
    }

    /// Adds a value at the end.
    pub(super) fn add(&mut self, name: &'static str, value: String) {
        self.fields.push((name, value));
    }

    /// A line that says that there are too many of this kind.
    pub(super) fn left_out(self) -> Self {
        let message = format!("{}: more lines like this one are left out for a minute", self.message);
        Self { message, fields: Vec::new(), ..self }
    }

    /// Message and values, without what differs each time: when it was said.
    pub(super) fn content(&self) -> String {
        let mut text = self.message.clone();
        for (name, value) in &self.fields {
            // Writing to a String cannot fail.
            let _ = write!(text, " {name}={value}");
        }
        text
    }

    /// As people read it, without an end of line; `place` adds file and line of the code.
    #[must_use]
    pub fn text(&self, place: bool) -> String {
        let level = format!("[{}]", self.level.as_str());
        let mut text = format!("{} {level:<7} ", self.milliseconds());
        if let Some((file, line)) = self.place.filter(|_| place) {
            // Writing to a String cannot fail.
            let _ = write!(text, "{file}:{line}: ");
        }
        let _ = write!(text, "{}: {}", self.target.replace("::", "."), self.message);
        for (at, (name, value)) in self.fields.iter().enumerate() {
            let quoted = value.is_empty() || value.contains([' ', '"', '\n', '=']);
            let value = if quoted { format!("{value:?}") } else { value.clone() };
            let _ = write!(text, "{} {name}={value}", if at == 0 { ":" } else { "" });
        }
        text
    }

    /// As programs read it.
    #[must_use]
    pub fn json(&self, place: bool) -> String {
        let mut entries = Map::new();
        let mut add = |name: &str, value: String| entries.insert(name.to_owned(), Value::String(value));
        add("@level", self.level.as_str().to_lowercase());
        add("@message", self.message.clone());
        add("@module", self.target.replace("::", "."));
        add("@timestamp", self.time.to_string());
        if let Some((file, line)) = self.place.filter(|_| place) {
            add("@caller", format!("{file}:{line}"));
        }
        for (name, value) in &self.fields {
            add(name, value.clone());
        }
        Value::Object(entries).to_string()
    }

    /// The time to the millisecond.
    fn milliseconds(&self) -> String {
        let text = self.time.to_string();
        let (seconds, rest) = text.split_at_checked(19).unwrap_or((&text, ""));
        let digits = rest.trim_start_matches('.').trim_end_matches('Z');
        format!("{seconds}.{:0<3.3}Z", digits)
    }
}

impl Visit for Line {
    fn record_debug(&mut self, field: &Field, value: &dyn Debug) {
        if field.name() == "message" {
            self.message = format!("{value:?}");
        } else {
            self.fields.push((field.name(), format!("{value:?}")));
        }
    }

    fn record_str(&mut self, field: &Field, value: &str) {
        if field.name() == "message" {
            value.clone_into(&mut self.message);
        } else {
            self.fields.push((field.name(), value.to_owned()));
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_line_reads_as_nomads_do() {
        let mut line = Line::own("allocation updates".to_owned());
        line.time = Timestamp(1_795_363_051_732_100_000);
        line.fields = vec![("added", "1".to_owned()), ("why", "two words".to_owned())];
        let expected =
            "2026-11-22T15:57:31.732Z [WARN]  telemetry: allocation updates: added=1 why=\"two words\"";
        assert_eq!(line.text(false), expected);
        line.time = Timestamp(1_795_363_051_000_000_000);
        assert!(line.text(false).starts_with("2026-11-22T15:57:31.000Z "), "{}", line.text(false));
        let json: Value = serde_json::from_str(&line.json(false)).unwrap();
        assert_eq!((&json["@level"], &json["added"]), (&"warn".into(), &"1".into()));
    }
}
