//! Policies: restart, reschedule, update, migrate, disconnect.

use crate::document::Choice;
use crate::document::key;
use crate::word::words;
use crate::{Nanos, document};

document! {
    /// The policy for restarting a failed task on its node.
    Restart / RestartDraft {
        /// Number of restarts allowed within `interval`; by default 2 for service and system jobs, and 3 for others.
        attempts: i64 = "Attempts" ptr show => key("attempts"),
        /// Period in which restarts are counted, at least `attempts` times `delay`; by default `30m` for service and system jobs, and `24h` for others.
        interval: Nanos = "Interval" ptr show => key("interval"),
        /// Time to wait before each restart.
        delay: Nanos = "Delay" ptr show => key("delay").default("15s"),
        /// Outcome once the attempts are used up: the allocation fails, or the task waits for the next interval.
        mode: Choice<RestartMode> = "Mode" ptr show => key("mode").default("fail"),
        /// Renders the task's templates afresh at each restart.
        render_templates: bool = "RenderTemplates" ptr show
            => key("render_templates").default("false").replaces_if("it is made in the group's block"),
    }
}

words! {
    /// The outcome when a task has used up its restarts.
    RestartMode {
        /// The task fails.
        Fail = "fail",
        /// It waits for the next interval.
        Delay = "delay",
    }
}

document! {
    /// The policy for moving a failed allocation to another node.
    Reschedule / RescheduleDraft {
        /// Number of replacements allowed within `interval`, which needs `unlimited = false`, also for 0; by default 1 for batch
        /// jobs.
        attempts: i64 = "Attempts" ptr show => key("attempts"),
        /// Period in which attempts are counted; by default `24h` for batch jobs.
        interval: Nanos = "Interval" ptr show => key("interval"),
        /// Time before the first replacement, at least `5s`; by default `30s` for service jobs and `5s` for batch jobs.
        delay: Nanos = "Delay" ptr show => key("delay"),
        /// Growth of the delay with each failure; by default exponential for service jobs and constant for batch jobs.
        delay_function: Choice<DelayFunction> = "DelayFunction" ptr show => key("delay_function"),
        /// Upper limit of a growing delay; by default `1h` for service jobs.
        max_delay: Nanos = "MaxDelay" ptr show => key("max_delay"),
        /// Keeps replacing without a limit on attempts; on by default for service jobs.
        unlimited: bool = "Unlimited" ptr show => key("unlimited"),
    }
}

words! {
    /// The growth of the delay between replacements.
    DelayFunction {
        /// It stays the same.
        Constant = "constant",
        /// It doubles.
        Exponential = "exponential",
        /// It is the sum of the last two.
        Fibonacci = "fibonacci",
    }
}

document! {
    /// The strategy for replacing allocations when the job changes.
    Update / UpdateDraft {
        /// Must be above 0, but has no effect, since rollouts are paced by the health of allocations.
        stagger: Nanos = "Stagger" ptr show => key("stagger").default("30s"),
        /// Number of allocations to replace at a time; 0 replaces all at once, without a deployment.
        max_parallel: i64 = "MaxParallel" ptr show => key("max_parallel").default("1"),
        /// Evidence that an allocation is healthy: running tasks and passing checks, running tasks alone, or a call of
        /// the API.
        health_check: Choice<UpdateHealth> = "HealthCheck" ptr show => key("health_check").default("checks"),
        /// Time for which an allocation must stay healthy before it counts; shorter than `healthy_deadline`.
        min_healthy_time: Nanos = "MinHealthyTime" ptr show => key("min_healthy_time").default("10s"),
        /// Time after which an allocation that has not become healthy counts as unhealthy.
        healthy_deadline: Nanos = "HealthyDeadline" ptr show => key("healthy_deadline").default("5m"),
        /// Time without a newly healthy allocation after which the deployment fails, longer than `healthy_deadline`; 0
        /// fails it at the first unhealthy one.
        progress_deadline: Nanos = "ProgressDeadline" ptr show => key("progress_deadline").default("10m"),
        /// Returns to the last stable version when the deployment fails.
        auto_revert: bool = "AutoRevert" ptr show => key("auto_revert").default("false"),
        /// Promotes the canaries once all are healthy, without `nomadctl job promote`.
        auto_promote: bool = "AutoPromote" ptr show => key("auto_promote").default("false"),
        /// Number of new allocations that run beside the old ones until they are promoted; for system jobs, the
        /// percentage of nodes to update first.
        canary: i64 = "Canary" ptr show => key("canary").default("0"),
    }
}

words! {
    /// The evidence of health in a deployment.
    UpdateHealth {
        /// Tasks run and checks pass.
        Checks = "checks",
        /// Tasks run.
        TaskStates = "task_states",
        /// An operator says so.
        Manual = "manual",
    }
}

document! {
    /// The strategy for moving allocations off a draining node.
    Migrate / MigrateDraft {
        /// Number of allocations to move at a time.
        max_parallel: i64 = "MaxParallel" ptr show => key("max_parallel").default("1"),
        /// Evidence that a replacement is healthy: running tasks and passing checks, or running tasks alone.
        health_check: Choice<MigrateHealth> = "HealthCheck" ptr show => key("health_check").default("checks"),
        /// Time for which a replacement must stay healthy before the next allocation moves.
        min_healthy_time: Nanos = "MinHealthyTime" ptr show => key("min_healthy_time").default("10s"),
        /// Time after which a replacement that has not become healthy counts as unhealthy.
        healthy_deadline: Nanos = "HealthyDeadline" ptr show => key("healthy_deadline").default("5m"),
    }
}

words! {
    /// The evidence of health in a drain.
    MigrateHealth {
        /// Tasks run and checks pass.
        Checks = "checks",
        /// Tasks run.
        TaskStates = "task_states",
    }
}

document! {
    /// The policy for allocations while their client is disconnected.
    Disconnect / DisconnectDraft {
        /// Time for which allocations stay `unknown` and may come back; without it they are lost as soon as the node is
        /// down, except that those of a sysbatch job stay `unknown` until the node is purged or the job evaluated.
        lost_after: Option<Nanos> = "LostAfter" ptr show => key("lost_after"),
        /// Time after which the disconnected client stops the allocations itself, which fails unfinished batch work; it
        /// cannot be combined with `lost_after`.
        stop_on_client_after: Option<Nanos> = "StopOnClientAfter" ptr show => key("stop_on_client_after"),
        /// Whether allocations are replaced during `lost_after`, when and as often as `reschedule` allows; a new version of the job
        /// replaces them either way, unless they have a sticky disk.
        replace: Option<bool> = "Replace" ptr show => key("replace").default("true"),
        /// Rule that decides whether the original or its replacement stays when the node returns.
        reconcile: Choice<ReconcileRule> = "Reconcile" ptr show => key("reconcile").default("best_score"),
    }
}

words! {
    /// The allocation that stays when a disconnected node returns.
    ReconcileRule {
        /// The one with the better placement score.
        BestScore = "best_score",
        /// The one that came back.
        KeepOriginal = "keep_original",
        /// Its replacement.
        KeepReplacement = "keep_replacement",
        /// The one that started first.
        LongestRunning = "longest_running",
    }
}
