//! Waiting for changes.

use model::EvalId;
use state::Table;
use state::watch::{MAX_KEYS, RegisterError, WatchKey, Watches};
use testkit::{job, node_id};

use crate::world::World;

/// Whether a ticket fires when the job `web` is run on node 0. Its key is made from the id of the job's evaluation.
fn fires(key: fn(EvalId) -> WatchKey) -> bool {
    let mut world = World::with_nodes(1);
    let web = world.register(job("web"));
    let eval = world.open_eval(&web.key());
    let mut watches = Watches::new(1);
    watches.register(vec![key(eval.id)]).unwrap();
    let plan = testkit::plan(&eval, &web, &[node_id(0)]);
    let changes = world.commit(plan, eval).changes;
    let fired = !watches.notify(&changes).is_empty();
    assert_eq!(fired, watches.is_empty(), "a ticket that fired is gone");
    fired
}

#[test]
fn a_ticket_fires_for_what_it_waits_for_only() {
    assert!(fires(|_| WatchKey::Table(Table::Allocs)));
    assert!(fires(|_| WatchKey::Table(Table::JobSummaries)));
    assert!(!fires(|_| WatchKey::Table(Table::Nodes)));
    assert!(fires(WatchKey::Eval));
    assert!(!fires(|id| WatchKey::Eval(EvalId(id.0 + 1))));
}

#[test]
fn a_cancelled_ticket_never_fires() {
    let mut watches = Watches::new(2);
    let key = WatchKey::Table(Table::Config);
    let cancelled = watches.register(vec![key.clone()]).unwrap();
    let kept = watches.register(vec![key, WatchKey::Table(Table::Nodes)]).unwrap();
    watches.cancel(cancelled);
    assert_eq!(watches.notify(&[state::Change::Config]), [kept]);
    assert_eq!(watches.notify(&[state::Change::Config]), []);
}

#[test]
fn watches_are_bounded() {
    let mut watches = Watches::new(1);
    let key = || WatchKey::Table(Table::Config);
    assert_eq!(watches.register(vec![key(); MAX_KEYS + 1]), Err(RegisterError::TooManyKeys));
    watches.register(vec![key()]).unwrap();
    assert_eq!(watches.register(vec![key()]), Err(RegisterError::Full { limit: 1 }));
}
