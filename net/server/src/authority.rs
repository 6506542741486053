//! The authority of a region without `tls` blocks, brought to each of its servers: none takes it along when it is lost.
//!
//! Limits: what the authority is and who follows it, the agent knows; here it travels. Servers that were let in by such an
//! authority get it with their certificate, those that came by a join token ask for it at most every [`LOOK`]; a change is
//! brought to all by the leader.

use std::sync::Arc;
use std::time::Duration;

use futures::future::join_all;
use model::{Blob, NodeId};
use parking_lot::Mutex;
use raft::Member;
use tokio::sync::watch;
use wire::Connection;
use zeroize::Zeroizing;

use crate::leader_call::Calls;
use crate::protocol::{PeerRequest, PeerResponse, RotationProgress};
use crate::server_handle::Server;

/// Time between two looks.
const LOOK: Duration = Duration::from_secs(60);
/// The timeout for another server's answer.
const ANSWER: Duration = Duration::from_secs(3);
/// The first release does not know the questions.
const LEVEL: u8 = 1;

/// The link to the agent about the certificate authority: its progress in a rotation, and notices of changes.
#[derive(Clone)]
pub(crate) struct AuthorityDesk {
    standing: Arc<Mutex<RotationProgress>>,
    /// One out of a saved state, until the agent has taken it.
    restored: Arc<Mutex<Option<Zeroizing<Vec<u8>>>>>,
    news: watch::Sender<()>,
}

impl Default for AuthorityDesk {
    fn default() -> Self {
        Self { standing: Arc::default(), restored: Arc::default(), news: watch::Sender::new(()) }
    }
}

impl AuthorityDesk {
    /// Returns this server's progress in adopting the authority.
    pub(crate) fn standing(&self) -> RotationProgress {
        self.standing.lock().clone()
    }

    /// Hands over the authority out of a saved state.
    pub(crate) fn restored(&self, authority: Zeroizing<Vec<u8>>) {
        *self.restored.lock() = Some(authority);
        self.changed();
    }

    /// Says that the keyring has another authority than before.
    pub(crate) fn changed(&self) {
        self.news.send_replace(());
    }
}

/// A client that is connected to this server.
pub struct ConnectedClient {
    /// Its node.
    pub node: NodeId,
    /// Tells this connection from another one of the same node.
    pub number: u64,
    /// The connection.
    pub connection: Connection<wire::Client>,
}

/// Asks the other servers until the authority is here; a region whose agents all have `tls` blocks may have none.
pub(crate) async fn run(calls: Calls) {
    while matches!(calls.local.keyring.authority(), Ok(None)) {
        let own = &calls.local.this.address;
        for address in calls.addresses().into_iter().filter(|address| address != own) {
            if take(&calls, &address).await {
                return;
            }
        }
        tokio::time::sleep(LOOK).await;
    }
}

/// Takes the authority that the server at an address has; false if there is none.
async fn take(calls: &Calls, address: &str) -> bool {
    if !knows(calls, address).await {
        return false;
    }
    let keyring = &calls.local.keyring;
    let asked = calls.peer(address, &PeerRequest::Authority { door: keyring.public_sealing_key() }).await;
    let Ok(PeerResponse::Authority(Some(sealed))) = asked else { return false };
    match keyring.open_authority(&sealed).and_then(|opened| keyring.keep_authority(&opened)) {
        Ok(()) => {
            calls.local.authority.changed();
            true
        }
        Err(error) => {
            tracing::warn!(%error, address, "the CA of the region cannot be kept");
            false
        }
    }
}

async fn knows(calls: &Calls, address: &str) -> bool {
    let hello = calls.peer(address, &PeerRequest::Hello(calls.local.introduce())).await;
    matches!(hello, Ok(PeerResponse::Hello { this, .. }) if this.level >= LEVEL)
}

/// Hands the authority of this server to the one at an address.
async fn give(calls: &Calls, address: &str) -> bool {
    let Ok(PeerResponse::RootKeyDoor(door)) = calls.peer(address, &PeerRequest::RootKeyDoor).await else {
        return false;
    };
    let Ok(Some(sealed)) = calls.local.keyring.hand_over_authority(&door) else { return false };
    let kept: Result<PeerResponse, String> =
        calls.peer(address, &PeerRequest::KeepAuthority { sealed }).await;
    matches!(kept, Ok(PeerResponse::Done))
}

async fn standing_of(calls: &Calls, address: &str) -> Option<RotationProgress> {
    let asked = async {
        if !knows(calls, address).await {
            return None;
        }
        match calls.peer(address, &PeerRequest::Standing).await {
            Ok(PeerResponse::Standing(standing)) => Some(standing),
            Ok(_) | Err(_) => None,
        }
    };
    tokio::time::timeout(ANSWER, asked).await.ok().flatten()
}

impl Server {
    /// Follows changes of the authority in the keyring.
    #[must_use]
    pub fn authority_news(&self) -> watch::Receiver<()> {
        self.inner.calls.local.authority.news.subscribe()
    }

    /// Says that the authority in the keyring has changed.
    pub fn authority_changed(&self) {
        self.inner.calls.local.authority.changed();
    }

    /// Takes the authority out of a saved state that was restored; its clients know no other one.
    #[must_use]
    pub fn restored_authority(&self) -> Option<Zeroizing<Vec<u8>>> {
        self.inner.calls.local.authority.restored.lock().take()
    }

    /// Changes what other servers hear of how far this one has followed.
    pub fn change_standing(&self, change: impl FnOnce(&mut RotationProgress)) {
        let desk = &self.inner.calls.local.authority;
        change(&mut desk.standing.lock());
    }

    /// Returns this server's progress in adopting the authority.
    #[must_use]
    pub fn standing(&self) -> RotationProgress {
        self.inner.calls.local.authority.standing()
    }

    /// Asks the other servers of the group how far they have followed; none of one that does not answer or know.
    pub async fn standings(&self) -> Vec<(Member, Option<RotationProgress>)> {
        let (own, calls) = (self.inner.consensus.id(), &self.inner.calls);
        let members = self.inner.consensus.status().members.into_iter();
        let others = members.map(|one| one.member).filter(|member| member.id != own);
        let asked = others.map(|member| async move {
            let standing = standing_of(calls, &calls.local.book.address_of(&member)).await;
            (member, standing)
        });
        join_all(asked).await
    }

    /// Brings the authority of this server to all that have an older one, or the newest one here.
    pub async fn level_authority(&self, revision: u64) {
        let calls = &self.inner.calls;
        for (member, standing) in self.standings().await {
            let address = calls.local.book.address_of(&member);
            let done = match standing {
                Some(theirs) if theirs.revision < revision => {
                    tokio::time::timeout(ANSWER, give(calls, &address)).await.unwrap_or(false)
                }
                Some(theirs) if theirs.revision > revision => take(calls, &address).await,
                Some(_) | None => true,
            };
            if !done {
                tracing::debug!(
                    name = member.info.name,
                    "the CA of the region could not be brought to a server"
                );
            }
        }
    }

    /// The clients that are connected to this server.
    #[must_use]
    pub fn connected_clients(&self) -> Vec<ConnectedClient> {
        self.inner.clients.connected()
    }
}

/// Keeps an authority that another server has sealed for this one.
pub(crate) fn keep(local: &crate::peers::Local, sealed: &Blob) -> PeerResponse {
    let kept = local.keyring.open_authority(sealed).and_then(|opened| local.keyring.keep_authority(&opened));
    match kept {
        Ok(()) => {
            local.authority.changed();
            PeerResponse::Done
        }
        Err(error) => PeerResponse::Refused(wire::with_causes(&error)),
    }
}
