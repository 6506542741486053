//! The loop that reads the usage of the host and of every task.

use std::collections::HashMap;
use std::io;
use std::path::PathBuf;
use std::sync::Arc;
use std::time::Duration;

use fingerprint::gpu::GpuUsage;
use model::{AllocId, DateTrust, JobKey, JumpDetector, Name, USAGE_INTERVAL, UsageSeries};
use tokio::time::{Instant, MissedTickBehavior, interval_at, timeout};

use super::UsageFiles;
use super::ring::{self, Reading};
use crate::shared::{Shared, SharedAlloc};
use crate::stats::{self, Samples};
use crate::{TaskCounts, clock};

const INTERVAL: Duration = Duration::from_secs(USAGE_INTERVAL as u64);
/// The time that the drivers of one allocation have to answer.
const DRIVER_TIMEOUT: Duration = Duration::from_secs(2);
const ROUNDS_BETWEEN_PRUNES: u64 = 30;

type Write = (PathBuf, UsageSeries, Reading);

/// A task as it was in the round before.
#[derive(Clone, Copy)]
struct Seen {
    counts: TaskCounts,
    was_measured: bool,
}

struct Sampler {
    shared: Arc<Shared>,
    files: UsageFiles,
    /// Its own, since CPU is the mean since the last reading, whoever took that.
    samples: Arc<Samples>,
    seen: HashMap<(AllocId, Name), Seen>,
}

/// Runs as long as the client does.
pub(crate) async fn run(shared: Arc<Shared>) {
    let files = UsageFiles::in_state_dir(&shared.config.state_dir);
    // The first round tries again, and reports a failure.
    let _ = files.create();
    let mut sampler = Sampler { seen: restored(&shared), shared, files, samples: Arc::default() };
    let mut ticks = interval_at(Instant::now() + INTERVAL / 2, INTERVAL);
    ticks.set_missed_tick_behavior(MissedTickBehavior::Skip);

    let (mut was_failing, mut jumps) = (false, JumpDetector::default());
    for round in 0..u64::MAX {
        ticks.tick().await;
        jumps.observe(clock::both());
        let outcome = sampler.round(round, jumps.trust()).await;
        if let (Err(error), false) = (&outcome, was_failing) {
            tracing::warn!(%error, "cannot record the resource usage of tasks");
        }
        was_failing = outcome.is_err();
    }
}

/// The tasks of an earlier agent, which has recorded their restarts so far.
fn restored(shared: &Shared) -> HashMap<(AllocId, Name), Seen> {
    let mut seen = HashMap::new();
    for SharedAlloc { context, counts, .. } in shared.allocs.all() {
        let Some(context) = context else { continue };
        seen.extend(
            counts
                .into_iter()
                .map(|(task, counts)| ((context.id, task), Seen { counts, was_measured: false })),
        );
    }
    seen
}

impl Sampler {
    async fn round(&mut self, round: u64, trust: DateTrust) -> io::Result<()> {
        let (before, mut writes) = (std::mem::take(&mut self.seen), Vec::new());
        for view in self.shared.allocs.all() {
            writes.extend(self.of_alloc(view, &before).await);
        }

        let (shared, samples, files) =
            (Arc::clone(&self.shared), Arc::clone(&self.samples), self.files.clone());
        tokio::task::spawn_blocking(move || {
            writes.push((files.of_host(), UsageSeries::default(), of_host(&shared, &samples)));
            files.create()?;
            if round.is_multiple_of(ROUNDS_BETWEEN_PRUNES) {
                files.prune(trust)?;
            }
            let now = clock::now();
            writes.into_iter().try_for_each(|(path, names, reading)| ring::add(&path, &names, now, reading))
        })
        .await?
    }

    async fn of_alloc(&mut self, view: SharedAlloc, before: &HashMap<(AllocId, Name), Seen>) -> Vec<Write> {
        let Some(context) = view.context else { return Vec::new() };
        let stats =
            timeout(DRIVER_TIMEOUT, stats::alloc(&self.shared, &self.samples, context.id, None)).await;
        let stats = stats.ok().flatten().unwrap_or_default();
        let job = &context.job;
        let key =
            JobKey::new(&*job.namespace, if job.parent_id.is_empty() { &*job.id } else { &*job.parent_id });

        let mut writes = Vec::new();
        for (task, counts) in view.counts {
            let (usage, id) = (stats.tasks.get(&task), (context.id, Name::clone(&task)));
            let last = before
                .get(&id)
                .copied()
                .unwrap_or(Seen { counts: TaskCounts::default(), was_measured: false });
            self.seen.insert(id, Seen { counts, was_measured: usage.is_some() });

            let restarts = counts.restarts.saturating_sub(last.counts.restarts);
            let measured =
                usage.map_or_else(Reading::default, |stats::UsageOfTask { usage, devices, .. }| Reading {
                    // A new process counts its CPU time from zero.
                    cpu_mhz: (last.was_measured && restarts == 0).then(|| whole(usage.cpu_ticks)),
                    memory_kib: kibibytes(if usage.rss > 0 { usage.rss + usage.shared } else { usage.usage }),
                    ..of_gpus(devices)
                });
            let reading = Reading {
                restarts,
                oom_kills: counts.oom_kills.saturating_sub(last.counts.oom_kills),
                ..measured
            };
            if usage.is_none() && reading == Reading::default() {
                continue;
            }

            let resources = context.task(&task).and_then(|task| task.resources.as_ref());
            let limit = resources.map_or(0, |own| {
                own.memory_mb.max(if context.assigned.memory_max { own.memory_max_mb } else { 0 })
            });
            let names = UsageSeries {
                alloc: context.id,
                job_modify_index: job.job_modify_index,
                task_group: context.group.to_string(),
                task: task.to_string(),
                memory_limit_mb: limit.unsigned_abs(),
                ..UsageSeries::default()
            };
            writes.push((self.files.of_task(&key, context.id, &task), names, reading));
        }
        writes
    }
}

fn of_host(shared: &Shared, samples: &Samples) -> Reading {
    let host = stats::host(shared, samples);
    Reading {
        cpu_mhz: Some(whole(host.cpus.iter().map(|core| core.ticks).sum())),
        memory_kib: kibibytes(host.memory.used),
        ..of_gpus(&host.devices)
    }
}

fn of_gpus(gpus: &[GpuUsage]) -> Reading {
    // Each card lists the memory in use first, and the utilisation of its cores before that of other parts.
    let values = |unit: &'static str| {
        let readings =
            gpus.iter().filter_map(move |gpu| gpu.readings.iter().find(|reading| reading.unit == unit));
        readings.map(|reading| reading.value)
    };
    let mean_percent = values("%").sum::<u64>().checked_div(values("%").count() as u64);
    Reading {
        gpu_percent: mean_percent.map(|percent| u32::try_from(percent).unwrap_or(100)),
        gpu_memory_mb: u32::try_from(values("MiB").sum::<u64>()).unwrap_or(u32::MAX),
        ..Reading::default()
    }
}

fn kibibytes(bytes: u64) -> u32 {
    u32::try_from(bytes >> 10).unwrap_or(u32::MAX)
}

#[expect(clippy::cast_possible_truncation, clippy::cast_sign_loss, reason = "the cast saturates")]
fn whole(mhz: f64) -> u32 {
    mhz.round() as u32
}
