//! The deployments of a job: how far each is, what failed in it, and how to go back.
//!
//! Limits: [`MAX_MARKS`] allocations are on the timeline and [`MAX_FAILURES`] failures explained; the list has all of them.

use std::sync::Arc;

use maud::{Markup, html};
use model::{Alloc, ClientStatus, Deployment, DeploymentGroup, DeploymentStatus, Job};
use serde_json::json;
use state::State;

use super::{allocation, job_actions, summary, versions};
use crate::condition::{crashed_task, failing_check};
use crate::look::{
    Action, Mark, Of, alloc_table, blocks, clock, job_path, newest_first, of_alloc, of_deployment, status,
    table, when,
};
use crate::{Question, ROWS, Reader};

const MAX_MARKS: usize = 60;
const MAX_FAILURES: usize = 2;

/// The deployment that the address names, or the newest one, and the history.
pub(super) fn deployments(state: &State, reader: &Reader<'_>, question: &Question, job: &Job) -> Markup {
    let mut all: Vec<&Arc<Deployment>> = state.deployments_of_job(&job.key()).collect();
    all.sort_by_key(|deployment| std::cmp::Reverse((deployment.create_index, deployment.id)));
    let Some(shown) = all.iter().find(|one| one.id.to_string() == question.text("id")).or(all.first()) else {
        return html! { p .none { "The job has no deployments: only jobs with an update strategy have them." } };
    };
    let allocs = newest_first(state.allocs_of_deployment(shown.id));
    let version = |number| state.job_version(&shown.job, number);
    html! {
        (card(state, reader, shown, shown.job_version == job.version))
        (timeline(state, shown, &allocs))
        @if let Some((old, new)) = shown.job_version.checked_sub(1).and_then(version).zip(version(shown.job_version)) {
            h2 { "Changes since version " (old.version) }
            (versions::difference(old, new))
        }
        h2 { "Allocations" }
        (alloc_table(state, reader, question, Of::Job, &allocs))
        @if all.len() > 1 {
            h2 { "History" }
            (table(&["Status", "Deployment", "Started", "Description"], html! { @for one in all.iter().take(ROWS) {
                @let (mark, word) = of_deployment(one);
                tr {
                    td { (status(mark, word)) }
                    td { a href={ "?id=" (one.id) } { "Version " (one.job_version) } }
                    td { (when(one.create_time)) } td .text { (one.description) }
                }
            } }))
        }
    }
}

/// One deployment with its actions, its groups and its failures.
pub(super) fn card(state: &State, reader: &Reader<'_>, one: &Deployment, is_current: bool) -> Markup {
    let (mark, word) = of_deployment(one);
    let allocs = newest_first(state.allocs_of_job(&one.job));
    let failed =
        allocs.iter().filter(|alloc| alloc.deployment == one.id && health(state, alloc).0 == Mark::Bad);
    // A deployment that hangs on a health check shows no failure until its deadline, and then none that names the check.
    let unproven = allocs.iter().find(|alloc| {
        let runs =
            alloc.deployment == one.id && alloc.client == ClientStatus::Running && !alloc.is_terminal();
        runs && health(state, alloc).0 != Mark::Ok
    });
    let waits = state
        .job_summary(&one.job)
        .is_some_and(|summary| summary.groups.values().any(|group| group.queued > 0));
    html! {
        section #deployment class={ "card " (mark.name()) } {
            div .title {
                h2 { a .plain href={ (job_path(&one.job)) "/deployments?id=" (one.id) } { "Deployment of version " (one.job_version) } }
                (status(mark, word))
                span .muted { "started " (when(one.create_time)) }
                span .id.muted title=(one.id) { (one.id.short()) }
                div .actions { (actions(reader, one)) @if is_current { (way_back(state, reader, one)) } }
            }
            p {
                (one.description)
                @if waits && one.status.is_active() { ". " a href={ (job_path(&one.job)) "/placement" } { "Why are allocations waiting?" } }
            }
            @for (name, group) in one.groups.iter().take(ROWS) { (rollout(state, one, name, group, &allocs)) }
            @for alloc in failed.take(MAX_FAILURES) { (summary::failure(state, reader, alloc)) }
            @if let Some(alloc) = unproven { (allocation::checks(state, alloc)) }
        }
    }
}

/// Returns the mark and word for an allocation's health in its deployment.
fn health(state: &State, alloc: &Alloc) -> (Mark, &'static str) {
    match alloc.health.and_then(|health| health.healthy) {
        Some(true) | None if failing_check(state, alloc).is_some() => of_alloc(state, alloc),
        Some(true) => (Mark::Ok, "healthy"),
        Some(false) => (Mark::Bad, "unhealthy"),
        None if crashed_task(alloc).is_some() => (Mark::Bad, "failing"),
        None if alloc.is_terminal() => of_alloc(state, alloc),
        None => (Mark::Busy, "not healthy yet"),
    }
}

/// One group of a deployment: its figures, and its new allocations beside the old ones that still run.
fn rollout(
    state: &State,
    deployment: &Deployment,
    name: &str,
    group: &DeploymentGroup,
    allocs: &[&Arc<Alloc>],
) -> Markup {
    let allocs = allocs.iter().map(|alloc| &***alloc).filter(|alloc| &*alloc.group == name);
    let old =
        allocs.clone().filter(|alloc| alloc.job.version < deployment.job_version && !alloc.is_terminal());
    let new = allocs.filter(|alloc| alloc.deployment == deployment.id && alloc.next.is_none());
    let is_active = deployment.status.is_active();
    let missing =
        if is_active { u64::from(group.desired_total).saturating_sub(new.clone().count() as u64) } else { 0 };

    html! {
        div .rollout {
            p .facts {
                b { (name) ": " (group.healthy) " of " (group.desired_total) " healthy" }
                span { (group.placed) " placed, " (group.unhealthy) " unhealthy" }
                @if group.desired_canaries > 0 {
                    span {
                        "canaries: " (group.placed_canaries.len()) " of " (group.desired_canaries) @if group.promoted { ", promoted" }
                    }
                }
                @if is_active && !group.require_progress_by.is_never() { span { "progress deadline " (when(group.require_progress_by)) } }
            }
            div { h3 { "Version " (deployment.job_version) } (blocks(new.map(|alloc| (alloc, health(state, alloc))), missing)) }
            @if old.clone().next().is_some() {
                div { h3 { "Earlier versions" } (blocks(old.map(|alloc| (alloc, of_alloc(state, alloc))), 0)) }
            }
        }
    }
}

/// A mark for each allocation at the moment when its health was decided.
fn timeline(state: &State, one: &Deployment, allocs: &[&Arc<Alloc>]) -> Markup {
    let decided = allocs.iter().filter_map(|alloc| {
        Some((
            alloc.health.filter(|health| health.healthy.is_some())?.time.max(one.create_time),
            health(state, alloc).0,
        ))
    });
    let marks: Vec<_> = decided.take(MAX_MARKS).collect();
    let Some(end) = marks.iter().map(|(time, _)| *time).max() else { return html! {} };
    let step = end.since(one.create_time).0 / 96 + 1;
    html! {
        div .timeline {
            (clock(one.create_time))
            svg role="img" aria-label="When allocations became healthy or unhealthy" {
                line x2="100%" y1="50%" y2="50%" {}
                @for (time, mark) in &marks {
                    text class={ "mark " (mark.name()) } x={ (1 + time.since(one.create_time).0 / step) "%" } y="50%" { (mark.sign()) }
                }
            }
            span .minor aria-hidden="true" { "when allocations became healthy or unhealthy" }
            (clock(end))
        }
    }
}

/// Leads back to the newest stable version before this one.
fn way_back(state: &State, reader: &Reader<'_>, one: &Deployment) -> Markup {
    let before =
        state.job_versions(&one.job).filter(|job| job.stable && !job.stop && job.version < one.job_version);
    let wanted =
        one.status != DeploymentStatus::Successful && reader.may_change("revert-job", &one.job.namespace);
    html! {
        @if let Some((job, current)) = before.max_by_key(|job| job.version).filter(|_| wanted).zip(state.job(&one.job)) {
            (job_actions::revert(&one.job, job.version, current.version))
        }
    }
}

fn actions(reader: &Reader<'_>, one: &Deployment) -> Markup {
    let (id, version) = (one.id.to_string(), one.job_version);
    let may = |verb| one.status.is_active() && reader.may_change(verb, &one.job.namespace);
    let call = |label: &str, verb: &str| Action::post(label, format!("/v1/deployment/{verb}/{id}"));
    let paused = one.status == DeploymentStatus::Paused;
    let are_canaries_healthy =
        one.groups.values().all(|group| group.promoted || group.healthy >= group.desired_canaries);
    let reverts = one.groups.values().any(|group| group.auto_revert);
    let after = if reverts {
        "The job reverts to its last stable version."
    } else {
        "Running allocations stay as they are."
    };
    html! {
        @if one.requires_promotion() && are_canaries_healthy && may("promote-deployment") {
            (call("Promote", "promote")
                .body(json!({ "DeploymentID": id, "All": true }))
                .confirm(format!("Promote the canaries of version {version}? The old allocations are then replaced."))
                .primary())
        }
        @if may("pause-deployment") {
            (call(if paused { "Resume" } else { "Pause" }, "pause").body(json!({ "DeploymentID": id, "Pause": !paused })))
        }
        @if may("fail-deployment") {
            (call("Fail", "fail").confirm(format!("Mark the deployment of version {version} as failed? {after}")).dangerous())
        }
    }
}
