//! Fair shares between namespaces.

use control::queue::shares;
use model::{Job, Nanos};

use crate::farm::{Farm, gpu_job};

fn sharing(cards: u32, weights: &[(&str, f64)]) -> Farm {
    let mut farm = Farm::new(&[cards]);
    weights.iter().for_each(|(name, _)| farm.add_namespace(name));
    farm.configure_queue(|queue| {
        queue.fair_share = true;
        queue.half_life = Nanos::from_mins(60);
        queue.weights = weights.iter().map(|(name, weight)| ((*name).to_owned(), *weight)).collect();
    });
    farm
}

fn flood(farm: &mut Farm, namespace: &str, count: u32) {
    farm.submit_singles(namespace, count, |job| Job { namespace: namespace.to_owned(), ..job });
}

/// Lets all that runs finish after `minutes`, and returns how many of those belonged to a namespace.
fn run_round(farm: &mut Farm, minutes: i64, namespace: &str) -> usize {
    farm.pass(Nanos::from_mins(minutes));
    let running = farm.running();
    farm.finish(&running);
    running.split(' ').filter(|id| id.starts_with(namespace)).count()
}

#[test]
fn one_job_passes_the_flood_of_another_team() {
    let mut farm = sharing(2, &[("red", 1.0), ("blue", 1.0)]);
    flood(&mut farm, "red", 6);
    flood(&mut farm, "blue", 1);
    farm.expect("red1 red2", "red3(1) blue1 red4 red5 red6");

    farm.finish("red1 red2");
    assert_eq!(farm.running(), "blue1 red3");
}

#[test]
fn priority_goes_before_shares() {
    let mut farm = sharing(1, &[("red", 1.0), ("blue", 1.0)]);
    flood(&mut farm, "red", 1);
    flood(&mut farm, "blue", 1);
    farm.submit(Job { namespace: "red".to_owned(), priority: 51, ..gpu_job("urgent", 1, 1) });
    farm.finish("red1");
    assert_eq!(farm.running(), "urgent");
}

#[test]
fn busy_teams_get_cards_by_weight() {
    let mut farm = sharing(8, &[("red", 3.0), ("blue", 1.0)]);
    flood(&mut farm, "blue", 60);
    flood(&mut farm, "red", 100);
    let of_red: usize = (0..14).map(|_| run_round(&mut farm, 30, "red")).skip(4).sum();
    assert!((58..=62).contains(&of_red), "{of_red} of 80");

    let shares = shares(&farm.cluster.state, farm.cluster.now);
    let entitled: Vec<_> = shares.iter().map(|share| (share.namespace, share.entitled)).collect();
    assert_eq!(entitled, [("blue", 0.25), ("default", 0.0), ("red", 0.75)]);
}

#[test]
fn past_use_counts_until_it_has_decayed() {
    for (idle_minutes, expected) in [(0, 1), (1_200, 4)] {
        let mut farm = sharing(8, &[("red", 1.0), ("blue", 1.0)]);
        flood(&mut farm, "red", 8);
        run_round(&mut farm, 120, "red");
        farm.pass(Nanos::from_mins(idle_minutes));

        farm.submit(gpu_job("busy", 1, 8));
        flood(&mut farm, "blue", 8);
        farm.submit_singles("again", 8, |job| Job { namespace: "red".to_owned(), ..job });
        farm.finish("busy");
        assert_eq!(run_round(&mut farm, 1, "again"), expected, "after {idle_minutes} minutes");
    }
}
