//! Series of metrics: a name with labels.

use std::borrow::Cow;

/// A name with its labels, in the order in which they were given.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct Series {
    /// Parts joined by dots, such as `nomad.raft.apply`.
    pub name: Cow<'static, str>,
    /// Labels, such as `job` and its name.
    pub labels: Vec<(&'static str, String)>,
}

impl Series {
    /// A series without labels.
    #[must_use]
    pub fn new(name: impl Into<Cow<'static, str>>) -> Self {
        Self { name: name.into(), labels: Vec::new() }
    }

    /// Adds a label.
    #[must_use]
    pub fn with(mut self, label: &'static str, value: impl Into<String>) -> Self {
        self.labels.push((label, value.into()));
        self
    }

    /// The value of a label, if it has one of that name.
    #[must_use]
    pub fn label(&self, name: &str) -> Option<&str> {
        self.labels.iter().find(|(label, _)| *label == name).map(|(_, value)| value.as_str())
    }
}
