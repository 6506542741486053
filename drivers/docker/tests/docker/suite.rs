//! The suite that every driver passes.

use docker::fixture::TestDaemon;
use driver::conformance;

use crate::DAEMON;
use crate::fixture::Host;

pub(crate) const TESTS: &[(&str, fn())] = &[("docker_passes_the_suite", passes_the_suite)];

pub(crate) fn on_runtime<T>(future: impl Future<Output = T>) -> T {
    let runtime = tokio::runtime::Builder::new_multi_thread().worker_threads(2).enable_all().build();
    runtime.expect("runtime").block_on(future)
}

/// Returns a host. The first call starts the daemon.
pub(crate) fn host() -> Host {
    Host::new(DAEMON.lock().get_or_insert_with(TestDaemon::start))
}

fn passes_the_suite() {
    let host = host();
    let report = on_runtime(conformance::run(&host));
    assert_eq!(report.not_applicable, Vec::<&str>::new());
    assert_eq!(report.passed.len(), 16);
}
