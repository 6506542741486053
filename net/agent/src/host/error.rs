//! Errors of ports and files.

use std::path::PathBuf;

/// The host does not give an agent what it needs.
#[derive(Debug, thiserror::Error)]
pub enum HostError {
    /// A port is taken.
    #[error("cannot listen on {address}{}", owner.as_ref().map_or_else(String::new, |owner| format!(": in use by {owner}")))]
    Port {
        /// The address.
        address: String,
        /// The process that has it, if that can be found out.
        owner: Option<String>,
        /// The system's complaint.
        source: std::io::Error,
    },
    /// A file of the agent cannot be read or written.
    #[error("cannot use {}", path.display())]
    File {
        /// The file.
        path: PathBuf,
        /// The cause.
        source: std::io::Error,
    },
}
