//! Errors of logins.

/// An error from verifying a user's identity.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum LoginError {
    /// The token is not one of the issuer, or not one for us, or not valid now.
    #[error("unable to validate provided token: {0}")]
    Token(String),
    /// The issuer cannot be asked.
    #[error("{url}: {problem}")]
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
