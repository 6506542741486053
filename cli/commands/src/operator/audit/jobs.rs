//! Rules about jobs and how they are scheduled.

use serde_json::Value;

use super::facts::text;
use super::rule::{Rule, unless_any};

pub(super) const RULES: [Rule; 4] = [
    Rule {
        id: "scheduling-goes-on",
        reason: "a broker that was paused, or registration that was refused for a while, is easily forgotten",
        fix: "nomadctl operator scheduler set-config<target> -pause-eval-broker=false -reject-job-registration=false",
        check: |facts| {
            let config = &facts.get("scheduler")?["SchedulerConfig"];
            let off = ["PauseEvalBroker", "RejectJobRegistration"];
            let off: Vec<String> =
                off.into_iter().filter(|key| config[key] == true).map(str::to_owned).collect();
            Ok(unless_any(&off, "still on"))
        },
    },
    Rule {
        id: "nothing-waits-for-room",
        reason: "allocations that wait are missing, and the next failure of a node finds no capacity either",
        fix: "nomadctl explain job<target> <job> says what would help; add nodes or ask for less",
        check: |facts| {
            let waits = |job: &&Value| {
                let groups = job["JobSummary"]["Summary"].as_object();
                groups.into_iter().flatten().any(|(_, group)| group["Queued"].as_u64() > Some(0))
            };
            let waiting = facts.list("jobs")?.iter().filter(waits).map(|job| text(job, "ID").to_owned());
            Ok(unless_any(&waiting.collect::<Vec<_>>(), "waiting"))
        },
    },
    Rule {
        id: "services-have-two-instances",
        reason: "a service with one instance is away while its node fails or is drained",
        fix: "count = 2 or more, where the service allows it",
        check: |facts| {
            let single = groups(facts.list("services")?, |group| group["Count"] == 1);
            Ok(unless_any(&single, "one instance"))
        },
    },
    Rule {
        id: "bad-versions-are-taken-back",
        reason: "a version that does not get healthy stays half rolled out until somebody looks",
        fix: "update { auto_revert = true }, with a check that says when an instance is healthy",
        check: |facts| {
            let stays = groups(facts.list("services")?, |group| group["Update"]["AutoRevert"] != true);
            Ok(unless_any(&stays, "without auto_revert"))
        },
    },
];

/// Groups of jobs that a condition picks, as `job/group`.
fn groups(jobs: &[Value], wanted: impl Fn(&Value) -> bool) -> Vec<String> {
    let all = jobs.iter().flat_map(|job| {
        let groups = job["TaskGroups"].as_array().into_iter().flatten();
        groups.map(move |group| (job, group))
    });
    let picked = all.filter(|(_, group)| wanted(group));
    picked.map(|(job, group)| format!("{}/{}", text(job, "ID"), text(group, "Name"))).collect()
}
