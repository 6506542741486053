//! The suite that every driver passes.

use driver::conformance;

use crate::DAEMON;
use crate::fixture::Host;

pub(crate) const TESTS: &[(&str, fn())] = &[("docker_passes_the_suite", passes_the_suite)];

pub(crate) fn on_runtime<T>(future: impl Future<Output = T>) -> T {
    let runtime = tokio::runtime::Builder::new_multi_thread().worker_threads(2).enable_all().build();
    runtime.expect("runtime").block_on(future)
}

/// Returns a host; `None` where there is no daemon.
pub(crate) fn host() -> Option<Host> {
    DAEMON.lock().as_ref().map(Host::new)
}

fn passes_the_suite() {
    let Some(host) = host() else { return };
    let report = on_runtime(conformance::run(&host));
    assert_eq!(report.not_applicable, Vec::<&str>::new());
    assert_eq!(report.passed.len(), 16);
}
