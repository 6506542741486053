//! A year of certificates on a virtual clock.

use std::collections::{BTreeMap, BTreeSet};

use pki::rollover::{Authorities, Holding, Lack, Stage, Step, StepError, days, permit};
use primitives::{Nanos, Timestamp};

const START: Timestamp = Timestamp(1_800_000_000_000_000_000);
const HOUR: Nanos = Nanos::from_mins(60);
const DAY: Nanos = Nanos::from_mins(24 * 60);
/// Servers of the region, of which one is replaced each month, and its clients.
const SERVERS: usize = 3;
const CLIENTS: usize = 20;

/// A region as its leader tends it.
struct Region {
    now: Timestamp,
    authorities: Authorities,
    authority_ends: Timestamp,
    members: BTreeMap<String, Holding>,
    /// Members that nobody reaches at the moment.
    away: BTreeSet<String>,
    renewed: usize,
}

impl Region {
    fn new() -> Self {
        let authorities = Authorities { stage: Stage::Settled, signs: "A".to_owned(), other: None };
        let mut region = Self {
            now: START,
            authorities,
            authority_ends: START + Nanos(DAY.0 * 1_825),
            members: BTreeMap::new(),
            away: BTreeSet::new(),
            renewed: 0,
        };
        (0..SERVERS).for_each(|number| region.join(&format!("server-{number}")));
        (0..CLIENTS).for_each(|number| region.join(&format!("client-{number}")));
        region
    }

    fn signed(&self) -> Holding {
        Holding {
            signed_by: self.authorities.signs.clone(),
            begins: Timestamp(self.now.0 - HOUR.0),
            ends: self.now + Nanos(DAY.0 * i64::from(days(self.authority_ends, self.now))),
            trusts: self.authorities.trusted(),
        }
    }

    fn join(&mut self, name: &str) {
        self.members.insert(name.to_owned(), self.signed());
    }

    /// Gives every member that is reached what it lacks.
    fn tend(&mut self) {
        let (fresh, now) = (self.signed(), self.now);
        for (_, holding) in self.members.iter_mut().filter(|(name, _)| !self.away.contains(*name)) {
            match self.authorities.lack(holding, true, now) {
                Some(Lack::Certificate) => {
                    *holding = fresh.clone();
                    self.renewed += 1;
                }
                Some(Lack::Trust) => holding.trusts.clone_from(&fresh.trusts),
                None => {}
            }
        }
    }

    fn behind(&self) -> Vec<String> {
        let lacking =
            self.members.iter().filter(|(_, one)| self.authorities.lack(one, true, self.now).is_some());
        lacking.map(|(name, _)| name.clone()).collect()
    }

    /// Every two members, also those that are away, could connect to each other now.
    fn check(&self) {
        for (name, one) in &self.members {
            assert!(one.begins <= self.now && self.now < one.ends, "{name} has no valid certificate");
            for (other, theirs) in &self.members {
                assert!(
                    one.trusts.contains(&theirs.signed_by),
                    "{name} does not trust {other}: {one:?}, {theirs:?}"
                );
            }
        }
    }
}

#[test]
fn a_year_with_a_new_authority_and_a_new_server_each_month_locks_nobody_out() {
    let mut region = Region::new();
    let mut refused = 0;
    for hour in 0..366 * 24 {
        region.now = START + Nanos(HOUR.0 * hour);
        let day = hour / 24;
        if hour % (30 * 24) == 0 && hour > 0 {
            let gone = format!("server-{}", hour / (30 * 24) - 1);
            let gone = region.members.remove(&gone).expect("it was there");
            assert_eq!(region.authorities.lack(&gone, false, gone.ends), None, "it gets nothing any more");
            region.join(&format!("server-{}", usize::try_from(hour / (30 * 24)).unwrap() + SERVERS - 1));
        }
        // One client is down when the change of authority begins, and another one when the certificates are due.
        region.away = match day {
            95..=110 => ["client-3".to_owned()].into(),
            240..=250 => ["client-7".to_owned()].into(),
            _ => BTreeSet::new(),
        };
        if day >= 100 && region.authorities.signs == "A" || region.authorities.stage == Stage::Replacing {
            let step = region.authorities.stage.due();
            match permit(region.authorities.stage, step, &region.behind(), false) {
                Ok(()) => region.authorities = region.authorities.after(step, "B"),
                Err(StepError::Behind { names, .. }) => refused += usize::from(names.contains("client-3")),
                Err(error) => panic!("{error}"),
            }
        }
        region.check();
        region.tend();
        region.check();
    }
    assert!(refused > 24 * 9, "it waited for the client that was away: {refused}");
    let settled = Authorities { stage: Stage::Settled, signs: "B".to_owned(), other: None };
    assert_eq!(region.authorities, settled);
    assert!(region.behind().is_empty());
    let most = 3 * (SERVERS + CLIENTS);
    assert!((SERVERS + CLIENTS..=most).contains(&region.renewed), "{} renewals", region.renewed);
}

#[test]
fn who_is_left_behind_is_named_and_each_step_has_its_turn() {
    let behind: Vec<String> = (0..12).map(|number| format!("c{number}")).collect();
    assert_eq!(permit(Stage::Settled, Step::Begin, &behind, false), Ok(()));
    assert_eq!(permit(Stage::Introduced, Step::Renew, &behind, true), Ok(()));
    let refused = permit(Stage::Introduced, Step::Renew, &behind, false).unwrap_err().to_string();
    assert!(
        refused.starts_with("12 members have not followed yet: c0, c1,") && refused.contains("c9, …"),
        "{refused}"
    );
    assert!(matches!(permit(Stage::Settled, Step::Finish, &[], true), Err(StepError::OutOfTurn { .. })));
}

#[test]
fn a_certificate_ends_before_its_authority() {
    let in_days = |days: i64| START + Nanos(DAY.0 * days);
    assert_eq!([1_825, 100, 0].map(|left| days(in_days(left), START)), [365, 100, 1]);
}
