//! Generated reverts of jobs with several kinds of groups, after which every instance has the disk that it had with the stable version.

use std::collections::BTreeMap;

use model::{DeploymentStatus, Gang, Job, Name, NodeId, TaskGroup};

use crate::earlier_disks::{ALL, add_large_node, ping};
use crate::reference::{Random, seeds};
use crate::resizes::{sized, submit};
use crate::returns::{last_deployment, play};
use crate::reverts::{database, fail, reverting, start};
use crate::twins::Twins;

#[derive(Debug, Clone, Copy)]
struct Shape {
    count: i64,
    has_disk: bool,
    is_gang: bool,
    max_parallel: i64,
    canaries: i64,
    /// In the stable version and in the one that fails.
    mhz: [i64; 2],
}

impl Shape {
    fn draw(random: &mut Random) -> Self {
        let mhz = [100 * random.up_to(8), 100 * random.up_to(30)].map(u64::cast_signed);
        let (has_disk, is_gang) = (random.up_to(3) > 1, random.up_to(4) == 1);
        let [count, max_parallel] = [3, 2].map(|most| random.up_to(most).cast_signed());
        let canaries = i64::from(!has_disk && !is_gang && random.up_to(3) == 1);
        Self { count, has_disk, is_gang, max_parallel, canaries, mhz }
    }

    fn group(self, name: String, version: usize) -> TaskGroup {
        let size = (self.count, self.mhz[version]);
        let job = if self.has_disk { database(size) } else { sized("app", size) };
        let mut group =
            TaskGroup { name, gang: self.is_gang.then(Gang::default), ..job.task_groups[0].clone() };
        let update = group.update.as_mut().expect("a job of the testkit has one");
        (update.max_parallel, update.canary) = (self.max_parallel, self.canaries);
        group
    }
}

/// The second version never succeeds, since it has a group that fits nowhere.
fn version(shapes: &[Shape], version: usize) -> Job {
    let groups = shapes.iter().enumerate().map(|(at, shape)| shape.group(format!("g{at}"), version));
    let too_large = (version == 1).then(|| sized("app", (1, 20_000)).task_groups[0].clone());
    reverting(Job { task_groups: groups.chain(too_large).collect::<Vec<_>>().into(), ..database((1, 1)) })
}

fn disks(twins: &Twins) -> BTreeMap<(Name, u32), NodeId> {
    let live = twins.live().into_iter().filter(|alloc| alloc.sticky_disk().is_some());
    live.map(|alloc| ((alloc.group.clone(), alloc.index), alloc.node)).collect()
}

/// Fails the second version at some step, and checks the revert. Returns whether that version had moved an instance off its disk.
fn reverts(shapes: &[Shape], seed: u64) -> bool {
    let mut random = Random(seed);
    let (mut twins, _) = start(version(shapes, 0));
    play(&mut twins, &[1, 2], 60);
    add_large_node(&mut twins);
    let before = disks(&twins);

    submit(&mut twins, version(shapes, 1));
    play(&mut twins, &ALL, random.up_to(30).cast_signed());
    let has_moved = disks(&twins) != before;
    for alloc in twins.live().iter().filter(|alloc| alloc.job.version == 1 && random.up_to(4) == 1) {
        ping(&mut twins);
        twins.end(alloc, true);
    }
    if last_deployment(&twins).0 == 1 {
        fail(&mut twins).expect("it is active");
    }
    play(&mut twins, &ALL, 200);
    assert_eq!(
        (disks(&twins), last_deployment(&twins)),
        (before, (2, DeploymentStatus::Successful)),
        "seed {seed}: {shapes:?}"
    );
    has_moved
}

#[test]
fn every_instance_ends_on_the_disk_of_the_stable_version() {
    let has_moved = |seed: &u64| {
        let mut random = Random(!*seed);
        let shapes: Vec<_> = (0..=random.up_to(2)).map(|_| Shape::draw(&mut random)).collect();
        reverts(&shapes, *seed)
    };
    let moved = seeds().filter(has_moved).count();
    assert!(moved * 10 > seeds().count(), "instances moved in only {moved} releases");
}

#[test]
fn groups_without_disks_leave_the_room_to_those_that_return_later() {
    let shape =
        |count, has_disk, is_gang, mhz| Shape { count, has_disk, is_gang, max_parallel: 1, canaries: 0, mhz };
    let disks = |mhz| shape(2, true, false, mhz);
    let gang = |mhz| shape(2, true, true, mhz);
    let jobs = [
        [disks([900, 2_900]), disks([900, 2_200]), shape(2, false, true, [1_200, 1_100])],
        [disks([900, 3_000]), disks([900, 1_700]), shape(1, false, false, [900, 2_200])],
        [gang([400, 100]), shape(2, false, false, [200, 2_500]), shape(1, true, false, [1_000, 700])],
        [shape(1, false, true, [400, 2_600]), gang([1_000, 3_000]), gang([1_100, 1_900])],
    ];
    for shapes in &jobs {
        for seed in 0..10 {
            reverts(shapes, seed);
        }
    }
}

#[test]
fn a_gang_does_not_keep_a_second_deployment_for_other_groups_from_succeeding() {
    let gang =
        Shape { count: 1, has_disk: true, is_gang: true, max_parallel: 1, canaries: 0, mhz: [300, 400] };
    let shapes = [gang, Shape { is_gang: false, mhz: [800, 800], ..gang }];
    let (mut twins, _) = start(version(&shapes, 0));
    add_large_node(&mut twins);
    submit(&mut twins, version(&shapes, 1));
    play(&mut twins, &ALL, 10);
    twins.live().iter().filter(|alloc| alloc.gang().is_none()).for_each(|alloc| twins.end(alloc, true));
    fail(&mut twins);
    play(&mut twins, &ALL, 200);
    assert_eq!(last_deployment(&twins), (2, DeploymentStatus::Successful));
}
