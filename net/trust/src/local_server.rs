//! The server of an agent, as far as the admission of other agents needs it.

use std::sync::Arc;

use futures::future::BoxFuture;
use gossip::SharedKeys;
use keyring::Keyring;

/// The server that runs in this agent.
pub trait LocalServer: Send + Sync {
    /// The keyring, which holds the authority of the region.
    fn keyring(&self) -> Arc<Keyring>;

    /// The gossip keys, by which servers prove themselves to each other.
    fn gossip_keys(&self) -> SharedKeys;

    /// Its place in the Raft group.
    fn status(&self) -> raft::Status;

    /// Whether the first ACL token has been made. A member of a group asks its leader; the error says that there is none.
    fn has_acl_tokens(&self) -> BoxFuture<'_, Result<bool, String>>;
}
