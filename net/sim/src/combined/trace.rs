//! The story of a seed, for whoever has to find out why it failed.

use std::fmt::{Arguments, Write as _};

use model::{Alloc, Node, Timestamp};
use state::Change;

use super::servers::Commit;
use super::world::BEGIN;

/// None if nobody is going to read it.
pub(super) struct Trace(pub(super) Option<String>);

impl Trace {
    pub(super) fn note(&mut self, now: Timestamp, line: Arguments<'_>) {
        if let Some(text) = &mut self.0 {
            writeln!(text, "{:>5} {line}", now.since(BEGIN).to_duration().as_secs())
                .expect("a string takes any text");
        }
    }

    /// Notes what an entry has changed.
    pub(super) fn commit(&mut self, commit: &Commit) {
        if self.0.is_none() {
            return;
        }
        for change in &commit.applied.changes {
            let [before, after] = [&commit.before, &commit.after].map(|state| describe(state, change));
            match (before, after) {
                (Some(gone), None) => self.note(commit.at, format_args!("  removed {gone}")),
                (before, Some(after)) if before.as_ref() != Some(&after) => {
                    self.note(commit.at, format_args!("  {after}"))
                }
                _ => {}
            }
        }
    }
}

fn describe(state: &state::State, change: &Change) -> Option<String> {
    Some(match change {
        Change::Alloc { alloc, .. } => describe_alloc(state.alloc(alloc.id)?),
        Change::AllocRemoved { id, .. } => describe_alloc(state.alloc(*id)?),
        Change::Node(id) | Change::NodeRemoved(id) => {
            let Node { name, status, awaited, eligible, drain, .. } = &**state.node(*id)?;
            format!(
                "{name} {status}{}",
                flags([(*awaited, "awaited"), (!eligible, "ineligible"), (drain.is_some(), "draining")])
            )
        }
        Change::Job(key) | Change::JobRemoved(key) => {
            let job = state.job(key)?;
            let flags = flags([(job.stop, "stopped"), (state.held_groups(key).is_some(), "held")]);
            format!("{} v{} count {} {}{flags}", job.id, job.version, job.task_groups[0].count, job.status)
        }
        Change::Deployment(id) => {
            let deployment = state.deployment(*id)?;
            format!("{} v{}: {}", deployment.job.id, deployment.job_version, deployment.description)
        }
        Change::Eval(id) => {
            let eval = state.eval(*id)?;
            format!("{} evaluation {} {} {}", eval.job.id, eval.trigger, eval.status, eval.status_description)
        }
        _ => return None,
    })
}

fn describe_alloc(alloc: &Alloc) -> String {
    let Alloc { id, node_name, desired, client, reason, previous, job, .. } = alloc;
    let healthy = alloc.health.and_then(|health| health.healthy);
    let flags = flags([
        (alloc.is_canary(), "canary"),
        (healthy == Some(true), "healthy"),
        (healthy == Some(false), "unhealthy"),
        (alloc.transition().should_migrate(), "migrating"),
        (alloc.restart().is_some(), "restarting"),
    ]);
    let (name, id, previous) = (alloc.name(), id.short(), previous.short());
    format!(
        "{name} {id} after {previous} v{} on {node_name} {desired}/{client} {reason:?}{flags}",
        job.version
    )
}

fn flags<const N: usize>(flags: [(bool, &str); N]) -> String {
    flags.into_iter().filter(|(is_set, _)| *is_set).flat_map(|(_, name)| [" ", name]).collect()
}
