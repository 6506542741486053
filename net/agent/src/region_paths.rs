//! Passing requests on: to a server of this region, or to any server of another one.
//!
//! Limits: a region is given up after [`TRIES`] servers that do not answer within [`DIAL`] each, so the loss of one never
//! holds up requests for long. Only dials are tried again, and plain reads whose connection ends.

use std::collections::HashMap;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::time::Duration;

use axum::extract::Request;
use axum::response::Response;
use gossip::{Gossip, Status};
use http_api::{ApiError, forward};
use tokio::time::{Instant, timeout_at};
use wire::{Connection, DialError, Expect, Http, Region, Target, with_causes};

use crate::api_errors::unavailable;
use crate::backend::AgentBackend;

/// Servers that are tried.
const TRIES: usize = 3;
/// The time limit for connecting to one server.
const DIAL: Duration = Duration::from_secs(2);
/// Spreads requests over the servers of a region.
static TURN: AtomicUsize = AtomicUsize::new(0);

impl AgentBackend {
    /// The regions that have servers which have not left, with this one, as their operators spell them, sorted.
    pub(crate) fn known_regions(&self) -> Vec<String> {
        let members = self.gossip.as_ref().map(Gossip::members).unwrap_or_default();
        let there = members.iter().filter(|one| one.status != Status::Left);
        let mut spelled = HashMap::from([(self.region.as_str(), self.config.region.as_str())]);
        for one in there {
            // Capitals come first, so a server of an earlier release, which tells no spelling, does not hide it.
            let known = spelled.entry(&*one.profile.region).or_insert(&*one.profile.region);
            *known = (*known).min(one.profile.spelled_region());
        }
        let mut regions: Vec<String> = spelled.into_values().map(str::to_owned).collect();
        regions.sort_unstable();
        regions
    }

    /// Passes a request on to any server of another region.
    pub(crate) async fn to_region(&self, name: &str, mut request: Request) -> Result<Response, ApiError> {
        let Some(gossip) = &self.gossip else {
            // The servers know the way; the query or the body still names the region.
            return self.pass_to_one(&self.region, &self.servers_to_ask(), request).await;
        };
        let region = Region::new(name).map_err(|_| ApiError::no_region())?;
        if name != region.as_str() {
            // Servers of earlier releases know their region in lower case only.
            forward::name_region(&mut request, region.as_str());
        }
        let members = gossip.members();
        let of_region = |wanted: Status| {
            let there = members.iter().filter(move |one| one.status == wanted);
            let there = there.filter(|one| *one.profile.region == *region.as_str());
            there.map(|one| one.profile.address.to_string()).collect::<Vec<String>>()
        };
        let mut addresses = of_region(Status::Alive);
        let turn = TURN.fetch_add(1, Ordering::Relaxed);
        if !addresses.is_empty() {
            let first = turn % addresses.len();
            addresses.rotate_left(first);
        }
        // After a partition the list is behind for a few seconds.
        addresses.extend(of_region(Status::Failed));
        if addresses.is_empty() {
            return Err(ApiError::no_region());
        }
        self.pass_to_one(&region, &addresses, request).await
    }

    /// Passes a request on to a server of this region.
    pub(crate) async fn pass_to(&self, address: &str, request: Request) -> Result<Response, ApiError> {
        self.pass_to_one(&self.region, std::slice::from_ref(&address.to_owned()), request).await
    }

    /// Passes a request on to the first of these servers that lets us in.
    pub(crate) async fn pass_to_one(
        &self,
        region: &Region,
        addresses: &[String],
        mut request: Request,
    ) -> Result<Response, ApiError> {
        let mut problems = Vec::new();
        let mut addresses = addresses.iter().take(TRIES).peekable();
        while let Some(address) = addresses.next() {
            let (target, connection) = match self.connect(region, address).await {
                Ok(connected) => connected,
                Err(error) => {
                    problems.push(error);
                    continue;
                }
            };
            let spare = addresses.peek().and_then(|_| forward::copy_of_plain_read(&request));
            let response = forward::pass_on(&connection, request).await;
            if response.is_err() && connection.is_closed() {
                self.pool.forget(&target);
                if let Some(spare) = spare {
                    request = *spare;
                    continue;
                }
            }
            return response;
        }
        Err(unavailable(format!("rpc error: {}", no_server(region, &problems))))
    }

    async fn connect(&self, region: &Region, address: &str) -> Result<(Target, Connection<Http>), String> {
        let deadline = Instant::now() + DIAL;
        let addr = timeout_at(deadline, wire::resolve(address))
            .await
            .map_err(|_| format!("cannot resolve {address} within {} s", DIAL.as_secs()))?
            .map_err(|error| with_causes(&error))?;

        let target = Target { addr, expect: Expect::server(region.clone()) };
        let connection = timeout_at(deadline, self.pool.get(&target))
            .await
            .map_err(|_| self.pool.endpoint().with_obstacle(DialError::NoAnswer { addr }).to_string())?
            .map_err(|error| with_causes(&error))?;
        Ok((target, connection))
    }
}

/// Says that no server of a region took a request, with the problem of each that was tried. Only a client knows of none.
fn no_server(region: &Region, problems: &[String]) -> String {
    match problems {
        [] => format!(
            "this client knows no server of region {region}: name one in client.servers or with -servers"
        ),
        [problem] => problem.clone(),
        _ => format!("no server of region {region} can be reached: {}", problems.join("; ")),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_server_that_was_tried_is_named_and_without_any_the_setting_is() {
        let region = Region::new("global").unwrap();
        let problems = ["no answer from a:4647".to_owned(), "no answer from b:4647".to_owned()];
        assert_eq!(
            no_server(&region, &problems),
            "no server of region global can be reached: no answer from a:4647; no answer from b:4647"
        );
        assert!(no_server(&region, &[]).contains("client.servers"));
    }
}
