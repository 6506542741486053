//! The wait for a task's exit, across restarts of its plugin.
//!
//! A broken connection never ends a task. Only an exit does, or a plugin that says that it cannot find the task.

use std::future::pending;
use std::sync::Arc;
use std::time::Duration;

use driver::{ExitResult, exit_code};
use executor::now_ns;
use grpc::{Code, Status};
use tokio::sync::watch;
use tokio::time::sleep;

use super::Record;
use super::destroy::{destroy_task, recover_task};
use super::record::Stop;
use super::start::collect_logs;
use crate::output::shorten;
use crate::proto::driver::{
    Exit, InspectResponse, StatsRequest, StatsResponse, StopRequest, TaskStatus, Usage, WaitResponse,
};
use crate::session::{CALL, Service, Session, is_unanswered};
use crate::supervisor::Plugin;

const AGAIN: Duration = Duration::from_millis(500);
/// Errors of `WaitTask` in quick succession after which the task is given up.
const MAX_ERRORS: u32 = 3;
const STATS_EVERY: Duration = Duration::from_secs(1);
/// Pause before a failed request for statistics or for a stop is repeated.
const RETRY: Duration = Duration::from_secs(5);

/// The current state of a task.
pub(super) struct State {
    pub(super) record: Record,
    /// The plugin process that knows the task.
    pub(super) session: Option<Arc<Session>>,
    pub(super) usage: Option<Usage>,
}

/// Follows a task until it ends, and records its exit.
pub(super) async fn monitor(plugin: Arc<Plugin>, state: watch::Sender<State>) {
    let record = state.borrow().record.clone();
    let exit = follow_and_keep_collector(&plugin, &state, &record).await;
    record.unblock(Record::finish_logs).await;
    state.send_modify(|state| {
        (state.record.exit, state.session) = (Some(exit), None);
        state.record.update(&plugin.dir);
    });
}

/// Waits until the plugin knows a recorded task again and, if the task has ended, until its exit is known.
pub(super) async fn recovered(state: &mut watch::Receiver<State>) {
    let settled = state.wait_for(|state| state.session.is_some() || state.record.exit.is_some()).await;
    let running = settled.ok().and_then(|state| Some((state.session.clone()?, state.record.run.clone())));
    let Some((session, run)) = running else { return };
    let inspected = session.service.call::<InspectResponse>("InspectTask", &run).await;
    if inspected.is_ok_and(|response| response.task.is_some_and(|task| task.state == TaskStatus::EXITED)) {
        // Fails only if the task is destroyed meanwhile.
        let _ = state.wait_for(|state| state.record.exit.is_some()).await;
    }
}

async fn follow_and_keep_collector(
    plugin: &Plugin,
    state: &watch::Sender<State>,
    record: &Record,
) -> ExitResult {
    let mut waiting = std::pin::pin!(follow(plugin, state, record));
    let Some(collector) = &record.collector else { return waiting.await };
    let mut standby = collector.standby();
    loop {
        let ended = tokio::time::timeout(AGAIN, &mut waiting).await;
        match standby.replace_if_dead(|| collect_logs(plugin, record)) {
            Ok(false) => {}
            Ok(true) => tracing::warn!(task = %record.task, "replaced a dead log collector"),
            Err(error) => tracing::warn!(task = %record.task, %error, "cannot collect logs"),
        }
        if let Ok(end) = ended {
            return end;
        }
    }
}

async fn follow(plugin: &Plugin, state: &watch::Sender<State>, record: &Record) -> ExitResult {
    let mut errors = 0;
    loop {
        let session = plugin.ready().await;
        let service = &session.service;
        if !state.borrow().session.as_ref().is_some_and(|known| Arc::ptr_eq(known, &session)) {
            match recover_task(service, record).await {
                Ok(()) => state.send_modify(|state| state.session = Some(Arc::clone(&session))),
                Err(status) if is_unanswered(&status) => {
                    sleep(AGAIN).await;
                    continue;
                }
                Err(status) => {
                    let reason = format!("the driver cannot recover the task: {}", status.message);
                    return give_up(service, record, None, &reason).await;
                }
            }
        }
        let since = tokio::time::Instant::now();
        let waited = tokio::select! {
            waited = wait(service, record) => waited,
            never = stop_on_request(service, state, record) => never,
            never = follow_stats(service, state, record) => never,
        };
        let failure = match waited {
            Ok(WaitResponse { result: Some(exit), error }) if error.is_empty() => {
                return exit_result(exit, None);
            }
            Ok(WaitResponse { result, error }) => Some((result, error)),
            Err(status) => (!is_unanswered(&status)).then_some((None, status.message)),
        };
        if let Some((exit, error)) = failure {
            errors = if since.elapsed() > CALL { 1 } else { errors + 1 };
            if errors >= MAX_ERRORS {
                return give_up(service, record, exit, &format!("the driver reports: {error}")).await;
            }
        }
        state.send_modify(|state| (state.session, state.usage) = (None, None));
        sleep(AGAIN).await;
    }
}

async fn give_up(service: &Service, record: &Record, exit: Option<Exit>, reason: &str) -> ExitResult {
    // Usually the plugin does not know the task any more.
    let _ = destroy_task(service, record).await;
    record.unblock(Record::release).await;
    let unknown = Exit { code: ExitResult::UNKNOWN_CODE, ..Exit::default() };
    exit_result(exit.unwrap_or(unknown), Some(shorten(reason)))
}

fn exit_result(Exit { code, signal, oom_killed }: Exit, err: Option<String>) -> ExitResult {
    let signal = signal.clamp(0, 127);
    ExitResult { exit_code: exit_code(code, signal), signal, oom_killed, err, finished_ns: now_ns() }
}

/// A unary call, made as a stream because it has no deadline.
async fn wait(service: &Service, record: &Record) -> Result<WaitResponse, Status> {
    let response = service.stream("WaitTask", &record.run).await?.next().await?;
    response.ok_or_else(|| Status::new(Code::Internal, "WaitTask returned nothing"))
}

/// Passes on the latest request to stop. Never returns.
async fn stop_on_request<T>(service: &Service, state: &watch::Sender<State>, record: &Record) -> T {
    let mut changes = state.subscribe();
    loop {
        let current = state.borrow().record.stop.clone();
        let send = async {
            while let Some(stop) = &current
                && let Err(status) = stop_task(service, record, stop).await
            {
                tracing::warn!(task = %record.task, %status, "the driver did not stop the task");
                sleep(RETRY).await;
            }
            pending::<()>().await;
        };
        tokio::select! {
            () = send => {}
            _ = changes.wait_for(|state| state.record.stop != current) => {}
        }
    }
}

async fn stop_task(service: &Service, record: &Record, stop: &Stop) -> Result<(), Status> {
    // Rounded up, because container drivers drop fractions of a second.
    let left = Duration::from_secs(stop.deadline_ns.saturating_sub(now_ns()).div_ceil(1_000_000_000));
    let request =
        StopRequest { task_id: record.run.clone(), timeout: Some(left.into()), signal: stop.signal.clone() };
    service.channel.unary(&service.path("StopTask"), &request, left + CALL).await
}

/// Keeps the latest statistics. Never returns.
async fn follow_stats<T>(service: &Service, state: &watch::Sender<State>, record: &Record) -> T {
    let request = StatsRequest { task_id: record.run.clone(), interval: Some(STATS_EVERY.into()) };
    loop {
        if let Ok(mut stream) = service.stream("TaskStats", &request).await {
            while let Ok(Some(StatsResponse { stats })) = stream.next().await {
                state.send_modify(|state| state.usage = stats.and_then(|stats| stats.total));
            }
        }
        sleep(RETRY).await;
    }
}
