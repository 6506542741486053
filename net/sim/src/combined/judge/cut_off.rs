//! With `stop_on_client_after`, an instance gets no other allocation before its silent client has stopped it (`help job-files`,
//! "Disconnected clients"). One that was placed before the silence does not start until then.

use std::collections::BTreeMap;

use model::{Alloc, AllocId, ClientStatus, NodeStatus, Timestamp};
use state::State;

use super::{Scene, Verdict};
use crate::combined::job_file::POSTSTOP;
use crate::combined::servers::Decision;

/// The true time until which each lost allocation may run, whatever the servers' clocks say.
#[derive(Default)]
pub(super) struct Losses(BTreeMap<AllocId, Timestamp>);

impl Losses {
    pub(super) fn check(&mut self, scene: &Scene<'_>) -> Verdict {
        let is_running = |heir: &Alloc| {
            let mut hosts = scene.hosts.iter().filter(|host| host.node.id == heir.node);
            hosts.any(|host| host.running(scene.now).any(|(id, _)| id == heir.id))
        };
        // A restore can make the servers forget a reported end, but does not undo it.
        for (id, until) in &mut self.0 {
            let client = scene.state.alloc(*id).map(|alloc| alloc.client);
            if matches!(client, Some(ClientStatus::Complete | ClientStatus::Failed)) {
                *until = scene.now.min(*until);
            }
        }
        for alloc in scene.state.allocs().filter(|alloc| alloc.client == ClientStatus::Lost) {
            let Some(span) = alloc.task_group().and_then(|group| group.stop_on_client_after()) else {
                continue;
            };
            let heir =
                scene.state.alloc(alloc.next).filter(|heir| heir.node != alloc.node && is_running(heir));
            // One that runs already was started under `lost_after`.
            let until =
                *self.0.entry(alloc.id).or_insert(if heir.is_some() { scene.now } else { scene.now + span });
            if heir.is_some() && scene.now < until {
                return Err(format!(
                    "two writers: {} starts while its silent client may run it",
                    alloc.name()
                ));
            }
        }
        Ok(())
    }
}

/// No poststop task of a lost allocation runs beside a later copy of its instance. Only a running agent can end one.
pub(super) fn check_poststops(scene: &Scene<'_>) -> Verdict {
    for host in scene.hosts.iter().filter(|host| host.has_agent()) {
        for ((id, task), process) in &host.processes {
            let group = &process.job.task_groups[0];
            let is_bound = **task == *POSTSTOP
                && process.exit_code(scene.now).is_none()
                && group.stop_on_client_after().is_some();
            let alloc = scene.state.alloc(*id).filter(|alloc| is_bound && alloc.client == ClientStatus::Lost);
            if let Some(alloc) = alloc.filter(|alloc| has_running_replacement(scene, alloc)) {
                return Err(format!(
                    "two writers: the poststop task of {} runs beside its replacement",
                    alloc.name()
                ));
            }
        }
    }
    Ok(())
}

/// Whether a copy runs that was placed after an allocation's loss. Canaries run beside their instance.
fn has_running_replacement(scene: &Scene<'_>, lost: &Alloc) -> bool {
    let running = scene.hosts.iter().flat_map(|host| host.running(scene.now));
    running.filter_map(|(id, _)| scene.state.alloc(id)).any(|other| {
        (other.job_key(), other.index) == (lost.job_key(), lost.index)
            && other.create_index > lost.alloc_modify_index
            && !other.is_canary()
            && !lost.is_canary()
    })
}

pub(super) fn check(decision: &Decision) -> Verdict {
    let Decision { date, state, outcome, .. } = decision;
    let is_placed = |alloc: &Alloc| {
        let mut placements = outcome.plan.placements.iter().flat_map(|run| &run.placements);
        placements.any(|placement| (placement.index, placement.canary) == (alloc.index, alloc.is_canary()))
    };
    match state
        .allocs_of_job(&outcome.plan.job)
        .find(|alloc| may_run(state, *date, alloc) && is_placed(alloc))
    {
        Some(alloc) => {
            Err(format!("two writers: {} is placed while its silent client may run it", alloc.name()))
        }
        None => Ok(()),
    }
}

/// Whether an allocation has no replacement yet, and its silent client need not have stopped it.
pub(super) fn may_run(state: &State, date: Timestamp, alloc: &Alloc) -> bool {
    let span = alloc.task_group().and_then(|group| group.disconnect.as_ref()?.stop_on_client_after);
    span.zip(state.node(alloc.node)).is_some_and(|(span, node)| {
        let has_ended = matches!(alloc.client, ClientStatus::Complete | ClientStatus::Failed);
        // Reports after its client's return change the record, but not the time of its loss.
        let lost_at = state.eval(alloc.followup_eval).map_or(alloc.modify_time, |eval| eval.create_time);
        matches!(node.status, NodeStatus::Disconnected | NodeStatus::Down)
            && !has_ended
            && alloc.next.is_none()
            && (alloc.client != ClientStatus::Lost || date < node.status_updated_at.min(lost_at) + span)
    })
}
