//! Many executors, side by side and one after another.

use std::time::Duration;

use super::{Host, Test, ended};

pub(crate) const TESTS: &[Test] = &[
    ("a_hundred_executors_run_side_by_side", a_hundred_executors),
    ("the_end_of_the_shortest_task_is_never_missed", the_end_of_the_shortest_task_is_never_missed),
];

const COUNT: usize = 100;

fn a_hundred_executors() {
    let hosts: Vec<Host> = (0..COUNT).map(|_| Host::new()).collect();
    let executors: Vec<_> = std::thread::scope(|scope| {
        let halves: Vec<_> = hosts
            .chunks(COUNT / 2)
            .map(|half| {
                scope.spawn(move || -> Vec<_> {
                    half.iter().map(|host| host.launch(&host.shell("exec sleep 60"))).collect()
                })
            })
            .collect();
        halves.into_iter().flat_map(|half| half.join().expect("launches")).collect()
    });

    for executor in &executors {
        executor.stop(9, Duration::ZERO).expect("stop");
    }
    for executor in &executors {
        assert_eq!(ended(executor).signal, 9);
    }
}

fn the_end_of_the_shortest_task_is_never_missed() {
    let host = Host::new();
    for code in 0..50 {
        let exit = ended(&host.launch(&host.shell(&format!("echo {code}; exit {code}"))));
        assert_eq!((exit.code, exit.signal, exit.output_lost), (code, 0, 0));
    }
    let expected: String = (0..50).map(|code| format!("{code}\n")).collect();
    assert_eq!(host.log("t.stdout.0"), expected);
}
