//! Explanations of a missing leader or cluster, in words for operators.
//!
//! A short election is told from a lost quorum by how many voters answer. Limits: the log says it once in [`AGAIN`], and
//! nothing in the first [`LEADERLESS_TIMEOUT`].

use std::net::SocketAddr;
use std::time::Duration;

use futures::future::join_all;
use model::link::ServerMessage;
use raft::{Role, Status, Voters};
use tokio::sync::watch;
use tokio::time::Instant;
use wire::path::Obstacle;

use crate::join::Seeds;
use crate::leader_call::Calls;
use crate::peers::Local;
use crate::protocol::{Introduction, PeerRequest, PeerResponse};

/// The advice for voters that do not answer.
const FIND_OTHERS: &str = "start the others, or test the UDP path to them with 'nomadctl operator diagnose'";
/// The advice for the case that most servers are gone for good.
const WAY_OUT: &str = "if they are gone for good, see 'nomadctl operator raft recover -help'";
/// The time after its start in which a server expects the others to be starting too, as after a power cut.
const STARTUP: Duration = Duration::from_secs(300);
/// The time a server may be without a leader or a cluster before it logs that.
const LEADERLESS_TIMEOUT: Duration = Duration::from_secs(5);
/// Time between two lines about the same.
const AGAIN: Duration = Duration::from_secs(60);
/// Time between two notices to clients: a second one comes before a new leader has given them up.
const REMIND: Duration = Duration::from_secs(3);
/// Time between two looks.
const LOOK: Duration = Duration::from_secs(1);

impl Local {
    /// Says why there is no leader, as far as this server can know.
    pub(crate) fn why_no_leader(&self, status: &Status) -> String {
        if status.role == Role::Stopped {
            return "this server takes no part in its cluster, and its log says why: ask another server"
                .to_owned();
        }

        let mut silent = status.members.iter().filter(|server| server.voter && !server.answers);
        let obstacle = silent.find_map(|server| {
            let address = self.book.address_of(&server.member).parse().ok()?;
            Some((address, Obstacle::find(None, address)?))
        });
        let uptime = self.started.elapsed();
        explain(&Outage {
            voters: status.voters(),
            duration: status.leader_contact().unwrap_or(uptime),
            is_starting: uptime < STARTUP && status.leader_contact().is_none(),
            obstacle,
        })
    }

    /// Says why a member has no leader; none while it has one.
    pub(crate) fn trouble(&self, status: &Status) -> Option<String> {
        let has_leader = status.leader_contact().is_some_and(|ago| ago < LEADERLESS_TIMEOUT);
        (!has_leader).then(|| self.why_no_leader(status))
    }
}

/// A time without a leader, as one server sees it.
struct Outage {
    voters: Voters,
    duration: Duration,
    /// Whether the server has started recently and has had no leader since.
    is_starting: bool,
    /// A silent voter that packets from this host cannot reach.
    obstacle: Option<(SocketAddr, Obstacle)>,
}

/// Writes to the log what a server without a leader or without a cluster waits for, until the server ends.
pub(crate) async fn run(calls: Calls, seeds: Seeds, mut trusted: watch::Receiver<bool>) {
    // Whoever could say it is gone with the agent.
    let _ = trusted.wait_for(|trusted| *trusted).await;
    let (mut since, mut told) = (None, None::<Instant>);
    let mut reminded = None;
    loop {
        tokio::time::sleep(LOOK).await;
        let status = calls.consensus.status();
        let is_member = !status.members.is_empty();
        let trouble = calls.local.trouble(&status);
        // One that takes no part has said why, and knows nothing of the others.
        let failure =
            trouble.as_ref().filter(|_| is_member).map(|why| format!("this server knows no leader: {why}"));
        calls.local.conditions.report(model::ConditionKind::Servers, "", failure);
        if is_member && (trouble.is_none() || status.role == Role::Stopped) {
            if reminded.take().is_some() && trouble.is_none() {
                if told.is_some() {
                    tracing::info!("the cluster has a leader again");
                }
                calls.local.clients.tell(&ServerMessage::LeaderAgain);
            }
            (since, told) = (None, None);
            continue;
        }
        if let Some(why) = trouble.as_deref().filter(|_| is_member && is_due(reminded, REMIND)) {
            // A leader that has lost its quorum keeps its clients, which then look for a server that has one.
            calls.local.clients.tell(&ServerMessage::NoLeader(why.into()));
            reminded = Some(Instant::now());
        }
        let waited = since.get_or_insert_with(Instant::now).elapsed() >= LEADERLESS_TIMEOUT;
        if !waited || !is_due(told, AGAIN) {
            continue;
        }
        told = Some(Instant::now());
        match trouble {
            Some(why) if is_member => tracing::warn!("the cluster has no leader: {why}"),
            _ => tracing::warn!("this server waits: {}", what_for(&calls, &seeds).await),
        }
    }
}

fn is_due(last: Option<Instant>, every: Duration) -> bool {
    last.is_none_or(|last| last.elapsed() >= every)
}

/// Says what a server without a cluster waits for.
async fn what_for(calls: &Calls, seeds: &Seeds) -> String {
    let this = &calls.local.this;
    let addresses = seeds.addresses(&this.address).await;
    let hello = &PeerRequest::Hello(this.clone());
    let asked = addresses.into_iter().map(|address| async move {
        match calls.peer(&address, hello).await {
            Ok(PeerResponse::Hello { this, .. }) => Ok(this),
            Ok(_) | Err(_) => Err(address),
        }
    });
    waits_for(this, &join_all(asked).await)
}

fn waits_for(this: &Introduction, others: &[Result<Introduction, String>]) -> String {
    let named = |one: &Introduction| format!("{} ({})", one.name, one.address);
    let here: Vec<&Introduction> = others.iter().flatten().collect();
    if let Some(member) = here.iter().find(|one| one.founded) {
        let why = member.trouble.clone().unwrap_or_else(|| "it was not taken in yet".to_owned());
        return format!("the cluster of {} cannot take it in: {why}", named(member));
    }
    let silent: Vec<&str> = others.iter().filter_map(|one| one.as_ref().err().map(String::as_str)).collect();
    let silent = match silent.as_slice() {
        [] => String::new(),
        silent => {
            format!("; no answer from {} over UDP (see 'nomadctl operator diagnose')", silent.join(", "))
        }
    };
    let names: Vec<String> = std::iter::once(this).chain(here).map(named).collect();
    match this.expect {
        0 => format!("no server of a cluster that it could join answers{silent}"),
        expect => format!(
            "{expect} servers found the cluster together (bootstrap_expect), {} of them here: {}{silent}",
            names.len(),
            names.join(", ")
        ),
    }
}

fn explain(outage: &Outage) -> String {
    let (Voters { answering, all }, needed) = (outage.voters, outage.voters.needed());
    if all == 0 {
        return "this server belongs to no cluster yet".to_owned();
    }

    let count = format!("{answering} of {all} voters {}", if answering == 1 { "answers" } else { "answer" });
    if answering >= needed {
        return if outage.duration < LEADERLESS_TIMEOUT {
            format!("{count}, an election is under way: try again in a moment")
        } else {
            format!(
                "{count}, but this server hears no leader. The others may have one that it cannot reach: ask another \
                 server, and run 'nomadctl operator diagnose' on this one"
            )
        };
    }

    let advice = match outage.obstacle {
        Some((address, obstacle)) => format!("{address} cannot be reached: {obstacle}"),
        None if outage.is_starting => format!("this server has just started; if this lasts, {FIND_OTHERS}"),
        None => format!("{FIND_OTHERS}; {WAY_OUT}"),
    };
    format!("{count}, {needed} are needed: {advice}")
}

#[cfg(test)]
mod tests {
    use super::*;

    fn outage(answering: usize, all: usize) -> Outage {
        Outage {
            voters: Voters { answering, all },
            duration: Duration::ZERO,
            is_starting: false,
            obstacle: None,
        }
    }

    #[test]
    fn a_long_wait_beside_a_majority_is_not_called_an_election() {
        let text = explain(&Outage { duration: LEADERLESS_TIMEOUT, ..outage(2, 3) });
        assert!(text.contains("ask another server") && !text.contains("election"), "{text}");
    }

    #[test]
    fn recovery_is_not_suggested_after_a_start_or_for_a_fault_of_the_network() {
        let text = explain(&Outage { is_starting: true, ..outage(1, 3) });
        assert!(text.contains("just started") && !text.contains("recover"), "{text}");

        let obstacle = ("10.0.0.2:4647".parse().unwrap(), Obstacle::SmallMtu { mtu: 1_200, required: 1_228 });
        let text = explain(&Outage { obstacle: Some(obstacle), ..outage(1, 3) });
        assert!(text.contains("MTU") && !text.contains("recover"), "{text}");
    }

    #[test]
    fn an_election_is_told_from_a_lost_quorum() {
        let said = |answering, all| explain(&outage(answering, all));
        assert!(said(2, 3).starts_with("2 of 3 voters answer, an election is under way"), "{}", said(2, 3));
        assert!(said(1, 3).starts_with("1 of 3 voters answers, 2 are needed"), "{}", said(1, 3));
        assert!(said(2, 5).contains("3 are needed") && said(2, 5).contains("raft recover"), "{}", said(2, 5));
        assert!(said(0, 0).contains("no cluster yet"));
    }

    #[test]
    fn a_server_without_a_cluster_says_what_it_waits_for() {
        let server = |name: &str, expect| {
            let member = raft::Member {
                id: raft::ServerId(1),
                info: raft::NodeInfo {
                    name: name.into(),
                    address: format!("{name}:1"),
                    ..Default::default()
                },
            };
            Introduction { expect, founded: false, ..Introduction::of_member(&member) }
        };
        let (this, other) = (server("s2", 3), server("s3", 3));
        assert_eq!(
            waits_for(&this, &[Ok(other), Err("s1:1".into())]),
            "3 servers found the cluster together (bootstrap_expect), 2 of them here: s2 (s2:1), s3 (s3:1); no answer \
             from s1:1 over UDP (see 'nomadctl operator diagnose')"
        );
        let lost = Introduction { founded: true, trouble: Some("1 of 3".into()), ..server("s1", 3) };
        assert_eq!(waits_for(&this, &[Ok(lost)]), "the cluster of s1 (s1:1) cannot take it in: 1 of 3");
        assert!(waits_for(&server("s4", 0), &[]).starts_with("no server of a cluster"));
    }
}
