//! Errors of logins.

use url::{Position, Url};

/// An error from verifying a user's identity.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum LoginError {
    /// The token is not one of the issuer, or not one for us, or not valid now.
    #[error("unable to validate provided token: {0}")]
    Token(String),
    /// The issuer cannot be asked.
    #[error("{}: {problem}", without_credentials(.url))]
    Issuer {
        /// The requested URL.
        url: String,
        /// The error message.
        problem: String,
    },
    /// The way to log in cannot be used as it is configured.
    #[error("{0}")]
    Config(String),
    /// The login through a browser was not begun here, or too long ago.
    #[error("{0}")]
    Unknown(&'static str),
}

/// These errors reach the log, and callers who are not logged in.
fn without_credentials(url: &str) -> String {
    match Url::parse(url) {
        Ok(parsed) if url.contains('@') => {
            format!("{}://{}", parsed.scheme(), &parsed[Position::BeforeHost..])
        }
        _ => url.to_owned(),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_credentials_in_a_url_are_not_shown() {
        let error = LoginError::Issuer {
            url: "https://me:secret@id.invalid/keys".to_owned(),
            problem: "down".to_owned(),
        };
        assert_eq!(error.to_string(), "https://id.invalid/keys: down");
    }
}
