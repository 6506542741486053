//! Looking for the group's servers at other addresses than its log knows.
//!
//! ```text
//!  recorded, configured, gossiped and named addresses ── who is there? ──▶ a member: into the address book
//!                                                              └──▶ its group: whoever leads takes note of this server
//! ```
//!
//! With the address book a majority elects a leader, which then records the new addresses.
//!
//! Limits: one round of questions at a time, [`MAX_ASKED`] addresses each. Only an address at which a server answered with
//! its id counts, and only for ids of the group.

use std::collections::BTreeSet;
use std::time::Duration;

use futures::FutureExt as _;
use futures::future::{join_all, select_ok};
use raft::{Member, MemberStatus};
use tokio::time::Instant;

use crate::join::Seeds;
use crate::leader_call::Calls;
use crate::protocol::{Introduction, PeerRequest, PeerResponse};

/// Time between two rounds.
const PAUSE: Duration = Duration::from_millis(100);
/// The timeout for a server's answer in the first round; it doubles in each later round, up to [`LONGEST`].
const FIRST: Duration = Duration::from_millis(200);
const LONGEST: Duration = Duration::from_secs(4);
/// Addresses that are asked in one round.
const MAX_ASKED: usize = 128;
/// The delay before missing members are logged; the message repeats every `TOLD_AGAIN`.
const UNTOLD: Duration = Duration::from_secs(10);
const TOLD_AGAIN: Duration = Duration::from_secs(60);

/// A server that answered.
struct FoundServer {
    /// The address at which it was asked.
    asked: String,
    server: Introduction,
    /// The members of its group.
    known: Vec<Introduction>,
}

/// Looks for the group until another server, its leader, has taken note of this one.
pub(crate) async fn run(calls: &Calls, seeds: &Seeds) {
    let mut limit = FIRST;
    let mut tell_at = Instant::now() + UNTOLD;
    loop {
        tokio::time::sleep(PAUSE).await;
        let answers = ask_all(calls, seeds, limit).await;
        let members = calls.consensus.status().members;
        note(calls, &members, &answers);
        if is_taken_in(calls, &members, &answers).await {
            return;
        }
        if Instant::now() >= tell_at {
            tell_missing(calls, &members, &answers);
            tell_at = Instant::now() + TOLD_AGAIN;
        }
        limit = (limit * 2).min(LONGEST);
    }
}

/// Asks everybody who may be a server of the region, all at the same time.
async fn ask_all(calls: &Calls, seeds: &Seeds, limit: Duration) -> Vec<FoundServer> {
    let this = &calls.local.this;
    let mut addresses: BTreeSet<String> = calls.addresses().into_iter().collect();
    addresses.extend(calls.consensus.status().members.into_iter().map(|one| one.member.info.address));
    addresses.extend(calls.local.book.named());
    addresses.extend(seeds.addresses(&this.address).await);
    addresses.remove(&this.address);
    let asking = addresses.into_iter().take(MAX_ASKED).map(|asked| async move {
        let hello = PeerRequest::Hello(this.clone());
        match tokio::time::timeout(limit, calls.peer(&asked, &hello)).await {
            Ok(Ok(PeerResponse::Hello { this: server, known })) => Some(FoundServer { asked, server, known }),
            Ok(Ok(_) | Err(_)) | Err(_) => None,
        }
    });
    let answers = join_all(asking).await.into_iter().flatten();
    answers.filter(|answer| answer.server.id != this.id).collect()
}

/// Writes down which members were found where.
fn note(calls: &Calls, members: &[MemberStatus], answers: &[FoundServer]) {
    let book = &calls.local.book;
    for member in members.iter().map(|one| &one.member) {
        let found = answers.iter().filter(|answer| answer.server.id == member.id.0);
        let found: Vec<(&str, &str)> =
            found.map(|answer| (answer.asked.as_str(), answer.server.address.as_str())).collect();
        if let Some(address) = place(member, &found) {
            book.found(member, address);
        }
        // What it was asked at may be a name that several servers share.
        found.iter().filter(|(asked, said)| asked != said).for_each(|(_, said)| book.name(said));
    }
}

/// Picks the address of a member from those at which it answered, each with the one that it says itself. The recorded one
/// comes first: what answers elsewhere beside it is a copy.
fn place<'a>(member: &Member, found: &[(&'a str, &str)]) -> Option<&'a str> {
    let recorded = found.iter().find(|(asked, _)| *asked == member.info.address);
    let said = || found.iter().find(|(asked, said)| asked == said);
    recorded.or_else(said).or_else(|| found.first()).map(|(asked, _)| *asked)
}

/// Asks the servers of this group that answered to take note of this one; only the one that leads does.
async fn is_taken_in(calls: &Calls, members: &[MemberStatus], answers: &[FoundServer]) -> bool {
    let ours = |one: &Introduction| members.iter().any(|own| own.member.id.0 == one.id);
    let of_group: Vec<&FoundServer> =
        answers.iter().filter(|answer| answer.server.founded && answer.known.iter().any(ours)).collect();
    // Whom they know may be asked in the next round: by now somebody else may have that address.
    let further = of_group.iter().flat_map(|answer| &answer.known);
    further.for_each(|one| calls.local.book.name(&one.address));
    let join = &calls.local.join_request();
    let asking = of_group.into_iter().map(|answer| {
        let asked = async move {
            match calls.peer(&answer.asked, join).await {
                Ok(PeerResponse::Done) => Ok(()),
                Ok(_) | Err(_) => Err(()),
            }
        };
        asked.boxed()
    });
    let asking: Vec<_> = asking.collect();
    !asking.is_empty() && select_ok(asking).await.is_ok()
}

fn tell_missing(calls: &Calls, members: &[MemberStatus], answers: &[FoundServer]) {
    let own = calls.local.this.id;
    let is_missing = |one: &&MemberStatus| {
        one.member.id.0 != own && !answers.iter().any(|answer| answer.server.id == one.member.id.0)
    };
    let name = |one: &MemberStatus| format!("{} ({})", one.member.info.name, one.member.info.address);
    let missing: Vec<String> = members.iter().filter(is_missing).map(name).collect();
    if !missing.is_empty() {
        tracing::warn!(
            missing = missing.join(", "),
            "no leader, and these servers do not answer: start them, or say where they are now with 'nomadctl server join'"
        );
    }
}

#[cfg(test)]
mod tests {
    use raft::{NodeInfo, ServerId};

    use super::*;

    #[test]
    fn a_member_is_where_it_is_recorded_before_where_it_says_before_anywhere() {
        let info = NodeInfo { address: "recorded".to_owned(), ..NodeInfo::default() };
        let member = Member { id: ServerId(1), info };
        let placed = |found: &[(&'static str, &str)]| place(&member, found);
        assert_eq!(placed(&[("name", "new"), ("new", "new"), ("recorded", "new")]), Some("recorded"));
        assert_eq!(placed(&[("name", "new"), ("new", "new")]), Some("new"));
        assert_eq!(placed(&[("name", "new")]), Some("name"));
        assert_eq!(placed(&[]), None);
    }
}
