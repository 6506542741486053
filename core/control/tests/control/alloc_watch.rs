//! News for a client about its own node.

use std::collections::BTreeSet;
use std::sync::Arc;

use control::alloc_watch::{AllocWatch, Dirty};
use model::Node;
use state::Builder;

#[test]
fn a_client_is_told_of_each_change_of_its_eligibility() {
    let (mut watch, node) = (AllocWatch::default(), testkit::node(1));
    let told = [true, false, false, true].map(|eligible| {
        let state = Arc::new(Builder::new().node(Node { eligible, ..node.clone() }).build());
        watch.next(&state, node.id, &Dirty::Only(BTreeSet::new())).map(|push| push.ineligible)
    });
    assert_eq!(told, [Some(false), Some(true), None, Some(false)]);
}
