//! Network outages between the command line and an agent.

use std::time::Duration;

use wire::endpoint::Faults;
use wire::{Accepted, Http, Role};

use crate::cluster::{Cluster, connect};

async fn until(condition: impl Fn() -> bool) {
    let mut ticks = tokio::time::interval(Duration::from_millis(20));
    while !condition() {
        ticks.tick().await;
    }
}

#[tokio::test]
async fn a_laptop_outlasts_an_outage_that_an_agent_gives_up_on_and_returns_at_a_new_address() {
    let (cluster, faults) = (Cluster::new(), Faults::default());
    let mut server = cluster.agent(Role::Server, "global");
    let agent = cluster.agent_with(Role::Server, "global", |config| config.faults = Some(faults.clone()));
    let laptop = cluster.agent_with(Role::Cli, "global", |config| {
        config.faults = Some(faults.clone());
        config.roams = true;
    });
    let (from_agent, _accepted) = connect::<Http>(&agent.endpoint, &mut server).await;
    let (from_laptop, accepted) = connect::<Http>(&laptop.endpoint, &mut server).await;
    let Accepted::Http(at_server) = accepted else { panic!("another protocol arrived") };

    let outage = async {
        faults.silence();
        from_agent.closed().await;
        until(|| laptop.endpoint.local_addr().unwrap() != laptop.addr).await;

        let frames = from_laptop.signs_of_life();
        faults.heal();
        until(|| at_server.remote_address() != laptop.addr && from_laptop.signs_of_life() > frames).await;
    };
    tokio::select! {
        () = laptop.endpoint.migrate_on_outages(&from_laptop) => panic!("{}", from_laptop.closed().await),
        recovered = tokio::time::timeout(Duration::from_secs(100), outage) => recovered.unwrap(),
    }
}
