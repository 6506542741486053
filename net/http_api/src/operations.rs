//! The interface of the operators' routes to the agent behind them.
//!
//! Limits: no route logic here; what only the leader can do is asked of the leader only.

use std::time::Duration;

use bytes::Bytes;
use control::autopilot::GroupHealth;
use futures::future::BoxFuture;
use gossip::leaving::Listed;
use gossip::{KeyOrder, KeyReport};
use keyring::KeySource;
use model::{NodeId, SecretId};
use pki::rollover::{Stage, Step};
use serde::{Deserialize, Serialize};
use trust::redeem::{Redeemed, Redemption};
use wire::ca::Presented;
use wire::{PeerIdentity, Role};

use crate::{ApiError, ParseJobError, ParseRequest};

/// The result of an attempt to join servers.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Joined {
    /// The number of addresses that led to a server.
    pub count: usize,
    /// Addresses that did not, and why.
    pub problems: Vec<(String, String)>,
}

/// The authority of a region.
#[derive(Clone, Debug)]
pub struct RegionAuthority {
    /// The region.
    pub region: String,
    /// Its certificate, PEM; several while the region moves from one to another.
    pub certificate: String,
}

/// The certificates that a server gives a member of its region to keep it working.
#[derive(Clone, Debug, Serialize, Deserialize)]
#[serde(rename_all = "PascalCase")]
pub struct Membership {
    /// The authorities to trust, PEM.
    pub authorities: String,
    /// A new certificate for the member's key, PEM, if it needs one.
    #[serde(default)]
    pub certificate: Option<String>,
}

/// An agent that wants its certificate renewed, as the cluster knows it.
#[derive(Clone, Serialize, Deserialize)]
pub enum Renewal {
    /// A server, by its id in consensus.
    Server(u64),
    /// A client.
    Client {
        /// Its node.
        node: NodeId,
        /// Proves that it is that node.
        secret: SecretId,
    },
}

/// A region on its way from one authority to another.
#[derive(Clone, Debug, Serialize)]
#[serde(rename_all = "PascalCase")]
pub struct Rollover {
    /// The current stage.
    pub stage: Stage,
    /// Fingerprint of the authority that signs.
    pub authority: String,
    /// That of the one that is trusted besides.
    pub other: Option<String>,
    /// Servers and clients of the region.
    pub members: usize,
    /// The number of members that have not followed yet.
    pub behind_count: usize,
    /// Some of those, with the reason.
    pub behind: Vec<String>,
}

/// Everything the routes of operators need.
pub trait Operations: Send + Sync {
    /// Returns the JSON of a job file, parsed within `memory` bytes.
    fn parse_job<'a>(
        &'a self,
        request: &'a ParseRequest,
        memory: usize,
    ) -> BoxFuture<'a, Result<Vec<u8>, ParseJobError>>;

    /// Returns an archive of the newest state that this server has, with its root keys if there is a key for them.
    fn save_state(&self, key: KeySource) -> BoxFuture<'_, Result<Bytes, ApiError>>;

    /// Has every server replace its state by the one in an archive, once they have its root keys; only on the leader.
    /// Returns how many variables cannot be read, since no server has their root key.
    fn restore_state(&self, archive: Bytes, key: KeySource) -> BoxFuture<'_, Result<usize, ApiError>>;

    /// Returns how the servers are; none unless this one leads.
    fn health(&self) -> Option<GroupHealth>;

    /// Takes a server out of the group, by its id; only on the leader.
    fn remove_server<'a>(&'a self, id: &'a str) -> BoxFuture<'a, Result<(), ApiError>>;

    /// Names the servers that have joined without a proof that somebody wanted them.
    fn without_proof(&self) -> BoxFuture<'_, Vec<String>>;

    /// Hands leadership to a server, by its id; only on the leader.
    fn transfer_leadership<'a>(&'a self, id: &'a str) -> BoxFuture<'a, Result<(), ApiError>>;

    /// Returns the servers that this agent's client knows; none without a client.
    fn client_servers(&self) -> Option<Vec<String>>;

    /// Has this agent's client turn to other servers.
    fn set_client_servers(&self, addresses: Vec<String>) -> BoxFuture<'_, Result<(), ApiError>>;

    /// Joins the servers at these addresses, whatever their regions.
    fn join(&self, addresses: Vec<String>) -> BoxFuture<'_, Result<Joined, ApiError>>;

    /// Has the servers of all regions carry out an order about the keys of gossip.
    fn gossip_keys(&self, order: KeyOrder) -> BoxFuture<'_, Result<KeyReport, ApiError>>;

    /// Makes a one-time token for a new host of a role; only on a server that has the key of the authority.
    fn join_token(&self, role: Role, valid: Duration) -> Result<String, ApiError>;

    /// Signs the certificate of a new host that has a token.
    fn certify_host(&self, host: &Redemption) -> Result<Redeemed, ApiError>;

    /// Signs the certificate anew that a member has shown on its connection; only where the key of the authority is.
    fn renew_certificate<'a>(
        &'a self,
        shown: (&'a PeerIdentity, &'a Presented),
        member: &'a Renewal,
    ) -> BoxFuture<'a, Result<String, ApiError>>;

    /// Returns the authority that signs the certificates of this region.
    fn region_authority(&self) -> Result<RegionAuthority, ApiError>;

    /// Uses what a server of the region gives its members.
    fn hold(&self, given: &Membership) -> Result<(), ApiError>;

    /// Returns how far the region is on its way to another authority; only on the leader.
    fn rollover(&self) -> BoxFuture<'_, Result<Rollover, ApiError>>;

    /// Takes a step on that way; `regardless` leaves those behind that have not followed. Only on the leader.
    fn roll_over(&self, step: Step, regardless: bool) -> BoxFuture<'_, Result<Rollover, ApiError>>;

    /// Returns the path of the unix socket that only the agent's own user can open.
    fn own_socket(&self) -> Option<String>;

    /// Tells whether a server was just told to leave although it still answers.
    fn is_leaving(&self, id: u64) -> bool;

    /// Takes a failed server out, by its name; only on the leader.
    fn force_leave<'a>(&'a self, name: &'a str, listed: Listed)
    -> BoxFuture<'a, Result<Departure, ApiError>>;
}

/// The result of forcing a server to leave.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Departure {
    /// It is out, or nobody knew it.
    Gone,
    /// It answers, and is listed again as soon as it has heard of it; the text says what helps.
    Stays(String),
}
