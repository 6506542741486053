//! Replays the corpus of the fuzz targets, and mutilated copies of real messages: no byte string ends a server or makes
//! it forget who is there.

use std::path::Path;

use bytes::Bytes;
use gossip::{Action, Event, Identity, Machine, Profile, Timing};
use primitives::{Nanos, Timestamp};

const NOW: Timestamp = Timestamp(1_000_000_000_000_000_000);

fn machine(id: u64) -> Machine {
    let this = Identity::new(id, 1, "east", "10.0.0.1:4647").unwrap();
    let profile = Profile {
        id,
        version: 1,
        name: "server".into(),
        region: "east".into(),
        datacenter: "dc1".into(),
        address: "10.0.0.1:4647".into(),
        build: "0.0.0".into(),
        expect: 1,
        left: false,
    };
    Machine::new(this, &profile, Timing::LAN, id, NOW)
}

/// Has a machine take hostile bytes and go on for a minute.
fn survives(datagram: &[u8]) {
    let mut machine = machine(1);
    machine.handle(NOW, Event::Datagram(Bytes::copy_from_slice(datagram)));
    for second in 1..60 {
        machine.handle(NOW + Nanos::from_secs(second), Event::Tick);
    }
    assert!(machine.members().iter().any(|member| member.profile.id == 1));
}

#[test]
fn the_corpus_of_the_fuzz_targets_ends_nobody() {
    let folder = Path::new(env!("CARGO_MANIFEST_DIR")).join("fuzz/corpus/datagram");
    let mut replayed = 0;
    for entry in std::fs::read_dir(folder).unwrap() {
        survives(&std::fs::read(entry.unwrap().path()).unwrap());
        replayed += 1;
    }
    assert!(replayed >= 5, "{replayed}");
}

#[test]
fn a_real_datagram_with_any_byte_changed_or_any_tail_missing_ends_nobody() {
    let (mut one, mut two) = (machine(1), machine(2));
    one.handle(NOW, Event::Told(Box::new(two.view())));
    two.handle(NOW, Event::Told(Box::new(one.view())));
    let probe = (1..20).flat_map(|second| two.handle(NOW + Nanos::from_secs(second), Event::Tick));
    let real = probe.into_iter().find_map(|action| match action {
        Action::Send { datagram, .. } => Some(datagram),
        Action::Swap(_) | Action::WakeAt(_) | Action::Ignored(_) => None,
    });
    let real = real.expect("a server probes the other one");
    for at in 0..real.len() {
        survives(&real[..at]);
        for flip in [1, 0x80, 0xff] {
            let mut changed = real.to_vec();
            changed[at] ^= flip;
            survives(&changed);
        }
    }
}
