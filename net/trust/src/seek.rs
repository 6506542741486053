//! The asking side: how an agent without a certificate finds a server that signs one.
//!
//! Limits: servers are looked for until one has signed, at most every [`PAUSE`] after the first looks.

use std::net::SocketAddr;
use std::time::{Duration, SystemTime, UNIX_EPOCH};

use futures::future::join_all;
use pki::admission::{Founder, makes_authority};
use tokio::time::Instant;
use wire::ca::{CertInfo, key_and_request};
use wire::endpoint::AskError;
use wire::{Backoff, DialError, Role, with_causes};

use super::Trust;
use super::authority::{Authority, name_of};
use super::membership::{FILE, Membership, each, fingerprint};
use super::message::{ANSWERED, ASKED, Application, NEEDS_TOKEN, Question, This, TrustResponse};

/// Longest pause between two looks.
const PAUSE: Duration = Duration::from_secs(1);
/// The delay before servers that do not answer are reported: they may just be starting.
const UNTOLD: Duration = Duration::from_secs(3);
/// The time that `server join` waits for the other side to belong to the region.
const MEETING: Duration = Duration::from_secs(10);
/// Time between two looks at it.
const LOOK: Duration = Duration::from_millis(50);

/// A server that answered.
struct Met {
    address: SocketAddr,
    this: This,
}

impl Trust {
    /// Looks for a certificate whenever there is none.
    pub async fn seek(&self) {
        let mut trusted = self.trusted.subscribe();
        loop {
            // The sender is this very value.
            let _ = trusted.wait_for(|trusted| !*trusted).await;
            self.seek_one().await;
        }
    }

    async fn seek_one(&self) {
        let (started, mut backoff) = (Instant::now(), Backoff::default());
        let mut places = self.places.subscribe();
        while !*self.trusted.borrow() {
            let named = places.borrow_and_update().clone();
            if let Err(problem) = self.look(&named).await {
                if started.elapsed() >= UNTOLD && !named.is_empty() {
                    tracing::warn!(problem, "this agent has no certificate yet");
                }
                *self.problem.lock() = problem;
            }
            tokio::select! {
                () = tokio::time::sleep(backoff.failed().min(PAUSE)) => {}
                // The sender lives as long as this agent.
                _ = places.changed() => {}
            }
        }
    }

    /// Asks all servers once; says why there is still no certificate.
    async fn look(&self, places: &[String]) -> Result<(), String> {
        let mut problem = "no server is named that could sign one".to_owned();
        let own = self.founder();
        let mut met: Vec<Met> = Vec::new();
        let mut founders = Vec::new();
        let ask = |place: String| async move { (self.meet_all(&place).await, place) };
        for (answers, place) in join_all(places.iter().cloned().map(ask)).await {
            let of_founders = answers.iter().flatten().filter(|one| self.founds_with(&one.this));
            founders.extend(of_founders.map(|one| one.address));
            for answer in answers {
                match answer {
                    Ok(one)
                        if own.is_some_and(|own| own.id == one.this.id)
                            || met.iter().any(|met| met.this.id == one.this.id) => {}
                    // Regions have authorities of their own.
                    Ok(one) if one.this.region != self.region => {}
                    Ok(one) => met.push(one),
                    Err(error) => problem = format!("{place}: {error}"),
                }
            }
        }
        for one in met.iter().filter(|one| one.this.authority.is_some()) {
            match self.apply(one).await {
                Ok(()) => return Ok(()),
                Err(error) => problem = format!("{}: {error}", one.address),
            }
        }
        self.greet_founders(&founders).await;
        // One that was heard of meanwhile may have a lower id.
        if self.may_make(&met).await && self.places.borrow().len() == places.len() {
            return self.make_authority().map_err(|error| with_causes(&error));
        }
        let waiting: Vec<&Met> = met.iter().filter(|one| one.this.authority.is_none()).collect();
        Err(match own {
            _ if waiting.is_empty() => problem,
            Some(Founder { expect, .. }) if expect > 0 => {
                let here = 1 + waiting.iter().filter(|one| one.this.expect == expect).count();
                format!(
                    "the other servers have none either: {here} of {expect} with the same bootstrap_expect have met"
                )
            }
            Some(_) | None => {
                "the servers have none either: they have not founded their cluster yet".to_owned()
            }
        })
    }

    /// Whether this server makes the authority. Those that it has met are asked again: another one may have come first.
    async fn may_make(&self, met: &[Met]) -> bool {
        let founders = |met: &[Met]| -> Vec<Founder> {
            let without = met.iter().filter(|one| one.this.authority.is_none());
            without.map(|one| Founder { id: one.this.id, expect: one.this.expect }).collect()
        };
        let Some(this) = self.founder() else { return false };
        if self.kept.lock().is_some() || !makes_authority(this, &founders(met)) {
            return false;
        }
        let again = join_all(met.iter().map(|one| self.who(one.address))).await;
        let again: Vec<Met> = again.into_iter().flatten().collect();
        again.iter().all(|one| one.this.authority.is_none()) && makes_authority(this, &founders(&again))
    }

    /// Asks everybody at a name who they are: it may be that of all servers together.
    async fn meet_all(&self, place: &str) -> Vec<Result<Met, String>> {
        match wire::resolve_all(place).await {
            Ok(found) => join_all(found.into_iter().map(|address| self.who(address))).await,
            Err(error) => vec![Err(with_causes(&error))],
        }
    }

    async fn who(&self, address: SocketAddr) -> Result<Met, String> {
        match self.ask(address, &Question::Who).await? {
            TrustResponse::This(this) => Ok(Met { address, this }),
            TrustResponse::Refused(reason) => Err(reason),
            TrustResponse::Certified(_)
            | TrustResponse::Redeemed { .. }
            | TrustResponse::Federated(_)
            | TrustResponse::Founders(_) => Err("it gave an unexpected answer".to_owned()),
        }
    }

    pub(crate) async fn ask(
        &self,
        address: SocketAddr,
        question: &Question,
    ) -> Result<TrustResponse, String> {
        let asked = self.endpoint.ask_stranger(address, question).await;
        asked.map(|(answer, _)| answer).map_err(|error| explain(&error))
    }

    /// Has a server sign this agent's certificate.
    async fn apply(&self, met: &Met) -> Result<(), String> {
        let failed = |error: &dyn std::error::Error| error.to_string();
        let (key, request) = key_and_request().map_err(|error| failed(&error))?;
        let keys = self.server.as_ref().map(|server| server.gossip_keys());
        let mut application = Application {
            name: self.name.clone(),
            region: self.region.clone(),
            role: self.role,
            request,
            door: self.server.as_ref().map(|server| server.keyring().public_sealing_key()),
            proofs: Vec::new(),
        };
        application.proofs =
            keys.as_ref().map(|keys| keys.proofs_over(ASKED, &application.said())).unwrap_or_default();
        let question = Question::Certify(Box::new(application));
        let asked = self.endpoint.ask_stranger(met.address, &question).await;
        let (answer, stranger) = asked.map_err(|error| explain(&error))?;
        let certified = match answer {
            TrustResponse::Certified(certified) => *certified,
            TrustResponse::Refused(reason) => return Err(reason),
            TrustResponse::This(_)
            | TrustResponse::Redeemed { .. }
            | TrustResponse::Federated(_)
            | TrustResponse::Founders(_) => {
                return Err("it gave an unexpected answer".to_owned());
            }
        };
        if let Some(keys) = &keys
            && !keys.understand_over(ANSWERED, &certified.said(), &certified.proofs)
        {
            return Err("it does not know the gossip key (server.encrypt) of this server".to_owned());
        }
        let sealed = certified.sealed.as_ref();
        let membership = Membership {
            authority: certified.authority.clone(),
            certificate: certified.certificate.clone(),
            key,
        };
        let credentials = membership.credentials().map_err(|error| failed(&error))?;
        if let Some(pinned) = self.authority()
            && !credentials.are_vouched_for_by(&pinned, SystemTime::now())
        {
            if was_signed_by(&membership, &pinned) {
                return Err("the certificate that it has just signed is not valid at this host's date: compare the clocks".to_owned());
            }
            return Err(self.of_another(&fingerprint(&pinned), &fingerprint(&certified.authority)));
        }
        // What answered must itself belong to the authority, and the certificate must be the one that was asked for.
        let is_signed = stranger.verify(&credentials, &self.region, SystemTime::now());
        is_signed.map_err(|error| with_causes(&error))?;
        let identity = credentials.identity();
        if (identity.role, &identity.region) != (self.role, &self.region) {
            return Err(format!("it has signed a certificate for {}", identity.dns_name()));
        }
        if let Some(server) = &self.server {
            let sealed = sealed.ok_or("it has not handed over the CA")?;
            let opened = server.keyring().open_authority(sealed).map_err(|error| failed(&error))?;
            let authority = Authority::read(&opened).map_err(|error| failed(&error))?;
            if authority.bundle() != membership.authority {
                return Err("it has handed over a CA other than its own".to_owned());
            }
            authority.keep(&server.keyring()).map_err(|error| failed(&error))?;
        }
        self.belong(&membership).map_err(|error| with_causes(&error))?;
        let (address, authority) = (met.address, fingerprint(&membership.authority));
        tracing::info!(%address, authority, "a server has signed this agent's certificate: from now on it trusts this CA only");
        Ok(())
    }

    /// Says that servers have another authority than this agent, and what helps.
    fn of_another(&self, ours: &str, theirs: &str) -> String {
        let file = self.data_dir.join(FILE);
        let way = match self.role {
            Role::Server => "a server changes sides only with an empty data_dir".to_owned(),
            Role::Client | Role::Cli => {
                format!(
                    "if the cluster was founded anew, stop this agent, remove {} and start it again",
                    file.display()
                )
            }
        };
        format!(
            "its region has the CA {theirs}, and this agent belongs to {ours}: the two cannot become one; {way}"
        )
    }

    /// Says so if the server at an address belongs to another authority than this agent.
    pub async fn difference(&self, address: &str) -> Option<String> {
        let kept = self.kept.lock().clone()?;
        let ours = fingerprint(&kept.authority);
        let met = self.meet_all(address).await.into_iter().flatten().next()?;
        let is_home = met.this.region == self.region;
        if is_home && !kept.is_valid() {
            self.start_over(address);
            return Some("the certificate of this agent has expired, and it asks for a new one".to_owned());
        }
        let theirs = met.this.authority?;
        if each(&kept.authority).any(|one| fingerprint(&one) == theirs) {
            return None;
        }
        // What that server says is proven when the new certificate is there.
        if is_home
            && met.this.before.iter().any(|before| each(&kept.authority).any(|one| name_of(&one) == *before))
        {
            self.start_over(address);
            return Some(format!(
                "its region has moved to the CA {theirs} while this agent was away, which asks for a new certificate"
            ));
        }
        if is_home {
            return Some(self.of_another(&ours, &theirs));
        }
        let (here, there) = (&self.region, &met.this.region);
        Some(format!(
            "region {there} has the CA {theirs}, region {here} has {ours}, and at least one does not know the other's: \
             'nomadctl tls ca export' on a server of each prints it; put it into a file on the servers of the other region, name \
             that in their configuration (on those of {here}: tls {{ region \"{there}\" {{ ca_file = \"…\" }} }}), and restart them"
        ))
    }

    /// Notes the server at an address if both wait for the founders of one cluster, and says whether they do. They are joined
    /// once all have met.
    pub async fn meet_founder(&self, address: &str) -> bool {
        if *self.trusted.borrow() {
            return false;
        }
        let met = self.meet_all(address).await;
        let Some(founder) = met.iter().flatten().find(|one| self.founds_with(&one.this)) else {
            return false;
        };
        self.note_founder(founder.address);
        self.look_at(address);
        true
    }

    /// Has this server and the one at an address belong to one authority, as far as one of them is still free.
    ///
    /// # Errors
    /// Each has one of its own, or the other one was refused.
    pub async fn meet(&self, address: &str) -> Result<(), String> {
        self.admitted_at(address).await?;
        let deadline = Instant::now() + MEETING;
        loop {
            let Some(met) = self.meet_all(address).await.into_iter().flatten().next() else {
                // Whoever tries to reach it learns why.
                return Ok(());
            };
            if met.this.region != self.region {
                return self.federate(met.address, &met.this.region).await;
            }
            if met.this.authority.is_some() {
                return self.difference(address).await.map_or(Ok(()), Err);
            }
            if Instant::now() >= deadline {
                return Err("it does not ask this server for a certificate: its log says why".to_owned());
            }
            let call = Question::Call { region: self.region.clone(), port: self.port() };
            if let TrustResponse::Refused(reason) = self.ask(met.address, &call).await? {
                return Err(reason);
            }
            tokio::time::sleep(LOOK).await;
        }
    }
}

/// Whether a certificate is of one of these authorities, whatever this host's date.
fn was_signed_by(membership: &Membership, authorities: &str) -> bool {
    let Ok(info) = CertInfo::from_pem(&membership.certificate) else { return false };
    let valid_from = UNIX_EPOCH + Duration::from_secs(info.not_before_s.try_into().unwrap_or(0));
    membership.credentials().is_ok_and(|credentials| credentials.are_vouched_for_by(authorities, valid_from))
}

/// Words why a server gave no answer to a host without a certificate.
fn explain(error: &AskError) -> String {
    match error {
        AskError::Dial(DialError::WrongProtocol { .. }) => NEEDS_TOKEN.to_owned(),
        error => with_causes(error),
    }
}

#[cfg(test)]
mod tests {
    use wire::Region;
    use wire::ca::{CaRequest, ClusterCa, LeafRequest};

    use super::*;

    #[test]
    fn a_wrong_date_is_told_from_another_authority() {
        let long_ago = UNIX_EPOCH + Duration::from_hours(300_001);
        let create = || ClusterCa::create(&CaRequest::default(), long_ago).unwrap();
        let (ours, other) = (create(), create());
        let pair =
            ours.issue(&LeafRequest::new(Role::Client, Region::new("global").unwrap()), long_ago).unwrap();
        let membership = Membership {
            authority: ours.cert_pem().to_owned(),
            certificate: pair.cert_pem,
            key: pair.key_pem,
        };

        assert!(was_signed_by(&membership, ours.cert_pem()));
        assert!(!was_signed_by(&membership, other.cert_pem()));
    }
}
