//! Errors of a configuration.

use std::path::PathBuf;

/// An error in a configuration.
#[derive(Debug, thiserror::Error)]
pub enum ConfigError {
    /// A file or folder cannot be read.
    #[error("cannot read configuration {}", path.display())]
    Read {
        /// The path.
        path: PathBuf,
        /// The cause.
        source: std::io::Error,
    },
    /// A file is longer than [`super::MAX_FILE`].
    #[error("configuration {} is longer than {} bytes", path.display(), super::MAX_FILE)]
    TooLong {
        /// The file.
        path: PathBuf,
    },
    /// The text is no HCL and no JSON.
    #[error("{file}:{line}: {problem}")]
    Syntax {
        /// The file.
        file: String,
        /// Line, from 1.
        line: usize,
        /// A description of the expected syntax.
        problem: String,
    },
    /// An address template is well-formed, but matches nothing on this host.
    #[error("{0}: this host has no such address")]
    NoSuchAddress(String),
    /// A key does not exist.
    #[error("{file}:{line}: unknown key \"{key}\"{}", hint.as_ref().map_or_else(String::new, |hint| format!(": did you mean \"{hint}\"?")))]
    UnknownKey {
        /// The file.
        file: String,
        /// Line, from 1.
        line: usize,
        /// The key with the blocks around it.
        key: String,
        /// The nearest key that exists.
        hint: Option<String>,
    },
    /// A key requests a feature that does not exist here, and ignoring it would be dangerous.
    #[error("{file}:{line}: \"{key}\" is not supported: {why}")]
    Unsupported {
        /// The file.
        file: String,
        /// Line, from 1.
        line: usize,
        /// The key with the blocks around it.
        key: String,
        /// The reason that it is unsupported.
        why: &'static str,
    },
    /// A value has another type than its key.
    #[error("{file}:{line}: \"{key}\" must be {wanted}")]
    WrongType {
        /// The file.
        file: String,
        /// Line, from 1.
        line: usize,
        /// The key with the blocks around it.
        key: String,
        /// The type that the key must have.
        wanted: &'static str,
    },
    /// The settings contradict each other or lack something.
    #[error("{0}")]
    Invalid(String),
}
