//! Fields that documents omit while they are empty. Filters and the command line's `-json` see them all the same.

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
