//! An agent's dealings with its host: ports, directories, the files that it keeps, signals, and the service manager.

pub mod directories;
mod error;
pub mod facts;
pub mod known_servers;
pub mod names;
pub mod notify;
pub mod ports;
pub mod reset_file;
pub mod signals;
pub mod tls_files;

pub use error::HostError;
