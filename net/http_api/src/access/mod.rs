//! Authentication: the rights of a token by the state, and their description for agents that have no state.

mod describe;
mod resolve;

pub use describe::from_description;
pub use resolve::{AclSettings, Identity, authenticate, differs_in, revoked};

pub(crate) use describe::{TokenRights, describe};
pub(crate) use resolve::{ANONYMOUS, policy_names};
