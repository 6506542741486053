//! Trust between agents whose configuration has no `tls` block: one authority for their region, and who gets a certificate.
//!
//! ```text
//!  no certificate ── asks the servers that it knows ──▶ one has an authority: signs ──▶ member of the region
//!       │                                        └─▶ none has: they introduce each other, and the lowest id makes one
//!  member ── meets servers of another authority ──▶ stays with its own, and says how to leave
//!       │                                        └─▶ it came in the place of its own: asks again
//!       └── its servers renew its certificate in time (`distribute`), and move it to a new authority (`rotate`)
//! ```
//! Purpose: agents always speak mutual TLS, also those that nobody gave certificates. What a certificate is worth is decided
//! elsewhere; who gets one in `control::admission`.
//! Limits: an agent with a `tls` block takes no part, but for `redeem`. The first authority stays, or another one
//! that it vouches for.

mod authority;
pub(crate) mod distribute;
pub(crate) mod exchange;
mod founding;
mod install;
mod issue;
mod local_federation;
mod membership;
mod message;
pub(crate) mod redeem;
pub(crate) mod rotate;
mod seek;

use std::collections::BTreeMap;
use std::path::PathBuf;
use std::time::{Duration, SystemTime};

use control::admission::{AdmissionRules, Founder, RateLimiter};
use parking_lot::Mutex;
use server::Server;
use tokio::sync::watch;
use wire::{Endpoint, Region, Role};

pub(crate) use authority::{Authority, name_of, of_server as authority_of};
use membership::Membership;
pub(crate) use membership::{Start, certificates, each, record};

use crate::certificates::{certificate_error, with_regions};
use crate::config::AgentConfig;
use crate::error::AgentError;

/// Addresses that are asked, besides those of the configuration.
const MAX_NAMED: usize = 64;
/// The time that others wait for this agent's certificate before they get the reason that it has none.
const PATIENCE: Duration = Duration::from_secs(5);

/// The membership in its region of an agent without a `tls` block.
pub(crate) struct Trust {
    region: Region,
    role: Role,
    name: String,
    data_dir: PathBuf,
    /// The address at which others reach it.
    address: String,
    endpoint: Endpoint,
    server: Option<Server>,
    /// Servers that found the cluster together.
    expect: usize,
    /// Whether tokens are asked for here, and whether another region says who has one.
    acls: (bool, bool),
    rules: AdmissionRules,
    limiter: Mutex<RateLimiter>,
    /// The membership that this agent has, or had at startup: it stays with the first authority that it saw.
    kept: Mutex<Option<Membership>>,
    /// Servers that the configuration names.
    told: Vec<String>,
    /// Files with the authorities of other regions.
    regions: BTreeMap<String, String>,
    /// Authorities that servers of other regions on this host gave it, PEM.
    guests: Mutex<BTreeMap<Region, String>>,
    /// The addresses of servers that may have an authority.
    places: watch::Sender<Vec<String>>,
    /// The addresses at which it has reached servers that found the cluster with it; its own too, if that is named.
    founders: Mutex<Vec<String>>,
    /// The reason that there is no certificate yet.
    problem: Mutex<String>,
    trusted: watch::Sender<bool>,
    /// Held while the region takes a step to another authority.
    stepping: tokio::sync::Mutex<()>,
}

impl Trust {
    /// Builds the initial state. A server that has the authority, or can create it alone, has its certificate when this returns.
    pub(crate) fn new(
        config: &AgentConfig,
        start: &Start,
        (region, address): (&Region, &str),
        endpoint: &Endpoint,
        server: Option<&Server>,
        trusted: watch::Sender<bool>,
    ) -> Result<Self, AgentError> {
        let places = if server.is_some() { config.to_join() } else { Vec::new() };
        let role = if server.is_some() { Role::Server } else { Role::Client };
        let trust = Self {
            region: region.clone(),
            role,
            name: config.name.clone(),
            data_dir: config.data_dir.clone().unwrap_or_default(),
            address: address.to_owned(),
            endpoint: endpoint.clone(),
            server: server.cloned(),
            expect: config.server.bootstrap_expect,
            acls: (config.acl.enabled, crate::federation::authority(config)?.is_some()),
            rules: AdmissionRules { networks: config.tls.admit.clone() },
            limiter: Mutex::default(),
            kept: Mutex::new(start.bond(role, region)),
            told: places.clone(),
            regions: config.tls.regions.clone(),
            guests: Mutex::default(),
            places: watch::Sender::new(places),
            founders: Mutex::default(),
            problem: Mutex::new("no server was found yet".to_owned()),
            trusted,
            stepping: tokio::sync::Mutex::default(),
        };
        trust.begin()?;
        Ok(trust)
    }

    /// Uses the authority that is here, or makes it where nobody else could.
    fn begin(&self) -> Result<(), AgentError> {
        let Some(server) = &self.server else { return Ok(()) };
        let members = server.view().status.members;
        let is_alone = members.len() <= 1;
        let ca = match authority::of_server(server)? {
            Some(ca) => Some(ca),
            // The first release made one for each agent.
            None if !members.is_empty() => authority::of_first_release(&self.data_dir)?,
            None => None,
        };
        let has_nobody = is_alone && self.expect == 1 && self.places.borrow().is_empty();
        match ca {
            Some(ca) if !*self.trusted.borrow() => self.sign_own(&ca),
            // Whoever made the one that it knows is not here, and nobody else is named.
            None if has_nobody && !*self.trusted.borrow() => self.make_authority(),
            Some(_) | None => Ok(()),
        }
    }

    /// Makes the authority of the region.
    fn make_authority(&self) -> Result<(), AgentError> {
        let authority = Authority::new(crate::certificates::new_ca()?);
        tracing::info!(
            authority = membership::fingerprint(&authority.bundle()),
            "this server has made the authority that signs the certificates of its region"
        );
        self.sign_own(&authority)
    }

    /// Keeps an authority and signs this server's own certificate with it.
    fn sign_own(&self, authority: &Authority) -> Result<(), AgentError> {
        if let Some(server) = &self.server {
            authority.keep(&server.keyring())?;
        }
        let mut request = authority::request(self.role, &self.region);
        request.additional_addresses = crate::host_addresses();
        let pair = authority.issue(&request, SystemTime::now())?;
        self.belong(&Membership {
            authority: authority.bundle(),
            certificate: pair.cert_pem,
            key: pair.key_pem,
        })
    }

    /// Uses a certificate from now on, and keeps it.
    fn belong(&self, membership: &Membership) -> Result<(), AgentError> {
        let mut credentials = with_regions(membership.credentials()?, &self.regions)?;
        let guests = self.guests.lock().clone();
        for (region, authority) in guests {
            credentials = credentials.trusting(region, &authority).map_err(certificate_error)?;
        }
        // What cannot be used is not kept.
        self.endpoint.replace_credentials(&credentials).map_err(certificate_error)?;
        membership.save(&self.data_dir)?;
        *self.kept.lock() = Some(membership.clone());
        self.trusted.send_replace(true);
        Ok(())
    }

    /// Fingerprint of the authority that this agent belongs to, once there is one.
    pub(crate) fn fingerprint(&self) -> Option<String> {
        self.authority().map(|authority| membership::fingerprint(&authority))
    }

    /// Its certificate, PEM, with those of others that are trusted while the region moves.
    pub(crate) fn authority(&self) -> Option<String> {
        self.kept.lock().as_ref().map(|kept| kept.authority.clone())
    }

    /// Returns this server's description of itself for others that have no authority either.
    fn founder(&self) -> Option<Founder> {
        let status = self.server.as_ref()?.view().status;
        let voters = status.members.iter().filter(|one| one.voter).count();
        // A group that lost its certificates has met when most of it has.
        let expect = if voters == 0 { self.expect } else { voters / 2 + 1 };
        Some(Founder { id: status.id.0, expect })
    }

    /// Waits for this agent's certificate; whoever is at `address` may have it signed.
    ///
    /// # Errors
    /// Says why there is none yet.
    pub(crate) async fn admitted_at(&self, address: &str) -> Result<(), String> {
        let mut trusted = self.trusted.subscribe();
        if *trusted.borrow_and_update() {
            return Ok(());
        }
        self.look_at(address);
        let admitted = tokio::time::timeout(PATIENCE, trusted.wait_for(|trusted| *trusted)).await;
        match admitted {
            Ok(Ok(_)) => Ok(()),
            Ok(Err(_)) | Err(_) => Err(format!("this agent has no certificate yet: {}", self.problem())),
        }
    }

    /// Waits until this agent has its certificate.
    pub(crate) async fn settled(&self) {
        // The sender is this very value.
        let _ = self.trusted.subscribe().wait_for(|trusted| *trusted).await;
    }

    /// Returns the port at which others reach this agent.
    fn port(&self) -> u16 {
        self.address.rsplit_once(':').and_then(|(_, port)| port.parse().ok()).unwrap_or(0)
    }

    /// Notes an address at which a server may be.
    pub(crate) fn look_at(&self, address: &str) {
        self.places.send_if_modified(|places| {
            let is_new = address != self.address && !places.iter().any(|place| place == address);
            if is_new && places.len() < MAX_NAMED {
                places.push(address.to_owned());
            }
            is_new
        });
    }

    /// Asks for a certificate anew, beginning with the server at an address.
    fn start_over(&self, address: &str) {
        self.look_at(address);
        self.trusted.send_replace(false);
    }

    fn problem(&self) -> String {
        self.problem.lock().clone()
    }
}
