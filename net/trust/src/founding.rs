//! Discovery among the servers that found a cluster, while none has a certificate and gossip cannot run.
//!
//! Each tells those that it knows of itself, and learns whom they have reached. So it is enough that all name the same one.
//! Limits: only servers of one region with the same `bootstrap_expect`, from networks whose hosts may join.

use std::net::{IpAddr, SocketAddr};

use futures::future::join_all;
use pki::admission::follows_call;
use wire::Region;

use super::message::{Question, This, TrustResponse};
use super::{MAX_NAMED, Trust};

impl Trust {
    /// Returns the addresses of the servers that this one founds, or has founded, its cluster with.
    pub fn founders(&self) -> Vec<String> {
        self.founders.lock().clone()
    }

    /// Whether this server and the one that introduced itself both wait for the same number of founders.
    pub(crate) fn founds_with(&self, other: &This) -> bool {
        other.authority.is_none() && self.expects(&other.region, other.expect)
    }

    fn expects(&self, region: &Region, expect: usize) -> bool {
        let is_blank = self.kept.lock().is_none();
        is_blank
            && *region == self.region
            && expect > 1
            && self.founder().is_some_and(|own| own.expect == expect)
    }

    /// Remembers a founder that was reached.
    pub(crate) fn note_founder(&self, address: SocketAddr) {
        let (mut founders, address) = (self.founders.lock(), address.to_string());
        if founders.len() < MAX_NAMED && !founders.contains(&address) {
            founders.push(address);
        }
    }

    /// Introduces this server to these founders, and notes those that they know.
    pub(crate) async fn greet_founders(&self, founders: &[SocketAddr]) {
        let Some(own) = self.founder() else { return };
        founders.iter().for_each(|founder| self.note_founder(*founder));
        let question = Question::Found { region: self.region.clone(), port: self.port(), expect: own.expect };
        for answer in join_all(founders.iter().map(|founder| self.ask(*founder, &question))).await {
            if let Ok(TrustResponse::Founders(addresses)) = answer {
                let is_near = |address: &&String| {
                    address.parse().is_ok_and(|at: SocketAddr| self.rules.is_near(at.ip()))
                };
                addresses.iter().filter(is_near).for_each(|address| self.look_at(address));
            }
        }
    }

    /// Answers a founder. A server that has not reached any of those that its configuration names waits for them, as it does when a
    /// cluster calls it.
    pub(crate) async fn receive_founder(
        &self,
        caller: IpAddr,
        port: u16,
        region: &Region,
        expect: usize,
    ) -> TrustResponse {
        let founders = self.founders();
        let is_welcome = self.rules.is_near(caller)
            && self.expects(region, expect)
            && (!founders.is_empty() || follows_call(&self.told_addresses().await, caller));
        if !is_welcome {
            return TrustResponse::Refused("this server founds no cluster with that one".to_owned());
        }
        self.look_at(&SocketAddr::new(caller, port).to_string());
        TrustResponse::Founders(founders)
    }
}
