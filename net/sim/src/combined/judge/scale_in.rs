//! A lower count alone never leaves a group with data only instances that have failed, while others work (`help job-files`, "Staying
//! available").

use model::{Alloc, ClientStatus, JobKind, Nanos, NodeStatus, RunState, needs_replacement};
use state::Command;

use super::Verdict;
use crate::combined::job_file::GROUP;
use crate::combined::servers::Commit;

/// A request is judged before it is committed, so only what has been unchanged for this long counts.
const SETTLED: Nanos = Nanos::from_secs(10);

pub(super) fn check(commit: &Commit) -> Verdict {
    let (Command::RegisterJob(registration) | Command::ScaleJob { registration: Some(registration), .. }) =
        &commit.command
    else {
        return Ok(());
    };
    let (state, job) = (&commit.before, &registration.job);
    let (key, group) = (job.key(), &job.task_groups[0]);
    let is_settled = |time| state.now.since(time) >= SETTLED;
    let only_lowers_count = state.job(&key).is_some_and(|stored| {
        !stored.stop
            && stored.submit_time.is_some_and(|time| is_settled(model::Timestamp(time)))
            && (1..stored.task_groups[0].count).contains(&group.count)
            && !needs_replacement(stored, job, GROUP)
    });
    if !only_lowers_count
        || job.kind() != JobKind::Service
        || !group.is_stateful()
        || commit.applied.reply.is_err()
    {
        return Ok(());
    }

    let has_failed = |alloc: &Alloc| alloc.client == ClientStatus::Failed && is_settled(alloc.modify_time);
    let works = |alloc: &Alloc| {
        alloc.health.is_some_and(|health| health.healthy == Some(true))
            && is_settled(alloc.modify_time)
            && alloc.restart().is_none()
            && !alloc.transition().should_migrate()
            && alloc.tasks.values().all(|task| task.state == RunState::Running && task.restarts == 0)
            && state.node(alloc.node).is_some_and(|node| node.status == NodeStatus::Ready)
            && state
                .services_of_alloc(alloc.id)
                .iter()
                .all(|service| service.instance.health().gets_traffic())
    };
    let (kept, cut_off): (Vec<_>, Vec<_>) = state
        .allocs_of_job(&key)
        .filter(|alloc| !alloc.desired.is_terminal() && !alloc.is_canary())
        .filter(|alloc| alloc.next.is_none() || alloc.client == ClientStatus::Running)
        .partition(|alloc| i64::from(alloc.index) < group.count);

    let keeps_only_failed = !kept.is_empty() && kept.iter().all(|alloc| has_failed(alloc));
    match cut_off.iter().find(|alloc| keeps_only_failed && works(alloc)) {
        Some(alloc) => Err(format!(
            "outage: a count of {} stops {}, and keeps only failed instances",
            group.count,
            alloc.name()
        )),
        None => Ok(()),
    }
}
