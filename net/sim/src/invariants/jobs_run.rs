//! Every job has as many instances as it wants, of its present version, running on nodes that are there; a batch job
//! has run all of its instances to their end, and a system job has one on every node.
//! A service or system job that waits for a dependency has all instances of the version before.

use std::collections::BTreeSet;
use std::sync::Arc;

use model::{Alloc, ClientStatus, DesiredStatus, Job};
use state::State;

use crate::control_plane::crowd::never_fits;

/// Returns the jobs that have more or less than they want.
pub(crate) fn unfinished(state: &State) -> Vec<String> {
    state.jobs().filter(|job| !never_fits(job)).filter_map(|job| shortage(state, job)).collect()
}

fn shortage(state: &State, job: &Job) -> Option<String> {
    let key = job.key();
    if state.held_groups(&key).is_some() {
        return shortage_while_held(state, job);
    }

    let wanted = wanted(state, job);
    let allocs: Vec<_> = state.allocs_of_job(&key).collect();
    let live = allocs.iter().filter(|alloc| !alloc.is_terminal()).count();
    if job.kind().is_batch() {
        let done: BTreeSet<(&str, u32)> =
            allocs.iter().filter(|alloc| is_done(alloc)).map(|alloc| (&*alloc.group, alloc.index)).collect();
        // Which of the lost instances a smaller job goes on with is open, so their numbers count and not their names.
        return (live > 0 || done.len() < wanted).then(|| {
            let (done, all) = (done.len(), described(&allocs));
            format!("batch job {key}: {live} instances are left, {done} of {wanted} have ended well: {all}")
        });
    }
    let good = allocs.iter().filter(|alloc| is_good(state, job, alloc)).count();
    (good != wanted || live != wanted).then(|| {
        let (version, all, next) = (job.version, described(&allocs), pending(state, job));
        format!(
            "job {key} wants {wanted} instances, has {live}, of which {good} run version {version}: {all}; {next}"
        )
    })
}

fn shortage_while_held(state: &State, job: &Job) -> Option<String> {
    let key = job.key();
    let serving =
        state.serving_version(&key, &job.task_groups.first()?.name).filter(|_| !job.kind().is_batch());
    let wanted = serving.map_or(0, |earlier| wanted(state, earlier));

    let live: Vec<_> = state.allocs_of_job(&key).filter(|alloc| !alloc.is_terminal()).collect();
    let all_run = live.iter().all(|alloc| alloc.client == ClientStatus::Running);
    (live.len() != wanted || !all_run).then(|| {
        format!("held job {key} wants {wanted} instances, has: {}; {}", described(&live), pending(state, job))
    })
}

fn described(allocs: &[&Arc<Alloc>]) -> String {
    let one = |alloc: &&Arc<Alloc>| {
        let (version, node) = (alloc.job.version, alloc.node.short());
        let (wanted, is) = (alloc.desired, alloc.client);
        format!("{} of version {version} on node {node} {wanted}/{is} at {}", alloc.index, alloc.modify_index)
    };
    allocs.iter().map(one).collect::<Vec<_>>().join(", ")
}

/// Describes a job's pending work: its unfinished evaluations and its active deployments.
fn pending(state: &State, job: &Job) -> String {
    let key = job.key();
    let evals = state.evals_of_job(&key).filter(|eval| !eval.status.is_terminal());
    let evals = evals.map(|eval| {
        let (status, why, from) = (eval.status, eval.trigger, eval.wait_until);
        format!("evaluation {} is {status} for {why} from {from}", eval.id.short())
    });
    let open = state.deployments_of_job(&key).filter(|deployment| deployment.status.is_active());
    let deployments = open.map(|deployment| {
        format!(
            "deployment {} of version {} is {}",
            deployment.id.short(),
            deployment.job_version,
            deployment.status
        )
    });
    evals.chain(deployments).chain([format!("it is {}", state.now)]).collect::<Vec<_>>().join(", ")
}

/// Batch work that was stopped and ended without a failure counts as done, as it does for Nomad; so does what a drain cut off,
/// which is stopped for good.
fn is_done(alloc: &Alloc) -> bool {
    let given_up = alloc.is_terminal() && alloc.transition().migrate_disable_placement == Some(true);
    let ended_well = alloc.client == ClientStatus::Complete
        && (alloc.desired == DesiredStatus::Run || alloc.ran_successfully());
    given_up
        || ended_well
        || (alloc.next.is_none() && alloc.gang().is_none() && alloc.expired_before_eviction())
}

fn is_good(state: &State, job: &Job, alloc: &Alloc) -> bool {
    !alloc.is_terminal()
        && alloc.client == ClientStatus::Running
        && alloc.job.version == job.version
        && state.node(alloc.node).is_some_and(|node| node.is_ready())
}

fn wanted(state: &State, job: &Job) -> usize {
    if job.stopped() || job.is_parent() {
        return 0;
    }
    if job.kind().is_system() {
        return state.nodes().filter(|node| node.is_ready() && node.eligible).count();
    }
    job.task_groups.iter().map(|group| usize::try_from(group.count).unwrap_or(0)).sum()
}
