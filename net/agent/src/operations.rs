//! The agent as the routes of operators see it.

use std::collections::BTreeSet;
use std::time::Duration;

use bytes::Bytes;
use control::autopilot::GroupHealth;
use futures::FutureExt;
use futures::future::BoxFuture;
use gossip::leaving::Listed;
use gossip::{KeyOrder, KeyReport, Status, leaving};
use http_api::cluster::Cluster as _;
use http_api::{
    ApiError, Departure, Joined, Membership, Operations, ParseJobError, ParseRequest, RegionAuthority,
    Renewal, Rollover,
};
use keyring::KeySource;
use pki::rollover::Step;
use server::MembershipFailure;
use trust::redeem::{Redeemed, Redemption};
use wire::ca::Presented;
use wire::{PeerIdentity, Role};

use crate::api_errors::{membership_error, restore_error, save_error, unavailable, unsupported};
use crate::backend::AgentBackend;
use crate::certificates::rotate;
use crate::new_hosts::{NO_KEY, NewHosts};

/// The error message of an agent whose certificates are not managed by its region's authority.
const IN_FILES: &str = "its certificates are in the files of its tls block: run 'nomadctl tls ca rotate -dir DIR' on \
                        the first server, see 'nomadctl help production'";

/// Words a failure as the API does.
fn internal(error: impl std::fmt::Display) -> ApiError {
    ApiError::internal(error.to_string())
}

impl AgentBackend {
    pub(crate) fn new_hosts(&self) -> Result<&NewHosts, ApiError> {
        self.new_hosts.as_ref().ok_or_else(|| unsupported(NO_KEY))
    }

    /// Joins the server at an address: its cluster when it is of this region, its gossip in any case.
    async fn join_one(&self, address: &str) -> Result<(), String> {
        let address = &self.config.rpc_address_of(address);
        let gossip = self.gossip.as_ref().ok_or("this agent is not a server")?;
        if let Some(trust) = &self.trust {
            if trust.meet_founder(address).await {
                return Ok(());
            }
            trust.meet(address).await?;
        }
        let region = match (gossip.region_of(address).await, &self.trust) {
            (Ok(region), _) => region,
            (Err(error), Some(trust)) => {
                return Err(trust.difference(address).await.unwrap_or_else(|| error.to_string()));
            }
            (Err(error), None) => return Err(error.to_string()),
        };
        if region == self.region {
            let server = self.server().map_err(|error| error.text().to_owned())?;
            server.join(std::slice::from_ref(address)).await.map_err(|error| error.to_string())?;
        }
        gossip.join(address).await.map(|_| ()).map_err(|error| error.to_string())
    }
}

impl Operations for AgentBackend {
    fn parse_job<'a>(
        &'a self,
        request: &'a ParseRequest,
        memory: usize,
    ) -> BoxFuture<'a, Result<Vec<u8>, ParseJobError>> {
        crate::job_parser::parse(request, memory).boxed()
    }

    fn save_state(&self, key: KeySource) -> BoxFuture<'_, Result<Bytes, ApiError>> {
        async move {
            let server = self.server()?;
            let has_keys = match &key {
                KeySource::Given(_) => true,
                KeySource::Configured => self.config.server.limits.snapshot_key_file.is_some(),
                KeySource::None => false,
            };
            let awaiting = rotate::awaiting_backup(server).filter(|_| has_keys);

            let archive = server.save_state(key).await.map_err(save_error)?;
            if let (Some(trust), Some(revision)) = (&self.trust, awaiting) {
                rotate::record_backup(trust, server, revision).await;
            }
            Ok(Bytes::from(archive))
        }
        .boxed()
    }

    fn restore_state(&self, archive: Bytes, key: KeySource) -> BoxFuture<'_, Result<usize, ApiError>> {
        async move {
            let mut others = self.known_regions();
            others.retain(|region| !region.eq_ignore_ascii_case(&self.config.region));
            let restored = self.server()?.restore_state(archive, key, others).await.map_err(restore_error)?;
            Ok(restored.unreadable)
        }
        .boxed()
    }

    fn health(&self) -> Option<GroupHealth> {
        self.server.as_ref()?.health()
    }

    fn remove_server<'a>(&'a self, id: &'a str) -> BoxFuture<'a, Result<(), ApiError>> {
        async move { self.server()?.remove_server(id).await.map_err(membership_error) }.boxed()
    }

    fn without_proof(&self) -> BoxFuture<'_, Vec<String>> {
        async move {
            match &self.server {
                Some(server) => server.without_proof().await,
                None => Vec::new(),
            }
        }
        .boxed()
    }

    fn transfer_leadership<'a>(&'a self, id: &'a str) -> BoxFuture<'a, Result<(), ApiError>> {
        async move { self.server()?.transfer_leadership(id).await.map_err(membership_error) }.boxed()
    }

    fn client_servers(&self) -> Option<Vec<String>> {
        self.link.get().map(|link| link.servers())
    }

    fn set_client_servers(&self, addresses: Vec<String>) -> BoxFuture<'_, Result<(), ApiError>> {
        async move {
            match self.link.get() {
                Some(link) => link.turn_to(addresses).await.map_err(internal),
                None => Err(unsupported("this agent is not a client")),
            }
        }
        .boxed()
    }

    fn join(&self, addresses: Vec<String>) -> BoxFuture<'_, Result<Joined, ApiError>> {
        async move {
            let mut joined = Joined::default();
            for address in addresses {
                match self.join_one(&address).await {
                    Ok(()) => joined.count += 1,
                    Err(problem) => joined.problems.push((address, problem)),
                }
            }
            Ok(joined)
        }
        .boxed()
    }

    fn gossip_keys(&self, order: KeyOrder) -> BoxFuture<'_, Result<KeyReport, ApiError>> {
        async move {
            match &self.gossip {
                Some(gossip) => Ok(gossip.keys(order).await),
                None => Err(unsupported("this agent is not a server")),
            }
        }
        .boxed()
    }

    fn join_token(&self, role: Role, valid: Duration) -> Result<String, ApiError> {
        self.new_hosts()?.invite(role, valid)
    }

    fn certify_host(&self, host: &Redemption) -> Result<Redeemed, ApiError> {
        self.new_hosts()?.certify(host)
    }

    fn renew_certificate<'a>(
        &'a self,
        shown: (&'a PeerIdentity, &'a Presented),
        member: &'a Renewal,
    ) -> BoxFuture<'a, Result<String, ApiError>> {
        Box::pin(crate::renewal::sign(self, shown, member))
    }

    fn hold(&self, given: &Membership) -> Result<(), ApiError> {
        if self.config.has_certificates() && given.certificate.is_none() {
            return crate::renewal::spread::hear(self, &given.authorities);
        }
        let trust = self.trust.as_ref().ok_or_else(|| ApiError::bad_request(IN_FILES))?;
        trust.hold(&given.authorities, given.certificate.as_deref()).map_err(ApiError::bad_request)
    }

    fn rollover(&self) -> BoxFuture<'_, Result<Rollover, ApiError>> {
        async move {
            if self.config.has_certificates() {
                return crate::renewal::spread::progress(self).await;
            }
            self.trust.as_ref().ok_or_else(|| unsupported(IN_FILES))?;
            rotate::rollover(self.server.as_ref()).await.map_err(internal)
        }
        .boxed()
    }

    fn roll_over(&self, step: Step, regardless: bool) -> BoxFuture<'_, Result<Rollover, ApiError>> {
        async move {
            let trust = self.trust.as_ref().ok_or_else(|| unsupported(IN_FILES))?;
            rotate::step(trust, self.server.as_ref(), step, regardless).await.map_err(ApiError::bad_request)
        }
        .boxed()
    }

    fn own_socket(&self) -> Option<String> {
        self.server.as_ref().map(|_| self.socket.display().to_string())
    }

    fn region_authority(&self) -> Result<RegionAuthority, ApiError> {
        let region = self.region.as_str().to_owned();
        let certificate = match &self.trust {
            Some(trust) => {
                trust.authority().ok_or_else(|| unavailable("this agent has no certificate yet"))?
            }
            None if self.config.has_certificates() => {
                let file = &self.config.tls.ca_file;
                let text = std::fs::read_to_string(file);
                let text = text.map_err(|error| internal(format!("cannot read {file}: {error}")))?;
                // Some keep a key in the same file.
                trust::each(&text).collect()
            }
            None => return Err(unsupported("agents with tls.insecure have no CA of their own")),
        };
        Ok(RegionAuthority { region, certificate })
    }

    fn is_leaving(&self, id: u64) -> bool {
        self.leaving.contains(id)
    }

    fn force_leave<'a>(
        &'a self,
        name: &'a str,
        listed: Listed,
    ) -> BoxFuture<'a, Result<Departure, ApiError>> {
        async move {
            let (bare, region) = match name.rsplit_once('.') {
                Some((bare, region)) if self.members().iter().any(|one| *one.profile.region == *region) => {
                    (bare, region)
                }
                _ => (name, self.region.as_str()),
            };
            let members = self.members();
            let named = |one: &&gossip::Member| *one.profile.name == *bare && *one.profile.region == *region;
            let (alive, mut gone): (Vec<_>, Vec<_>) =
                members.iter().filter(named).partition(|one| one.status == Status::Alive);
            // If a replaced server has the same name, the order is not meant for its successor.
            let group = self.server()?.view().status.members.into_iter().map(|one| one.member);
            let group = group.filter(|one| one.info.name == bare && region == self.region.as_str());
            let namesakes: BTreeSet<u64> = group
                .map(|one| one.id.0)
                .chain(members.iter().filter(named).map(|one| one.profile.id))
                .collect();
            let left = if region == self.region.as_str() {
                self.server()?.force_leave(name).await
            } else if alive.is_empty() {
                Ok(())
            } else {
                Err(MembershipFailure::Alive(name.to_owned()))
            };
            let departure = match left {
                // One of that name runs, and others are gone: those are meant.
                Err(MembershipFailure::Alive(_)) if !gone.is_empty() => Departure::Gone,
                // As for Nomad, it has left until it says that it is there.
                Err(error @ MembershipFailure::Alive(_)) => {
                    gone.extend(alive);
                    Departure::Stays(error.to_string())
                }
                // It was silent long enough for consensus; gossip may yet have to notice.
                Ok(()) => {
                    gone.extend(alive);
                    Departure::Gone
                }
                Err(error) => return Err(membership_error(error)),
            };
            let Some(gossip) = &self.gossip else { return Ok(departure) };
            // The leader of their region hears of it, too.
            for one in gone {
                leaving::announce(gossip, one.profile.id, listed).await;
                if one.status == Status::Alive && namesakes.len() == 1 {
                    self.leaving.expect(gossip.clone(), one.profile.id, listed);
                }
            }
            Ok(departure)
        }
        .boxed()
    }
}
