//! Messages of gossip, as servers of other releases know them. They are written without names: new variants come last,
//! and a further field would make a whole profile unreadable there.

use testkit::Names;

use crate::Identity;
use crate::profile::Profile;
use crate::swap::{GossipResponse, Question};

#[test]
fn gossip_of_every_release_is_understood() {
    Names::default()
        .by_number::<Identity>()
        .by_number::<Profile>()
        .by_number::<Question>()
        .by_number::<GossipResponse>()
        .check("gossip");
}
