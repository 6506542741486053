//! Seeds that must pass, and a planted bug that must be found.

use std::process::Command;
use std::time::Duration;

use sim::hunt::{find, with_plant, without_plant};
use sim::{ControlPlane, Fault, Faults, Options, Plant, Report, run, run_with};

#[test]
fn a_few_seeds_pass() {
    for seed in 1..=6 {
        let report = run(seed, Duration::from_secs(60), Options::default());
        println!("{report}");
        assert!(report.passed(), "{report}");
        assert!(report.acknowledged > 500, "too little happened: {report}");
    }
}

#[test]
fn the_same_seed_gives_the_same_trace() {
    let first = run(7, Duration::from_secs(20), Options::default());
    let second = run(7, Duration::from_secs(20), Options::default());
    let other = run(8, Duration::from_secs(20), Options::default());
    assert_eq!(first, second);
    assert_ne!(first.trace, other.trace);
}

/// Returns the first report of at most eighty seeds that finds a planted bug; without it that seed must pass.
fn found(plant: Plant) -> Report {
    let found = find(plant, 100..=179, 1).expect("the planted bug is found within eighty seeds");
    let clean = without_plant(found.seed, plant);
    assert!(clean.passed(), "without the bug the same seed passes: {clean}");
    found
}

/// Like [`found`], for one symptom of a bug that may show others at an earlier seed.
fn found_with(plant: Plant, symptom: &str) {
    let shows = |seed: &u64| with_plant(*seed, plant).violations.join("\n").contains(symptom);
    let seed = (100..=179).find(shows).expect("the symptom is found within eighty seeds");

    let clean = without_plant(seed, plant);
    assert!(clean.passed(), "without the bug the same seed passes: {clean}");
}

#[test]
fn leaders_that_go_on_in_their_old_term_are_found() {
    let text = found(Plant::LeaderRestore).violations.join("\n");
    let kinds = ["another history", "replaced by another", "a read on server"];
    assert!(kinds.iter().any(|kind| text.contains(kind)), "{text}");
}

#[test]
fn disks_that_lie_about_syncs_are_found() {
    found(Plant::LyingDisks);
}

#[test]
fn plans_that_nobody_verifies_are_found() {
    found_with(Plant::TrustingApplier, "is over-committed");
}

#[test]
fn queries_that_sleep_through_a_change_are_found() {
    found_with(Plant::LostWakes, "does not wake a query");
}

#[test]
fn answers_before_the_commit_are_found() {
    let text = found(Plant::EarlyAnswers).violations.join("\n");
    assert!(text.contains("was promised"), "{text}");
}

#[test]
fn snapshots_of_an_older_state_are_found() {
    let text = found(Plant::OldSnapshots).violations.join("\n");
    assert!(text.contains("another state"), "{text}");
}

#[test]
fn lost_allocations_that_run_on_are_found() {
    let text = found(Plant::LostIsEnded).violations.join("\n");
    assert!(text.contains("still runs though it is stop/lost"), "{text}");
}

#[test]
fn clients_that_come_back_and_report_nothing_are_found() {
    let text = found(Plant::ReportedOnce).violations.join("\n");
    assert!(text.contains("run/unknown"), "{text}");
}

#[test]
fn leaders_that_judge_without_a_majority_are_found() {
    let text = found(Plant::AssumedMajority).violations.join("\n");
    assert!(text.contains("its grace lasts until"), "{text}");
}

#[test]
fn groups_that_start_before_their_condition_are_found() {
    let text = found(Plant::EarlyReleases).violations.join("\n");
    assert!(text.contains("started before"), "{text}");
}

#[test]
fn groups_that_wait_after_their_condition_are_found() {
    let text = found(Plant::LostReleases).violations.join("\n");
    assert!(text.contains("still waits"), "{text}");
}

#[test]
fn gangs_that_are_placed_in_part_are_found() {
    found_with(Plant::ShortGangs, "is placed in part");
}

#[test]
fn starts_in_held_room_are_found() {
    found_with(Plant::JumpedQueue, "started against the order");
}

#[test]
fn jobs_that_stay_in_the_queue_are_found() {
    found_with(Plant::LostOpenings, "is still in the queue");
}

#[test]
fn damage_heals_without_another_fault_to_help() {
    for fault in [Fault::RestoreDisk, Fault::DamageSnapshot] {
        let options = Options { faults: Faults::Once(fault), ..Options::default() };
        let mut damaged = 0;
        for seed in 1..=5 {
            let report = run(seed, Duration::from_secs(20), options);
            assert!(report.passed(), "{fault:?}: {report}");
            damaged += report.rollbacks + report.damaged_snapshots;
        }
        assert!(damaged > 0, "{fault:?} never happened");
    }
}

/// Every line is a seed that once failed and how long it was simulated.
#[test]
fn seeds_that_once_failed_pass() {
    let seeds = include_str!("../../../testdata/seeds/control_plane.txt");
    for line in seeds.lines().filter(|line| !line.is_empty() && !line.starts_with('#')) {
        let words: Vec<&str> = line.split_whitespace().collect();
        let [seed, seconds, ..] = words[..] else { panic!("not a seed and seconds: {line:?}") };
        let report = control_plane(seed.parse().unwrap(), seconds.parse().unwrap(), Faults::Any);
        assert!(report.passed(), "{report}");
    }
}

#[test]
fn five_servers_pass() {
    let report = run(5, Duration::from_secs(30), Options { servers: 5, ..Options::default() });
    println!("{report}");
    assert!(report.passed(), "{report}");
}

/// Simulates the control plane with one plain writer beside its own clients.
fn control_plane(seed: u64, seconds: u64, faults: Faults) -> Report {
    let options = Options { clients: 1, faults, ..Options::default() };
    run_with::<ControlPlane>(seed, Duration::from_secs(seconds), options)
}

#[test]
fn a_leader_may_crash_while_jobs_are_registered() {
    let report = control_plane(1, 20, Faults::Once(Fault::CrashLeader));
    assert!(report.passed(), "{report}");
    assert_eq!(report.crashes, 1, "{report}");
    assert!(report.elections >= 2, "{report}");
    assert!(report.jobs >= 5, "too few jobs: {report}");
    assert!(report.placements >= 20, "too few placements: {report}");
}

#[test]
fn the_control_plane_survives_every_kind_of_fault() {
    for seed in 1..=4 {
        let report = control_plane(seed, 30, Faults::Any);
        assert!(report.passed(), "{report}");
        assert!(report.jobs >= 5, "too few jobs: {report}");
    }
}

#[test]
fn the_same_seed_gives_the_same_trace_of_the_control_plane() {
    let first = control_plane(7, 15, Faults::Any);
    assert_eq!(first, control_plane(7, 15, Faults::Any));
    assert_ne!(first.trace, control_plane(8, 15, Faults::Any).trace);
}

#[test]
fn the_same_seed_gives_the_same_trace_in_another_process() {
    let simulate = || {
        let mut command = Command::new(env!("CARGO_BIN_EXE_sim"));
        let output = command.args(["--seeds", "5..6", "--for", "15s"]).output().expect("the simulator runs");
        String::from_utf8(output.stdout).expect("text")
    };
    let first = simulate();
    assert_eq!(first.matches("trace").count(), 2, "{first}");
    assert_eq!(first, simulate());
}

#[test]
fn a_leader_that_hands_over_does_not_propose_in_a_busy_loop() {
    let report = control_plane(16, 60, Faults::Any);
    assert!(report.passed(), "{report}");
}
