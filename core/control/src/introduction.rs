//! Introductions: tokens by which a new client proves that an operator expects it.
//!
//! Limits: a client that the servers know already proves itself by its own secret, and needs none.

use model::{AllocId, Nanos, Node, Timestamp};
use serde_json::{Value, json};

use crate::identity::DEFAULT_AUDIENCE;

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

/// The rules for introducing clients.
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

/// The client that is expected.
#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub struct Expected {
    /// Its name; any when empty.
    pub name: String,
    /// Its pool; `default` when empty.
    pub pool: String,
    /// The lifetime of the introduction; zero for the default.
    pub ttl: Nanos,
}

/// An introduction cannot be valid for so long.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
#[error("the TTL of an introduction must be between 0 and {0}")]
pub struct TtlError(Nanos);

impl IntroductionRules {
    /// The claims of an introduction; `id` is random.
    ///
    /// # Errors
    /// [`TtlError`]
    pub fn claims(
        &self,
        region: &str,
        expected: &Expected,
        now: Timestamp,
        id: u128,
    ) -> Result<Value, TtlError> {
        if expected.ttl < Nanos::ZERO || expected.ttl > self.longest_ttl {
            return Err(TtlError(self.longest_ttl));
        }
        let ttl = if expected.ttl == Nanos::ZERO { self.default_ttl } else { expected.ttl };
        let seconds = |time: Timestamp| time.0.div_euclid(1_000_000_000);
        let pool = if expected.pool.is_empty() { "default" } else { &expected.pool };
        let name = &expected.name;
        Ok(json!({
            "aud": DEFAULT_AUDIENCE, "jti": AllocId(id).to_string(),
            "sub": format!("node-introduction:{region}:{pool}:{name}:default"),
            "iat": seconds(now), "nbf": seconds(now), "exp": seconds(now + ttl),
            "nomad_node_name": name, "nomad_node_pool": pool,
        }))
    }
}

/// Whether verified claims introduce a client.
#[must_use]
pub fn introduces(claims: &Value, region: &str, node: &Node) -> bool {
    let subject = claims["sub"].as_str().unwrap_or_default();
    let name = claims["nomad_node_name"].as_str().unwrap_or_default();
    subject.starts_with(&format!("node-introduction:{region}:"))
        && (name.is_empty() || *node.name == *name)
        && claims["nomad_node_pool"] == *node.pool
}
