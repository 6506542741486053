//! `docker` with a real daemon, which serves all tests and is stopped after the last.

mod desktop;
mod features;
mod fixture;
mod podman;
mod registry;
mod suite;

use docker::fixture::TestDaemon;
use harness::Need::Program;
use harness::{DOCKER, PODMAN, Suite};
use parking_lot::Mutex;

/// The daemon, once a test has asked for it.
static DAEMON: Mutex<Option<TestDaemon>> = Mutex::new(None);

fn main() {
    if executor::is_executor(std::env::args_os()) {
        std::process::exit(executor::main(std::env::args_os()));
    }
    if let [_, mode, log] = std::env::args().collect::<Vec<_>>().as_slice()
        && mode == registry::MODE
    {
        return registry::serve(log);
    }

    let mut tests = Suite::new(&[
        (&[], desktop::TESTS),
        (&[DOCKER], suite::TESTS),
        (&[DOCKER], registry::TESTS),
        (&[DOCKER], features::TESTS),
        (&[PODMAN, Program("curl")], podman::TESTS),
    ]);
    // One test stops the daemon for a while, and the daemon ends with the thread that started it.
    tests.arguments.test_threads = Some(1);
    let conclusion = tests.run();

    drop(DAEMON.lock().take());
    conclusion.exit();
}
