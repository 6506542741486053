//! The result of a job that is over: whether every allocation that it wanted ended by itself with success.
//!
//! What was replaced does not count: a failed allocation whose replacement succeeded is a success.

use std::collections::BTreeMap;

use api::view::{AllocStub, EvalView, JobView, TaskStateView};
use frontend::follow::DrainedWork;
use serde_json::{Value, json};

/// The client's description of an allocation that it cut off. Its status is still `complete`, as in Nomad.
const EXPIRED: &str = "allocation exceeded max_run_duration";

/// Wanted allocations by how the last of each ended.
#[derive(Debug, Default, PartialEq, Eq)]
pub(super) struct Ended {
    wanted: i64,
    succeeded: i64,
    failed: i64,
    stopped: i64,
}

/// The allocations of a job that were not replaced.
pub(super) fn last_attempts<'a>(job: &JobView, allocs: &'a [AllocStub]) -> Vec<&'a AllocStub> {
    // A system job has one allocation for each node, all of one name.
    let by_node = job.job_type == "sysbatch";
    let mut last: BTreeMap<(&str, &str), &AllocStub> = BTreeMap::new();
    for alloc in allocs {
        let node = if by_node { alloc.node_id.as_str() } else { "" };
        let known = last.entry((&alloc.name, node)).or_insert(alloc);
        let (older, newer) =
            if known.create_index < alloc.create_index { (*known, alloc) } else { (alloc, *known) };
        *known = if has_outlived(older, newer) { older } else { newer };
    }

    // An earlier start of a gang may have had more members than the last.
    let began = starts_of_gangs(job, allocs);
    let is_left_over = |alloc: &AllocStub| {
        gang_with_min(job, &alloc.task_group)
            .and_then(|gang| began.get(gang))
            .is_some_and(|began| alloc.create_index < *began)
    };
    last.into_values().filter(|alloc| !is_left_over(alloc)).collect()
}

/// Whether an allocation came back with its client and finished, while its replacement was stopped.
fn has_outlived(original: &AllocStub, replacement: &AllocStub) -> bool {
    original.desired_status == "run"
        && original.client_status == "complete"
        && original.job_version == replacement.job_version
        && original.modify_index > replacement.create_index
        && replacement.desired_status != "run"
}

/// Names the gang of a group, if that may run below its count.
fn gang_with_min<'a>(job: &'a JobView, group: &str) -> Option<&'a str> {
    if let Some(gang) = &job.gang {
        return gang.min.map(|_| job.id.as_str());
    }
    let group = job.task_groups.iter().find(|known| known.name == group)?;
    group.gang.as_ref()?.min.map(|_| group.name.as_str())
}

/// Returns the index at which the current version of each such gang last started.
fn starts_of_gangs<'a>(job: &'a JobView, allocs: &[AllocStub]) -> BTreeMap<&'a str, u64> {
    let mut began = BTreeMap::new();
    for alloc in
        allocs.iter().filter(|alloc| alloc.desired_status == "run" && alloc.job_version == job.version)
    {
        if let Some(gang) = gang_with_min(job, &alloc.task_group) {
            let index = began.entry(gang).or_insert(u64::MAX);
            *index = alloc.create_index.min(*index);
        }
    }
    began
}

/// Whether all that a job ended with was placed for a version that came after the request of index `asked_at`.
pub(super) fn is_of_later_version(job: &JobView, last: &[&AllocStub], asked_at: u64) -> bool {
    let is_later = |alloc: &&AllocStub| alloc.create_index > job.job_modify_index;
    !job.stop && job.job_modify_index > asked_at && !last.is_empty() && last.iter().all(is_later)
}

/// Whether two versions of a job do the same work, whatever their priorities, counts and places.
pub(super) fn is_same_work(one: &Value, other: &Value) -> bool {
    let work = |job: &Value| {
        let groups = job["TaskGroups"].as_array().into_iter().flatten();
        let groups = groups.map(|group| json!([group["Name"], group["Meta"], group["Tasks"]]));
        json!([job["Meta"], Vec::from_iter(groups)])
    };
    work(one) == work(other)
}

/// Describes what a stopped job had yet to place. Its allocations do not show that if it is a sysbatch job, or has run before.
pub(super) fn unplaced_at_stop(job: &JobView, evals: &[EvalView]) -> Option<String> {
    let before =
        evals.iter().filter(|eval| eval.status == "complete" && eval.modify_index < job.job_modify_index);
    let last = before.max_by_key(|eval| eval.modify_index)?;
    let group = last.failed_tg_allocs.keys().find(|group| gang_with_min(job, group).is_none())?;
    Some(format!("group {group:?} had allocations that were never placed"))
}

/// The last exit of a task that has failed.
pub(super) struct TaskExit<'a> {
    task: &'a str,
    pub(super) code: u8,
    out_of_memory: bool,
}

impl std::fmt::Display for TaskExit<'_> {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        let cause = if self.out_of_memory { ": out of memory" } else { "" };
        write!(f, "task {:?} exited with code {}{cause}", self.task, self.code)
    }
}

/// Returns the tasks that failed, in the order in which they did.
fn failed_tasks<'a>(allocs: &[&'a AllocStub]) -> impl Iterator<Item = (&'a String, &'a TaskStateView)> {
    let tasks = allocs.iter().flat_map(|alloc| &alloc.task_states);
    let mut failed: Vec<_> = tasks.filter(|(_, state)| state.failed).collect();
    failed.sort_by_key(|(_, state)| state.telling_event().map(|event| event.time));
    failed.into_iter()
}

/// The exit of the first task that failed by exiting.
pub(super) fn task_exit<'a>(allocs: &[&'a AllocStub]) -> Option<TaskExit<'a>> {
    failed_tasks(allocs).find_map(|(task, state)| {
        let exit = state.events.iter().rfind(|event| event.kind == "Terminated")?;
        let code: u8 = exit.details.get("exit_code")?.parse().ok()?;
        let out_of_memory = exit.details.get("oom_killed").is_some_and(|killed| killed == "true");
        (code != 0).then_some(TaskExit { task, code, out_of_memory })
    })
}

/// Returns the client's message about the first allocation that it cut off, or about the first task that failed.
pub(super) fn cause(allocs: &[&AllocStub]) -> Option<String> {
    if allocs.iter().any(|alloc| alloc.client_description == EXPIRED) {
        return Some(EXPIRED.to_owned());
    }
    let (task, state) = failed_tasks(allocs).next()?;
    Some(format!("task {task:?}: {}", state.telling_event()?.display_message))
}

impl Ended {
    /// Looks at all allocations of a job.
    pub(super) fn of(job: &JobView, allocs: &[AllocStub]) -> Self {
        let last = last_attempts(job, allocs);
        let began = starts_of_gangs(job, allocs);
        let counts = job.task_groups.iter().map(|group| {
            let has_started = gang_with_min(job, &group.name).is_some_and(|gang| began.contains_key(gang));
            if has_started {
                last.iter().map(|alloc| i64::from(alloc.task_group == group.name)).sum()
            } else {
                group.count
            }
        });
        let count: i64 = counts.sum();
        let found = i64::try_from(last.len()).unwrap_or(i64::MAX);
        let mut ended = Self { wanted: count.max(found), ..Self::default() };
        for alloc in last {
            let has_beaten_drain = DrainedWork::from(alloc).has_beaten_drain();
            let was_cut_short = alloc.client_description == EXPIRED
                || alloc.task_states.values().any(TaskStateView::was_interrupted);
            match (alloc.client_status.as_str(), alloc.desired_status == "run" || has_beaten_drain) {
                ("failed" | "lost", _) => ended.failed += 1,
                ("complete", true) if !was_cut_short => ended.succeeded += 1,
                _ => ended.stopped += 1,
            }
        }
        ended
    }

    /// Whether any of them failed.
    pub(super) const fn has_failures(&self) -> bool {
        self.failed > 0
    }

    /// Describes the shortfall from a success; none for a success.
    pub(super) fn shortfall(&self) -> Option<String> {
        let unplaced = self.wanted - self.succeeded - self.failed - self.stopped;
        let counts = [(self.failed, "failed"), (self.stopped, "stopped"), (unplaced, "never placed")];
        let counts = counts.iter().filter(|(count, _)| *count > 0);
        let parts: Vec<String> = counts.map(|(count, what)| format!("{count} {what}")).collect();
        (!parts.is_empty()).then(|| format!("{} of {} wanted", parts.join(", "), self.wanted))
    }
}

#[cfg(test)]
mod tests {
    use api::view::{GangView, Metric, TaskGroupView};

    use super::*;

    fn check(kind: &str, count: i64, allocs: &[(&str, &str, &str, &str)]) -> String {
        check_group(kind, TaskGroupView { count, ..TaskGroupView::default() }, allocs)
    }

    fn check_group(kind: &str, group: TaskGroupView, allocs: &[(&str, &str, &str, &str)]) -> String {
        let job = JobView { job_type: kind.to_owned(), task_groups: vec![group], ..JobView::default() };
        let alloc =
            |(create_index, (name, node, desired, client)): (u64, &(&str, &str, &str, &str))| AllocStub {
                name: (*name).to_owned(),
                node_id: (*node).to_owned(),
                desired_status: (*desired).to_owned(),
                client_status: (*client).to_owned(),
                create_index,
                ..AllocStub::default()
            };
        let allocs: Vec<AllocStub> = (1..).zip(allocs).map(alloc).collect();
        Ended::of(&job, &allocs).shortfall().unwrap_or_else(|| "success".to_owned())
    }

    #[test]
    fn a_gang_with_a_minimum_is_judged_by_its_last_members() {
        let group =
            || TaskGroupView { count: 4, gang: Some(GangView { min: Some(1) }), ..TaskGroupView::default() };
        let (done, lost) = (("j.g[0]", "n1", "run", "complete"), ("j.g[1]", "n2", "stop", "lost"));
        assert_eq!(check_group("batch", group(), &[lost, done]), "success");
        assert_eq!(check_group("batch", group(), &[done, lost]), "1 failed of 2 wanted");
        assert_eq!(check_group("batch", group(), &[]), "4 never placed of 4 wanted");
    }

    #[test]
    fn work_that_came_back_counts_instead_of_its_stopped_replacement() {
        let alloc = |create_index, desired: &str| AllocStub {
            desired_status: desired.to_owned(),
            client_status: "complete".to_owned(),
            create_index,
            modify_index: 9,
            ..AllocStub::default()
        };
        for allocs in [[alloc(1, "run"), alloc(2, "stop")], [alloc(2, "stop"), alloc(1, "run")]] {
            assert_eq!(last_attempts(&JobView::default(), &allocs)[0].create_index, 1);
        }
    }

    #[test]
    fn a_stop_does_not_hide_what_was_queued() {
        let job = JobView { job_modify_index: 20, ..JobView::default() };
        let done =
            |modify_index| EvalView { status: "complete".to_owned(), modify_index, ..EvalView::default() };
        let queued =
            || EvalView { failed_tg_allocs: [("g".to_owned(), Metric::default())].into(), ..done(10) };
        assert!(unplaced_at_stop(&job, &[done(5), queued(), done(21)]).is_some());
        assert_eq!(unplaced_at_stop(&job, &[queued(), done(15), done(21)]), None);
    }

    #[test]
    fn only_what_ended_by_itself_with_success_is_one() {
        let done = ("j.g[0]", "n1", "run", "complete");
        assert_eq!(check("batch", 1, &[done]), "success");
        assert_eq!(
            check("batch", 1, &[("j.g[0]", "n1", "stop", "failed"), done]),
            "success",
            "it was replaced"
        );
        assert_eq!(check("batch", 1, &[]), "1 never placed of 1 wanted");
        assert_eq!(check("batch", 1, &[("j.g[0]", "n1", "stop", "complete")]), "1 stopped of 1 wanted");
        let failed = ("j.g[1]", "n1", "run", "failed");
        assert_eq!(check("batch", 4, &[done, failed]), "1 failed, 2 never placed of 4 wanted");
        assert_eq!(check("sysbatch", 1, &[done, ("j.g[0]", "n2", "run", "failed")]), "1 failed of 2 wanted");
    }
}
