//! Signs of life of a connection on which nobody says anything.

use std::pin::pin;
use std::time::{Duration, Instant};

use futures::poll;
use wire::endpoint::Faults;
use wire::{Accepted, Client, Role};

use crate::cluster::{Cluster, connect};

/// Until then frames of the handshake may come.
const HANDSHAKE: Duration = Duration::from_millis(300);

#[tokio::test]
async fn a_client_at_rest_is_seen_to_be_alive_within_two_seconds() {
    let cluster = Cluster::new();
    let mut server = cluster.agent(Role::Server, "global");
    let client = cluster.agent(Role::Client, "global");
    let (_dialled, accepted) = connect::<Client>(&client.endpoint, &mut server).await;
    let Accepted::Client(seen) = accepted else { panic!("another protocol arrived") };
    let started = Instant::now();
    let mut last = seen.signs_of_life();
    let mut looks = tokio::time::interval(Duration::from_millis(10));
    loop {
        looks.tick().await;
        // As a server looks.
        let now = if seen.was_active() { seen.signs_of_life() } else { last };
        if started.elapsed() > HANDSHAKE && now > last {
            assert!((0..100).any(|_| !seen.was_active()), "nothing happens between two pings");
            return;
        }
        last = now;
        assert!(started.elapsed() < HANDSHAKE + Duration::from_secs(2), "nothing was heard of the client");
    }
}

#[tokio::test]
async fn a_client_that_is_told_to_pings_less_often() {
    let cluster = Cluster::new();
    let mut server = cluster.agent(Role::Server, "global");
    let client = cluster.agent(Role::Client, "global");
    let (dialled, accepted) = connect::<Client>(&client.endpoint, &mut server).await;
    let Accepted::Client(seen) = accepted else { panic!("another protocol arrived") };
    dialled.ping_every(Duration::from_millis(2_500));
    let (mut heard, mut last) = (Instant::now(), seen.signs_of_life());
    let started = heard;
    let mut looks = tokio::time::interval(Duration::from_millis(10));
    loop {
        looks.tick().await;
        assert!(!seen.is_closed() && started.elapsed() < Duration::from_secs(10), "no slow ping came");
        if std::mem::replace(&mut last, seen.signs_of_life()) != last {
            if heard.elapsed() > Duration::from_millis(2_200) {
                return;
            }
            heard = Instant::now();
        }
    }
}

#[tokio::test]
async fn a_client_hangs_up_on_a_silent_server_long_before_quic_would() {
    let (cluster, faults) = (Cluster::new(), Faults::default());
    let mut server =
        cluster.agent_with(Role::Server, "global", |config| config.faults = Some(faults.clone()));
    let client = cluster.agent(Role::Client, "global");
    let (dialled, _accepted) = connect::<Client>(&client.endpoint, &mut server).await;
    faults.silence();
    let started = Instant::now();
    dialled.close_when_silent().await;
    assert!((5..12).contains(&started.elapsed().as_secs()), "{:?}", started.elapsed());
}

#[tokio::test]
async fn the_watch_for_silence_ends_with_its_connection() {
    let cluster = Cluster::new();
    let mut server = cluster.agent(Role::Server, "global");
    let client = cluster.agent(Role::Client, "global");
    let (dialled, _accepted) = connect::<Client>(&client.endpoint, &mut server).await;
    let mut watch = pin!(dialled.clone().close_when_silent());
    assert!(poll!(watch.as_mut()).is_pending());
    dialled.close("the client stops");
    assert!(poll!(watch).is_ready());
}

#[tokio::test]
async fn the_watch_for_silence_leaves_a_connection_with_slow_pings_to_quic() {
    let cluster = Cluster::new();
    let mut server = cluster.agent(Role::Server, "global");
    let client = cluster.agent(Role::Client, "global");
    let (dialled, _accepted) = connect::<Client>(&client.endpoint, &mut server).await;
    dialled.ping_every(Duration::from_secs(10));
    assert!(tokio::time::timeout(Duration::from_secs(10), dialled.clone().close_when_silent()).await.is_ok());
    assert!(!dialled.is_closed());
}
