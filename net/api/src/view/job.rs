//! Jobs.

use std::collections::BTreeMap;

use super::view;

view! {
    /// A job in a list.
    JobStub {
        /// Id.
        #[serde(rename = "ID")]
        id: String,
        /// Parent of a dispatched or periodic child.
        #[serde(rename = "ParentID")]
        parent_id: String,
        /// Namespace.
        namespace: String,
        /// Name.
        name: String,
        /// `service`, `batch`, `system` or `sysbatch`.
        #[serde(rename = "Type")]
        job_type: String,
        /// Whether it is periodic.
        periodic: bool,
        /// Whether it is a template for dispatches.
        parameterized_job: bool,
        /// Whether it was stopped.
        stop: bool,
        /// Priority.
        priority: i64,
        /// `pending`, `running` or `dead`.
        status: String,
        /// Empty unless a group waits for a dependency or has failed by one.
        status_description: String,
        /// Time of the last submission.
        submit_time: i64,
    }

    /// A job.
    JobView {
        /// Id.
        #[serde(rename = "ID")]
        id: String,
        /// Parent of a dispatched or periodic child.
        #[serde(rename = "ParentID")]
        parent_id: String,
        /// Name.
        name: String,
        /// Namespace.
        namespace: String,
        /// Region.
        region: String,
        /// Kind of job.
        #[serde(rename = "Type")]
        job_type: String,
        /// Priority.
        priority: i64,
        /// Datacenters.
        datacenters: Vec<String>,
        /// Node pool.
        node_pool: String,
        /// Status.
        status: String,
        /// Empty unless a group waits for a dependency or has failed by one.
        status_description: String,
        /// Whether it was stopped.
        stop: bool,
        /// Schedule.
        periodic: Option<PeriodicView>,
        /// Present on templates for dispatches.
        parameterized_job: Option<ParameterizedView>,
        /// Whether it is a dispatched child.
        dispatched: bool,
        /// Token of an idempotent dispatch.
        dispatch_idempotency_token: String,
        /// Groups.
        task_groups: Vec<TaskGroupView>,
        /// Present if all groups are one gang.
        gang: Option<GangView>,
        /// Version.
        version: u64,
        /// Whether this version was deployed well.
        stable: bool,
        /// The name of this version.
        version_tag: Option<VersionTagView>,
        /// Time of the last submission.
        submit_time: i64,
        /// Index of the last change of the specification.
        job_modify_index: u64,
    }

    /// The versions of a job.
    VersionsView {
        /// Newest first.
        versions: Vec<JobView>,
        /// Their diffs, in the same order, if requested.
        diffs: Vec<super::JobDiff>,
    }

    /// The name of a version.
    VersionTagView {
        /// The name.
        name: String,
        /// A description of the tag.
        description: String,
    }

    /// The schedule on which a job is launched.
    PeriodicView {
        /// Whether it is launched at all.
        enabled: bool,
        /// Cron expression.
        spec: String,
        /// Cron expressions.
        specs: Vec<String>,
        /// Time zone.
        time_zone: String,
    }

    /// The required and optional inputs of a dispatch.
    ParameterizedView {
        /// `optional`, `required` or `forbidden`.
        payload: String,
        /// Keys that must be given.
        meta_required: Vec<String>,
        /// Keys that may be given.
        meta_optional: Vec<String>,
        /// The maximum number of children that run at a time; 0 is no limit.
        max_concurrent: i64,
    }

    /// A group of tasks.
    TaskGroupView {
        /// Name.
        name: String,
        /// The number of instances.
        count: i64,
        /// Tasks.
        tasks: Vec<TaskView>,
        /// The policy for replacing failed allocations.
        reschedule_policy: Option<ReschedulePolicyView>,
        /// Present if the group is a gang by itself.
        gang: Option<GangView>,
    }

    /// The rules of a gang.
    GangView {
        /// The fewest members to start with; all if unset.
        min: Option<i64>,
    }

    /// The policy for replacing failed allocations.
    ReschedulePolicyView {
        /// The number of attempts within the interval.
        attempts: u64,
        /// Nanoseconds.
        interval: i64,
        /// Without end.
        unlimited: bool,
    }

    /// A task.
    TaskView {
        /// Name.
        name: String,
        /// The phase in which it runs.
        lifecycle: Option<LifecycleView>,
        /// Actions that can be run in it.
        actions: Vec<ActionView>,
    }

    /// The phase in which a task runs.
    LifecycleView {
        /// `prestart`, `poststart` or `poststop`.
        hook: String,
        /// Whether it runs beside the main task.
        sidecar: bool,
    }

    /// An action.
    ActionView {
        /// Name.
        name: String,
    }

    /// The counts of a job's allocations by status.
    JobSummary {
        /// The summary of each group.
        summary: BTreeMap<String, GroupSummary>,
        /// The summary of the job's children.
        children: Option<ChildrenSummary>,
    }

    /// The counts of a group's allocations by status.
    GroupSummary {
        /// Waiting for room.
        queued: i64,
        /// Ended well.
        complete: i64,
        /// Ended badly.
        failed: i64,
        /// Running.
        running: i64,
        /// Being started.
        starting: i64,
        /// Gone with their node.
        lost: i64,
        /// On a node that is disconnected.
        unknown: i64,
    }

    /// The counts of a job's children by status.
    ChildrenSummary {
        /// Waiting.
        pending: i64,
        /// Running.
        running: i64,
        /// Ended.
        dead: i64,
    }

    /// The answer to registering or stopping a job.
    RegisterResponse {
        /// Evaluation that was made; empty when none is needed.
        #[serde(rename = "EvalID")]
        eval_id: String,
        /// Index of the job.
        job_modify_index: u64,
        /// Index of the write; above that of the job if it changed nothing.
        index: u64,
        /// Warnings, one text.
        warnings: String,
    }

    /// The answer to dispatching a job.
    DispatchResponse {
        /// The child.
        #[serde(rename = "DispatchedJobID")]
        dispatched_job_id: String,
        /// The index at which its evaluation was created.
        eval_create_index: u64,
        /// Its evaluation; empty when none is needed.
        #[serde(rename = "EvalID")]
        eval_id: String,
        /// The index of the write.
        index: u64,
        /// The index at which the child was created.
        job_create_index: u64,
    }

    /// The counts of a job's groups.
    ScaleStatusView {
        /// The scale of each group.
        task_groups: BTreeMap<String, GroupScaleView>,
    }

    /// The scaling events of a group.
    GroupScaleView {
        /// Newest first.
        events: Vec<ScalingEventView>,
    }

    /// A change of a count, or a remark about it.
    ScalingEventView {
        /// The new count; none for a remark.
        count: Option<i64>,
        /// The count before.
        previous_count: i64,
        /// Whether a failure was reported.
        error: bool,
        /// The message given with the event.
        message: String,
        /// The evaluation that followed.
        #[serde(rename = "EvalID")]
        eval_id: String,
        /// The time at which it was recorded.
        time: i64,
    }

    /// The answer to validating a job.
    ValidateResponse {
        /// Whether an agent checked the drivers' configuration.
        driver_config_validated: bool,
        /// Errors one by one.
        validation_errors: Vec<String>,
        /// All errors as one text.
        error: String,
        /// Warnings, one text.
        warnings: String,
    }
}

impl From<JobView> for JobStub {
    fn from(job: JobView) -> Self {
        Self {
            id: job.id,
            parent_id: job.parent_id,
            namespace: job.namespace,
            name: job.name,
            job_type: job.job_type,
            periodic: job.periodic.is_some(),
            parameterized_job: job.parameterized_job.is_some() && !job.dispatched,
            stop: job.stop,
            priority: job.priority,
            status: job.status,
            status_description: job.status_description,
            submit_time: job.submit_time,
        }
    }
}
