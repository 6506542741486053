//! The names of what a client has on disk.

use driver::TaskHandle;
use model::{EpochClaim, Job, TaskStates};
use testkit::Names;

use super::read::{StoredAlloc, StoredRestarts};
use super::{IssuedIdentity, Location, MountRecord, Network, NodeVolume};
use crate::node_record::Dynamic;

#[test]
fn the_state_of_every_released_client_can_be_read() {
    Names::default()
        .of::<StoredAlloc>()
        .of::<Job>()
        .of::<TaskStates>()
        .of::<Vec<StoredRestarts>>()
        .of::<TaskHandle>()
        .of::<Vec<IssuedIdentity>>()
        .of::<NodeVolume>()
        .of::<Network>()
        .of::<MountRecord>()
        .of::<Dynamic>()
        .of::<Location>()
        .of::<EpochClaim>()
        .check("client");
}
