//! Pools in a simulated network: what everybody believes after loss, partitions, crashes and restarts; and hostile bytes.
#![expect(clippy::unwrap_used, reason = "a failed unwrap is a failed test")]

mod corpus;
mod world;

use std::time::Duration;

use expect_test::expect;
use gossip::Timing;

use world::World;

#[test]
fn everybody_learns_of_everybody_through_one_server() {
    let mut world = World::new(7, 1);
    world.all_join(0);
    world.run(5_000);
    expect!["everybody: 0 alive, 1 alive, 2 alive, 3 alive, 4 alive, 5 alive, 6 alive"]
        .assert_eq(&world.beliefs());
}

#[test]
fn a_dead_server_has_failed_for_everybody_and_one_that_says_goodbye_has_left() {
    let mut world = World::new(5, 2);
    world.all_join(0);
    world.run(5_000);
    world.kill(1);
    world.leave(3);
    world.run(20_000);
    expect!["everybody: 0 alive, 1 failed, 2 alive, 3 left, 4 alive"].assert_eq(&world.beliefs());
}

#[test]
fn a_lossy_network_buries_nobody_who_lives() {
    for seed in 0..3 {
        let mut world = World::new(6, seed);
        world.all_join(0);
        world.run(5_000);
        world.lose(20);
        world.run(30_000);
        world.lose(0);
        world.run(25_000);
        assert_eq!(
            world.beliefs(),
            "everybody: 0 alive, 1 alive, 2 alive, 3 alive, 4 alive, 5 alive",
            "seed {seed}"
        );
    }
}

#[test]
fn a_partition_ends_by_itself_even_for_a_server_that_was_alone() {
    for seed in 0..5 {
        let mut world = World::new(4, seed);
        world.all_join(0);
        world.run(5_000);
        world.split(&[3]);
        world.run(30_000);
        assert_eq!(world.belief_of(0), "0 alive, 1 alive, 2 alive, 3 failed", "seed {seed}");
        assert_eq!(world.belief_of(3), "0 failed, 1 failed, 2 failed, 3 alive", "seed {seed}");
        world.split(&[]);
        world.run(40_000);
        assert_eq!(world.beliefs(), "everybody: 0 alive, 1 alive, 2 alive, 3 alive", "seed {seed}");
    }
}

#[test]
fn a_server_that_starts_anew_is_alive_and_one_that_is_called_gone_objects() {
    let mut world = World::new(3, 4);
    world.all_join(0);
    world.run(5_000);
    world.kill(2);
    world.run(20_000);
    world.force_leave(0, 2);
    world.run(5_000);
    expect!["everybody: 0 alive, 1 alive, 2 left"].assert_eq(&world.beliefs());
    world.restart(2);
    world.join(2, 1);
    world.run(20_000);
    expect!["everybody: 0 alive, 1 alive, 2 alive"].assert_eq(&world.beliefs());
    world.force_leave(0, 1);
    world.run(10_000);
    expect!["everybody: 0 alive, 1 alive, 2 alive"].assert_eq(&world.beliefs());
    assert!(!world.says_left(1), "it has taken it back");
}

#[test]
fn a_server_that_is_pruned_is_listed_by_nobody_until_it_comes_back() {
    let mut world = World::new(4, 6);
    world.all_join(0);
    world.run(5_000);
    world.kill(2);
    world.run(20_000);
    world.forget(0, 2);
    world.run(20_000);
    assert_eq!(world.beliefs(), "everybody: 0 alive, 1 alive, 3 alive");
    world.restart(2);
    world.join(2, 1);
    world.run(20_000);
    assert_eq!(world.beliefs(), "everybody: 0 alive, 1 alive, 2 alive, 3 alive");
    world.forget(0, 1);
    world.run(20_000);
    assert_eq!(world.beliefs(), "everybody: 0 alive, 1 alive, 2 alive, 3 alive", "it objects");
}

#[test]
fn a_server_that_is_gone_for_a_day_is_forgotten_by_everybody() {
    const HOUR: i64 = 3_600_000;
    let slow =
        Timing { probe_every: Duration::from_secs(60), suspect_for: Duration::from_secs(90), ..Timing::LAN };
    let mut world = World::with_timing(slow, 3, 7);
    world.all_join(0);
    world.run(60_000);
    // Each notices by itself, and so forgets at another time than the other.
    world.split(&[1]);
    world.kill(2);
    world.run(HOUR / 6);
    world.split(&[]);
    world.run(HOUR / 6);
    assert_eq!(world.beliefs(), "everybody: 0 alive, 1 alive, 2 failed");
    world.run(24 * HOUR);
    assert_eq!(world.beliefs(), "everybody: 0 alive, 1 alive");
    world.kill(1);
    world.run(HOUR / 6);
    assert_eq!(world.beliefs(), "everybody: 0 alive, 1 failed", "it was never forgotten");
}

#[test]
fn datagrams_fit_into_a_packet() {
    let mut world = World::new(60, 5);
    world.all_join(0);
    world.run(20_000);
    assert!(world.longest <= gossip::MAX_DATAGRAM - 17, "{}", world.longest);
    assert!(world.beliefs().starts_with("everybody: 0 alive"));
}
