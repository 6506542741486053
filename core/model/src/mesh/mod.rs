//! The service mesh: who a service is, and who may call it. The blocks of a job are in `job`.

mod identity;
mod intention;

pub use identity::{MeshCertificate, MeshRoot, ServiceKey, SpiffeId};
pub use intention::{Decision, Intention, IntentionAction, IntentionError, MAX_INTENTIONS};
