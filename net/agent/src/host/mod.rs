//! An agent's dealings with its host: ports, directories, the files that it keeps, signals, and the service manager.

pub(crate) mod directories;
mod error;
pub(crate) mod facts;
pub(crate) mod known_servers;
pub(crate) mod names;
pub(crate) mod notify;
pub(crate) mod ports;
pub(crate) mod reset_file;
pub(crate) mod signals;
pub(crate) mod task_unit;
pub(crate) mod tls_files;

pub use error::HostError;
