//! The world in which a client returns to copies of its `data_dir`.

#[test]
fn servers_refuse_older_copies_and_nothing_else() {
    let (mut acceptances, mut refusals) = (0, 0);
    for seed in 1..=3_000 {
        let checked = sim::copies::run(seed).unwrap_or_else(|violation| panic!("seed {seed} {violation}"));
        acceptances += checked.acceptances;
        refusals += checked.refusals;
    }
    assert!(acceptances > 10_000 && refusals > 10_000, "{acceptances} acceptances, {refusals} refusals");
}
