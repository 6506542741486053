//! The world in which a client returns to copies of its `data_dir`.

use sim::copies::{Promise, run};

#[test]
fn servers_refuse_older_copies_and_nothing_else() {
    let play = |seed| run(seed).unwrap_or_else(|violation| panic!("seed {seed} {violation}"));
    let checked: Vec<_> = (1..=3_000).map(play).collect();

    for promise in [Promise::Accepted, Promise::Consented, Promise::Refused, Promise::StillRefused] {
        let seeds = checked.iter().filter(|checked| checked.contains(&promise)).count();
        assert!(seeds > 1_000, "only {seeds} seeds check {promise:?}");
    }
}
