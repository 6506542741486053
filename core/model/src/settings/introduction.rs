//! The rules for introducing new clients.

use primitives::Nanos;

/// The treatment of a new client that has no introduction.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default)]
pub enum Enforcement {
    /// Nothing.
    None,
    /// The servers' log says so.
    #[default]
    Warn,
    /// It is refused.
    Strict,
}

impl Enforcement {
    /// Every word of configurations.
    pub const ALL: [Self; 3] = [Self::None, Self::Warn, Self::Strict];

    /// The word in configurations.
    #[must_use]
    pub const fn as_str(self) -> &'static str {
        match self {
            Self::None => "none",
            Self::Warn => "warn",
            Self::Strict => "strict",
        }
    }
}

/// The enforcement and the lifetimes of introductions.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct IntroductionRules {
    /// The treatment of a client without one.
    pub enforcement: Enforcement,
    /// The default lifetime of an introduction.
    pub default_ttl: Nanos,
    /// The maximum lifetime of an introduction.
    pub longest_ttl: Nanos,
}

impl Default for IntroductionRules {
    fn default() -> Self {
        Self {
            enforcement: Enforcement::default(),
            default_ttl: Nanos::from_mins(5),
            longest_ttl: Nanos::from_mins(30),
        }
    }
}
