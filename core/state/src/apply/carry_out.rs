//! The one way to change the state.

use super::nodes::drain_change;
use super::{Applied, ApplyError, Cause, Command, Entry, Reply};
use crate::State;
use crate::txn::Txn;

impl State {
    /// Carries out one entry of the log.
    ///
    /// Total: a command that cannot be carried out is answered with an [`ApplyError`] and changes nothing but
    /// the index, the time and the level. The same state and entry give the same result on every host.
    pub fn apply(&mut self, raft_index: u64, entry: &Entry) -> Applied {
        self.advance(raft_index);
        self.now = self.now.max(entry.now);
        self.level = self.level.max(entry.command.level());
        self.drop_late_restore();
        let mut txn = Txn::new(self);
        let reply = txn.carry_out(&entry.command);
        let (changes, excerpt) = txn.finish();
        Applied { index: self.index, cause: Cause::of(&entry.command), reply, changes, excerpt }
    }

    /// Takes note of an entry without a command: a blank one, or one that changes the membership.
    pub const fn advance(&mut self, raft_index: u64) {
        let index = raft_index.saturating_add(self.base);
        if index > self.index {
            self.index = index;
        }
    }

    /// Lets a state that was restored go on in a log that is at `raft_index`: its indexes never go back.
    pub const fn rebase(&mut self, raft_index: u64) {
        let needed = self.index.saturating_sub(raft_index);
        if needed > self.base {
            self.base = needed;
        }
        self.advance(raft_index);
    }
}

impl Txn<'_> {
    #[expect(clippy::wildcard_enum_match_arm, reason = "`carry_out_surely` names every command")]
    fn carry_out(&mut self, command: &Command) -> Result<Reply, ApplyError> {
        let done = match command {
            Command::RegisterJobs(registrations) => return Ok(self.register_jobs(registrations)),
            Command::SetSchedulerConfig { config, cas } => return Ok(self.set_scheduler_config(config, *cas)),
            Command::SetAutopilotConfig { config, cas } => return Ok(self.set_autopilot_config(config, *cas)),
            Command::Variables(command) => return self.change_variables(command),
            Command::Keyring(command) => self.change_keyring(command),
            Command::RestorePiece { id, number, piece } => self.restore_piece(*id, *number, piece),
            Command::RestoreCommit { id, pieces } => self.restore_commit(*id, *pieces),
            Command::RegisterJob(registration) => self.register_job(registration),
            Command::AdoptJob(adoption) => self.adopt_job(adoption),
            Command::ScaleJob { key, group, event, registration } => {
                self.scale_job(key, group, event, registration.as_deref())
            }
            Command::DeregisterJob { key, purge, no_shutdown_delay, enforce_index, eval } => {
                self.enforce_index(key, *enforce_index)?;
                self.deregister_job(key, *purge, *no_shutdown_delay, eval.as_deref())
            }
            Command::SetJobStability { key, version, stable } => self.set_stability(key, *version, *stable),
            Command::TagJobVersion { key, version, tag } => self.tag_version(key, *version, tag),
            Command::UntagJobVersion { key, tag } => self.untag_version(key, tag),
            Command::SetDeploymentStatus { update, job, eval } => {
                self.set_deployment_status(update, job.as_deref(), eval.as_deref())
            }
            Command::PromoteDeployment { id, groups, eval } => {
                self.promote_deployment(*id, groups.as_deref(), eval.as_deref())
            }
            Command::SetAllocHealth { deployment, healthy, unhealthy, update, job, eval } => self
                .set_alloc_health(*deployment, healthy, unhealthy)
                .map(|()| self.follow_health(update.as_ref(), job.as_deref(), eval.as_deref())),
            Command::SetAllocTransitions { transitions, evals } => {
                self.set_transitions(transitions).map(|()| self.store_evals(evals))
            }
            Command::RegisterNode { node, evals } => self.register_node(node, evals),
            Command::SetNodeStatus { id, status, awaited, event, evals } => {
                self.set_status(*id, (*status, *awaited), event.as_slice(), evals)
            }
            Command::SetNodeEligibility { id, eligible, event, evals } => {
                self.set_eligibility(*id, *eligible, event.as_slice(), evals)
            }
            Command::SetNodeDrain { id, drain, mark_eligible, note, event, evals } => {
                let change = drain_change(self.now(), drain.as_ref(), *mark_eligible, note.as_ref());
                self.change_node(*id, event.as_slice(), evals, change)
            }
            Command::ApplyPlans(group) => self.commit_plans(group),
            Command::DeleteEvals(ids) => self.delete_evals(ids),
            Command::AddNodeEvents { id, events } => self.change_node(*id, events, &[], |_| {}),
            Command::PurgeNodes { ids, evals } => self.purge_nodes(ids, evals),
            Command::DeleteNamespace(name) => self.delete_namespace(name),
            Command::RemoveService { namespace, id } => self.remove_service(namespace, id),
            Command::UpsertNodePool(pool) => self.upsert_node_pool(pool),
            Command::DeleteNodePool(name) => self.delete_node_pool(name),
            Command::Acl(command) => self.change_acl(command),
            Command::Volume(command) => self.change_volumes(command),
            Command::Quota(command) => self.change_quotas(command),
            Command::Csi(command) => self.change_csi(command),
            Command::Intention(command) => self.change_intentions(command),
            Command::Rebalance(command) => self.change_rebalance(command),
            Command::Restart(command) => self.change_restart(command),
            Command::UpsertNamespace(namespace) => self.upsert_namespace(namespace),
            _ => {
                self.carry_out_surely(command);
                Ok(())
            }
        };
        done.map(|()| Reply::Done)
    }

    /// Carries out a command that cannot be refused.
    fn carry_out_surely(&mut self, command: &Command) {
        match command {
            Command::InitCluster { id, holds, source } => self.init_cluster(id, *holds, source.as_deref()),
            Command::UpsertEvals(evals) => self.store_evals(evals),
            Command::UpdateAllocs { updates, evals } => {
                self.update_allocs(updates);
                self.store_evals(evals);
            }
            Command::Gc(batch) => self.collect_garbage(batch),
            Command::SkipLaunch { key, slot } => self.skip_launch(key, *slot),
            Command::ReconcileSummaries => self.reconcile_summaries(),
            Command::RewindClock { to, launch_from } => self.rewind_clock(*to, *launch_from),
            Command::SetTrackedVersions(count) => self.state.tracked_versions = *count,
            Command::ResolveDependencies(resolutions) => {
                resolutions.iter().for_each(|resolution| self.resolve_dependencies(resolution));
            }
            Command::RegisterJob(_)
            | Command::AdoptJob(_)
            | Command::Quota(_)
            | Command::Intention(_)
            | Command::Restart(_)
            | Command::Rebalance(_)
            | Command::Csi(_)
            | Command::UpsertNamespace(_)
            | Command::RegisterJobs(_)
            | Command::ApplyPlans(_)
            | Command::DeleteEvals(_)
            | Command::ScaleJob { .. }
            | Command::DeregisterJob { .. }
            | Command::SetJobStability { .. }
            | Command::TagJobVersion { .. }
            | Command::UntagJobVersion { .. }
            | Command::RegisterNode { .. }
            | Command::SetNodeStatus { .. }
            | Command::SetNodeEligibility { .. }
            | Command::SetNodeDrain { .. }
            | Command::AddNodeEvents { .. }
            | Command::PurgeNodes { .. }
            | Command::SetAllocTransitions { .. }
            | Command::SetDeploymentStatus { .. }
            | Command::PromoteDeployment { .. }
            | Command::SetAllocHealth { .. }
            | Command::DeleteNamespace(_)
            | Command::RemoveService { .. }
            | Command::UpsertNodePool(_)
            | Command::DeleteNodePool(_)
            | Command::Acl(_)
            | Command::SetAutopilotConfig { .. }
            | Command::Variables(_)
            | Command::Keyring(_)
            | Command::RestorePiece { .. }
            | Command::RestoreCommit { .. }
            | Command::Volume(_)
            | Command::SetSchedulerConfig { .. } => {}
        }
    }
}
