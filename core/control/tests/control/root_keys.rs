//! Routine rotation of root keys.

use control::keyring::{Holdings, KeyringTask, duties};
use model::{Blob, Identity, Nanos, PublicKey, RootKeyId, Timestamp};
use state::apply::KeyringCommand;
use state::{Command, Entry, State};

use crate::twins::Twins;

#[test]
fn a_key_is_published_ahead_and_kept_while_its_identities_last() {
    let mut job = testkit::job("web");
    let identity =
        Identity { name: "cloud".to_owned(), ttl: Nanos::from_mins(7 * 24 * 60), ..Identity::default() };
    job.task_groups[0].tasks[0].identities = vec![identity];
    let mut state = State::clone(&Twins::run(1, job).cluster.state);
    let (start, mut story) = (state.now, Vec::new());
    let server = Holdings { held: (0..80).map(RootKeyId).collect(), leads: true, ..Holdings::default() };

    for day in 0..70_u8 {
        let now = start + Nanos::from_mins(i64::from(day) * 24 * 60);
        for task in duties(&state, now, &server) {
            let (what, command) = match task {
                KeyringTask::Make => ("make", add(day, None)),
                KeyringTask::Prepublish(at) => ("publish", add(day, Some(at))),
                KeyringTask::Propose(command @ KeyringCommand::Activate(_)) => ("activate", command),
                KeyringTask::Propose(command @ KeyringCommand::Remove { .. }) => ("remove", command),
                other => panic!("{other:?}"),
            };
            story.push(format!("{day} {what}"));
            state.apply(state.index + 1, &Entry::new(now, Command::Keyring(Box::new(command))));
        }
    }
    // The first key stays for the identity that never expires.
    assert_eq!(story, ["0 make", "15 publish", "30 activate", "45 publish", "60 activate", "69 remove"]);
}

fn add(day: u8, publish_time: Option<Timestamp>) -> KeyringCommand {
    let public = PublicKey { modulus: Blob::from(vec![1]), exponent: Blob::from(vec![1]) };
    KeyringCommand::Add { id: RootKeyId(day.into()), public, publish_time, full: false }
}
