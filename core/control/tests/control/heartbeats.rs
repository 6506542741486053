//! Pings and silence.

use std::fmt::Write;

use control::HeartbeatOptions;
use control::heartbeat::{Heartbeats, Pulse};
use expect_test::{Expect, expect};
use model::link::{QUICK_CLIENTS, SLOW_TO_NOTICE};
use model::{Nanos, Timestamp};
use testkit::node_id;

/// Runs lines such as `0s track`, `1s ping`, `2s leaving 60`, for one node; the clock stops at each deadline, unless the
/// server was `held_up` until then.
fn check(script: &str, expected: Expect) {
    let begin = Timestamp(1_000_000_000_000);
    let options = HeartbeatOptions {
        notice_after: Nanos::from_secs(3),
        failover: Nanos::from_secs(60),
        ..HeartbeatOptions::default()
    };
    let mut machine = Heartbeats::new(options);
    let mut out = String::new();
    let node = node_id(1);
    for line in script.lines().map(str::trim) {
        let words: Vec<&str> = line.split(' ').collect();
        let seconds: i64 = words[0].trim_end_matches('s').parse().expect("valid in a test");
        let now = begin + Nanos::from_secs(seconds);
        let on_time = words[1] != "held_up";
        while let Some(at) = machine.next_deadline().filter(|at| on_time && *at <= now) {
            for pulse in machine.tick(at) {
                writeln!(out, "{} {}", at.since(begin), show(pulse)).expect("valid in a test");
            }
        }
        let pulse = match words[1] {
            "track" => {
                machine.track(now, node, true);
                None
            }
            "take_over" => {
                machine.take_over(now, node, true);
                None
            }
            "ping" => machine.ping(now, node),
            "leaving" => {
                machine.leaving(now, node, Nanos::from_secs(words[2].parse().expect("valid in a test")))
            }
            "forget" => {
                machine.forget(node);
                None
            }
            "look" => None,
            "held_up" => {
                assert_eq!(machine.tick(now), []);
                None
            }
            other => panic!("unknown word {other:?}"),
        };
        if let Some(pulse) = pulse {
            writeln!(out, "{line}: {}", show(pulse)).expect("valid in a test");
        }
    }
    expected.assert_eq(&out);
}

fn show(pulse: Pulse) -> &'static str {
    match pulse {
        Pulse::Alive(_) => "alive",
        Pulse::Silent(_) => "silent",
        Pulse::GraceOver(_) => "grace over",
    }
}

#[test]
fn a_silent_node_is_noticed_and_then_given_up() {
    check(
        "0s track
         1s ping
         2s ping
         30s look
         40s ping
         41s ping",
        expect![[r#"
            5s silent
            12s grace over
            40s ping: alive
        "#]],
    );
}

#[test]
fn a_new_leader_gives_every_node_a_full_grace() {
    check(
        "0s track
         9s look
         25s look",
        expect![[r#"
            10s silent
            10.000000001s grace over
        "#]],
    );
}

#[test]
fn a_new_leader_waits_as_long_as_it_is_told_for_the_first_ping_only() {
    check(
        "0s take_over
         59s ping
         70s look",
        expect![[r#"
            10s silent
            59s ping: alive
            1m2s silent
            1m9s grace over
        "#]],
    );
    check(
        "0s take_over
         61s look",
        expect![[r#"
            10s silent
            1m0s grace over
        "#]],
    );
}

#[test]
fn a_new_leader_waits_while_clients_are_still_coming_back() {
    let at = |second: u32| Timestamp(1_000_000_000_000) + Nanos::from_secs(second.into());
    let mut machine = Heartbeats::new(HeartbeatOptions::default());
    (1..=31).for_each(|node| machine.take_over(at(0), node_id(node), true));
    let mut pulses = Vec::new();
    // One more is back every second, and the last never.
    for second in 1..=40 {
        while let Some(due) = machine.next_deadline().filter(|due| *due <= at(second)) {
            pulses.extend(machine.tick(due));
        }
        for node in 1..=second.min(30) {
            assert_eq!(machine.ping(at(second), node_id(node.into())), None, "{node} was given up");
        }
    }
    assert_eq!(pulses, [Pulse::Silent(node_id(31))]);
}

#[test]
fn a_new_leader_waits_longer_than_a_minute_for_a_crowd_that_is_coming_back() {
    let at = |second: u32| Timestamp(1_000_000_000_000) + Nanos::from_secs(second.into());
    for (nodes, waits) in [(1_000, 60..65), (10_000, 100..105)] {
        let options = HeartbeatOptions { failover: Nanos::from_secs(10), ..HeartbeatOptions::default() };
        let mut machine = Heartbeats::new(options);
        (1..=nodes).for_each(|node| machine.take_over(at(0), node_id(node), true));
        // One more is back every second.
        let first_given_up = (1..200).find(|second| {
            (1..=*second).for_each(|node| _ = machine.ping(at(*second), node_id(node.into())));
            !machine.tick(at(*second)).is_empty()
        });
        assert!(first_given_up.is_some_and(|second| waits.contains(&second)), "{nodes}: {first_given_up:?}");
    }
}

#[test]
fn an_announced_absence_extends_the_grace() {
    check(
        "0s track
         1s ping
         2s leaving 60
         61s look
         61s ping",
        expect![[r#"
            5s silent
            61s ping: alive
        "#]],
    );
    check(
        "0s ping
         2s leaving 60
         100s look",
        expect![[r#"
            0s ping: alive
            5s silent
            1m2s grace over
        "#]],
    );
}

#[test]
fn pings_that_were_on_their_way_do_not_withdraw_an_announced_absence() {
    check(
        "0s track
         2s leaving 60
         3s ping
         61s look",
        expect![[r#"
            6s silent
        "#]],
    );
    check(
        "0s track
         2s leaving 60
         3s ping
         5s ping
         30s look",
        expect![[r#"
            8s silent
            15s grace over
        "#]],
    );
    check(
        "0s track
         1s leaving 0
         2s ping
         4s ping",
        expect![[r#"
            1s leaving 0: grace over
            4s ping: alive
        "#]],
    );
}

#[test]
fn a_server_that_was_held_up_gives_everybody_another_chance() {
    check(
        "0s track
         1s ping
         60s held_up
         61s ping
         90s look",
        expect![[r#"
            1m4s silent
            1m11s grace over
        "#]],
    );
    check(
        "0s track
         60s held_up
         90s look",
        expect![[r#"
            1m3s silent
            1m10s grace over
        "#]],
    );
}

#[test]
fn who_is_back_from_an_announced_absence_is_heard_by_a_server_that_was_held_up() {
    check(
        "0s track
         1s leaving 30
         10s look
         60s held_up
         61s ping
         63s look",
        expect![[r#"
            4s silent
            61s ping: alive
        "#]],
    );
}

#[test]
fn a_node_that_leaves_for_good_is_given_up_at_once() {
    check(
        "0s track
         1s leaving 0",
        expect![[r#"
            1s leaving 0: grace over
        "#]],
    );
}

#[test]
fn a_forgotten_node_has_no_deadline() {
    check(
        "0s track
         1s forget
         60s look",
        expect![[""]],
    );
}

/// Seconds until the first and the last are given up, of `nodes` that fall silent together; all but `gone` return at 15 s.
fn given_up_after(nodes: u64, gone: u64) -> (i64, i64) {
    let begin = Timestamp(1_000_000_000_000);
    let mut machine = Heartbeats::new(HeartbeatOptions::default());
    for node in 0..nodes {
        machine.registered(begin, node_id(node));
    }
    let mut seconds = Vec::new();
    for tenth in 1..1_200 {
        let now = begin + Nanos::from_millis(100 * tenth);
        if tenth >= 150 && tenth % 10 == 0 {
            (gone..nodes).for_each(|node| _ = machine.ping(now, node_id(node)));
        }
        let over = machine.tick(now).into_iter().filter(|pulse| matches!(pulse, Pulse::GraceOver(_)));
        seconds.extend(over.map(|_| tenth / 10));
    }
    assert_eq!(seconds.len() as u64, gone);
    (seconds[0], seconds[seconds.len() - 1])
}

#[test]
fn the_grace_grows_while_hundreds_are_silent() {
    assert_eq!(given_up_after(100, 100), (10, 10));
    assert_eq!(given_up_after(2_100, 2_100), (30, 30));
}

#[test]
fn the_last_of_a_returning_crowd_get_a_grace_of_their_own() {
    assert_eq!(given_up_after(2_100, 5), (25, 25));
    assert_eq!(given_up_after(2_100, 150), (25, 25));
}

#[test]
fn a_node_that_comes_and_goes_holds_the_end_of_a_crowd_up_for_a_minute_at_most() {
    let at = |tenth: i64| Timestamp(1_000_000_000_000) + Nanos::from_millis(100 * tenth);
    let mut machine = Heartbeats::new(HeartbeatOptions::default());
    (0..200).for_each(|node| _ = machine.registered(at(0), node_id(node)));
    let given_up = (1..1_200).find(|tenth| {
        if tenth % 50 == 0 {
            machine.ping(at(*tenth), node_id(0));
        }
        machine.tick(at(*tenth)).contains(&Pulse::GraceOver(node_id(1)))
    });
    assert_eq!(given_up, Some(700));
}

#[test]
fn only_a_node_that_was_heard_and_stays_is_renewed() {
    let at = |second: i64| Timestamp(1_000_000_000_000) + Nanos::from_secs(second);
    let (options, node) = (HeartbeatOptions::default(), node_id(1));
    let mut machine = Heartbeats::new(options);
    machine.track(at(0), node, true);
    assert!(!machine.renew(at(1), node));
    assert_eq!(machine.ping(at(1), node), None);
    assert!(machine.renew(at(2), node));
    assert_eq!(machine.next_deadline(), Some(at(2) + options.notice_after));
    assert_eq!(machine.tick(at(5)), [Pulse::Silent(node)]);
    assert!(!machine.renew(at(5), node));
    assert_eq!(machine.leaving(at(6), node, Nanos::from_secs(60)), None);
    assert!(!machine.renew(at(7), node));
}

#[test]
fn the_grace_is_longer_where_clients_may_ping_slowly() {
    let at = |second: i64| Timestamp(1_000_000_000_000) + Nanos::from_secs(second);
    let options = HeartbeatOptions::default();
    for (others, extra) in [(QUICK_CLIENTS - 1, Nanos::ZERO), (QUICK_CLIENTS, SLOW_TO_NOTICE)] {
        let mut machine = Heartbeats::new(options);
        machine.registered(at(0), node_id(0));
        (1..=others as u64).for_each(|node| machine.track(at(60), node_id(node), true));
        assert_eq!(machine.tick(at(3)), [Pulse::Silent(node_id(0))]);
        assert_eq!(machine.next_deadline(), Some(at(0) + options.grace + extra));
    }
}

#[test]
fn a_new_leader_waits_for_clients_that_may_ping_slowly() {
    let begin = Timestamp(1_000_000_000_000);
    let options = HeartbeatOptions { failover: Nanos::from_secs(10), ..HeartbeatOptions::default() };
    let mut machine = Heartbeats::new(options);
    (0..=QUICK_CLIENTS as u64).for_each(|node| machine.take_over(begin, node_id(node), true));
    let first_pulse = loop {
        let due = machine.next_deadline().unwrap();
        if !machine.tick(due).is_empty() {
            break due;
        }
    };
    let earliest = begin + options.failover + SLOW_TO_NOTICE;
    assert!((earliest..earliest + options.notice_after).contains(&first_pulse));
}
