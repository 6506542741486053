//! What pages say of the condition of a job and of its changes.

use std::sync::Arc;

use model::Job;
use state::Builder;

use super::{NOW, node, summary};

#[test]
fn a_batch_job_that_is_over_has_failed_only_if_its_last_version_did() {
    let version = |version| Arc::new(Job { version, status: "dead".to_owned(), ..testkit::batch_job("web") });
    let failed = testkit::finished(testkit::alloc(&version(0), 0, &node()), true, NOW);
    let builder =
        |current| Builder::new().now(NOW).index(9).node(node()).job(version(current)).alloc(failed.clone());
    let page = summary(&builder(0).build());
    assert!(page.contains("\nweb\n✕failed\n"), "{page}");
    let succeeded = testkit::finished(testkit::alloc(&version(1), 1, &node()), false, NOW);
    let page = summary(&builder(1).alloc(succeeded).build());
    assert!(page.contains("\nweb\n○ended\n"), "{page}");
}
