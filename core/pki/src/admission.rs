//! Admission: whether a host without a certificate gets one, and which server makes the authority that signs it.
//!
//! ```text
//!  asks as │ from a private network           │ from elsewhere
//!  client  │ yes, so many a minute            │ with a join token only
//!  server  │ with the gossip key; without one │ with a join token only
//!          │ only while ACLs are off          │
//! ```
//! Limits: knows addresses and facts, no certificates; join tokens go another way and need none of this. At most
//! [`MOST`] hosts a minute are admitted, [`MOST_OF_ONE`] of them from one address.

use std::collections::BTreeMap;
use std::net::IpAddr;

use ipnet::IpNet;
use primitives::{Nanos, Timestamp};

/// Hosts that are admitted in a minute.
pub const MOST: usize = 1_200;
/// Hosts of one address that are admitted in a minute.
pub const MOST_OF_ONE: u32 = 120;
const MINUTE: Nanos = Nanos::from_mins(1);

/// The role that a joining host asks for.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum RequestedRole {
    /// Run tasks.
    Client,
    /// Vote, and hold the state and the root keys.
    Server,
}

/// A host's proof of the gossip key, if any.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum GossipKey {
    /// Neither side has any.
    None,
    /// It has the one in use here.
    Proven,
    /// It has none or another one, or has one where there is none.
    Other,
}

/// A host that asks for a certificate.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Applicant {
    /// The role that it requests.
    pub wanted: RequestedRole,
    /// Its source address, as the socket reports it.
    pub address: IpAddr,
    /// Its proof of the gossip key.
    pub key: GossipKey,
}

/// The grounds for admitting a host.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Grounds {
    /// Its network.
    Network,
    /// The gossip key.
    GossipKey,
    /// Its network, while whoever reaches the API can do everything anyway.
    AclsOff,
}

/// The reason for refusing a host a certificate, with the remedy.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
pub enum Refusal {
    /// Whoever can route a packet here could ask.
    #[error(
        "{0} is not in a private network: a host from there needs a join token ('nomadctl tls token' on a server, 'nomadctl tls \
         init -token' on the new host), or its network in tls {{ admit = [\"…\"] }} of the servers"
    )]
    Address(IpAddr),
    /// Servers that cannot read each other's gossip.
    #[error(
        "its gossip key (server.encrypt) is not the one that the cluster uses, which 'nomadctl operator gossip keyring list' \
         shows on another server"
    )]
    GossipKey,
    /// A server can read every secret.
    #[error(
        "ACLs are on, and a server holds all state and keys: set the same server.encrypt on all servers, or use a join token \
         ('nomadctl tls token -server' on a server, 'nomadctl tls init -token' on the new one)"
    )]
    AclsOn,
    /// Too many came at once.
    #[error("too many hosts have asked to join within a minute: the next one is let in a minute later")]
    TooMany,
}

/// The standing rules for admitting applicants.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct AdmissionRules {
    /// Networks that count as private, besides those that are.
    pub networks: Vec<IpNet>,
}

impl AdmissionRules {
    /// Whether an address is one of this host, of a private network or of one that was named.
    #[must_use]
    pub fn is_near(&self, address: IpAddr) -> bool {
        let address = address.to_canonical();
        let private = match address {
            IpAddr::V4(v4) => v4.is_private(),
            IpAddr::V6(v6) => v6.is_unique_local(),
        };
        private || address.is_loopback() || self.networks.iter().any(|network| network.contains(&address))
    }

    /// Decides about a host; `acls` tells whether tokens are asked for and somebody has one.
    ///
    /// # Errors
    /// It is refused, in words that help.
    pub fn decide(&self, applicant: &Applicant, acls: bool) -> Result<Grounds, Refusal> {
        if !self.is_near(applicant.address) {
            return Err(Refusal::Address(applicant.address.to_canonical()));
        }
        match (applicant.wanted, applicant.key) {
            (RequestedRole::Client, _) => Ok(Grounds::Network),
            (RequestedRole::Server, GossipKey::Proven) => Ok(Grounds::GossipKey),
            (RequestedRole::Server, GossipKey::Other) => Err(Refusal::GossipKey),
            (RequestedRole::Server, GossipKey::None) if acls => Err(Refusal::AclsOn),
            (RequestedRole::Server, GossipKey::None) => Ok(Grounds::AclsOff),
        }
    }
}

/// Counts who was admitted in the present minute.
#[derive(Debug, Default)]
pub struct RateLimiter {
    since: Timestamp,
    total: usize,
    of_one: BTreeMap<IpAddr, u32>,
}

impl RateLimiter {
    /// Counts a host that is about to be admitted.
    ///
    /// # Errors
    /// [`Refusal::TooMany`]
    pub fn admit(&mut self, address: IpAddr, now: Timestamp) -> Result<(), Refusal> {
        if now.since(self.since) >= MINUTE || now < self.since {
            *self = Self { since: now, ..Self::default() };
        }
        let of_one = self.of_one.get(&address).copied().unwrap_or(0);
        if self.total >= MOST || of_one >= MOST_OF_ONE {
            return Err(Refusal::TooMany);
        }
        self.total += 1;
        self.of_one.insert(address, of_one + 1);
        Ok(())
    }
}

/// A server that has no authority yet.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Founder {
    /// Its id in consensus.
    pub id: u64,
    /// Servers that it expects to found the cluster.
    pub expect: usize,
}

/// Whether this server makes the authority of its region: all that found the cluster have met, nobody of them has one, and its id
/// is the lowest.
#[must_use]
pub fn makes_authority(this: Founder, others: &[Founder]) -> bool {
    let with_us = others.iter().filter(|other| other.expect == this.expect && other.id != this.id);
    let ids: std::collections::BTreeSet<u64> = with_us.map(|other| other.id).chain([this.id]).collect();
    this.expect > 0 && ids.len() >= this.expect && ids.first() == Some(&this.id)
}

/// The caller that requests a join token for a new host.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Inviter {
    /// Somebody with a management token of ACLs, from anywhere.
    Management,
    /// Whoever can open the agent's own unix socket, and shows no token: its user, or root.
    OwnSocket,
    /// Anybody else; a network is no proof, and ACLs that are off give no right to this.
    Other,
}

/// Whether a join token is made.
#[must_use]
pub const fn may_invite(inviter: Inviter) -> bool {
    matches!(inviter, Inviter::Management | Inviter::OwnSocket)
}

/// Whether a server without an authority lets another one call it into its cluster: one that was told whom to join follows
/// only those. Both are addresses, as names stand for them.
#[must_use]
pub fn follows_call(told: &[IpAddr], caller: IpAddr) -> bool {
    told.is_empty() || told.iter().any(|address| address.to_canonical() == caller.to_canonical())
}

/// Whether the authority that an agent has seen first binds it still. In another region it is a new agent, and so is a client
/// that has become a server: it may found a cluster of its own.
#[must_use]
pub const fn is_bound(was: RequestedRole, is: RequestedRole, same_region: bool) -> bool {
    same_region && !matches!((was, is), (RequestedRole::Client, RequestedRole::Server))
}

#[cfg(test)]
mod tests {
    use expect_test::expect;

    use super::*;

    #[test]
    fn the_table_of_who_gets_a_certificate() {
        let rules = AdmissionRules { networks: vec!["198.51.100.0/24".parse().unwrap()] };
        let mut table = String::new();
        for address in [
            "127.0.0.1",
            "10.1.2.3",
            "172.16.0.1",
            "172.31.255.255",
            "192.168.3.4",
            "fd00::1",
            "::1",
            "::ffff:10.0.0.1",
            "198.51.100.7",
            "172.32.0.1",
            "100.64.0.1",
            "169.254.1.1",
            "203.0.113.9",
            "::ffff:203.0.113.9",
            "fe80::1",
            "2001:db8::1",
        ] {
            let address: IpAddr = address.parse().unwrap();
            let said = |wanted, key, acls| match rules.decide(&Applicant { wanted, address, key }, acls) {
                Ok(grounds) => format!("{grounds:?}"),
                Err(Refusal::Address(_)) => "-".to_owned(),
                Err(refusal) => format!("no: {refusal:?}"),
            };
            let mut cells = vec![said(RequestedRole::Client, GossipKey::None, true)];
            for key in [GossipKey::Proven, GossipKey::Other, GossipKey::None] {
                cells.extend([false, true].map(|acls| said(RequestedRole::Server, key, acls)));
            }
            cells.dedup();
            table += &format!("{address}: {}\n", cells.join(", "));
        }
        expect![[r#"
            127.0.0.1: Network, GossipKey, no: GossipKey, AclsOff, no: AclsOn
            10.1.2.3: Network, GossipKey, no: GossipKey, AclsOff, no: AclsOn
            172.16.0.1: Network, GossipKey, no: GossipKey, AclsOff, no: AclsOn
            172.31.255.255: Network, GossipKey, no: GossipKey, AclsOff, no: AclsOn
            192.168.3.4: Network, GossipKey, no: GossipKey, AclsOff, no: AclsOn
            fd00::1: Network, GossipKey, no: GossipKey, AclsOff, no: AclsOn
            ::1: Network, GossipKey, no: GossipKey, AclsOff, no: AclsOn
            ::ffff:10.0.0.1: Network, GossipKey, no: GossipKey, AclsOff, no: AclsOn
            198.51.100.7: Network, GossipKey, no: GossipKey, AclsOff, no: AclsOn
            172.32.0.1: -
            100.64.0.1: -
            169.254.1.1: -
            203.0.113.9: -
            ::ffff:203.0.113.9: -
            fe80::1: -
            2001:db8::1: -
        "#]]
        .assert_eq(&table);
    }

    #[test]
    fn a_server_that_was_told_whom_to_join_follows_nobody_else() {
        let [ours, other]: [IpAddr; 2] = ["10.0.0.1", "10.0.0.9"].map(|text| text.parse().unwrap());
        assert!(follows_call(&[], other), "it waits to be told");
        assert!(follows_call(&[ours], ours) && !follows_call(&[ours], other));
        assert!(follows_call(&[ours], "::ffff:10.0.0.1".parse().unwrap()));
    }

    #[test]
    fn a_former_client_may_found_a_cluster() {
        use RequestedRole::{Client, Server};
        assert!(!is_bound(Client, Server, true));
        assert!(
            is_bound(Client, Client, true)
                && is_bound(Server, Server, true)
                && is_bound(Server, Client, true)
        );
        assert!(!is_bound(Server, Server, false));
    }

    #[test]
    fn a_minute_has_room_for_so_many() {
        let mut limiter = RateLimiter::default();
        let now = Timestamp(1_800_000_000_000_000_000);
        let address = |number: u32| IpAddr::V4(std::net::Ipv4Addr::from(0x0a00_0000 + number));
        let admitted = (0..1_000).filter(|_| limiter.admit(address(0), now).is_ok()).count();
        assert_eq!(admitted, 120);
        let admitted = (1..5_000).filter(|number| limiter.admit(address(*number), now).is_ok()).count();
        assert_eq!(admitted, 1_080);
        assert_eq!(limiter.admit(address(0), now + MINUTE), Ok(()));
    }

    #[test]
    fn one_of_those_who_found_the_cluster_makes_the_authority() {
        let founder = |id, expect| Founder { id, expect };
        let of_three = [founder(2, 3), founder(5, 3), founder(9, 3)];
        for this in of_three {
            assert_eq!(makes_authority(this, &of_three), this.id == 2, "{this:?}");
            assert!(!makes_authority(this, &of_three[..1]), "too few");
        }
        assert!(makes_authority(founder(7, 1), &[founder(1, 3)]), "it founds a cluster alone");
        assert!(!makes_authority(founder(1, 0), &of_three), "it waits to be told whom to join");
    }
}
