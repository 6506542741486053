//! HTTP listeners: exposed paths and ingress by host name. Each request is routed on its own, so a connection that was
//! let through for one path or host gets nothing else with it.

mod message;
mod serve;
mod target;

pub(crate) use serve::serve;
