//! Sequences that are not compared: meaningless ones, races, and those in which nomadctl differs on purpose.

use super::sequence::{Sequence, Step};

pub(super) fn is_comparable(sequence: &Sequence) -> bool {
    let is_excluded = |(position, step): (usize, &Step)| {
        let (earlier, Some(action)) = (&sequence.steps[..position], step.action) else { return false };
        !applies(sequence, earlier, action)
            || is_race(action, step.event)
            || differs_on_purpose(sequence, earlier, action)
            || moves_after_failed_rollout(sequence, &sequence.steps[position..], action)
            || meets_nomad_bug(sequence, &sequence.steps[position..], action)
    };

    sequence.features.iter().all(|feature| suits(sequence, feature))
        && !sequence.steps.iter().enumerate().any(is_excluded)
}

fn suits(sequence: &Sequence, feature: &str) -> bool {
    match feature {
        "finishes" => sequence.job_type == "batch",
        "reschedule" => sequence.job_type != "system",
        // Without deployments, Nomad 1.11.3 updates a system job on only one node.
        "all-at-once" => sequence.job_type == "service",
        "parallel" | "auto-revert" => has_deployments(sequence),
        "auto-canary" => has_deployments(sequence) && sequence.job_type == "service",
        "manual-canary" => suits(sequence, "auto-canary") && !sequence.has("auto-canary"),
        _ => true,
    }
}

fn applies(sequence: &Sequence, earlier: &[Step], action: &str) -> bool {
    match action {
        "promote" => sequence.has("manual-canary") && includes(earlier, "edit"),
        "revert" => ["edit", "deploy_broken", "scale", "stop"].iter().any(|change| includes(earlier, change)),
        "change_variable" => sequence.has("template"),
        "deploy_broken check" => sequence.has("check") && has_deployments(sequence),
        "crash" | "stop_alloc" => !sequence.has("finishes"),
        _ => true,
    }
}

fn is_race(action: &str, event: Option<&str>) -> bool {
    // A restart of the agent can make Nomad lose the restart that a template owes its task.
    event == Some("drain") || (event.is_some() && action == "change_variable")
}

/// Each case is a row of `nomadctl help differences`.
fn differs_on_purpose(sequence: &Sequence, earlier: &[Step], action: &str) -> bool {
    let keeps_failed_version = has_deployments(sequence) && !sequence.has("auto-revert");

    match action {
        // A lower count waits for the canaries.
        "scale -1" => has_canaries(sequence) && includes(earlier, "deploy_broken"),
        "revert" => sequence.has("manual-canary") && includes(earlier, "scale +1"),
        // Stopping a stopped job makes no version.
        "stop" | "stop_and_run" => earlier.iter().any(|step| step.action == Some("stop")),
        // Nomad refuses these during a deployment.
        "restart" | "restart -all-tasks" => {
            includes(earlier, "deploy_broken placement")
                || (sequence.has("manual-canary") && includes(earlier, "edit"))
        }
        // Nomad may revert to the stopped version.
        _ if action.starts_with("deploy_broken") && sequence.has("auto-revert") => {
            earlier.iter().any(|step| step.action == Some("stop"))
        }
        // The failed version of a system job does not spread.
        _ => action.starts_with("deploy_broken") && sequence.job_type == "system" && keeps_failed_version,
    }
}

/// Nomad gives the failed version to an instance that moves, and nomadctl does not.
fn moves_after_failed_rollout(sequence: &Sequence, remaining: &[Step], action: &str) -> bool {
    let stays_failed = has_deployments(sequence) && !has_canaries(sequence) && !sequence.has("auto-revert");
    let moves =
        |step: &Step| step.event == Some("drain") || matches!(step.action, Some("stop_alloc" | "crash"));

    action.starts_with("deploy_broken") && stays_failed && remaining.iter().any(moves)
}

fn meets_nomad_bug(sequence: &Sequence, remaining: &[Step], action: &str) -> bool {
    let precedes_drain = remaining.iter().any(|step| step.event == Some("drain"));

    match action {
        // Of a single instance and its canary, only one is replaced in a drain.
        "edit" | "edit_twice" => sequence.has("manual-canary") && sequence.count == 1 && precedes_drain,
        // It is replaced only by the next evaluation that happens to come.
        "stop_alloc" => sequence.job_type == "system",
        // The old version is stopped although the new one fits nowhere.
        "deploy_broken placement" if sequence.job_type == "system" => true,
        // A second broken version is not reverted, and its node stays without the job.
        // The second of two quick edits reaches only one node.
        _ if sequence.job_type == "system" && action.starts_with("deploy_broken") => {
            includes(&remaining[1..], "deploy_broken") || includes(remaining, "edit_twice")
        }
        // A canary that cannot be placed keeps some of the drained instances from being replaced.
        "deploy_broken placement" => has_canaries(sequence) && precedes_drain,
        _ => false,
    }
}

fn has_canaries(sequence: &Sequence) -> bool {
    sequence.has("auto-canary") || sequence.has("manual-canary")
}

fn has_deployments(sequence: &Sequence) -> bool {
    sequence.job_type != "batch" && !sequence.has("all-at-once")
}

fn includes(steps: &[Step], prefix: &str) -> bool {
    steps.iter().filter_map(|step| step.action).any(|action| action.starts_with(prefix))
}
