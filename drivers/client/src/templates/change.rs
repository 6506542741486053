//! Reactions of a task to changed templates: a restart, signals, scripts, or nothing.
//!
//! It is recorded before the files are written, and forgotten when it is done: an agent that comes back carries out what
//! the last one still owed.

use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::Duration;

use driver::{ExecRequest, TaskId};
use lifecycle::task::Event;
use model::{ChangeMode, ChangeScript, Name, Template, TokenChangeMode};
use serde::{Deserialize, Serialize};
use tokio::net::unix::pipe;

use super::plan::Plan;
use crate::notes::{Notes, hook_failure, template_event};
use crate::shared::Shared;
use crate::task::{AllocContext, send_signal};

/// The combined actions that changed templates request.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub(crate) struct Change {
    restart: bool,
    signals: BTreeSet<String>,
    scripts: Vec<ChangeScript>,
    /// Whether a new Vault token is the cause.
    #[serde(skip)]
    new_token: bool,
    /// The maximum random delay. It is not stored: after a restart of the agent, the change has waited long enough.
    #[serde(skip)]
    splay: Duration,
}

impl Change {
    /// A restart makes everything else superfluous.
    pub(super) fn of<'a>(templates: impl Iterator<Item = &'a Template>) -> Self {
        let mut change = Self::default();
        for template in templates {
            match template.change_mode.known() {
                Some(ChangeMode::Restart) => change.restart = true,
                Some(ChangeMode::Signal) => drop(change.signals.insert(template.change_signal.clone())),
                Some(ChangeMode::Script) => change.scripts.extend(template.change_script.clone()),
                Some(ChangeMode::Noop) | None => continue,
            }
            change.splay = change.splay.max(template.splay.to_duration());
        }
        change.simplify();
        change
    }

    /// Returns the change that a `vault` block requests when the token is replaced.
    pub(super) fn of_token(vault: &model::Vault) -> Self {
        let change = Self { new_token: true, ..Self::default() };
        match vault.change_mode.known() {
            Some(TokenChangeMode::Noop) => Self::default(),
            Some(TokenChangeMode::Signal) => Self { signals: [vault.change_signal.clone()].into(), ..change },
            Some(TokenChangeMode::Restart) | None => Self { restart: true, ..change },
        }
    }

    /// Adds what changed later.
    pub(super) fn add(&mut self, later: Self) {
        self.restart |= later.restart;
        self.new_token |= later.new_token;
        self.signals.extend(later.signals);
        let known = std::mem::take(&mut self.scripts);
        self.scripts = known.into_iter().filter(|script| !later.scripts.contains(script)).collect();
        self.scripts.extend(later.scripts);
        self.splay = self.splay.max(later.splay);
        self.simplify();
    }

    /// Whether the task is to be restarted.
    pub(super) const fn restarts(&self) -> bool {
        self.restart
    }

    /// Whether nothing is to be done.
    pub(super) fn is_nothing(&self) -> bool {
        !self.restart && self.signals.is_empty() && self.scripts.is_empty()
    }

    fn simplify(&mut self) {
        if self.restart {
            self.signals.clear();
            self.scripts.clear();
        }
    }
}

/// Returns the change that the previous agent left pending for a recovered task; a task that has just started has none.
pub(super) async fn owed(shared: &Arc<Shared>, context: &AllocContext, task: &str, started: bool) -> Change {
    if started {
        shared.db.remove_owed(context.id, task);
        return Change::default();
    }
    let (db, alloc, task) = (shared.db.clone(), context.id, task.to_owned());
    shared.block(move || db.owed::<Change>(alloc, &task)).await.flatten().unwrap_or_default()
}

/// Records what a task is owed.
pub(super) async fn owe(shared: &Shared, context: &AllocContext, task: &str, change: &Change) {
    shared.db.put_owed(context.id, task, change);
    // Without a record only a restart of the agent loses something; the log has the reason.
    let _ = shared.db.synced().await;
}

/// Does what changed templates ask for, after a random part of their splay.
pub(super) async fn carry_out(shared: &Arc<Shared>, context: &AllocContext, notes: &Notes, change: Change) {
    let most = u64::try_from(change.splay.as_nanos()).unwrap_or(u64::MAX);
    if most > 0 {
        let (high, low) = uuid::Uuid::new_v4().as_u64_pair();
        tokio::time::sleep(Duration::from_nanos((high ^ low) % most)).await;
    }
    let cause = change.new_token.then_some("Vault: new Vault token acquired");
    if change.restart {
        tokio::time::sleep(context.restart_stagger(notes.task(), change.splay)).await;
        // It is owed until the task has started again.
        let reason = Name::from(cause.unwrap_or("Template with change_mode restart re-rendered"));
        return notes.tell(Event::InputsChanged { reason }).await;
    }
    for signal in change.signals {
        send_signal(shared, context, notes, &signal, cause.unwrap_or("Template re-rendered")).await;
    }
    for script in change.scripts {
        run(shared, context, notes, &script).await;
    }
    shared.db.remove_owed(context.id, notes.task());
}

/// Runs the scripts that want to run after the first rendering, too.
pub(super) async fn run_first(shared: &Arc<Shared>, context: &AllocContext, plan: &Plan, notes: &Notes) {
    let scripts = plan.templates.iter().filter(|planned| planned.spec.change_mode == ChangeMode::Script);
    for script in scripts.filter_map(|planned| planned.spec.change_script.as_ref()) {
        if script.run_on_first_render {
            run(shared, context, notes, script).await;
        }
    }
}

async fn run(shared: &Arc<Shared>, context: &AllocContext, notes: &Notes, script: &ChangeScript) {
    let timeout = script.timeout.to_duration();
    let ended = tokio::time::timeout(timeout, exit_of(shared, context, notes.task(), script)).await;
    let called = format!("{} with arguments [{}]", script.command, script.args.join(" "));
    let problem = match ended {
        Ok(Ok(())) => {
            return notes.note(template_event(format!("Template successfully ran script {called}"))).await;
        }
        Ok(Err(problem)) => problem,
        Err(_) => format!("it timed out after {}", script.timeout),
    };
    notes.note(hook_failure(format!("Template ran script {called} on change but {problem}"))).await;
    if script.fail_on_error {
        let reason = Name::from("Template script failed, task is being killed");
        notes.tell(Event::Fail { reason }).await;
    }
}

async fn exit_of(
    shared: &Arc<Shared>,
    context: &AllocContext,
    task: &str,
    script: &ChangeScript,
) -> Result<(), String> {
    let command = std::iter::once(&script.command).chain(&script.args).cloned().collect();
    let id = TaskId { alloc: context.id.to_string(), task: task.to_owned() };
    let session = shared.drivers.exec(&id, &ExecRequest { command, terminal: None }).await;
    let session = session.map_err(|error| error.to_string())?;
    drop(session.input);
    // Nobody wants its output, but a full pipe would stop it.
    let drain = |output| async move {
        if let Ok(mut output) = pipe::Receiver::from_owned_fd(output) {
            let _ = tokio::io::copy(&mut output, &mut tokio::io::sink()).await;
        }
    };
    let errors = async {
        if let Some(errors) = session.errors {
            drain(errors).await;
        }
    };
    let (exit, (), ()) = tokio::join!(session.exit, drain(session.output), errors);
    match exit {
        Ok(exit) if exit.exit_code == 0 && exit.signal == 0 => Ok(()),
        Ok(exit) if exit.signal != 0 => Err(format!("it was ended by signal {}", exit.signal)),
        Ok(exit) => Err(format!("it exited with code: {}", exit.exit_code)),
        Err(error) => Err(error.to_string()),
    }
}

#[cfg(test)]
mod tests {
    use model::Nanos;

    use super::*;

    #[test]
    fn a_restart_makes_signals_and_scripts_superfluous() {
        let template = |mode: &str, splay| Template {
            change_mode: mode.into(),
            change_signal: "SIGHUP".to_owned(),
            splay: Nanos::from_secs(splay),
            ..Template::default()
        };
        let of = |templates: &[Template]| Change::of(templates.iter());
        let (noop, signal, restart) = (template("noop", 9), template("signal", 2), template("restart", 1));
        assert_eq!(of(std::slice::from_ref(&noop)), Change::default());
        let both = of(&[signal.clone(), signal.clone(), noop]);
        assert_eq!((both.signals.len(), both.restart, both.splay), (1, false, Duration::from_secs(2)));
        let all = of(&[signal, restart]);
        assert_eq!((all.signals.len(), all.restart, all.splay), (0, true, Duration::from_secs(2)));
    }
}
