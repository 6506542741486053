//! Resource usage over time, and its summaries.

use api::view::{Amounts, SuggestedAmounts, TaskUsageView, UsedView};
use model::{AllocId, Job, Task, TaskGroup, UsagePoint, UsageSeries, UsageSummary};
use schemars::JsonSchema;
use serde::Serialize;

/// The series of a job's tasks on one client, or their summaries.
#[derive(Serialize, JsonSchema)]
#[serde(untagged)]
pub(crate) enum TasksUsage {
    Series(Vec<UsageSeriesView>),
    Summaries(Vec<UsedView>),
}

/// The usage of one task of one allocation, or of a host.
#[derive(Serialize, JsonSchema)]
#[serde(rename_all = "PascalCase")]
pub(crate) struct UsageSeriesView {
    #[serde(rename = "AllocID")]
    #[schemars(with = "String")]
    alloc: AllocId,
    job_modify_index: u64,
    task_group: String,
    task: String,
    #[serde(rename = "MemoryLimitMB")]
    memory_limit_mb: u64,
    /// The seconds that one point stands for.
    step: u32,
    /// The oldest first.
    points: Vec<UsagePointView>,
}

/// The usage during one step. CPU is in MHz, and GPU in percent.
#[derive(Serialize, JsonSchema)]
#[serde(rename_all = "PascalCase")]
struct UsagePointView {
    time: i64,
    readings: u32,
    #[serde(rename = "CPU")]
    cpu: u32,
    #[serde(rename = "CPUPeak")]
    cpu_peak: u32,
    #[serde(rename = "MemoryMB")]
    memory_mb: f64,
    #[serde(rename = "GPU", skip_serializing_if = "Option::is_none")]
    gpu: Option<u32>,
    #[serde(rename = "GPUMemoryMB", skip_serializing_if = "Option::is_none")]
    gpu_memory_mb: Option<u32>,
    restarts: u32,
    #[serde(rename = "OOMKills")]
    oom_kills: u32,
}

impl From<UsageSeries> for UsageSeriesView {
    fn from(series: UsageSeries) -> Self {
        let UsageSeries { alloc, job_modify_index, task_group, task, memory_limit_mb, step, points } = series;
        let points = points.into_iter().map(UsagePointView::from).collect();
        Self { alloc, job_modify_index, task_group, task, memory_limit_mb, step, points }
    }
}

impl From<UsagePoint> for UsagePointView {
    fn from(point: UsagePoint) -> Self {
        let UsagePoint { time, readings, cpu, cpu_peak, memory_mb, gpu, gpu_memory_mb, restarts, oom_kills } =
            point;
        Self { time: time.0, readings, cpu, cpu_peak, memory_mb, gpu, gpu_memory_mb, restarts, oom_kills }
    }
}

pub(crate) fn used_view(used: &UsageSummary) -> UsedView {
    UsedView {
        task_group: used.task_group.to_string(),
        task: used.task.to_string(),
        allocations: used.allocations.into(),
        seconds: used.seconds.try_into().unwrap_or(i64::MAX),
        cpu_mean: used.cpu_mean,
        cpu_p95: used.cpu_p95.into(),
        cpu_peak: used.cpu_peak.into(),
        memory_peak_mb: used.memory_peak_mb,
        gpu_mean: used.gpu_mean,
        oom_kills: used.oom_kills.into(),
        killed_at_mb: used.killed_at_mb,
    }
}

/// Returns what each task of a job reserves, uses, and should reserve.
pub(crate) fn task_usages(job: &Job, used: &[UsageSummary]) -> Vec<TaskUsageView> {
    let view = |group: &TaskGroup, task: &Task| {
        let used = used.iter().find(|used| *used.task_group == *group.name && *used.task == *task.name);
        let reserved = task.resources.clone().unwrap_or_default();
        let [cpu, cores, memory_mb] =
            [reserved.cpu, reserved.cores, reserved.memory_mb].map(|amount| amount.try_into().unwrap_or(0));
        TaskUsageView {
            task_group: group.name.clone(),
            task: task.name.clone(),
            used: used.map(used_view),
            reserved: Amounts { cpu, cores, memory_mb },
            suggested: SuggestedAmounts {
                cpu: used.filter(|_| cores == 0).and_then(UsageSummary::suggested_cpu).unwrap_or(0),
                memory_mb: used.and_then(UsageSummary::suggested_memory_mb).unwrap_or(0),
            },
        }
    };
    job.task_groups.iter().flat_map(|group| group.tasks.iter().map(move |task| view(group, task))).collect()
}
