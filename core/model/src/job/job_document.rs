//! The job itself and the blocks that only a job has.

use crate::document;
use crate::document::{Choice, GoMap, Shared, key, label};
use crate::word::words;
use crate::{
    Affinity, Constraint, Dependency, Gang, JobKind, Migrate, Reschedule, Spread, TaskGroup, Update,
};

document! {
    /// A workload for the cluster to run: groups of tasks, and the rules by which they are placed.
    Job / JobDraft {
        /// Removes the job from scheduling when set.
        stop: bool = "Stop" ptr show,
        /// Region that runs the job; `global` stands for the region of the server that receives it.
        region: String = "Region" ptr show => key("region").default("global"),
        /// Namespace that the job belongs to.
        namespace: String = "Namespace" ptr show => key("namespace").default("default"),
        /// Identifier of the job, unique within its namespace; the block's label by default.
        id: String = "ID" ptr show => key("id").default(""),
        /// Parent of a dispatched or periodic child; empty for others.
        parent_id: String = "ParentID" ptr show,
        /// Name shown to people; the block's label by default.
        name: String = "Name" ptr show => key("name"),
        /// Kind of work: services run until stopped and batch jobs until they finish, and the two system types do so on
        /// every eligible node.
        job_type: Choice<JobKind> = "Type" ptr show => key("type").default("service"),
        /// Rank from 1 to the servers' `job_max_priority`; higher jobs are scheduled first and may preempt lower ones.
        priority: i64 = "Priority" ptr show => key("priority").default("50"),
        /// Discards a whole plan if one of its nodes turns out to be full; use `gang` to start allocations together.
        all_at_once: bool = "AllAtOnce" ptr show => key("all_at_once").default("false"),
        /// Datacenters that the job may run in, where `*` matches any text; all of them by default.
        datacenters: Vec<String> = "Datacenters" ptr show => key("datacenters"),
        /// Node pool that the job runs in; by default the namespace's, or else `default`.
        node_pool: String = "NodePool" ptr show => key("node_pool").default(""),
        /// A rule that a node must meet to run any group of the job.
        constraints: Vec<Constraint> = "Constraints" ptr show => key("constraint"),
        /// A preference among nodes, for all groups.
        affinities: Vec<Affinity> = "Affinities" ptr show => key("affinity"),
        /// Another job that all groups wait for before they are first placed.
        depends_on: Vec<Dependency> = "DependsOn" omit omit => key("depends_on").level(2),
        /// Places, stops and evicts the allocations of all groups together.
        gang: Option<Gang> = "Gang" omit omit
            => key("gang").level(2).replaces_if("it alters the gang's rules or members"),
        /// Tasks that run together on one node; each running copy of a group is an allocation.
        task_groups: Shared<TaskGroup> = "TaskGroups" ptr show => key("group").by_hand(),
        /// Update settings that all groups inherit, key by key.
        update: Option<Update> = "Update" ptr show => key("update"),
        /// Not supported: a job with this block is refused.
        multiregion: Option<Multiregion> = "Multiregion" ptr show => key("multiregion"),
        /// Spreads the allocations of each group over the values of a node attribute.
        spreads: Vec<Spread> = "Spreads" ptr show => key("spread"),
        /// Launches a copy of a batch or sysbatch job on a schedule.
        periodic: Option<Periodic> = "Periodic" ptr show => key("periodic"),
        /// Makes a batch or sysbatch job a template, of which each `nomadctl job dispatch` runs a copy.
        parameterized: Option<Parameterized> = "ParameterizedJob" ptr show => key("parameterized"),
        /// Rescheduling settings that all groups inherit, key by key.
        reschedule: Option<Reschedule> = "Reschedule" ptr none => key("reschedule"),
        /// Migration settings that all groups inherit, key by key.
        migrate: Option<Migrate> = "Migrate" ptr none => key("migrate").without_defaults(),
        /// Set on dispatched children.
        dispatched: bool = "Dispatched" val show,
        /// Token that makes a dispatch idempotent.
        dispatch_idempotency_token: String = "DispatchIdempotencyToken" ptr show,
        /// Payload of a dispatched child, base64.
        payload: Option<String> = "Payload" ptr show,
        /// Consul namespace.
        consul_namespace: String = "ConsulNamespace" ptr show,
        /// Vault namespace.
        vault_namespace: String = "VaultNamespace" ptr show,
        /// Accessor of the token that registered it.
        nomad_token_id: String = "NomadTokenID" ptr show,
        /// Metadata for all tasks, which see it as `NOMAD_META_<key>`.
        meta: GoMap = "Meta" ptr show => key("meta").replaces_if("a task gets other values"),
        /// A description and links for the job's page in the web interface.
        ui: Option<JobUi> = "UI" ptr show => key("ui"),
        /// `pending`, `running` or `dead`; kept by the server.
        status: String = "Status" ptr show,
        /// More about the status.
        status_description: String = "StatusDescription" ptr show,
        /// Whether this version was deployed successfully.
        stable: bool = "Stable" ptr show,
        /// Counts registrations that changed the job, from 0.
        version: u64 = "Version" ptr show,
        /// The time of submission, in nanoseconds since the epoch.
        submit_time: Option<i64> = "SubmitTime" ptr show,
        /// Index of the first registration.
        create_index: u64 = "CreateIndex" ptr show,
        /// Index of the last change, status included.
        modify_index: u64 = "ModifyIndex" ptr show,
        /// Index of the last change of the specification.
        job_modify_index: u64 = "JobModifyIndex" ptr show,
        /// A name given to this version.
        version_tag: Option<VersionTag> = "VersionTag" ptr show,
    }
}

document! {
    /// A name given to a version of a job, which protects it from garbage collection.
    VersionTag / VersionTagDraft {
        /// The name.
        name: String = "Name" val show,
        /// At most 1,000 characters.
        description: String = "Description" val show,
        /// The time of tagging, in nanoseconds since the epoch.
        tagged_time: i64 = "TaggedTime" val show,
    }
}

document! {
    /// Launches a job on a schedule.
    Periodic / PeriodicDraft {
        /// Whether the schedule is in force.
        enabled: bool = "Enabled" ptr show => key("enabled").default("true"),
        /// A single cron expression; deprecated in favour of `crons`.
        spec: String = "Spec" ptr show => key("cron").default(""),
        /// Launch times, as cron expressions such as `*/15 * * * *` or `@daily`; a sixth field is the year, and with
        /// seven the first is the second.
        specs: Vec<String> = "Specs" val show => key("crons").default("[]"),
        /// `cron`.
        spec_type: String = "SpecType" ptr show,
        /// Skips a launch while the previous one is still running.
        prohibit_overlap: bool = "ProhibitOverlap" ptr show => key("prohibit_overlap").default("false"),
        /// Time zone of the expressions, such as `Europe/Berlin`.
        time_zone: String = "TimeZone" ptr show => key("time_zone").default("UTC").also_if_empty(),
    }
}

document! {
    /// Makes a job a template for dispatched children.
    Parameterized / ParameterizedDraft {
        /// Whether a dispatch brings a payload, which tasks get through `dispatch_payload`; optional by default.
        payload: Choice<PayloadRule> = "Payload" val show => key("payload"),
        /// Metadata keys that every dispatch must set with `-meta`.
        meta_required: Vec<String> = "MetaRequired" val show => key("meta_required"),
        /// Further metadata keys that a dispatch may set.
        meta_optional: Vec<String> = "MetaOptional" val show => key("meta_optional"),
        /// Number of dispatched jobs that may run at a time, while the others wait; 0 means no limit.
        max_concurrent: Option<i64> = "MaxConcurrent" omit omit => key("max_concurrent").level_if_positive(1),
    }
}

words! {
    /// The rule for the payload of a dispatch.
    PayloadRule {
        /// It may have one.
        Optional = "optional",
        /// It must have one.
        Required = "required",
        /// It must have none.
        Forbidden = "forbidden",
    }
}

document! {
    /// A job's description and links for a web UI.
    JobUi / JobUiDraft {
        /// Markdown text about the job, of at most 1,000 characters.
        description: String = "Description" val show => key("description"),
        /// A link on the job's page.
        links: Vec<JobLink> = "Links" val show => key("link"),
    }
}

document! {
    /// A link to another site.
    JobLink / JobLinkDraft {
        /// Text of the link.
        label: String = "Label" val show => key("label"),
        /// Address that the link leads to.
        url: String = "URL" / "Url" val show => key("url"),
    }
}

document! {
    /// Deployment over several regions; parsed and refused, as Nomad's community edition does.
    Multiregion / MultiregionDraft {
        /// Order of a rollout across regions; not supported.
        strategy: Option<MultiregionStrategy> = "Strategy" ptr show => key("strategy"),
        /// A region to run in; not supported.
        regions: Vec<MultiregionRegion> = "Regions" ptr show => key("region"),
    }
}

document! {
    /// The rollout strategy of a multiregion deployment.
    MultiregionStrategy / MultiregionStrategyDraft {
        /// Number of regions to update at a time; not supported.
        max_parallel: i64 = "MaxParallel" ptr show => key("max_parallel").default("0"),
        /// Reaction to a region that fails; not supported.
        on_failure: String = "OnFailure" ptr show => key("on_failure").default(""),
    }
}

document! {
    /// One region of a multiregion job.
    MultiregionRegion / MultiregionRegionDraft {
        /// Name of the region.
        name: String = "Name" val show => label(),
        /// Number of allocations in the region; not supported.
        count: i64 = "Count" ptr show => key("count").default("1"),
        /// Datacenters in the region; not supported.
        datacenters: Vec<String> = "Datacenters" ptr show => key("datacenters").default("[]"),
        /// Node pool in the region; not supported.
        node_pool: String = "NodePool" val show => key("node_pool"),
        /// Metadata for the region; not supported.
        meta: GoMap = "Meta" ptr show => key("meta").default("{}"),
    }
}
