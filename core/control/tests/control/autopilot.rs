//! Looking after the servers' own group.

use control::autopilot::{AutopilotAction, AutopilotMachine, ServerReport};
use model::{AutopilotConfig, Nanos, Timestamp};

/// A cluster described in words: `1*` leads, `2` answers, `3-40s` was silent for 40 s, `4?` has no vote, `5+300` is
/// 300 entries behind, `6@3` has the address of server 3, the log of `7<` went back.
fn reports(text: &str) -> Vec<ServerReport> {
    text.split_whitespace()
        .map(|word| {
            let digits = word.find(|letter: char| !letter.is_ascii_digit()).unwrap_or(word.len());
            let id: u64 = word[..digits].parse().expect("a word begins with an id");
            let number = |mark: char| {
                let rest = word.split_once(mark)?.1;
                let end = rest.find(|letter: char| !letter.is_ascii_digit()).unwrap_or(rest.len());
                rest[..end].parse::<u64>().ok()
            };
            ServerReport {
                id,
                name: format!("s{id}").as_str().into(),
                address: format!("host{}", number('@').unwrap_or(id)).as_str().into(),
                voter: !word.contains('?'),
                leads: word.contains('*'),
                silent: Some(Nanos::from_secs(number('-').unwrap_or(0).cast_signed())),
                trailing: number('+').unwrap_or(0),
                log_reverted: word.contains('<'),
                last: (1, 1_000 - number('+').unwrap_or(0)),
            }
        })
        .collect()
}

struct Pilot {
    machine: AutopilotMachine,
    config: AutopilotConfig,
}

impl Pilot {
    fn new() -> Self {
        Self { machine: AutopilotMachine::default(), config: AutopilotConfig::default() }
    }

    fn look(&mut self, second: i64, text: &str) -> Option<AutopilotAction> {
        self.machine.look(Timestamp(second * 1_000_000_000), &self.config, &reports(text))
    }

    /// Health as a letter for each server, and the tolerance.
    fn health(&self) -> String {
        let health = self.machine.health();
        let letters: String = health.servers.iter().map(|one| if one.healthy { 'h' } else { 'u' }).collect();
        format!("{letters} {} {}", health.healthy, health.failure_tolerance)
    }
}

#[test]
fn silence_and_a_late_log_are_unhealthy() {
    let mut pilot = Pilot::new();
    pilot.look(1, "1* 2 3");
    assert_eq!(pilot.health(), "hhh true 1");
    pilot.look(2, "1* 2-1 3");
    assert_eq!(pilot.health(), "huh false 0");
    pilot.look(3, "1* 2 3+251");
    assert_eq!(pilot.health(), "hhu false 0");
    pilot.look(4, "1* 2 3+250 4 5");
    assert_eq!(pilot.health(), "hhhhh true 2");
}

#[test]
fn a_new_server_votes_once_it_was_healthy_for_long_enough() {
    let mut pilot = Pilot::new();
    assert_eq!(pilot.look(100, "1* 2?"), None);
    assert_eq!(pilot.look(105, "1* 2?-2"), None, "it was silent for a moment");
    assert_eq!(pilot.look(106, "1* 2?"), None);
    assert_eq!(pilot.look(115, "1* 2?"), None);
    assert_eq!(pilot.look(116, "1* 2?"), Some(AutopilotAction::Promote(2)));
}

#[test]
fn a_dead_server_is_taken_out_while_the_others_are_a_majority() {
    let mut pilot = Pilot::new();
    assert_eq!(pilot.look(100, "1* 2 3-40"), None, "a new leader gives everybody a full time");
    assert_eq!(pilot.look(131, "1* 2 3-71"), Some(AutopilotAction::Remove(3)));
    assert_eq!(pilot.look(133, "1* 2 3-20"), None, "it was heard of again");
    pilot.config.min_quorum = 3;
    assert_eq!(pilot.look(134, "1* 2 3-72"), None);
    assert_eq!(pilot.look(135, "1* 2 3 4?"), None);
    assert_eq!(pilot.look(170, "1* 2 3 4?-34"), Some(AutopilotAction::Remove(4)), "it had no vote");
    pilot.config.cleanup_dead_servers = false;
    assert_eq!(pilot.look(171, "1* 2 3 4?-35"), None);
}

#[test]
fn a_rebuilt_server_takes_over_the_vote_of_its_predecessor() {
    let mut pilot = Pilot::new();
    assert_eq!(pilot.look(100, "1* 2 3-5 4?@3"), None);
    assert_eq!(pilot.look(110, "1* 2 3-15 4?@3"), Some(AutopilotAction::Replace { old: 3 }));
    assert_eq!(pilot.look(111, "1* 2 4?@3"), Some(AutopilotAction::Promote(4)));
}

#[test]
fn a_predecessor_stays_while_the_group_cannot_do_without_it() {
    let mut pilot = Pilot::new();
    pilot.config.min_quorum = 3;
    assert_eq!(pilot.look(100, "1* 2 3-5 4?@3"), None);
    assert_eq!(pilot.look(110, "1* 2 3-15 4?@3"), Some(AutopilotAction::Promote(4)));
    assert_eq!(pilot.look(111, "1* 2 3-16 4@3"), Some(AutopilotAction::Replace { old: 3 }));
    assert_eq!(pilot.look(112, "1* 2-4 3-17 4@3"), None, "two of four are no majority");
    pilot.config.cleanup_dead_servers = false;
    assert_eq!(pilot.look(113, "1* 2 3-18 4@3"), None);
}

#[test]
fn a_server_that_was_never_heard_of_is_dead_in_the_end() {
    let mut pilot = Pilot::new();
    let never = |second: i64, pilot: &mut Pilot| {
        let mut reports = reports("1* 2 3");
        reports[2].silent = None;
        pilot.machine.look(Timestamp(second * 1_000_000_000), &pilot.config, &reports)
    };
    assert_eq!(never(1, &mut pilot), None);
    assert_eq!(never(31, &mut pilot), None);
    assert_eq!(never(32, &mut pilot), Some(AutopilotAction::Remove(3)));
}

#[test]
fn silence_counts_only_while_a_majority_answers() {
    let mut pilot = Pilot::new();
    assert_eq!(pilot.look(100, "1* 2 3 4?"), None);
    assert_eq!(pilot.look(160, "1* 2-60 3-60 4?-60"), None);
    assert_eq!(pilot.look(161, "1* 2 3-61 4?"), None, "the network has only just returned");
    assert_eq!(pilot.look(191, "1* 2 3-91"), Some(AutopilotAction::Remove(3)));
}

#[test]
fn a_server_whose_log_went_back_is_an_unhealthy_non_voter_until_it_has_caught_up() {
    let mut pilot = Pilot::new();
    assert_eq!(pilot.look(99, "1* 2-5 3<"), None, "the others could not decide without it");
    assert_eq!(pilot.look(100, "1* 2 3<"), Some(AutopilotAction::Demote(3)));
    assert_eq!(pilot.health(), "hhu false 0");
    assert_eq!(pilot.look(200, "1* 2 3?<"), None);
    assert_eq!(pilot.look(201, "1* 2 3?"), None);
    assert_eq!(pilot.look(211, "1* 2 3?"), Some(AutopilotAction::Promote(3)));
}

#[test]
fn a_server_that_answers_but_does_not_catch_up_is_unhealthy_and_gets_no_vote() {
    let mut pilot = Pilot::new();
    pilot.config.server_stabilization_time = Nanos::from_secs(1);
    for second in 100..120 {
        assert_eq!(pilot.look(second, "1* 2 3 4?+64"), None);
    }
    assert_eq!(pilot.health(), "hhhu false 1");
    assert_eq!(pilot.look(120, "1* 2 3 4?"), None);
    assert_eq!(pilot.look(121, "1* 2 3 4?"), Some(AutopilotAction::Promote(4)));
}

#[test]
fn a_server_that_keeps_up_with_a_busy_leader_gets_a_vote() {
    let mut pilot = Pilot::new();
    for second in 0..=10_i64 {
        let mut reports = reports("1* 2?+50");
        for report in &mut reports {
            report.last.1 += 100 * second.cast_unsigned();
        }
        let action = pilot.machine.look(Timestamp(second * 1_000_000_000), &pilot.config, &reports);
        assert_eq!(action, (second == 10).then_some(AutopilotAction::Promote(2)));
    }
}

#[test]
fn a_server_that_joins_again_between_two_looks_has_a_full_time() {
    let mut pilot = Pilot::new();
    assert_eq!(pilot.look(100, "1* 2?"), None);
    assert_eq!(pilot.look(131, "1* 2?-31"), Some(AutopilotAction::Remove(2)));
    pilot.machine.removed(2);
    assert_eq!(pilot.look(132, "1* 2?-32"), None);
    assert_eq!(pilot.look(163, "1* 2?-63"), Some(AutopilotAction::Remove(2)));
}
