//! Slow operations on directories and drivers. Each ends in an event for its machine, or in nothing.

use std::sync::Arc;
use std::time::Duration;

use driver::signal::Signal;
use driver::{ConfigMap, Driver, ExitResult, OutputGap, StopRequest, TaskError, TaskId};
use futures::FutureExt as _;
use lifecycle::alloc::{Event, Pause};
use lifecycle::task::{self, Exit, Step};
use model::{AllocId, AssignedPort, Name, Nanos, Task, TaskEventKind, TaskGroup, Timestamp};
use text::with_causes;
use tokio::sync::oneshot;

use super::handover::Handover;
use super::moved::record_location;
use crate::alloc_dir::{create_alloc, has_data, has_disk, remove_secrets, sync_layout};
use crate::host::await_addresses;
use crate::host::strays::runs_unmanaged;
use crate::node_record::unless_hung;
use crate::notes::Notes;
use crate::postponed::remove_or_postpone;
use crate::remains::{self, forget};
use crate::shared::Shared;
use crate::task::{AllocContext, record_service_environment, resolve, unsupported_in_group};
use crate::{clock, csi, devices, dns, downloads, network, permissions, proxies, services, setup};

/// The longest time that a stop waits for its record: on a hung disk the task still has to end in time.
const RECORD_STOP: Duration = Duration::from_secs(2);
/// The time that a driver gets to repeat how a task ended.
const EXIT_TIMEOUT: Duration = Duration::from_secs(5);
/// The longest wait for a driver's daemon, as during its upgrade or at boot.
const DAEMON_TIMEOUT: Duration = Duration::from_mins(5);
const DAEMON_POLL: Duration = Duration::from_millis(500);
/// The longest wait at the start gate, since an earlier job may need the one that is held.
const TURN_TIMEOUT: Duration = Duration::from_mins(2);
/// The pause between two events about gaps in a task's output, which would otherwise push out all others.
const GAP_PAUSE: Duration = Duration::from_mins(10);

/// Makes the directory of an allocation, with the data of the one that it replaces where its group wants that.
pub(super) async fn prepare_alloc(
    shared: &Arc<Shared>,
    context: Arc<AllocContext>,
    handover: Option<Handover>,
) -> Event {
    let failed = |message: String| Event::PrepareFailed { message: Name::from(message) };
    let Some(group) = context.task_group() else {
        return failed(format!("job {} has no group {:?}", context.job.id, context.group));
    };
    if let Some(text) = unsupported_in_group(group) {
        return failed(text);
    }
    let Some(paths) = context.paths.clone() else { return Event::Prepared { network: None } };
    if let Some(host) = &shared.config.shared_host
        && let Err(error) = host.claim(context.id, &shared.config.region, exclusive_ports(&context, group))
    {
        return failed(error.to_string());
    }

    let must_stay = is_tied_to_node(shared, context.id, handover.as_ref());
    // Safe to abandon: it moves no data.
    let create = async {
        let needs_disk = match &handover {
            Some(pending) => pending.begin(shared).await?,
            None => false,
        };
        let made = shared.block(move || create_alloc(&paths)).await;
        record_location(shared, &context).await;
        std::io::Result::Ok((needs_disk, made))
    };
    let created =
        if must_stay { create.map(Ok).boxed() } else { unless_hung(&shared.node.shortage, create).boxed() };
    let needs_disk = match created.await {
        Ok(Ok((needs_disk, Some(Ok(()))))) => needs_disk,
        Ok(Ok((_, Some(Err(error))))) => return failed(with_causes(&error)),
        Ok(Ok((_, None))) => return failed("the client is shutting down".to_owned()),
        Ok(Err(error)) => return failed(format!("cannot make the allocation's directory: {error}")),
        Err(hung) => return failed(hung.to_string()),
    };

    shared.allocs.show_dir(context.id, true);
    if let Some(handover) = handover.filter(|_| needs_disk)
        && let Err(error) = Box::pin(handover.run(shared)).await
    {
        let message = with_causes(&error);
        tracing::warn!(alloc = %context.id, "{message}");
        return failed(message);
    }
    if let Err(error) = sync_disk(shared, &context).await {
        return failed(format!("cannot sync the ephemeral disk: {error}"));
    }
    shared.allocs.show_wait(context.id, None);
    await_turn(shared, &context).await;
    await_addresses(shared, &context).await;
    if network::is_isolated(&context) || network::dev::is_wanted(shared, group) {
        for task in &group.tasks {
            let Some(driver) = shared.drivers.get(&task.driver) else { continue };
            await_daemon(shared, context.id, &*driver, config_block(task)).await;
        }
    }
    // On the heap, so that allocations which wait for their directories stay small.
    match Box::pin(network::prepare(shared, &context)).await {
        Ok(network) => Event::Prepared { network },
        Err(error) => failed(error.to_string()),
    }
}

/// Makes the place of a sticky disk survive a power failure, since the next agent would miss it once a task has started.
async fn sync_disk(shared: &Shared, context: &AllocContext) -> std::io::Result<()> {
    let Some(paths) = context.paths.clone().filter(|_| context.has_sticky_disk()) else { return Ok(()) };
    shared.block(move || sync_layout(&paths)).await.ok_or(std::io::ErrorKind::Interrupted)?
}

/// Whether an allocation may have data here that a replacement on another node would start without.
fn is_tied_to_node(shared: &Shared, id: AllocId, handover: Option<&Handover>) -> bool {
    let has_dir = |id: AllocId| shared.allocs.get(id).is_some_and(|view| view.has_dir);
    has_dir(id)
        || handover.is_some_and(|handover| {
            !handover.migrate && handover.heir.predecessors.iter().copied().any(has_dir)
        })
}

/// Returns a task's `config` block as it is written.
fn config_block(task: &Task) -> Option<&ConfigMap> {
    task.config.as_ref()?.entries()
}

/// Waits until the start gate releases an allocation's job, or the allocation is to stop.
async fn await_turn(shared: &Shared, context: &AllocContext) {
    let Some(gate) = &shared.config.start_gate else { return };
    let job = context.job.key();
    tokio::select! {
        () = gate.released(&job) => {}
        () = shared.allocs.stopping(context.id) => {}
        () = tokio::time::sleep(TURN_TIMEOUT) => {
            tracing::warn!(job = %context.job.id, "starting although the jobs of earlier files are not ready");
        }
    }
}

/// Waits until a driver's daemon answers, or the allocation is to stop.
async fn await_daemon(shared: &Shared, alloc: AllocId, driver: &dyn Driver, block: Option<&ConfigMap>) {
    let answered = async {
        while shared.allocs.get(alloc).is_some_and(|view| !view.is_stopping)
            && !driver.is_reachable(block).await
        {
            tokio::time::sleep(DAEMON_POLL).await;
        }
    };
    // What needs the daemon then fails with the reason.
    let _ = tokio::time::timeout(DAEMON_TIMEOUT, answered).await;
}

/// Returns the ports of an allocation, except for those that its group lets others use too.
fn exclusive_ports(context: &AllocContext, group: &TaskGroup) -> Vec<AssignedPort> {
    let is_exclusive = |port: &&AssignedPort| {
        let mut requests = group.networks.iter().flat_map(|network| &network.reserved_ports);
        !requests.any(|request| request.ignore_collision && *request.label == *port.label)
    };
    context.assigned.ports.iter().filter(is_exclusive).cloned().collect()
}

/// Does a step of a task's setup, until the other side of `interrupted` is dropped.
pub(super) async fn prepare_task(
    shared: &Arc<Shared>,
    context: &Arc<AllocContext>,
    notes: &Notes,
    step: Step,
    interrupted: oneshot::Receiver<()>,
) -> task::Event {
    let setup = setup::run(shared, context, notes, step);
    if !step.may_be_interrupted() {
        return setup.await;
    }
    tokio::select! {
        event = setup => event,
        _ = interrupted => task::Event::PrepareFailed {
            kind: TaskEventKind::SetupFailure { message: Name::from("the task is to stop") },
            recoverable: false,
        },
    }
}

/// Starts a task and records how to find it again, before anybody learns that it runs.
pub(super) async fn start(shared: &Arc<Shared>, context: &AllocContext, notes: &Notes) -> task::Event {
    let task = &Name::from(notes.task());
    let failed =
        |message: String, recoverable| task::Event::StartFailed { message: Name::from(message), recoverable };
    let wanted = context.task(task).map_or("", |task| task.driver.as_str());
    let Some(driver) = shared.drivers.enabled(wanted) else {
        return failed(format!("driver {wanted:?} is not available on this node"), false);
    };
    if network::is_lost(shared, context) {
        return failed("the allocation's network was lost with the client's state".to_owned(), false);
    }
    let block = context.task(task).and_then(config_block);
    if !driver.is_reachable(block).await {
        let message = format!("Waiting for the daemon of driver {wanted}").into();
        notes.note(TaskEventKind::Driver { message }).await;
        await_daemon(shared, context.id, &*driver, block).await;
    }
    if network::has_vanished(shared, context.id) || network::dev::is_gone(shared, context.id).await {
        notes.tell_alloc(Event::Pause(Pause::NetworkLost)).await;
        return task::Event::Interrupted { reason: Pause::NetworkLost.reason() };
    }
    let network = shared.networks.of(context.id);
    let mut config = match resolve(shared, &shared.node.current(), context, task, &*driver, network.as_ref())
    {
        Ok(config) => config,
        Err(error) => return failed(with_causes(&error), false),
    };
    if let Err(error) = network::admit_pull(shared, context.id, &mut config).await {
        return failed(error.to_string(), error.is_recoverable());
    }
    let isolation = driver.capabilities().fs_isolation;
    let attached =
        devices::attach(&shared.devices, &shared.drivers, &context.assigned, config, isolation).await;
    let mut config = match attached {
        Ok(config) => config,
        Err(error) => return failed(error.to_string(), error.is_recoverable()),
    };
    if let Err(error) = csi::add_to_task(&shared.config.state_dir, context, isolation, &mut config) {
        return failed(error.to_string(), false);
    }
    if let Err(error) = permissions::admit(shared, context, &*driver, &config, notes).await {
        return failed(format!("cannot let the task's user into its directories: {error}"), true);
    }
    record_service_environment(shared, context, task);
    // The run before this one ended on a full disk, or could not be destroyed.
    if shared.db.has_handle(context.id, task)
        && let Err(error) = forget(shared, context, task).await
    {
        return failed(format!("cannot remove the task's previous run: {}", with_causes(&error)), true);
    }
    if runs_unmanaged(shared, &*driver, &config.id) {
        return failed("the task already runs from another data_dir or state_dir".to_owned(), true);
    }
    record_location(shared, context).await;
    let starting = shared.db.starting();
    match downloads::start_task(&*driver, config, notes).await {
        Ok(handle) => shared.db.put_handle(context.id, task, &handle),
        Err(driver::StartError::Config(errors)) => {
            return task::Event::InvalidConfig {
                message: format!("failed to parse config: {errors}").into(),
            };
        }
        Err(error) => return failed(with_causes(&error), error.is_recoverable()),
    }
    drop(starting);
    learn_address(shared, context, task, &*driver).await;
    confirm_start(shared, context, task).await
}

/// Waits until the handle of a started task is on disk, and ends the task if that fails.
async fn confirm_start(shared: &Shared, context: &AllocContext, task: &Name) -> task::Event {
    let failed = |message: String| task::Event::StartFailed { message: message.into(), recoverable: true };
    match unless_hung(&shared.node.shortage, shared.db.synced()).await {
        // On a hung disk it runs all the same, and the next agent would find it through its driver.
        Ok(Ok(())) | Err(_) => task::Event::Started,
        Ok(Err(error)) => match forget(shared, context, task).await {
            Ok(()) => failed(error.to_string()),
            Err(left) => failed(format!("{error}; {}", with_causes(&left))),
        },
    }
}

/// Asks the driver of a running task for its address, where a service is to be found at it or it sends DNS queries from it.
pub(super) async fn learn_address(shared: &Shared, context: &AllocContext, task: &Name, driver: &dyn Driver) {
    let is_advertised = context.task_group().is_some_and(services::want_addresses_of_drivers);
    let resolves = shared.networks.of(context.id).is_some_and(|network| network.resolves);
    if !is_advertised && !resolves {
        return;
    }

    let Some(network) = driver.network(&context.task_id(task)).await else { return };
    if resolves {
        dns::add_container(shared, context, task, network.address);
    }
    if is_advertised {
        shared.allocs.show_address(context.id, task, network);
    }
}

/// Waits for the end of a task, and records the gaps in its output.
pub(super) async fn watch(driver: &dyn Driver, id: &TaskId, notes: &Notes) -> task::Event {
    let mut end = std::pin::pin!(wait(driver, id));
    let exit = loop {
        tokio::select! {
            exit = &mut end => break exit,
            gap = driver.output_gap(id) => notes.tell(gap_event(gap)).await,
        }
        if let Ok(exit) = tokio::time::timeout(GAP_PAUSE, &mut end).await {
            break exit;
        }
    };
    if let Some(event) = untold_gap(driver, id) {
        notes.tell(event).await;
    }
    exit
}

/// Returns the event of a gap in a task's output, if its driver has one to tell.
pub(super) fn untold_gap(driver: &dyn Driver, id: &TaskId) -> Option<task::Event> {
    driver.output_gap(id).now_or_never().map(gap_event)
}

fn gap_event(gap: OutputGap) -> task::Event {
    task::Event::Note(TaskEventKind::Driver { message: gap.to_string().into() })
}

/// Waits for the end of a task.
pub(super) async fn wait(driver: &dyn Driver, id: &TaskId) -> task::Event {
    let result = match driver.wait(id).await {
        Ok(result) => result,
        Err(error @ TaskError::Interrupted(_)) => {
            return task::Event::Interrupted { reason: error.to_string().into() };
        }
        Err(error) => ExitResult::unknown(with_causes(&error), 0),
    };
    task::Event::Exited(Exit {
        age: date_of(&result).map_or(Nanos::ZERO, |date| clock::now().since(date)),
        code: result.exit_code,
        signal: result.signal,
        oom_killed: result.oom_killed,
        error: Name::from(result.err.unwrap_or_default()),
    })
}

/// Returns the date of an exit, if the driver knows it.
pub(super) fn date_of(exit: &ExitResult) -> Option<Timestamp> {
    i64::try_from(exit.finished_ns).ok().filter(|time| *time > 0).map(Timestamp)
}

/// Asks a task to stop. Only a failure is an event: the exit comes from the task's watcher.
pub(super) async fn stop(
    shared: &Arc<Shared>,
    context: &AllocContext,
    task: &Name,
    signal: &str,
    timeout: Nanos,
) -> Option<task::Event> {
    let asked = context.task(task)?;
    let driver = shared.drivers.get(&asked.driver)?;
    // What the job does not say is the driver's to decide: images have signals of their own.
    let signal = (!asked.kill_signal.is_empty()).then(|| {
        signal.parse().unwrap_or_else(|error| {
            tracing::warn!(alloc = %context.id, %task, %error, "stopping with SIGINT instead");
            Signal::INTERRUPT
        })
    });
    // Only the record tells the next agent that work which exits with 0 now was interrupted.
    if context.job.kind().is_batch() {
        let _ = tokio::time::timeout(RECORD_STOP, shared.db.synced()).await;
    }
    let request = StopRequest { signal, timeout: timeout.to_duration() };
    let error = driver.stop(&context.task_id(task), request).await.err()?;
    Some(task::Event::StopFailed { message: with_causes(&error).into() })
}

/// Ends a task by force. Its handle stays until the end is recorded.
pub(super) async fn kill(shared: &Shared, context: &AllocContext, task: &Name) -> task::Event {
    let Some(driver) = context.driver(&shared.drivers, task) else { return task::Event::Killed };
    match driver.destroy(&context.task_id(task)).await {
        Ok(()) => task::Event::Killed,
        Err(error) => task::Event::KillFailed { message: with_causes(&error).into() },
    }
}

/// Kills what is left of a task and forgets it, once its end is recorded: an agent that is killed in between finds either.
///
/// On a full disk only the driver knows how the task ended, and the next agent would run it again without that. So a task that
/// has ended keeps its handle then, as does one that cannot be destroyed. Its next start tries again, or else [`remains`].
pub(super) async fn destroy(shared: &Arc<Shared>, context: &AllocContext, task: &Name) {
    context.credentials.close(task);
    dns::remove_container(shared, &context.task_id(task));
    if (shared.db.synced().await.is_ok() || !has_ended(shared, context, task).await)
        && let Err(error) = forget(shared, context, task).await
    {
        tracing::warn!(alloc = %context.id, %task, error = with_causes(&error), "cannot destroy the task yet");
    }
}

/// Whether the driver can say how a task ended.
async fn has_ended(shared: &Shared, context: &AllocContext, task: &Name) -> bool {
    let Some(driver) = context.driver(&shared.drivers, task) else { return false };
    let exit = tokio::time::timeout(EXIT_TIMEOUT, driver.wait(&context.task_id(task))).await;
    matches!(exit, Ok(Ok(exit)) if exit.err.is_none())
}

/// Removes the volumes, the network and the secrets of an allocation that has ended.
pub(super) async fn cleanup(shared: &Arc<Shared>, context: Arc<AllocContext>) {
    csi::end_alloc(shared, &context).await;
    proxies::remove(shared, &context).await;
    network::release(shared, context.id).await;
    if let Some(host) = &shared.config.shared_host {
        host.release(context.id);
    }
    let Some(paths) = context.paths.clone() else { return };
    let tasks: Vec<Name> = context
        .task_group()
        .into_iter()
        .flat_map(|group| &group.tasks)
        .map(|task| Name::from(task.name.as_str()))
        .collect();
    remains::postpone_if_any(shared, &context).await;
    // Without an answer the client is shutting down, and the next one cleans up.
    let _ = shared.block(move || remove_secrets(&paths, &tasks)).await;
}

/// Removes the directory of an allocation, and its network if it still has one.
pub(super) async fn remove(shared: &Arc<Shared>, context: Arc<AllocContext>) {
    network::release(shared, context.id).await;
    proxies::remove(shared, &context).await;
    let Some(paths) = context.paths.clone() else { return };
    shared.allocs.show_dir(context.id, false);
    shared.db.vacate_location(context.id);
    if let Err(error) = remove_or_postpone(shared, paths).await {
        tracing::warn!(alloc = %context.id, %error, "cannot remove the directory of an allocation");
    }
}

/// Removes what is left of an allocation, but leaves its directory to the operator if its disk has data.
pub(super) async fn remove_all_but_data(shared: &Arc<Shared>, context: Arc<AllocContext>) {
    let paths = context.paths.clone();
    let find_data =
        move || paths.filter(|paths| has_disk(paths).unwrap_or(true) && has_data(paths).unwrap_or(true));
    let Some(found) = shared.block(find_data).await else { return };
    let Some(paths) = found else { return remove(shared, context).await };

    network::release(shared, context.id).await;
    proxies::remove(shared, &context).await;
    tracing::warn!(
        job = %context.job.id,
        group = %context.group,
        index = context.index,
        dir = %paths.root.display(),
        "keeping a sticky disk that the restored servers do not know; copy what you need and delete the directory",
    );
}
