//! Intentions: the rules that say which service may call which through the mesh.

use serde::{Deserialize, Serialize};

use super::ServiceKey;
use crate::Name;
use crate::word::words;

/// Most intentions whose destination is in one namespace.
pub const MAX_INTENTIONS: usize = 5_000;
const MAX_DESCRIPTION_BYTES: usize = 512;
const MAX_NAME_BYTES: usize = 128;

words! {
    /// The effect of an intention.
    IntentionAction {
        /// Connections are accepted.
        Allow = "allow",
        /// Connections are refused, and open ones are closed.
        Deny = "deny",
    }
}

/// A rule about connections from one service to another. Either may have [`ServiceKey::ANY`] for a part.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Intention {
    /// The caller.
    pub source: ServiceKey,
    /// The service that is called.
    pub destination: ServiceKey,
    /// Its effect.
    pub action: IntentionAction,
    /// A note for people.
    pub description: Name,
}

/// The reason why an intention is invalid.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum IntentionError {
    /// A name has other characters than names of services and namespaces have.
    #[error("{0:?} is not a valid name: use letters, digits and hyphens, or * for all")]
    Name(Name),
    /// One service is named in all namespaces.
    #[error("{0} names one service in every namespace: name its namespace, or use */*")]
    AnyNamespace(ServiceKey),
    /// The description is too long.
    #[error("the description is longer than {MAX_DESCRIPTION_BYTES} bytes")]
    Description,
}

impl Intention {
    /// Checks its names and its description.
    ///
    /// # Errors
    /// The first that is invalid.
    pub fn check(&self) -> Result<(), IntentionError> {
        for key in [&self.source, &self.destination] {
            if let Some(name) = [&key.namespace, &key.name].into_iter().find(|name| !is_pattern(name)) {
                return Err(IntentionError::Name(Name::clone(name)));
            }
            if &*key.namespace == ServiceKey::ANY && &*key.name != ServiceKey::ANY {
                return Err(IntentionError::AnyNamespace(key.clone()));
            }
        }

        if self.description.len() > MAX_DESCRIPTION_BYTES {
            return Err(IntentionError::Description);
        }
        Ok(())
    }

    /// Whether it applies to calls of `destination`.
    #[must_use]
    pub fn covers(&self, destination: &ServiceKey) -> bool {
        matches(&self.destination, destination)
    }

    /// Returns its rank among intentions that match: the more exact destination wins, then the more exact source.
    #[must_use]
    pub fn precedence(&self) -> u8 {
        3 * exact_parts(&self.destination) + exact_parts(&self.source) + 1
    }
}

fn is_pattern(name: &str) -> bool {
    let is_name = name.bytes().all(|byte| byte.is_ascii_alphanumeric() || byte == b'-');
    name == ServiceKey::ANY || (is_name && (1..=MAX_NAME_BYTES).contains(&name.len()))
}

fn matches(pattern: &ServiceKey, service: &ServiceKey) -> bool {
    (&*pattern.namespace == ServiceKey::ANY || pattern.namespace == service.namespace)
        && (&*pattern.name == ServiceKey::ANY || pattern.name.eq_ignore_ascii_case(&service.name))
}

fn exact_parts(pattern: &ServiceKey) -> u8 {
    u8::from(&*pattern.namespace != ServiceKey::ANY) + u8::from(&*pattern.name != ServiceKey::ANY)
}

/// The answer to whether one service may call another.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Decision<'a> {
    /// Whether it may.
    pub allowed: bool,
    /// The intention that says so. Without one, calls are allowed within a namespace only.
    pub intention: Option<&'a Intention>,
}

impl<'a> Decision<'a> {
    /// Decides by the matching intention with the highest precedence. Of two that differ only in case, a denial wins.
    pub fn of(
        intentions: impl IntoIterator<Item = &'a Intention>,
        source: &ServiceKey,
        destination: &ServiceKey,
    ) -> Self {
        let intention = intentions
            .into_iter()
            .filter(|intention| intention.covers(destination) && matches(&intention.source, source))
            .max_by_key(|intention| (intention.precedence(), intention.action == IntentionAction::Deny));
        let by_default = source.namespace == destination.namespace;
        let allowed = intention.map_or(by_default, |intention| intention.action == IntentionAction::Allow);
        Self { allowed, intention }
    }

    /// Returns the reason, to follow "allowed" or "denied".
    #[must_use]
    pub fn reason(&self) -> String {
        match self.intention {
            Some(Intention { source, destination, .. }) => {
                format!("by the intention {source} => {destination}")
            }
            None if self.allowed => "by default within a namespace".to_owned(),
            None => "by default between namespaces".to_owned(),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::IntentionAction::{Allow, Deny};
    use super::*;

    fn intention(source: &str, destination: &str, action: IntentionAction) -> Intention {
        let key = |text| ServiceKey::parse(text, "shop");
        Intention { source: key(source), destination: key(destination), action, description: Name::default() }
    }

    fn allows(intentions: &[Intention], source: &str, destination: &str) -> bool {
        let key = |text| ServiceKey::parse(text, "shop");
        Decision::of(intentions, &key(source), &key(destination)).allowed
    }

    #[test]
    fn without_intentions_only_calls_within_a_namespace_are_allowed() {
        assert!(allows(&[], "web", "db"));
        assert!(!allows(&[], "blog/web", "db"));
    }

    #[test]
    fn the_exact_destination_wins_over_the_exact_source() {
        let intentions = [
            intention("*/*", "*/*", Deny),
            intention("web", "*", Allow),
            intention("*", "db", Deny),
            intention("api", "db", Allow),
            intention("blog/*", "api", Allow),
        ];
        for (source, destination, expected) in [
            ("web", "api", true),
            ("web", "db", false),
            ("api", "db", true),
            ("api", "web", false),
            ("blog/web", "api", true),
            ("blog/web", "cache", false),
            ("blog/web", "blog/db", false),
        ] {
            assert_eq!(allows(&intentions, source, destination), expected, "{source} => {destination}");
        }
    }

    #[test]
    fn patterns_are_whole_names() {
        assert_eq!(intention("*/*", "db", Deny).check(), Ok(()));
        for source in ["web-*", "", "*/web", "a/b/c"] {
            assert!(intention(source, "db", Deny).check().is_err(), "{source}");
        }
    }
}
