//! Lines of the log about other servers: who joined, stopped answering, is back or has left.
//!
//! Every server writes them, since the one that is gone cannot. Limits: it knows what gossip knows, which notices a silent server
//! within seconds.

use std::collections::HashMap;
use std::time::Duration;

use tokio::time::Instant;

use crate::{Gossip, Member, Status};

/// The time for which a server must stay failed before that is logged. A server that returns from a partition reports all the
/// others as failed, and they need a moment to refute it.
const REFUTATION_TIME: Duration = Duration::from_secs(4);

/// Writes a line for each change until gossip ends. `own` is this server's id.
pub async fn run(gossip: Gossip, own: u64) {
    let mut members = gossip.watch();
    let mut known = HashMap::new();
    let mut failures = Failures::default();
    loop {
        let mut present: Vec<Member> = members.borrow_and_update().to_vec();
        let next_due = failures.hide_recent(&mut present, &known, Instant::now());
        for line in lines(&mut known, &present, own) {
            match line {
                Line::Info(text) => tracing::info!("{text}"),
                Line::Warning(text) => tracing::warn!("{text}"),
            }
        }

        tokio::select! {
            changed = members.changed() => if changed.is_err() { return },
            () = tokio::time::sleep_until(next_due.unwrap_or_else(Instant::now)), if next_due.is_some() => {}
        }
    }
}

/// The times at which the failures of servers are to be logged, by id.
#[derive(Default)]
struct Failures(HashMap<u64, Instant>);

impl Failures {
    /// Marks servers as alive whose failure may still be refuted, and returns when the first of those is due.
    fn hide_recent(
        &mut self,
        members: &mut [Member],
        logged: &HashMap<u64, Status>,
        now: Instant,
    ) -> Option<Instant> {
        let earlier = std::mem::take(&mut self.0);
        for member in members {
            let id = member.profile.id;
            let due = earlier.get(&id).copied().unwrap_or(now + REFUTATION_TIME);
            if member.status == Status::Failed && logged.get(&id) == Some(&Status::Alive) && now < due {
                member.status = Status::Alive;
                self.0.insert(id, due);
            }
        }
        self.0.values().min().copied()
    }
}

#[derive(Debug, PartialEq, Eq)]
enum Line {
    Info(String),
    Warning(String),
}

fn lines(known: &mut HashMap<u64, Status>, members: &[Member], own: u64) -> Vec<Line> {
    known.retain(|id, _| members.iter().any(|one| one.profile.id == *id));
    let others = members.iter().filter(|one| one.profile.id != own);
    let changed = others.filter_map(|one| {
        let before = known.insert(one.profile.id, one.status);
        let server =
            format!("server {}.{} ({})", one.profile.name, one.profile.spelled_region(), one.profile.address);
        match (before, one.status) {
            (None, Status::Alive) => Some(Line::Info(format!("{server} has joined"))),
            (Some(Status::Failed | Status::Left), Status::Alive) => {
                Some(Line::Info(format!("{server} is back")))
            }
            (Some(Status::Alive), Status::Failed) => Some(Line::Warning(format!(
                "{server} does not answer any more; see 'nomadctl server members' and its host"
            ))),
            (Some(Status::Alive | Status::Failed), Status::Left) => {
                Some(Line::Info(format!("{server} has left")))
            }
            _ => None,
        }
    });
    changed.collect()
}

#[cfg(test)]
mod tests {
    use crate::Profile;

    use super::*;

    fn member(id: u64, status: Status) -> Member {
        let profile = Profile {
            id,
            version: 1,
            name: format!("s{id}").as_str().into(),
            region: "global".into(),
            datacenter: "dc1".into(),
            address: format!("10.0.0.{id}:4647").as_str().into(),
            build: "1".into(),
            expect: 3,
            left: false,
        };
        Member { profile, status }
    }

    #[test]
    fn each_change_of_another_server_is_one_line() {
        let mut known = HashMap::new();
        let mut told = |members: &[Member]| lines(&mut known, members, 1);
        let both = [member(1, Status::Alive), member(2, Status::Alive)];
        assert_eq!(told(&both), [Line::Info("server s2.global (10.0.0.2:4647) has joined".to_owned())]);
        assert_eq!(told(&both), []);
        let failed = told(&[member(1, Status::Alive), member(2, Status::Failed)]);
        assert!(
            matches!(&failed[..], [Line::Warning(text)] if text.contains("does not answer")),
            "{failed:?}"
        );
        assert_eq!(told(&both), [Line::Info("server s2.global (10.0.0.2:4647) is back".to_owned())]);
    }

    #[test]
    fn a_failure_is_logged_only_if_it_is_not_refuted() {
        let (mut known, mut failures) = (HashMap::from([(2, Status::Alive)]), Failures::default());
        let start = Instant::now();
        let mut lines_at = |seconds, status| {
            let mut members = [member(2, status)];
            failures.hide_recent(&mut members, &known, start + Duration::from_secs(seconds));
            lines(&mut known, &members, 1).len()
        };

        assert_eq!([lines_at(0, Status::Failed), lines_at(1, Status::Alive)], [0, 0]);
        assert_eq!([10, 13, 14, 15].map(|seconds| lines_at(seconds, Status::Failed)), [0, 0, 1, 0]);
    }
}
