//! Runs the autopilot machine while this server leads.
//!
//! Limits: one look every [`LOOK`], one change of the group at a time.

use std::time::Duration;

use control::autopilot::{AutopilotAction, AutopilotMachine, GroupHealth, ServerReport};
use model::{AutopilotConfig, Nanos, SchedulerConfig};
use raft::{MemberStatus, ServerId, Status};
use state::Command;
use tokio::sync::watch;

use crate::peers::Local;
use crate::seed::clocks;

/// Time between two looks at the servers.
const LOOK: Duration = Duration::from_millis(500);

/// The time that one check spends trying to finish a half-done change.
const FINISH: Duration = Duration::from_secs(2);

/// Looks after the group whenever this server leads; ends with the server.
pub(crate) async fn run(local: Local, health: watch::Sender<GroupHealth>) {
    let mut leading = local.leading.clone();
    while leading.wait_for(|leads| *leads).await.is_ok() {
        let (mut machine, mut jumps) = (AutopilotMachine::default(), model::JumpDetector::default());
        while *leading.borrow_and_update() {
            let config = local.autopilot();
            if config.create_index == 0 {
                propose_first(&local, &config).await;
            }
            let status = local.consensus.status();
            let now = clocks();
            if jumps.observe(now) {
                // No wait may span a jump.
                machine = AutopilotMachine::default();
            }
            let action = machine.look(now.date, &config, &reports(&status));
            health.send_replace(machine.health().clone());
            if let Some(action) = action {
                act(&local, &mut machine, action).await;
            }
            if status.changing {
                // One that this very leader could not end in time. Without a quorum it has to wait.
                let finished = local.consensus.finish_change(status.term);
                let _ = tokio::time::timeout(FINISH, finished).await;
            }
            // A change is looked at by the loop itself.
            let _ = tokio::time::timeout(LOOK, leading.changed()).await;
        }
    }
}

/// Stores the configurations of a new cluster. That of the scheduler goes first: the other says that it is done.
async fn propose_first(local: &Local, config: &AutopilotConfig) {
    let scheduler = Box::new(SchedulerConfig::clone(&local.first_scheduler));
    let is_usual = *scheduler == SchedulerConfig::initial();
    let scheduler = (!is_usual).then_some(Command::SetSchedulerConfig { config: scheduler, cas: Some(0) });
    let autopilot = Command::SetAutopilotConfig { config: Box::new(config.clone()), cas: Some(0) };
    for command in scheduler.into_iter().chain([autopilot]) {
        if let Err(error) = local.propose(command).await {
            tracing::debug!(%error, "the first configuration could not be stored yet");
            return;
        }
    }
}

fn reports(status: &Status) -> Vec<ServerReport> {
    let last_log = status.last_log.unwrap_or(0);
    let report = |one: &MemberStatus| {
        let leads = one.member.id == status.id;
        let matched = if leads { last_log } else { one.matched.unwrap_or(0) };
        let term = if leads { status.term } else { one.matched_term.unwrap_or(0) };
        ServerReport {
            id: one.member.id.0,
            name: one.member.info.name.as_str().into(),
            address: one.member.info.address.as_str().into(),
            voter: one.voter,
            leads,
            silent: one.last_contact.map(Nanos::from),
            trailing: last_log.saturating_sub(matched),
            log_reverted: one.log_reverted,
            last: (term, matched),
        }
    };
    status.members.iter().map(report).collect()
}

async fn act(local: &Local, machine: &mut AutopilotMachine, action: AutopilotAction) {
    let (AutopilotAction::Promote(id)
    | AutopilotAction::Demote(id)
    | AutopilotAction::Remove(id)
    | AutopilotAction::Replace { old: id }) = action;
    let server = ServerId(id);
    let members = local.consensus.status().members;
    let known = members.into_iter().find(|one| one.member.id == server);
    let name = known.map_or_else(|| server.to_string(), |one| one.member.info.name);
    let (done, result) = match action {
        AutopilotAction::Promote(_) => ("has got a vote", local.consensus.promote_server(server).await),
        AutopilotAction::Demote(_) => {
            ("has no vote until it has caught up", local.consensus.demote_server(server).await)
        }
        AutopilotAction::Remove(_) => (
            "was gone for too long and is not a member any more",
            local.consensus.remove_server(server).await,
        ),
        AutopilotAction::Replace { .. } => {
            ("is replaced by a new one at its address", local.consensus.remove_server(server).await)
        }
    };
    if result.is_ok() && matches!(action, AutopilotAction::Remove(_) | AutopilotAction::Replace { .. }) {
        machine.removed(id);
    }
    match result {
        Ok(()) => tracing::info!("server {name} {done}"),
        Err(error) => tracing::warn!(%error, "the membership of server {name} could not be changed"),
    }
}
