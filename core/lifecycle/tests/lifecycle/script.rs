//! Events in words, one a line, and what the machine does with each.
//!
//! `5s web exit 1` means that five seconds after the start the task `web` exits with code 1. Between two lines
//! the clock stops wherever the machine asks to be woken.

use std::collections::BTreeMap;
use std::fmt::Write;
use std::sync::Arc;

use expect_test::Expect;
use lifecycle::alloc::{Action, AllocMachine, AllocRules, Event, Pause};
use lifecycle::offer::{CheckOutcome, Offer};
use lifecycle::reattach::{OlderAgent, Recorded, TaskRecovery};
use lifecycle::task::{self, Exit};
use model::{
    AllocUpdate, Job, Lifecycle, Name, Nanos, Now, Task, TaskEventKind, TaskState, TaskStates, Timestamp,
    Uptime,
};

pub(crate) const BEGIN: Now = Now::steady(Timestamp(1_000_000_000_000_000_000));

/// A main task.
pub(crate) fn task(name: &str) -> Task {
    testkit::task(name)
}

/// A task of a hook.
pub(crate) fn hook(name: &str, hook: &str, sidecar: bool) -> Task {
    Task { lifecycle: Some(Lifecycle { hook: hook.into(), sidecar }), ..testkit::task(name) }
}

/// A job with one group of these tasks.
pub(crate) fn with_tasks(mut job: Job, tasks: Vec<Task>) -> Arc<Job> {
    job.task_groups[0].tasks = tasks;
    Arc::new(job)
}

fn rules(job: &Arc<Job>) -> AllocRules {
    rules_with(job, Vec::new())
}

/// The rules of an allocation that offers services.
pub(crate) fn rules_with(job: &Arc<Job>, offers: Vec<Offer>) -> AllocRules {
    AllocRules {
        offers,
        id: testkit::alloc_id("web", 1),
        job: Arc::clone(job),
        group: Name::from(job.task_groups[0].name.as_str()),
        in_deployment: true,
        received: BEGIN.uptime,
        run_delay: Some(Nanos::ZERO),
        max_kill_timeout: Nanos::from_secs(30),
    }
}

/// Checks what a new allocation does.
pub(crate) fn check(job: &Arc<Job>, script: &str, expected: Expect) {
    let (machine, actions) = AllocMachine::new(BEGIN, rules(job));
    expected.assert_eq(&Run::new(machine, &actions).play(script));
}

/// Checks what is recorded of a task of a new allocation.
pub(crate) fn check_events(job: &Arc<Job>, task: &str, script: &str, expected: Expect) {
    let (machine, actions) = AllocMachine::new(BEGIN, rules(job));
    let mut run = Run::new(machine, &actions);
    run.advance(script);
    expected.assert_eq(&run.events(task));
}

/// The type of an event, and why it happened.
fn show_event(kind: &TaskEventKind) -> String {
    match kind {
        TaskEventKind::Killing { reason, .. } => format!("Killing {reason}"),
        TaskEventKind::Restarting { reason, .. } => format!("Restarting {reason}"),
        TaskEventKind::NotRestarting { reason } => format!("Not Restarting {reason}"),
        TaskEventKind::AllocUnhealthy { message } => format!("Alloc Unhealthy {message}"),
        TaskEventKind::Hook { kind, message, .. } => format!("{kind} {message}"),
        other => format!("{other:?}").split_whitespace().next().unwrap_or_default().to_owned(),
    }
    .trim_end()
    .to_owned()
}

/// Checks what a new allocation that no deployment waits for does.
pub(crate) fn check_alone(job: &Arc<Job>, script: &str, expected: Expect) {
    expected.assert_eq(&play_alone(job, script));
}

/// Returns what a new allocation that no deployment waits for does.
pub(crate) fn play_alone(job: &Arc<Job>, script: &str) -> String {
    let rules = AllocRules { in_deployment: false, ..rules(job) };
    let (machine, actions) = AllocMachine::new(BEGIN, rules);
    Run::new(machine, &actions).play(script)
}

/// Checks what a new allocation that offers services does.
pub(crate) fn check_offers(job: &Arc<Job>, offers: Vec<Offer>, script: &str, expected: Expect) {
    let (machine, actions) = AllocMachine::new(BEGIN, rules_with(job, offers));
    expected.assert_eq(&Run::new(machine, &actions).play(script));
}

/// Checks what a restored allocation does.
pub(crate) fn check_restored(
    job: &Arc<Job>,
    recorded: TaskStates,
    found: BTreeMap<Name, TaskRecovery>,
    script: &str,
    expected: Expect,
) {
    let rebooted = found.values().any(|found| matches!(found, TaskRecovery::Lost { rebooted: true, .. }));
    let recorded = Recorded { tasks: recorded, rebooted, ..Recorded::default() };
    let (machine, actions) = AllocMachine::restore(BEGIN, rules(job), recorded, found);
    expected.assert_eq(&Run::new(machine, &actions).play(script));
}

/// Plays a script, then has another agent take over what it recorded, and checks what that one does.
pub(crate) fn check_taken_over(job: &Arc<Job>, script: &str, later: &str, expected: Expect) {
    expected.assert_eq(&play_after_takeover(job, script, later));
}

/// Plays a script, then returns what another agent does with a `later` one.
pub(crate) fn play_after_takeover(job: &Arc<Job>, script: &str, later: &str) -> String {
    taken_over(job, script).play(later)
}

/// Plays a script, then returns what an agent that starts after a `downtime` does with a `later` one.
pub(crate) fn play_after_downtime(job: &Arc<Job>, script: &str, downtime: Nanos, later: &str) -> String {
    restored(job, script, downtime, Recorded::default()).play(later)
}

/// Plays a script, then checks what is recorded of a task once another agent has taken over.
pub(crate) fn check_events_taken_over(job: &Arc<Job>, task: &str, script: &str, expected: Expect) {
    expected.assert_eq(&taken_over(job, script).events(task));
}

/// Plays a script and, under another agent, a `later` one. Returns what is recorded of the task `web`.
pub(crate) fn events_after_takeover(job: &Arc<Job>, script: &str, later: &str) -> String {
    let mut run = taken_over(job, script);
    run.advance(later);
    run.events("web")
}

/// Plays a script under a release that records its own stop like the script's `stop`. Returns after how long the next agent
/// takes the servers to have been lost.
pub(crate) fn absence_after_upgrade(job: &Arc<Job>, script: &str, downtime: Nanos) -> Option<Nanos> {
    upgraded(job, script, Nanos::ZERO, downtime).machine.start_of_absence().map(|date| date.since(BEGIN.date))
}

/// Plays a script under such a release, and a `later` one under this. Returns what is recorded of the task `web`.
pub(crate) fn events_after_upgrade(job: &Arc<Job>, script: &str, downtime: Nanos, later: &str) -> String {
    let mut run = upgraded(job, script, Nanos::ZERO, downtime);
    run.advance(later);
    run.events("web")
}

/// Plays a script under such a release, whose agent restarts at `restart` and writes nothing after that. Returns what is recorded of the
/// task `web` once this release has taken over at `upgrade`.
pub(crate) fn events_after_restart(job: &Arc<Job>, script: &str, restart: Nanos, upgrade: Nanos) -> String {
    let script = format!("{script}\n{restart} connected");
    upgraded(job, &script, restart, Nanos(upgrade.0 - restart.0)).events("web")
}

/// Plays a script, then returns when a `later` one has tasks signalled and prepared.
pub(crate) fn steps_after(job: &Arc<Job>, offers: Vec<Offer>, script: &str, later: &str) -> String {
    let (machine, actions) = AllocMachine::new(BEGIN, rules_with(job, offers));
    let mut run = Run::new(machine, &actions);
    run.advance(script);
    run.out.clear();

    let (mut time, mut steps) = ("", Vec::new());
    let shown = run.play(later);
    for line in shown.lines() {
        let (first, rest) = line.split_once(' ').expect("a time or an indent");
        if !first.is_empty() {
            time = first;
        } else if rest.ends_with(": prepare") || rest.contains(": stop") {
            steps.push(format!("{time} {}", rest.trim()));
        }
    }
    steps.join("\n")
}

/// Plays a script, and returns what the next agent does in a `later` one, after a reboot that has taken the allocation's directory.
pub(crate) fn play_in_lost_dir(job: &Arc<Job>, script: &str, later: &str) -> String {
    let base = Recorded { rebooted: true, has_lost_dir: true, ..Recorded::default() };
    restored(job, script, Nanos::ZERO, base).play(later)
}

fn taken_over(job: &Arc<Job>, script: &str) -> Run {
    restored(job, script, Nanos::ZERO, Recorded::default())
}

fn upgraded(job: &Arc<Job>, script: &str, start: Nanos, downtime: Nanos) -> Run {
    let older_agent = OlderAgent { start: BEGIN.date + start, ..OlderAgent::default() };
    let base = Recorded { may_have_stopped_itself: true, older_agent, ..Recorded::default() };
    restored(job, script, downtime, base)
}

fn restored(job: &Arc<Job>, script: &str, downtime: Nanos, base: Recorded) -> Run {
    let (machine, actions) = AllocMachine::new(BEGIN, rules(job));
    let mut run = Run::new(machine, &actions);
    run.advance(script);
    let state =
        |task: &Task| Some((Name::from(task.name.as_str()), run.machine.task(&task.name)?.state().clone()));
    let as_recorded = |(name, mut state): (Name, TaskState)| {
        // Earlier releases do not record the signal.
        state.events.retain(|event| {
            !(base.may_have_stopped_itself && event.kind.is_hook(model::TaskEventKind::DELAY_OVER))
        });
        (name, state)
    };
    let tasks: TaskStates = job.task_groups[0].tasks.iter().filter_map(state).map(as_recorded).collect();
    let found = tasks.iter().map(|(name, _)| (name.clone(), TaskRecovery::Recovered)).collect();
    let older_agent = OlderAgent { last_write: run.now.date, ..base.older_agent };
    let recorded = Recorded { tasks, restarts: run.machine.restart_windows(), older_agent, ..base };
    let now = Now { date: run.now.date + downtime, uptime: run.now.uptime + downtime };
    let (machine, actions) = AllocMachine::restore(now, rules(job), recorded, found);
    let mut second = Run::new(machine, &actions);
    second.now = now;
    second
}

struct Run {
    machine: AllocMachine,
    now: Now,
    wake_at: Option<Uptime>,
    shown: String,
    out: String,
}

impl Run {
    fn new(machine: AllocMachine, actions: &[Action]) -> Self {
        let mut run = Self { machine, now: BEGIN, wake_at: None, shown: String::new(), out: String::new() };
        run.show("begin", actions);
        run
    }

    fn events(&self, task: &str) -> String {
        let events = self.machine.task(task).expect("a task of the job").state().events.iter();
        events.map(|event| show_event(&event.kind)).collect::<Vec<_>>().join("\n")
    }

    fn play(mut self, script: &str) -> String {
        self.advance(script);
        self.out
    }

    fn advance(&mut self, script: &str) {
        for line in script.lines().map(str::trim).filter(|line| !line.is_empty()) {
            let (time, words) = line.split_once(' ').expect("time, then words");
            self.pass_time(BEGIN.uptime + parse_span(time));
            if let Some(span) = words.strip_prefix("date jumps ") {
                self.now.date = self.now.date + span.parse::<Nanos>().expect("a duration");
                continue;
            }
            let event = parse_event(words);
            let actions = self.machine.handle(self.now, event);
            self.show(words, &actions);
        }
    }

    /// Ticks whenever the machine asks for it, at most a hundred times.
    fn pass_time(&mut self, until: Uptime) {
        for _ in 0..100 {
            let Some(at) = self.wake_at.filter(|at| *at < until) else { break };
            self.wake_at = None;
            self.go_to(self.now.uptime.max(at));
            let actions = self.machine.handle(self.now, Event::Tick);
            self.show("(tick)", &actions);
        }
        self.go_to(until);
    }

    fn go_to(&mut self, uptime: Uptime) {
        self.now = Now { date: self.now.date_at(uptime), uptime };
    }

    fn show(&mut self, cause: &str, actions: &[Action]) {
        let mut lines = Vec::new();
        for action in actions {
            match action {
                Action::Prepare => lines.push("prepare".to_owned()),
                Action::Task { task, action } => lines.push(format!("{task}: {}", show_task(action))),
                Action::RunChecks(checks) => lines.push(format!("run checks [{}]", checks.join(" "))),
                Action::Report(update) => {
                    let text = show_update(update);
                    if text != self.shown {
                        lines.push(format!("report {text}"));
                        self.shown = text;
                    }
                }
                Action::Cleanup => lines.push("cleanup".to_owned()),
                Action::Remove => lines.push("remove".to_owned()),
                Action::WakeAt(at) => self.wake_at = Some(*at),
            }
        }
        if lines.is_empty() && cause == "(tick)" {
            return;
        }
        let time = Nanos(self.now.uptime.since(BEGIN.uptime).0 / 100_000_000 * 100_000_000);
        writeln!(self.out, "{time} {cause}").expect("write to a string");
        for line in lines {
            writeln!(self.out, "    {line}").expect("write to a string");
        }
    }
}

fn show_task(action: &task::Action) -> String {
    match action {
        task::Action::Prepare(task::Step::Directory) => "prepare".to_owned(),
        task::Action::Prepare(step) => format!("prepare {step:?}").to_lowercase(),
        task::Action::Interrupt => "interrupt".to_owned(),
        task::Action::Start => "start".to_owned(),
        task::Action::Stop { signal, timeout } => format!("stop by {signal} within {timeout}"),
        task::Action::Kill => "kill".to_owned(),
        task::Action::Destroy => "destroy".to_owned(),
    }
}

fn show_update(update: &AllocUpdate) -> String {
    let tasks: Vec<String> = update
        .tasks
        .iter()
        .map(|(name, state)| format!("{name}={}{}", state.state, if state.failed { "!" } else { "" }))
        .collect();
    let health = match update.healthy {
        Some((true, _)) => " healthy",
        Some((false, _)) => " unhealthy",
        None => "",
    };
    let services: String =
        update.services.iter().map(|service| format!(" +{}:{}", service.name, service.port)).collect();
    let turn = match update.restart.map(|turn| turn.healthy) {
        Some(Some(true)) => ", restarted",
        Some(Some(false)) => ", restart failed",
        Some(None) => ", restarting",
        None => "",
    };
    format!("{} ({}) {}{services}{health}{turn}", update.status, update.description, tasks.join(" "))
}

fn parse_span(text: &str) -> Nanos {
    let digits: String = text.chars().take_while(char::is_ascii_digit).collect();
    let number: i64 = digits.parse().expect("a number");
    match &text[digits.len()..] {
        "ms" => Nanos::from_millis(number),
        "s" => Nanos::from_secs(number),
        "m" => Nanos::from_mins(number),
        unit => panic!("unknown unit {unit:?}"),
    }
}

fn parse_event(words: &str) -> Event {
    match words {
        "prepared" => return Event::Prepared { network: None },
        "prepare failed" => return Event::PrepareFailed { message: Name::from("no room for the directory") },
        "stop" => return Event::Stop { no_shutdown_delay: false },
        "stop now" => return Event::Stop { no_shutdown_delay: true },
        "shutdown" => return Event::Pause(Pause::HostShutdown),
        "network lost" => return Event::Pause(Pause::NetworkLost),
        "forget" => return Event::Forget,
        "ended before" => return Event::EndedBefore,
        "restart" => return Event::Restart { task: None, revive: false, reason: Name::from("asked for") },
        "restart all" => return Event::Restart { task: None, revive: true, reason: Name::from("all") },
        "moved" => {
            return Event::Restart { task: None, revive: false, reason: Name::from(lifecycle::task::MOVED) };
        }
        "turn" => return Event::RollingRestart { request: 1 },
        "reconnected" => return Event::Reconnected,
        "disconnected" => return Event::Disconnected(Some(Nanos::ZERO)),
        "disconnected for 3s" => return Event::Disconnected(Some(Nanos::from_secs(3))),
        "disconnected for 1m" => return Event::Disconnected(Some(Nanos::from_mins(1))),
        "presumed absent for 1m" => return Event::PresumedAbsence(Nanos::from_mins(1)),
        "lost for good" => return Event::AwaitedFor(Nanos::ZERO),
        "lost in 8s" => return Event::AwaitedFor(Nanos::from_secs(8)),
        "connected" => return Event::Disconnected(None),
        _ => {}
    }
    let (task, words) = words.split_once(' ').expect("a task, then words");
    let checked = |outcome| Event::Checked { check: Name::from(task), outcome };
    let event = match words {
        "passes" => return checked(CheckOutcome::Passed),
        "warns" => return checked(CheckOutcome::Warned),
        "fails" => return checked(CheckOutcome::Failed),
        "template changed" => task::Event::InputsChanged { reason: Name::from("template") },
        "prepared" => task::Event::Prepared,
        "interrupted" => task::Event::Interrupted { reason: Name::from("engine") },
        "step given up" => task::Event::PrepareFailed {
            kind: TaskEventKind::SetupFailure { message: Name::from("given up") },
            recoverable: false,
        },
        "started" => task::Event::Started,
        "start failed" => {
            task::Event::StartFailed { message: Name::from("no such image"), recoverable: true }
        }
        "downloads" => task::Event::Note(TaskEventKind::Hook {
            kind: Name::from(TaskEventKind::DOWNLOAD_PROGRESS),
            message: Name::default(),
            details: BTreeMap::new(),
        }),
        "note" => task::Event::Note(TaskEventKind::Driver { message: Name::from("news") }),
        "stop failed" => task::Event::StopFailed { message: Name::from("no daemon") },
        "kill failed" => task::Event::KillFailed { message: Name::from("no daemon") },
        "killed" => task::Event::Killed,
        "succeeded 5s ago" => task::Event::Exited(Exit {
            code: 0,
            signal: 0,
            oom_killed: false,
            error: Name::from(""),
            age: Nanos::from_secs(5),
        }),
        "untracked" => task::Event::Exited(Exit {
            code: 0,
            signal: 0,
            oom_killed: false,
            error: Name::from("not found"),
            age: Nanos::ZERO,
        }),
        "misconfigured" => task::Event::InvalidConfig { message: Name::from("no such key") },
        "start refused" => task::Event::StartFailed { message: Name::from("bad config"), recoverable: false },
        other => {
            let code = other.strip_prefix("exit ").expect("a known event").parse().expect("a code");
            task::Event::Exited(Exit {
                code,
                signal: 0,
                oom_killed: false,
                error: Name::from(""),
                age: Nanos::ZERO,
            })
        }
    };
    Event::Task { task: Name::from(task), event }
}
