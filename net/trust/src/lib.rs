//! Trust between agents whose configuration has no `tls` block: one authority for their region, and who gets a certificate.
//!
//! ```text
//!  no certificate ── asks the servers that it knows ──▶ one has an authority: signs ──▶ member of the region
//!       │                                        └─▶ none has: they introduce each other, and the lowest id makes one
//!  member ── meets servers of another authority ──▶ stays with its own, and says how to leave
//!       │                                        └─▶ it came in the place of its own: asks again
//!       └── its servers renew its certificate in time, and move it to a new authority (`agent::certificates`)
//! ```
//! Purpose: agents always speak mutual TLS, also those that nobody gave certificates. What a certificate is worth is decided
//! elsewhere; who gets one in `pki::admission`.
//! Limits: an agent with a `tls` block takes no part, but for [`redeem`], [`certificates`] and [`authority_folder`]. The
//! first authority stays, or another one that it vouches for.

#![forbid(unsafe_code)]

mod authority;
pub mod authority_folder;
pub mod certificates;
mod error;
mod founding;
mod install;
mod issue;
mod local_federation;
mod local_server;
mod membership;
mod message;
pub mod redeem;
mod seek;

use std::collections::BTreeMap;
use std::net::IpAddr;
use std::path::PathBuf;
use std::time::{Duration, SystemTime};

pub use authority::{Authority, holding, name_of};
pub use error::{CertificateError, certificate_error};
pub use local_server::LocalServer;
use membership::Membership;
pub use membership::{Start, each, fingerprint, record, recorded_certificates};
use parking_lot::Mutex;
use pki::admission::{AdmissionRules, Founder, RateLimiter};
use tokio::sync::watch;
use wire::{Endpoint, Region, Role};

use crate::certificates::with_regions;

/// Addresses that are asked, besides those of the configuration.
const MAX_NAMED: usize = 64;
/// The time that others wait for this agent's certificate before they get the reason that it has none.
const PATIENCE: Duration = Duration::from_secs(5);

/// The part of an agent's configuration that its [`Trust`] follows.
#[derive(Debug)]
pub struct TrustSettings {
    /// The agent's region.
    pub region: Region,
    /// Its name.
    pub name: String,
    /// The directory that keeps its certificate.
    pub data_dir: PathBuf,
    /// The address at which others reach it.
    pub address: String,
    /// Lists the addresses of the host, for the certificate that a server signs for itself.
    pub host_addresses: fn() -> Vec<IpAddr>,
    /// The number of servers that found the cluster together.
    pub expect: usize,
    /// The servers that a server is told to join.
    pub join: Vec<String>,
    /// Whether ACLs are enabled.
    pub acls: bool,
    /// Whether another region says who has a token.
    pub tokens_are_elsewhere: bool,
    /// The hosts that a server admits.
    pub rules: AdmissionRules,
    /// Files with the authorities of other regions.
    pub regions: BTreeMap<String, String>,
}

/// The membership in its region of an agent without a `tls` block.
pub struct Trust {
    region: Region,
    role: Role,
    name: String,
    data_dir: PathBuf,
    /// The address at which others reach it.
    address: String,
    endpoint: Endpoint,
    server: Option<Box<dyn LocalServer>>,
    host_addresses: fn() -> Vec<IpAddr>,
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
    pub fn new(
        settings: TrustSettings,
        start: &Start,
        endpoint: &Endpoint,
        server: Option<Box<dyn LocalServer>>,
        trusted: watch::Sender<bool>,
    ) -> Result<Self, CertificateError> {
        let places = if server.is_some() { settings.join } else { Vec::new() };
        let role = if server.is_some() { Role::Server } else { Role::Client };
        let trust = Self {
            kept: Mutex::new(start.bond(role, &settings.region)),
            region: settings.region,
            role,
            name: settings.name,
            data_dir: settings.data_dir,
            address: settings.address,
            endpoint: endpoint.clone(),
            server,
            host_addresses: settings.host_addresses,
            expect: settings.expect,
            acls: (settings.acls, settings.tokens_are_elsewhere),
            rules: settings.rules,
            limiter: Mutex::default(),
            told: places.clone(),
            regions: settings.regions,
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
    fn begin(&self) -> Result<(), CertificateError> {
        let Some(server) = &self.server else { return Ok(()) };
        let members = server.status().members;
        let is_alone = members.len() <= 1;
        let ca = match Authority::kept_in(&server.keyring())? {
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
    fn make_authority(&self) -> Result<(), CertificateError> {
        let authority = Authority::new(crate::certificates::new_ca()?);
        tracing::info!(
            authority = membership::fingerprint(&authority.bundle()),
            "this server has made the CA that signs the certificates of its region"
        );
        self.sign_own(&authority)
    }

    /// Keeps an authority and signs this server's own certificate with it.
    fn sign_own(&self, authority: &Authority) -> Result<(), CertificateError> {
        if let Some(server) = &self.server {
            authority.keep(&server.keyring())?;
        }
        let mut request = authority::request(self.role, &self.region);
        request.additional_addresses = (self.host_addresses)();
        let pair = authority.issue(&request, SystemTime::now())?;
        self.belong(&Membership {
            authority: authority.bundle(),
            certificate: pair.cert_pem,
            key: pair.key_pem,
        })
    }

    /// Uses a certificate from now on, and keeps it.
    fn belong(&self, membership: &Membership) -> Result<(), CertificateError> {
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
    pub fn fingerprint(&self) -> Option<String> {
        self.authority().map(|authority| membership::fingerprint(&authority))
    }

    /// Its certificate, PEM, with those of others that are trusted while the region moves.
    pub fn authority(&self) -> Option<String> {
        self.kept.lock().as_ref().map(|kept| kept.authority.clone())
    }

    /// Returns this server's description of itself for others that have no authority either.
    fn founder(&self) -> Option<Founder> {
        let status = self.server.as_ref()?.status();
        let voters = status.members.iter().filter(|one| one.voter).count();
        // A group that lost its certificates has met when most of it has.
        let expect = if voters == 0 { self.expect } else { voters / 2 + 1 };
        Some(Founder { id: status.id.0, expect })
    }

    /// Waits for this agent's certificate; whoever is at `address` may have it signed.
    ///
    /// # Errors
    /// Says why there is none yet.
    pub async fn admitted_at(&self, address: &str) -> Result<(), String> {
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
    pub async fn settled(&self) {
        // The sender is this very value.
        let _ = self.trusted.subscribe().wait_for(|trusted| *trusted).await;
    }

    /// Waits until no other step of a rollover is under way, and keeps the next from beginning.
    pub async fn lock_rollover(&self) -> tokio::sync::MutexGuard<'_, ()> {
        self.stepping.lock().await
    }

    /// Returns the port at which others reach this agent.
    fn port(&self) -> u16 {
        self.address.rsplit_once(':').and_then(|(_, port)| port.parse().ok()).unwrap_or(0)
    }

    /// Notes an address at which a server may be.
    pub fn look_at(&self, address: &str) {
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
