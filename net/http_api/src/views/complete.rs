//! Documents with every field: what is empty is left out of answers, but filters are about all that a record has.

use model::{Alloc, Eval};
use serde_json::{Map, Value};

use super::{alloc, eval};

/// The defaults for fields that an evaluation's document omits, as JSON.
pub const EVAL_FIELDS: &str = r#"{"AnnotatePlan":false,"BlockedEval":"","ClassEligibility":null,"DeploymentID":"",
    "EscapedComputedClass":false,"FailedTGAllocs":null,"MissingNonNodeResources":null,"NextEval":"","NodeID":"",
    "NodeModifyIndex":0,"PlanAnnotations":null,"PreviousEval":"","QueuedAllocations":null,"QuotaLimitReached":"",
    "RelatedEvals":null,"StatusDescription":"","Wait":0,"WaitUntil":null}"#;

/// The defaults for fields that an allocation's document omits, as JSON.
pub const ALLOC_FIELDS: &str = r#"{"DeploymentID":"","DeploymentStatus":null,"DesiredDescription":"",
    "DesiredTransition":{"ForceReschedule":null,"Migrate":null,"MigrateDisablePlacement":null,"NoShutdownDelay":null,
    "Reschedule":null},"FollowupEvalID":"","NextAllocation":"","PreemptedAllocations":null,"PreemptedByAllocation":"",
    "PreviousAllocation":"","RescheduleTracker":null,"Services":null}"#;

/// An evaluation as filters see it.
#[must_use]
pub(crate) fn whole_eval(record: &Eval) -> Value {
    complete(eval(record), EVAL_FIELDS)
}

/// An allocation as filters see it.
#[must_use]
pub(crate) fn whole_alloc(record: &Alloc) -> Value {
    complete(alloc(record, false), ALLOC_FIELDS)
}

fn complete(mut document: Value, fields: &str) -> Value {
    let defaults: Map<String, Value> = serde_json::from_str(fields).expect("the constants are JSON");
    if let Value::Object(known) = &mut document {
        for (name, value) in defaults {
            known.entry(name).or_insert(value);
        }
    }
    document
}
