//! Introductions: tokens by which a new client proves that an operator expects it.
//!
//! Limits: a client that the servers know already proves itself by its own secret, and needs none.

use model::{AllocId, IntroductionRules, Nanos, Node, Timestamp};
use serde_json::{Value, json};

use crate::identity::DEFAULT_AUDIENCE;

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

/// The claims of an introduction; `id` is random.
///
/// # Errors
/// [`TtlError`]
pub fn claims(
    rules: &IntroductionRules,
    region: &str,
    expected: &Expected,
    now: Timestamp,
    id: u128,
) -> Result<Value, TtlError> {
    if expected.ttl < Nanos::ZERO || expected.ttl > rules.longest_ttl {
        return Err(TtlError(rules.longest_ttl));
    }
    let ttl = if expected.ttl == Nanos::ZERO { rules.default_ttl } else { expected.ttl };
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

/// Whether verified claims introduce a client.
#[must_use]
pub fn introduces(claims: &Value, region: &str, node: &Node) -> bool {
    let subject = claims["sub"].as_str().unwrap_or_default();
    let name = claims["nomad_node_name"].as_str().unwrap_or_default();
    subject.starts_with(&format!("node-introduction:{region}:"))
        && (name.is_empty() || *node.name == *name)
        && claims["nomad_node_pool"] == *node.pool
}
