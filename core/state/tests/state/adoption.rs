//! Jobs that are taken over from another cluster.

use model::{AllocId, Assigned, Job};
use state::apply::{AdoptedAlloc, AdoptedVersion, JobAdoption};
use state::{ApplyError, Command};
use testkit::{job, node_id};

use crate::world::World;

/// A version of the job as the other cluster numbered it.
fn web(version: u64) -> Job {
    Job { version, priority: 50 + i64::try_from(version).unwrap(), create_index: 9_000, ..job("web") }
}

/// Adopts one allocation of each version; its number is its id, its index and its node.
fn adopt(world: &mut World, running: &[(u64, u32)]) -> Command {
    let version = |&(version, number): &(u64, u32)| {
        let job = web(version);
        let group = job.task_groups[0].name.as_str().into();
        let (id, node) = (AllocId(u128::from(number) + 1), node_id(number.into()));
        let allocs = vec![AdoptedAlloc { id, node, group, index: number, assigned: Assigned::default() }];
        AdoptedVersion { job, allocs }
    };
    let versions = running.iter().map(version).collect();
    Command::AdoptJob(Box::new(JobAdoption { versions, eval: world.eval(&job("web")) }))
}

#[test]
fn every_allocation_keeps_the_version_that_it_runs() {
    let mut world = World::with_nodes(3);
    let command = adopt(&mut world, &[(7, 0), (8, 1)]);
    world.done(command.clone());
    world.done(command);
    let late = adopt(&mut world, &[(7, 2)]);
    world.done(late);
    let runs = |id| (world.alloc(AllocId(id)).job.version, world.alloc(AllocId(id)).job.priority);
    assert_eq!([1, 2, 3].map(runs), [(0, 57), (1, 58), (0, 57)]);
    let key = job("web").key();
    assert_eq!(world.state.allocs_of_job(&key).count(), 3, "a repetition adds nothing");
    assert_eq!((world.state.job(&key).unwrap().version, world.job_status(&key)), (1, "running"));
}

#[test]
fn nothing_is_adopted_into_another_job_or_onto_an_unknown_node() {
    let mut world = World::with_nodes(1);
    let nowhere = adopt(&mut world, &[(7, 0), (8, 5)]);
    assert_eq!(world.refused(nowhere), ApplyError::NodeNotFound(node_id(5)));
    world.register(web(1));
    let other = adopt(&mut world, &[(7, 0)]);
    assert_eq!(world.refused(other).to_string(), "a different job of this name is registered here");
}
