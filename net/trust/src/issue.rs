//! Issuing of first certificates: a server's answers to hosts that have none.
//!
//! Limits: who gets a certificate is decided by `pki::admission`; each one that is signed has a line in the log.

use std::net::IpAddr;
use std::time::SystemTime;

use futures::future::join_all;
use pki::admission::{Applicant, GossipKey, Grounds, RequestedRole, follows_call};
use wire::endpoint::Newcomer;
use wire::{Role, with_causes};

use super::message::{ANSWERED, ASKED, Application, Certified, Question, This, TrustResponse};
use super::{Authority, Trust, authority};

impl Trust {
    /// Answers a host without a certificate.
    pub async fn receive(&self, newcomer: Newcomer) {
        let address = newcomer.address().ip().to_canonical();
        let heard = newcomer.converse(|question| self.answer(address, question)).await;
        if let Err(error) = heard {
            tracing::debug!(%address, error = with_causes(&error), "a host without a certificate went away");
        }
    }

    async fn answer(&self, address: IpAddr, question: Question) -> TrustResponse {
        match question {
            Question::Who => {}
            Question::Redeem { .. } => {
                return TrustResponse::Refused("this server takes join tokens over HTTP".to_owned());
            }
            Question::Certify(application) => match self.certify(address, &application).await {
                Ok(certified) => return TrustResponse::Certified(Box::new(certified)),
                Err(reason) => {
                    let (role, name) = (application.role, &application.name);
                    tracing::warn!(%address, name, %role, reason, "a host without a certificate was refused");
                    return TrustResponse::Refused(reason);
                }
            },
            Question::Federate { region, authority } => {
                return self
                    .receive_guest(address, &region, authority)
                    .map_or_else(TrustResponse::Refused, TrustResponse::Federated);
            }
            Question::Found { region, port, expect } => {
                return self.receive_founder(address, port, &region, expect).await;
            }
            Question::Call { region, port } => {
                if region == self.region && self.rules.is_near(address) && !*self.trusted.borrow() {
                    if !follows_call(&self.told_addresses().await, address) {
                        tracing::warn!(%address, "a server of another cluster has called this one, which stays with those that it was told");
                        return TrustResponse::Refused(format!(
                            "its configuration names the servers that it joins (server_join.retry_join: {}), and this one is not \
                             among them: add it there and restart that agent",
                            self.told.join(", ")
                        ));
                    }
                    self.look_at(&std::net::SocketAddr::new(address, port).to_string());
                }
            }
        }
        self.introduce().map_or_else(
            || TrustResponse::Refused("this agent is not a server".to_owned()),
            TrustResponse::This,
        )
    }

    /// Resolves the addresses of the servers that the configuration names.
    pub(crate) async fn told_addresses(&self) -> Vec<IpAddr> {
        let found = join_all(self.told.iter().map(|name| wire::resolve_all(name))).await;
        // One that has no address now calls by itself later.
        found.into_iter().flatten().flatten().map(|address| address.ip()).collect()
    }

    fn introduce(&self) -> Option<This> {
        let founder = self.founder()?;
        let authority = self.fingerprint().filter(|_| *self.trusted.borrow());
        let kept =
            self.server.as_ref().and_then(|server| Authority::kept_in(&server.keyring()).ok().flatten());
        let before = kept.map(|kept| kept.before()).unwrap_or_default();
        Some(This { region: self.region.clone(), authority, before, id: founder.id, expect: founder.expect })
    }

    async fn certify(&self, address: IpAddr, application: &Application) -> Result<Certified, String> {
        let server = self.server.as_ref().ok_or("this agent is not a server")?;
        let Application { region, role, .. } = application;
        if *region != self.region {
            return Err(format!(
                "this is region {}, whose CA signs for no other region: name a server of region {region}",
                self.region
            ));
        }
        let wanted = match role {
            Role::Server => RequestedRole::Server,
            Role::Client => RequestedRole::Client,
            Role::Cli => {
                return Err("certificates of command lines are made by 'nomadctl tls cert create'".to_owned());
            }
        };
        let failed = |error: &dyn std::error::Error| format!("this server cannot sign it: {error}");
        let keyring = server.keyring();
        let ca = Authority::kept_in(&server.keyring()).map_err(|error| failed(&error))?;
        let ca = ca.ok_or("this server has no CA yet")?;
        let keys = server.gossip_keys();
        let key = match keys.understand_over(ASKED, &application.said(), &application.proofs) {
            true if keys.is_empty() => GossipKey::None,
            true => GossipKey::Proven,
            false => GossipKey::Other,
        };
        let applicant = Applicant { wanted, address, key };
        let acls =
            wanted == RequestedRole::Server && key == GossipKey::None && self.asks_for_tokens().await?;
        let grounds = self.rules.decide(&applicant, acls).map_err(|refusal| refusal.to_string())?;
        let mut limiter = self.limiter.lock();
        limiter.admit(address, SystemTime::now().into()).map_err(|refusal| refusal.to_string())?;
        drop(limiter);

        let mut request = authority::request(*role, region);
        request.unproven = grounds == Grounds::AclsOff;
        request.additional_addresses.extend((!address.is_loopback()).then_some(address));
        let certificate = ca.sign(&application.request, &request, SystemTime::now());
        let door = application.door.as_ref().filter(|_| wanted == RequestedRole::Server);
        let sealed = door.map(|door| keyring.hand_over_authority(door)).transpose();
        let mut certified = Certified {
            certificate: certificate.map_err(|error| failed(&error))?,
            authority: ca.bundle(),
            sealed: sealed.map_err(|error| failed(&error))?.flatten(),
            proofs: Vec::new(),
        };
        certified.proofs = keys.proofs_over(ANSWERED, &certified.said());
        self.tell(address, application, grounds);
        Ok(certified)
    }

    /// Whether somebody has a token that is asked for. A server that has just come may not know yet, so it asks the others.
    async fn asks_for_tokens(&self) -> Result<bool, String> {
        let (Some(server), (true, is_elsewhere)) = (&self.server, self.acls) else { return Ok(false) };
        if is_elsewhere {
            return Ok(true);
        }
        server.has_acl_tokens().await
    }

    /// Writes down who was let in, and why.
    fn tell(&self, address: IpAddr, application: &Application, grounds: Grounds) {
        let Application { name, role, .. } = application;
        let authority = self.fingerprint().unwrap_or_default();
        match grounds {
            Grounds::Network => {
                tracing::info!(%address, name, authority, "a new {role} of a private network has got its certificate");
            }
            Grounds::GossipKey => {
                tracing::info!(%address, name, authority, "a new {role} with the gossip key has got its certificate");
            }
            Grounds::AclsOff => tracing::warn!(
                %address,
                name,
                authority,
                "a new {role} has got its certificate without a proof, since ACLs are off: it holds all state and keys"
            ),
        }
    }
}
