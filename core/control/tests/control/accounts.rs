//! The use of each namespace over time.

use model::{Job, Nanos, Share};

use crate::farm::{Farm, gpu_job};

/// Returns the GPUs that a namespace has, and its GPU minutes.
fn gpus(farm: &Farm, namespace: &str) -> (u64, String) {
    let accounts = farm.cluster.server.accounts(farm.cluster.now);
    let (_, account) = accounts.iter().find(|(name, _)| **name == *namespace).expect("it has run something");
    (account.current[2] / Share::WHOLE.millionths(), format!("{:.0}", account.seconds[2] / 60e6))
}

#[test]
fn a_namespace_is_charged_for_as_long_as_its_allocations_live() {
    let mut farm = Farm::new(&[8]);
    farm.add_namespace("research");
    farm.submit(gpu_job("short", 2, 1));
    farm.submit(Job { namespace: "research".to_owned(), ..gpu_job("long", 1, 4) });

    farm.pass(Nanos::from_mins(10));
    farm.finish("short");
    farm.pass(Nanos::from_mins(20));
    assert_eq!(gpus(&farm, "default"), (0, "20".to_owned()));
    assert_eq!(gpus(&farm, "research"), (4, "120".to_owned()));
}
