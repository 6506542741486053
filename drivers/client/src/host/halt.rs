//! Ending all tasks because the host shuts down. The next agent starts them again.
//!
//! As in a drain, system jobs go after the others, and storage plugins last.

use std::collections::BTreeMap;
use std::collections::btree_map::Entry;
use std::time::Duration;

use driver::BoxFuture;
use lifecycle::alloc::{Event, Pause};
use lifecycle::task::STOP_MARGIN;
use model::lookup::{Findings, LookUp};
use model::{AllocUpdate, JobKind, Nanos, Node, NodeEvent};
use tokio::sync::mpsc;
use tokio::time::{Instant, sleep};

use crate::message::Message;
use crate::shared::Shared;
use crate::task::AllocContext;
use crate::{LinkError, Registered, ServerLink, Watched};

const POLL: Duration = Duration::from_millis(50);
/// No job's delays hold the host up for longer.
const LONGEST_WAVE: Duration = Duration::from_mins(5);

#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Wave {
    Ordinary,
    System,
    StoragePlugins,
}

/// Returns when all tasks have ended, or have had their time.
pub(crate) async fn halt(shared: &Shared, engine: &mpsc::Sender<Message>) {
    let mut deadlines = BTreeMap::new();
    for wave in [Wave::Ordinary, Wave::System, Wave::StoragePlugins] {
        loop {
            let mut is_busy = false;
            // Allocations may still arrive.
            for context in shared.allocs.live().iter().filter(|context| wave_of(context) <= wave) {
                if let Entry::Vacant(entry) = deadlines.entry(context.id) {
                    entry.insert(Instant::now() + time_to_stop(shared, context));
                    let _ = engine
                        .send(Message::Alloc { id: context.id, event: Event::Pause(Pause::HostShutdown) })
                        .await;
                }
                let mut tasks = context.task_group().into_iter().flat_map(|group| &group.tasks);
                is_busy |= Instant::now() < deadlines[&context.id]
                    && tasks.any(|task| shared.db.has_handle(context.id, &task.name));
            }
            if !is_busy {
                break;
            }
            sleep(POLL).await;
        }
    }
}

fn wave_of(context: &AllocContext) -> Wave {
    if context.task_group().is_some_and(|group| group.csi_plugins().next().is_some()) {
        Wave::StoragePlugins
    } else if context.job.kind() == JobKind::System {
        Wave::System
    } else {
        Wave::Ordinary
    }
}

/// Returns the time that its tasks may take if they go one after another.
fn time_to_stop(shared: &Shared, context: &AllocContext) -> Duration {
    let Some(group) = context.task_group() else { return Duration::ZERO };
    let longest = Nanos::from(shared.config.max_kill_timeout);
    let spans = group.tasks.iter().flat_map(|task| {
        [
            group.shutdown_delay.unwrap_or_default(),
            task.shutdown_delay,
            task.kill_timeout.min(longest),
            STOP_MARGIN,
        ]
    });
    spans.map(Nanos::to_duration).sum::<Duration>().min(LONGEST_WAVE.max(shared.config.max_kill_timeout))
}

/// The link of a client that only ends tasks.
pub(crate) struct NoServers;

fn unavailable<T>() -> BoxFuture<'static, Result<T, LinkError>> {
    Box::pin(async { Err(LinkError::Unavailable("the host is shutting down".to_owned())) })
}

impl ServerLink for NoServers {
    fn register(&self, _: Node) -> BoxFuture<'_, Result<Registered, LinkError>> {
        unavailable()
    }

    fn ping(&self) -> BoxFuture<'_, Result<Duration, LinkError>> {
        unavailable()
    }

    fn update(&self, _: Vec<AllocUpdate>) -> BoxFuture<'_, Result<(), LinkError>> {
        unavailable()
    }

    fn events(&self, _: Vec<NodeEvent>) -> BoxFuture<'_, Result<(), LinkError>> {
        unavailable()
    }

    fn leaving(&self, _: Nanos) -> BoxFuture<'_, Result<(), LinkError>> {
        unavailable()
    }

    fn look_up(&self, _: LookUp) -> BoxFuture<'_, Result<Findings, LinkError>> {
        unavailable()
    }

    fn watch(&self) -> mpsc::Receiver<Watched> {
        mpsc::channel(1).1
    }
}
