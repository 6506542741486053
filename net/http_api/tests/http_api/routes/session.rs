//! Recordings of one agent in their order: ids and secrets that were answered come back in later requests.

use std::collections::BTreeMap;

use serde_json::Value;

use super::populate::World;
use super::replay::Recording;
use super::shapes::RULES;

/// Fields whose values differ from run to run and are used again.
const IDS: [&str; 4] = ["AccessorID", "SecretID", "ID", "OneTimeSecretID"];

/// Recordings of one agent in their order.
pub(super) struct Session<'a> {
    world: &'a World,
    /// Recorded values, and those of this run.
    known: BTreeMap<String, String>,
    differences: Vec<String>,
}

impl<'a> Session<'a> {
    pub(super) fn new(world: &'a World) -> Session<'a> {
        Session { world, known: BTreeMap::new(), differences: Vec::new() }
    }

    /// Says what a recorded value is in this run.
    pub(super) fn know(&mut self, recorded: &str, here: impl Into<String>) {
        self.known.insert(recorded.to_owned(), here.into());
    }

    /// Returns the counterpart of a recorded value in this run.
    pub(super) fn here(&self, recorded: &str) -> String {
        self.known[recorded].clone()
    }

    /// Sends recorded requests and compares the answers.
    pub(super) async fn replay(&mut self, names: &[&str]) {
        for name in names {
            let recorded = Recording::load(name);
            let known: Vec<(&str, &str)> =
                self.known.iter().map(|(from, to)| (from.as_str(), to.as_str())).collect();
            let translated = Recording::load(name).replacing(&known);
            let answer = translated.send(self.world, None).await;
            self.differences.extend(translated.differences(&answer, RULES));
            if let Ok(body) = serde_json::from_str(&answer.text) {
                self.learn(recorded.body(), &body);
            }
        }
    }

    fn learn(&mut self, recorded: &Value, here: &Value) {
        match (recorded, here) {
            (Value::Object(recorded), Value::Object(here)) => {
                for (key, value) in recorded {
                    let Some(other) = here.get(key) else { continue };
                    match (value.as_str(), other.as_str()) {
                        (Some(value), Some(other)) if IDS.contains(&key.as_str()) && !value.is_empty() => {
                            self.know(value, other);
                        }
                        _ => self.learn(value, other),
                    }
                }
            }
            (Value::Array(recorded), Value::Array(here)) => {
                for (value, other) in recorded.iter().zip(here) {
                    self.learn(value, other);
                }
            }
            _ => {}
        }
    }

    /// Fails with everything that differed.
    pub(super) fn finish(self) {
        let found = self.differences;
        assert!(found.is_empty(), "{} differences:\n{}", found.len(), found.join("\n"));
    }
}
