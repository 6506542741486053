//! Explanations of a missing leader or cluster, in words for operators.
//!
//! A short election is told from a lost quorum by how many voters answer. Limits: the log says it once in [`AGAIN`], and
//! nothing in the first [`PATIENCE`].

use std::time::Duration;

use futures::future::join_all;
use model::link::ServerMessage;
use raft::{Role, Status, Voters};
use tokio::sync::watch;
use tokio::time::Instant;

use crate::join::Seeds;
use crate::leader_call::Calls;
use crate::protocol::{Introduction, PeerRequest, PeerResponse};

/// The advice for the case that most servers are gone for good.
const WAY_OUT: &str =
    "start the others; if they are gone for good, see 'nomadctl operator raft recover -help'";
/// The time a server may be without a leader or a cluster before it logs that.
const PATIENCE: Duration = Duration::from_secs(5);
/// Time between two lines about the same.
const AGAIN: Duration = Duration::from_secs(60);
/// Time between two notices to clients: a second one comes before a new leader has given them up.
const REMIND: Duration = Duration::from_secs(3);
/// Time between two looks.
const LOOK: Duration = Duration::from_secs(1);

/// Says why there is no leader, as far as this server can know.
pub(crate) fn why_no_leader(status: &Status) -> String {
    if status.role == Role::Stopped {
        return "this server takes no part in its cluster, and its log says why: ask another server"
            .to_owned();
    }
    explain(status.voters())
}

/// Says why a member has no leader; none while it has one.
pub(crate) fn trouble(status: &Status) -> Option<String> {
    let has_leader = status.leader_contact().is_some_and(|ago| ago < PATIENCE);
    (!has_leader).then(|| why_no_leader(status))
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
        let trouble = trouble(&status);
        // One that takes no part has said why, and knows nothing of the others.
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
        let waited = since.get_or_insert_with(Instant::now).elapsed() >= PATIENCE;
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
        silent => format!("; no answer from {}", silent.join(", ")),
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

fn explain(voters: Voters) -> String {
    let Voters { answering, all } = voters;
    let answer = if answering == 1 { "answers" } else { "answer" };
    match voters.needed() {
        _ if all == 0 => "this server belongs to no cluster yet".to_owned(),
        needed if answering >= needed => {
            format!("{answering} of {all} voters {answer}, an election is under way: try again in a moment")
        }
        needed => format!("{answering} of {all} voters {answer}, {needed} are needed: {WAY_OUT}"),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_election_is_told_from_a_lost_quorum() {
        let said = |answering, all| explain(Voters { answering, all });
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
             from s1:1"
        );
        let lost = Introduction { founded: true, trouble: Some("1 of 3".into()), ..server("s1", 3) };
        assert_eq!(waits_for(&this, &[Ok(lost)]), "the cluster of s1 (s1:1) cannot take it in: 1 of 3");
        assert!(waits_for(&server("s4", 0), &[]).starts_with("no server of a cluster"));
    }
}
