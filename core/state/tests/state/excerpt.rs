//! Excerpts of entries for the event stream.

use crate::world::World;
use state::Command;
use testkit::job;

#[test]
fn an_excerpt_has_the_records_that_an_entry_changed_and_no_others() {
    let mut world = World::with_nodes(3);
    world.register(job("other"));
    let registration = world.registration(job("web"));
    let applied = world.done(Command::RegisterJob(Box::new(registration)));
    let excerpt = applied.excerpt.written();
    let jobs: Vec<&str> = excerpt.jobs().map(|job| job.id.as_str()).collect();
    assert_eq!((jobs, excerpt.evals().count(), excerpt.nodes().count()), (vec!["web"], 1, 0));
    assert!(applied.excerpt.removed().is_none());
}
