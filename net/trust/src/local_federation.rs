//! Federation for trying things out: at `server join`, two servers of different regions on one host exchange authorities.
//!
//! Limits: both run without ACLs and without a gossip key, and talk over loopback: whoever can ask so would be admitted as a
//! server anyway. An authority vouches for its own region only and is forgotten at a restart; [`MAX_GUESTS`] at most.

use std::net::{IpAddr, SocketAddr};

use wire::{Region, with_causes};

use super::Trust;
use super::message::{Question, TrustResponse};

/// Regions that are trusted in this way.
const MAX_GUESTS: usize = 16;

impl Trust {
    fn federates_with(&self, address: IpAddr, region: &Region) -> bool {
        !self.acls.0
            && self.server.as_ref().is_some_and(|server| server.gossip_keys().is_empty())
            && address.to_canonical().is_loopback()
            && *region != self.region
            && !self.regions.keys().any(|named| named.eq_ignore_ascii_case(region.as_str()))
    }

    /// Offers this region's authority to a server of another one, and takes its own in return.
    pub async fn federate(&self, address: SocketAddr, region: &Region) -> Result<(), String> {
        let Some(authority) = self.authority().filter(|_| self.federates_with(address.ip(), region)) else {
            return Ok(());
        };
        let question = Question::Federate { region: self.region.clone(), authority };
        // Where it is refused, the join fails with the advice for all other regions.
        let Ok(TrustResponse::Federated(theirs)) = self.ask(address, &question).await else { return Ok(()) };
        self.trust_guest(region, theirs)
    }

    /// Answers such an offer with this region's authority.
    pub(crate) fn receive_guest(
        &self,
        address: IpAddr,
        region: &Region,
        theirs: String,
    ) -> Result<String, String> {
        if !self.federates_with(address, region) {
            return Err("only servers of one host, without ACLs and gossip keys, exchange CAs".to_owned());
        }
        self.trust_guest(region, theirs)?;
        self.authority().ok_or_else(|| "this agent has no certificate yet".to_owned())
    }

    fn trust_guest(&self, region: &Region, authority: String) -> Result<(), String> {
        let kept = self.kept.lock().clone().ok_or("this agent has no certificate yet")?;
        // What cannot be used is not kept.
        let credentials = kept.credentials().map_err(|error| with_causes(&error))?;
        credentials.trusting(region.clone(), &authority).map_err(|error| with_causes(&error))?;
        let mut guests = self.guests.lock();
        if guests.len() >= MAX_GUESTS && !guests.contains_key(region) {
            return Err(format!("this agent trusts {MAX_GUESTS} other regions already"));
        }
        guests.insert(region.clone(), authority);
        drop(guests);
        self.belong(&kept).map_err(|error| with_causes(&error))?;
        tracing::warn!(%region, "a server on this host is trusted for its region until a restart, since ACLs are off");
        Ok(())
    }
}
