//! One task of an allocation, from its block to what a driver starts.

mod dev_endpoint;
mod driver_config;
mod env;
pub(crate) mod env_file;
pub(crate) mod file;
mod gang_env;
mod interpolate;
mod long_metadata;
mod look_up;
mod ports;
mod resolve;
mod signal;
mod template_error;
mod unsupported;
mod upstream_env;

pub(crate) use crate::shared::context::AllocContext;
pub(crate) use dev_endpoint::{dev_endpoint, joins_dev_network, services_of};
pub(crate) use env::{DENIED_ENVIRONMENT, service_environment};
pub(crate) use file::{Rights, write as write_file};
pub(crate) use interpolate::{NO_SECRETS, Scope};
pub(crate) use long_metadata::note_of_long_metadata;
pub(crate) use look_up::ask;
pub(crate) use ports::{inner_port, known_ports, published_ports};
pub(crate) use resolve::{ResolveError, Scene, record_service_environment, resolve, resources, task_port};
pub(crate) use signal::send_signal;
pub(crate) use template_error::TemplateError;
pub(crate) use unsupported::{unsupported_in_group, unsupported_in_task};
pub(crate) use upstream_env::upstream_address;
