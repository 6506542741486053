//! The names of what logs and snapshots hold.

use model::{
    Deployment, DynamicVolume, Eval, Namespace, Node, NodePool, PassMetrics, RootKey, Variable, VolumeClaim,
};
use testkit::Names;

use super::acl_row::AclRow;
use super::alloc_row::{
    AllocRow, EndRow, JobRecordRow, JobRow, PieceRow, RootRow, ServicesRow, SubmissionRow, SummaryRow,
};
use crate::Entry;

#[test]
fn logs_and_snapshots_of_every_release_can_be_read() {
    Names::default()
        .of::<Entry>()
        .of::<RootRow>()
        .of::<Namespace>()
        .of::<NodePool>()
        .of::<Node>()
        .of::<JobRow>()
        .of::<SubmissionRow>()
        .of::<SummaryRow>()
        .of::<JobRecordRow>()
        .of::<Eval>()
        .of::<Deployment>()
        .of::<PassMetrics>()
        .in_order::<AllocRow>()
        .with_trailing_field("AssignedDevice", "share: number?")
        .with_trailing_field("AllocRare", "restart: AllocRestart?")
        .of::<ServicesRow>()
        .of::<AclRow>()
        .of::<Variable>()
        .of::<RootKey>()
        .of::<DynamicVolume>()
        .of::<VolumeClaim>()
        .of::<PieceRow>()
        .of::<EndRow>()
        .check("state");
}
