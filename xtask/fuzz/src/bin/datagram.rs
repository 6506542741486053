//! A server that is sent arbitrary datagrams goes on, and still knows itself.
//!
//! `net/gossip/tests` replays the corpus.
#![no_main]

use bytes::Bytes;
use gossip::{Event, Identity, Machine, Profile, Timing};
use libfuzzer_sys::fuzz_target;
use primitives::{Nanos, Timestamp};

fuzz_target!(|datagram: &[u8]| {
    let now = Timestamp(1_000_000_000_000_000_000);
    let this = Identity::new(1, 1, "east", "10.0.0.1:4647").expect("short names");
    let profile = Profile {
        id: 1,
        version: 1,
        name: "server".into(),
        region: "east".into(),
        datacenter: "dc1".into(),
        address: "10.0.0.1:4647".into(),
        build: "0.0.0".into(),
        expect: 1,
        left: false,
    };
    let mut machine = Machine::new(this, &profile, Timing::LAN, 1, now);
    machine.handle(now, Event::Datagram(Bytes::copy_from_slice(datagram)));
    machine.handle(now + Nanos::from_secs(30), Event::Tick);
    assert!(machine.members().iter().any(|member| member.profile.id == 1));
});
