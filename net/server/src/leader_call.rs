//! Asking the leader: this server itself when it leads, another one over `nomad/peer` otherwise.
//!
//! Limits: a call is tried until [`PATIENCE`] is over while nobody leads; it is sent anew only after an answer
//! that says it was not carried out.

use std::sync::Arc;
use std::time::Duration;

use raft::Consensus;
use tokio::time::Instant;
use wire::ca::CertInfo;
use wire::{Connection, Endpoint, Expect, Pool, Region, Target, with_causes};

use crate::peers::Local;
use crate::protocol::{PEER_FRAME, PeerRequest, PeerResponse};

/// The time a call waits for a leader.
const PATIENCE: Duration = Duration::from_secs(5);
/// The timeout for one server's answer, on top of the time that the request itself waits.
const LIMIT: Duration = Duration::from_secs(15);
/// The extra time allowed for each placement of a plan.
const PER_PLACEMENT: Duration = Duration::from_micros(500);
/// The timeout for connecting to a server when only its certificate is needed.
const TO_CONNECT: Duration = Duration::from_secs(2);
/// The longest time that a server which belongs to its group goes without a leader.
const WITHOUT_LEADER: Duration = Duration::from_secs(5);
/// Time between two tries; it grows by a quarter each time, as thousands of clients may wait for the same leader.
const PAUSE: Duration = Duration::from_millis(50);
const LONGEST_PAUSE: Duration = Duration::from_millis(400);
/// Connections to other servers.
const MAX_PEERS: usize = 64;

/// The router of calls to the leader.
#[derive(Clone)]
pub(crate) struct Calls {
    pub(crate) consensus: Consensus,
    pub(crate) local: Local,
    pool: Arc<Pool<wire::Peer>>,
    region: Region,
}

impl Calls {
    pub(crate) fn new(consensus: Consensus, local: Local, endpoint: Endpoint, region: Region) -> Self {
        Self { consensus, local, pool: Arc::new(Pool::new(endpoint, MAX_PEERS)), region }
    }

    /// Asks the leader.
    pub(crate) async fn leader(&self, request: PeerRequest) -> Result<PeerResponse, String> {
        // A plan is large, and no other leader knows its token: no copy is kept for a second try.
        if matches!(request, PeerRequest::Submit { .. }) && self.consensus.leadership().current().leading {
            return Some(self.local.answer(request, true).await)
                .filter(|response| !matches!(response, PeerResponse::NotLeader))
                .ok_or_else(|| "no leader".to_owned());
        }
        let deadline = Instant::now() + PATIENCE;
        let mut pause = PAUSE;
        loop {
            let problem = match self.try_leader(&request).await {
                Ok(PeerResponse::NotLeader) => "no leader".to_owned(),
                Ok(response) => return Ok(response),
                Err(problem) => problem,
            };
            if Instant::now() >= deadline {
                return Err(problem);
            }
            tokio::time::sleep(pause).await;
            pause = (pause + pause / 4).min(LONGEST_PAUSE);
        }
    }

    async fn try_leader(&self, request: &PeerRequest) -> Result<PeerResponse, String> {
        let leadership = self.consensus.leadership().current();
        if leadership.leading {
            return Ok(self.local.answer(request.clone(), true).await);
        }
        let leader = leadership.leader.ok_or_else(|| "no cluster leader".to_owned())?;
        self.peer(&self.local.book.address_of(&leader), request).await
    }

    async fn connection(&self, address: &str) -> Result<(Target, Connection<wire::Peer>), String> {
        let addr = wire::resolve(address).await.map_err(|error| with_causes(&error))?;
        let target = Target { addr, expect: Expect::server(self.region.clone()) };
        let connection = self.pool.get(&target).await.map_err(|error| with_causes(&error))?;
        Ok((target, connection))
    }

    /// Describes the certificate of the server at an address; none if it does not answer.
    pub(crate) async fn certificate_of(&self, address: &str) -> Option<CertInfo> {
        let connecting = tokio::time::timeout(TO_CONNECT, self.connection(address));
        connecting.await.ok()?.ok()?.1.certificate()
    }

    /// Whether the server at an address proves that it has the key with this fingerprint.
    pub(crate) async fn has_key(&self, address: &str, key: [u8; 32]) -> bool {
        let fits = |shown: Option<CertInfo>| shown.is_some_and(|shown| shown.key_fingerprint == key);
        if fits(self.certificate_of(address).await) {
            return true;
        }
        // A connection shows the key that it was made with, which may have been replaced since.
        let Ok(addr) = wire::resolve(address).await else { return false };
        self.pool.forget(&Target { addr, expect: Expect::server(self.region.clone()) });
        fits(self.certificate_of(address).await)
    }

    /// Asks the server at an address.
    pub(crate) async fn peer(&self, address: &str, request: &PeerRequest) -> Result<PeerResponse, String> {
        let (target, connection) = self.connection(address).await?;
        let call = wire::frame::call(&connection, request, PEER_FRAME);
        let limit = LIMIT + PER_PLACEMENT * placements(request);
        match tokio::time::timeout(limit, call).await {
            Ok(Ok(response)) => Ok(response),
            Ok(Err(error)) => {
                if connection.is_closed() {
                    self.pool.forget(&target);
                }
                Err(with_causes(&error))
            }
            Err(_) => Err(format!("{address} did not answer within {limit:?}")),
        }
    }

    /// Whether this server leads or knows who does.
    pub(crate) fn knows_leader(&self) -> bool {
        let leadership = self.consensus.leadership().current();
        leadership.leading || leadership.leader.is_some()
    }

    /// Whether this server neither leads nor has heard of a leader for long.
    pub(crate) fn is_cut_off(&self) -> bool {
        let leads = self.consensus.leadership().current().leading;
        !leads && self.consensus.status().leader_heard.is_none_or(|ago| ago >= WITHOUT_LEADER)
    }

    /// Addresses of all servers of the region.
    pub(crate) fn addresses(&self) -> Vec<String> {
        let members = self.consensus.status().members;
        members.iter().map(|one| self.local.book.address_of(&one.member)).collect()
    }
}

/// Returns the number of placements in a request.
fn placements(request: &PeerRequest) -> u32 {
    let PeerRequest::Submit { outcome, .. } = request else { return 0 };
    let placements: usize = outcome.plan.placements.iter().map(|run| run.placements.len()).sum();
    u32::try_from(placements).unwrap_or(u32::MAX)
}
