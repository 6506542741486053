//! `docker` with a real daemon, which serves all tests and is stopped after the last. Hosts without one skip them.

mod features;
mod fixture;
mod podman;
mod registry;
mod suite;

use docker::fixture::TestDaemon;
use libtest_mimic::{Arguments, Trial};
use parking_lot::Mutex;

/// The daemon; `None` where there is none.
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
    let mut arguments = Arguments::from_args();
    if !arguments.list {
        *DAEMON.lock() = TestDaemon::start();
    }
    // One test stops the daemon for a while.
    arguments.test_threads = Some(1);
    let trial = |(name, test): &(&'static str, fn())| {
        let test = *test;
        Trial::test(*name, move || {
            test();
            Ok(())
        })
    };
    let conclusion = libtest_mimic::run(
        &arguments,
        [suite::TESTS, registry::TESTS, features::TESTS, podman::TESTS]
            .into_iter()
            .flatten()
            .map(trial)
            .collect(),
    );
    drop(DAEMON.lock().take());
    conclusion.exit();
}
