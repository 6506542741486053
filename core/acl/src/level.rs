//! Rights that are steps of one ladder: agent, node, operator, quota, plugin.

/// The level of access to something.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub enum Level {
    /// Nothing is said.
    #[default]
    None,
    /// It may be listed.
    List,
    /// It may be read.
    Read,
    /// It may be changed.
    Write,
    /// It is refused, whatever else is said.
    Deny,
}

impl Level {
    /// The level that a policy names.
    #[must_use]
    pub fn parse(word: &str) -> Option<Level> {
        match word {
            "list" => Some(Level::List),
            "read" => Some(Level::Read),
            "write" => Some(Level::Write),
            "deny" => Some(Level::Deny),
            _ => None,
        }
    }

    /// The word in policies; empty for nothing.
    #[must_use]
    pub fn as_str(self) -> &'static str {
        match self {
            Level::None => "",
            Level::List => "list",
            Level::Read => "read",
            Level::Write => "write",
            Level::Deny => "deny",
        }
    }

    /// Tells whether rights of this level are enough for what needs `wanted`.
    #[must_use]
    pub fn allows(self, wanted: Level) -> bool {
        self != Level::Deny && self >= wanted
    }
}
