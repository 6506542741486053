//! Starting a task: its record, cgroup, user and log pipes, then `StartTask`. Nothing is left if a step fails.

use std::io;
use std::ops::RangeInclusive;
use std::sync::Arc;
use std::time::Duration;

use driver::{StartError, TaskConfig};
use executor::{Collector, Pipes, now_ns};
use grpc::Status;
use primitives::Core;
use prost::Message;
use sandbox::acl;
use sandbox::cgroup::{CgroupError, Group, GroupName, Hierarchies, Mode};
use text::with_causes;

use super::Record;
use super::describe::describe;
use super::destroy::destroy;
use crate::output::shorten;
use crate::proto::base::StatusDetails;
use crate::proto::driver::{MOUNTS_NONE, NETWORK_GROUP, START_RETRY, START_SUCCESS, StartResponse};
use crate::schema;
use crate::session::{Session, is_unanswered};
use crate::supervisor::Plugin;

/// The time that an operation waits for a plugin that is restarting.
pub(super) const RESTART: Duration = Duration::from_secs(10);
/// A start may include pulling an image.
const START: Duration = Duration::from_mins(30);
const DYNAMIC_USERS: RangeInclusive<u32> = 80_000..=89_999;

pub(super) async fn session_for_start(plugin: &Plugin) -> Result<Arc<Session>, StartError> {
    tokio::time::timeout(RESTART, plugin.ready()).await.map_err(|_| StartError::Recoverable(plugin.trouble()))
}

/// A failure is worth another try if the plugin says so or did not answer.
pub(crate) fn start_error(status: Status) -> StartError {
    let details = StatusDetails::decode(&*status.details).unwrap_or_default().details;
    let mut marks = details.iter().filter(|detail| detail.type_url.ends_with(".RecoverableError"));
    if is_unanswered(&status) || marks.any(|detail| bool::decode(&*detail.value) == Ok(true)) {
        StartError::Recoverable(shorten(&status.message))
    } else {
        StartError::Fatal(shorten(&status.message))
    }
}

/// Returns the record of the started task, and the process that knows it.
pub(super) async fn start(plugin: &Plugin, task: &TaskConfig) -> Result<(Record, Arc<Session>), StartError> {
    let session = session_for_start(plugin).await?;
    let config = schema::encode(session.task_schema.as_ref(), &task.config)?;
    check_support(&session, task)?;
    {
        let _cleanup = plugin.cleanup.lock().await;
        let earlier = Record::get(&plugin.dir, &task.id)
            .map_err(|error| StartError::Recoverable(format!("cannot read the task's record: {error}")))?;
        if let Some(earlier) = earlier {
            destroy(plugin, earlier).await.map_err(StartError::Recoverable)?;
        }
    }
    let mut record = new_record(plugin, &session, task);
    let started = async {
        let unprepared = |error| StartError::Recoverable(format!("cannot prepare the task: {error}"));
        prepare(plugin, &session, task, &mut record).map_err(unprepared)?;
        let request = describe(plugin, &session, task, &record, config).encode_to_vec();
        let service = &session.service;
        let response: StartResponse =
            service.channel.unary(&service.path("StartTask"), &request, START).await.map_err(start_error)?;
        match response.result {
            START_SUCCESS => {}
            START_RETRY => return Err(StartError::Recoverable(shorten(&response.error))),
            _ => return Err(StartError::Fatal(shorten(&response.error))),
        }
        record.handle = Some(response.handle);
        record.address = response.network.and_then(|network| network.address.parse().ok());
        record.save(&plugin.dir).map_err(unprepared)
    };
    if let Err(error) = started.await {
        // The first error is the one to report.
        let _ = destroy(plugin, record).await;
        return Err(error);
    }
    Ok((record, session))
}

fn check_support(session: &Session, task: &TaskConfig) -> Result<(), StartError> {
    let cannot = |what| Err(StartError::Fatal(format!("driver {} cannot {what}", session.info.name)));
    if !task.mounts.is_empty() && session.capabilities.mount_configs == MOUNTS_NONE {
        return cannot("mount volumes");
    }
    let isolated = task.network.as_ref().is_some_and(|network| network.namespace.is_some());
    if isolated && !session.capabilities.network_modes.contains(&NETWORK_GROUP) {
        return cannot("join the network of a group");
    }
    Ok(())
}

fn new_record(plugin: &Plugin, session: &Session, task: &TaskConfig) -> Record {
    let (id, logs, started_ns) = (&task.id, &task.logs, now_ns());
    let pipe = |stream| logs.dir.join(format!(".{}.{stream}.fifo", id.task));
    let collector = Collector {
        control: Record::path(&plugin.dir, id).with_extension("control"),
        pipes: Pipes::Plain(pipe("stdout"), pipe("stderr")),
        writer: None,
        dir: logs.dir.clone(),
        task: id.task.clone(),
        max_files: logs.max_files,
        max_bytes: logs.max_bytes(),
    };
    Record {
        task: id.clone(),
        run: format!("{id}/{:08x}", (started_ns >> 10) & 0xffff_ffff),
        driver: session.info.name.clone(),
        capabilities: session.capabilities.encode_to_vec(),
        started_ns,
        handle: None,
        address: None,
        cgroup: task.cgroup_parent.as_ref().map(|parent| format!("{parent}/{}", id.plain_name())),
        collector: (!logs.disabled && !session.capabilities.disable_log_collection).then_some(collector),
        dynamic_user: None,
        stop: None,
        exit: None,
        discarded: false,
    }
}

fn prepare(plugin: &Plugin, session: &Session, task: &TaskConfig, record: &mut Record) -> io::Result<()> {
    if session.dynamic_users && task.user.is_none() {
        let mut taken = plugin.context.users.lock();
        let free = { DYNAMIC_USERS }.find(|id| taken.insert(*id));
        let id = free.ok_or_else(|| io::Error::other("all dynamic users are taken"))?;
        record.dynamic_user = Some(id);
        std::os::unix::fs::lchown(&task.dirs.secrets, free, free)?;
        acl::admit(&task.dirs.alloc, acl::User { uid: id, gid: id })?;
    }
    record.save(&plugin.dir)?;
    if let Some(Err(error)) =
        record.cgroup.as_deref().map(|name| create_cgroup(name, task, &plugin.context.host.cores))
    {
        // Most drivers make their own, so they also work where the agent may not.
        tracing::debug!(task = %task.id, error = with_causes(&error), "the task gets no cgroup from the agent");
        record.cgroup = None;
    }
    collect_logs(plugin, record)
}

fn create_cgroup(name: &str, task: &TaskConfig, cores: &[Core]) -> Result<Group, CgroupError> {
    let (hierarchies, mut limits) = (Hierarchies::detect()?, builtin::task_limits(task));
    // With cgroups v1 the plugin is given the cpuset directory, which exists only if cores are set.
    if hierarchies.mode() != Mode::V2 && limits.cpuset.is_none() {
        limits.cpuset = Some(cores.iter().map(|core| core.id.to_string()).collect::<Vec<_>>().join(","));
    }
    Group::create(&hierarchies, &GroupName::new(name)?, &limits)
}

/// Starts the task's log collector unless it is running. The runtime reaps it.
pub(super) fn collect_logs(plugin: &Plugin, record: &Record) -> io::Result<()> {
    let Some(collector) = &record.collector else { return Ok(()) };
    let command = collector.prepare(&plugin.context.host.executor)?;
    command.map_or(Ok(()), |command| tokio::process::Command::from(command).spawn().map(drop))
}
