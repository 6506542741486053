//! Reports on the tasks of a job while a command waits for it.
//!
//! Limits: one instance speaks for all instances of a task. A log that cannot be read is left out.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use api::Client;
use api::view::{AllocStub, TaskEventView};

use super::empty_disks::empty_start;
use super::task_news::{NewsKind, TaskNews, download, failure};
use crate::format::Length;
use crate::logs::Log;

/// Different failures that are reported of one task.
const MAX_FAILURES: usize = 3;
const LOG_LINES: u64 = 15;
/// The time that the nodes have to answer with their logs.
const LOG_TIMEOUT: Duration = Duration::from_secs(5);
/// The age at which the failure of a task that runs again is history, as after an update in place.
const RECOVERED_AFTER_NS: i64 = 10_000_000_000;

/// Tells each download and failure once.
#[derive(Debug)]
pub struct TaskReporter {
    length: Length,
    shows_logs: bool,
    reported: BTreeMap<TaskKey, Reported>,
}

#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
struct TaskKey {
    job: String,
    version: u64,
    group: String,
    task: String,
}

#[derive(Debug, Default)]
struct Reported {
    download: String,
    /// The allocations whose empty disks were announced.
    empty_disks: BTreeSet<String>,
    failures: BTreeSet<String>,
}

impl TaskReporter {
    /// The most allocations that are worth listing again and again for reports.
    pub const MAX_POLLED: i64 = 500;
    /// The pause between two such listings.
    pub const POLL_INTERVAL: Duration = Duration::from_millis(500);

    #[must_use]
    pub fn new(length: Length) -> Self {
        Self { length, shows_logs: true, reported: BTreeMap::new() }
    }

    /// Leaves out the tasks' output, for commands that print it anyway.
    #[must_use]
    pub fn without_stderr(self) -> Self {
        Self { shows_logs: false, ..self }
    }

    /// Returns what has happened to the tasks of `allocs` since the last call.
    pub async fn report(&mut self, client: &Client, allocs: &[AllocStub]) -> Vec<TaskNews> {
        let mut all = self.find_news(allocs);
        if self.shows_logs {
            let read_logs = async {
                for news in &mut all {
                    add_last_lines(client, news).await;
                }
            };
            // A failure is worth reporting without its log too.
            let _ = tokio::time::timeout(LOG_TIMEOUT, read_logs).await;
        }

        all.retain(|news| news.kind != NewsKind::Unhealthy || !news.last_lines.is_empty());
        all
    }

    fn find_news(&mut self, allocs: &[AllocStub]) -> Vec<TaskNews> {
        let (mut found, mut downloading) = (Vec::new(), BTreeSet::new());
        for alloc in allocs {
            for (task, state) in &alloc.task_states {
                let news = |kind, event: &TaskEventView| TaskNews {
                    alloc: alloc.id.clone(),
                    task: task.clone(),
                    kind,
                    message: event.display_message.clone(),
                    stream: "stderr",
                    last_lines: Vec::new(),
                    length: self.length,
                };
                let key = TaskKey {
                    job: alloc.job_id.clone(),
                    version: alloc.job_version,
                    group: alloc.task_group.clone(),
                    task: task.clone(),
                };
                let reported = self.reported.entry(key.clone()).or_default();

                if let Some(event) = empty_start(state)
                    && alloc.modify_time.saturating_sub(event.time) < RECOVERED_AFTER_NS
                    && reported.empty_disks.insert(alloc.id.clone())
                {
                    found.push(news(NewsKind::EmptyDisk, event));
                }

                if let Some((kind, event)) = failure(state)
                    && (state.state != "running"
                        || alloc.modify_time.saturating_sub(event.time) < RECOVERED_AFTER_NS)
                    && reported.failures.len() < MAX_FAILURES
                    && reported.failures.insert(event.display_message.clone())
                {
                    found.push(news(kind, event));
                }

                if let Some(event) = download(state)
                    && downloading.insert(key)
                    && reported.download != event.display_message
                {
                    reported.download.clone_from(&event.display_message);
                    found.push(news(NewsKind::Downloading, event));
                }
            }
        }
        found
    }
}

async fn add_last_lines(client: &Client, news: &mut TaskNews) {
    let streams: &[&'static str] = match news.kind {
        NewsKind::Downloading | NewsKind::EmptyDisk | NewsKind::StartFailed => &[],
        // Some programs, such as Redis, write their errors to stdout.
        NewsKind::Exited => &["stderr", "stdout"],
        NewsKind::Unhealthy => &["stderr"],
    };
    for &kind in streams {
        let log = Log { client, alloc: &news.alloc, task: &news.task, kind };
        let Ok(text) = log.last_lines(LOG_LINES).await else { return };
        if !text.trim().is_empty() {
            news.stream = kind;
            news.last_lines = text.lines().map(str::to_owned).collect();
            return;
        }
    }
}
