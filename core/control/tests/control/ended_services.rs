//! Reports that are committed without an evaluation, because a snapshot was restored while they were on their way.

use control::ServerOptions;
use model::ClientStatus;
use state::{Command, Entry, State};

use crate::cluster::Cluster;
use crate::servers::{add_node, counted, register};

#[test]
fn a_service_that_ended_during_a_restore_is_replaced() {
    for precedes_term in [false, true] {
        let mut cluster = Cluster::new(1);
        add_node(&mut cluster, 1);
        register(&mut cluster, counted("web", 1), 1);
        let ended = cluster.state.allocs().next().unwrap().id;

        let updates = vec![testkit::update(ended, ClientStatus::Complete)];
        let command = Command::UpdateAllocs { updates, evals: Vec::new() };
        if precedes_term {
            let mut state = State::clone(&cluster.state);
            state.apply(state.index + 1, &Entry::new(cluster.now, command));
            cluster = Cluster::on(state, 1, ServerOptions::default());
        } else {
            cluster.commit(command);
        }

        let shown = cluster.show("web");
        assert!(shown.contains("1 × eval alloc-stop") && shown.contains("1 × node-1 run/pending"), "{shown}");
    }
}
