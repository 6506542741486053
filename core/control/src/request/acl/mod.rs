//! Documents about who may do what, checked before they reach the log.

mod login;
mod policy;
mod token;

use model::Nanos;

pub use login::{admit_auth_method, admit_binding_rule};
pub use policy::{admit_policy, admit_role};
pub use token::{NewToken, admit_token};

/// Longest description, and longest name of a token.
const MAX_TEXT: usize = 256;

/// A document is not accepted. The text says why, in the words that clients know.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
#[error("{0}")]
pub struct AclError(pub String);

/// The minimum and maximum lifetime of anything that expires.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Lifetimes {
    /// The lower bound.
    pub shortest: Nanos,
    /// The upper bound.
    pub longest: Nanos,
}

/// The problems with the first document of a request.
#[derive(Debug, Default)]
struct Problems(Vec<String>);

impl Problems {
    fn add_if(&mut self, wrong: bool, text: impl FnOnce() -> String) {
        if wrong {
            self.0.push(text());
        }
    }

    fn finish(self, what: &str) -> Result<(), AclError> {
        if self.0.is_empty() {
            return Ok(());
        }
        let count = self.0.len();
        let noun = if count == 1 { "error" } else { "errors" };
        let lines: String = self.0.iter().map(|line| format!("\t* {line}\n")).collect();
        Err(AclError(format!("{what} 0 invalid: {count} {noun} occurred:\n{lines}\n")))
    }
}

/// Whether a name has 1 to 128 letters, digits and hyphens.
fn is_name(name: &str) -> bool {
    (1..=128).contains(&name.len()) && name.bytes().all(|byte| byte.is_ascii_alphanumeric() || byte == b'-')
}
