//! Actions on jobs: for one job on its page, and for the selected rows of a list.

use maud::{Markup, html};
use model::{ClientStatus, Job, JobKey, Nanos, TaskGroup};
use serde_json::json;
use state::State;
use state::tables::RestartStatus;

use crate::look::{Action, Mark, alloc_link, bar, encode, field, job_api, job_name, job_path, status};
use crate::{ROWS, Reader, Right};

const ONE_BY_ONE: &str = "Allocations restart one by one, each when the one before is healthy again. \
    It stops at the first that fails, and goes on if you close this page.";

/// The route of an operation that the server carries out.
fn operation(name: &str, key: &JobKey) -> String {
    format!("/v1/jobs/{name}?job={}&namespace={}", encode(&key.id), encode(&key.namespace))
}

/// The rolling restart of a job, while it goes on and for an hour after one that has failed.
pub(super) fn restart_card(state: &State, reader: &Reader<'_>, key: &JobKey) -> Markup {
    let Some(restart) = state.rolling_restart(key) else { return html! {} };
    let (done, total) = (restart.restarted as u64, restart.allocs.len() as u64);
    let mark = match restart.status {
        RestartStatus::Running => Mark::Busy,
        RestartStatus::Failed if reader.now.since(restart.create_time) < Nanos::from_mins(60) => Mark::Bad,
        RestartStatus::Failed | RestartStatus::Successful | RestartStatus::Cancelled => return html! {},
    };
    html! {
        section #restart class={ "card " (mark.name()) } {
            div .title {
                h2 { "Rolling restart" } (status(mark, restart.status.as_str()))
                span .fill { (bar(&[(Mark::Ok, done), (Mark::Done, total.saturating_sub(done))])) (done) " of " (total) " restarted" }
                @if mark == Mark::Busy && reader.can("alloc-lifecycle", &key.namespace) {
                    div .actions { (Action::delete("Cancel the restart", operation("restart", key))) }
                }
            }
            @if !restart.description.is_empty() { p .sentence { (restart.description) } }
            @for alloc in restart.current.iter().take(ROWS).filter_map(|id| state.alloc(*id)) {
                p { "Waiting for " (alloc_link(alloc)) " on " (alloc.node_name) " to be healthy again." }
            }
        }
    }
}

pub(super) fn of_job(state: &State, reader: &Reader<'_>, job: &Job) -> Markup {
    let (key, namespace) = (job.key(), job.namespace.as_str());
    let name = format!("job {:?} in namespace {namespace:?}, region {:?}", job.id, reader.region);
    let has = |status| {
        state
            .allocs_of_job(&key)
            .any(|alloc| alloc.client == status && alloc.next.is_none() && !alloc.desired.is_terminal())
    };
    // The scheduler replaces nothing in a deployment that has failed.
    let is_given_up =
        state.latest_deployment(&key).is_some_and(|one| one.status == model::DeploymentStatus::Failed);
    let may_force =
        reader.can("dispatch-job", namespace) || reader.may_change("force-periodic-job", namespace);
    html! {
        @if reader.can("submit-job", namespace) { a .button href={ "/ui/jobs/run?from=" (job_name(&key)) } { "Edit" } }
        @if job.stop {
            @if reader.may_change("register-job", namespace) {
                (Action::post("Start", operation("start", &key)).primary())
            }
            @if reader.may_change("purge-job", namespace) {
                // A leader before 0.4 ignores `cas`, so the browser checks too.
                (Action::delete("Purge", format!("{}&purge=true&cas={}", job_api(&key, ""), job.job_modify_index))
                    .if_unchanged(&job_api(&key, ""), "JobModifyIndex", job.job_modify_index)
                    .confirm(format!("Purge {name}? Its versions and allocations are deleted for good."))
                    .then("/ui/jobs"))
            }
        } @else {
            @if job.is_periodic() && may_force { (Action::post("Launch now", job_api(&key, "/periodic/force")).primary()) }
            @if job.is_parameterized() && reader.can("dispatch-job", namespace) {
                a .button href={ (job_path(&key)) "/dispatch" } { "Dispatch …" }
            }
            @if has(ClientStatus::Failed) && !is_given_up && reader.may_change("evaluate-job", namespace) {
                (Action::post("Retry failed", job_api(&key, "/evaluate"))
                    .body(json!({ "JobID": job.id, "EvalOptions": { "ForceReschedule": true } }))
                    .confirm(format!("Reschedule the failed allocations of {name} now?")))
            }
            @if has(ClientStatus::Running) && state.running_restart(&key).is_none() && reader.can("alloc-lifecycle", namespace) {
                (Action::post("Restart", operation("restart", &key))
                    .confirm(format!("Restart {name}? {ONE_BY_ONE}")))
            }
            @if reader.may_change("deregister-job", namespace) {
                (Action::delete("Stop", job_api(&key, "")).confirm(format!("Stop {name}? All of its allocations are stopped.")))
            }
        }
    }
}

pub(super) fn of_selection(state: &State, reader: &Reader<'_>) -> Markup {
    const JOB: &str = "/v1/job/{id}?namespace={namespace}";
    let jobs = format!("the selected jobs in region {:?}", reader.region);
    html! {
        @if reader.can_somewhere(state, "alloc-lifecycle") {
            (Action::post("Restart", "/v1/jobs/restart?job={id}&namespace={namespace}")
                .confirm(format!("Restart {jobs}? {ONE_BY_ONE}"))
                .for_selection("job restart -rolling -namespace {namespace} {id}"))
        }
        @if reader.can_somewhere(state, "submit-job") {
            (Action::post("Start", "/v1/jobs/start?job={id}&namespace={namespace}")
                .confirm(format!("Start {jobs}?"))
                .for_selection("job start -namespace {namespace} {id}"))
            (Action::delete("Stop", JOB)
                .confirm(format!("Stop {jobs}? All of their allocations are stopped."))
                .for_selection("job stop -namespace {namespace} {id}"))
        }
        @if reader.can_somewhere(state, "submit-job") || reader.can_somewhere(state, "scale-job") {
            (Action::post("Scale", JOB)
                .procedure("scale")
                .confirm(format!("Give {jobs} the same count? Each must have a single group."))
                .fields(field::count("New count", "Count", 1))
                .for_selection("job scale -namespace {namespace} {id} {Count}"))
        }
    }
}

/// Changes the count of a group, after showing what would follow.
pub(super) fn scale(reader: &Reader<'_>, job: &Job, group: &TaskGroup) -> Option<Action> {
    let key = job.key();
    let query = format!("ask=scale&job={}&group={}&count={{Count}}", job_name(&key), encode(&group.name));
    let action = Action::post("Scale", job_api(&key, "/scale"))
        .body(json!({
            "Target": { "Job": job.id, "Group": group.name },
            "Message": "scaled in the web interface",
            "JobModifyIndex": job.job_modify_index,
        }))
        .confirm(format!("Group {:?} of job {:?} has a count of {}.", group.name, job.id, group.count))
        .fields(field::count("New count", "Count", group.count))
        .preview(reader.may(Right::Simulate), &query);
    (reader.may_change("scale-job", &job.namespace) && !job.stop && !job.kind().is_system()).then_some(action)
}

/// Runs an earlier version again, after showing what that changes, unless `current` has been replaced by then.
pub(super) fn revert(key: &JobKey, version: u64, current: u64) -> Action {
    let (id, namespace) = (encode(&key.id), encode(&key.namespace));
    Action::post(&format!("Go back to version {version}"), job_api(key, "/revert"))
        .body(json!({ "JobID": &*key.id, "JobVersion": version, "EnforcePriorVersion": current }))
        .confirm(format!("Run version {version} of job {:?} again?", key.id))
        .excerpt(format!("/v1/ui/job/{id}?namespace={namespace}&view=versions&back={version}"))
}
