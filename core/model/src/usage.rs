//! Resource usage over time, as clients keep it for a day, and the `resources` that it suggests.

use serde::{Deserialize, Serialize};

use crate::{AllocId, JobKey, Name, Timestamp};

/// The seconds between two readings of a task.
pub const USAGE_INTERVAL: u32 = 10;

/// The series that a client is asked for.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum UsageOf {
    /// That of the whole host.
    Host,
    /// Those of a job's tasks, or of one of its allocations. A launched or dispatched job counts as its parent.
    Job(JobKey, Option<AllocId>),
}

/// The usage of one task of one allocation, or of a host.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "PascalCase", default)]
pub struct UsageSeries {
    /// The allocation.
    #[serde(rename = "AllocID")]
    pub alloc: AllocId,
    /// The index at which its job was registered.
    pub job_modify_index: u64,
    /// Its group.
    pub task_group: String,
    /// The task.
    pub task: String,
    /// The memory at which the task is killed, in MiB.
    #[serde(rename = "MemoryLimitMB")]
    pub memory_limit_mb: u64,
    /// The seconds that one point stands for.
    pub step: u32,
    /// The oldest first. There are none for times at which it did not run.
    pub points: Vec<UsagePoint>,
}

/// The usage during one step.
#[derive(Debug, Clone, Copy, Default, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "PascalCase", default)]
pub struct UsagePoint {
    /// The start of the step.
    pub time: Timestamp,
    /// The number of readings of CPU time.
    pub readings: u32,
    /// Their mean in MHz.
    #[serde(rename = "CPU")]
    pub cpu: u32,
    /// The highest of them.
    #[serde(rename = "CPUPeak")]
    pub cpu_peak: u32,
    /// The most memory in MiB.
    #[serde(rename = "MemoryMB")]
    pub memory_mb: f64,
    /// The mean utilisation of its GPUs in percent, if it has any. Cards are measured whole, also where they are shared.
    #[serde(rename = "GPU", skip_serializing_if = "Option::is_none")]
    pub gpu: Option<u32>,
    /// The most memory of those in MiB.
    #[serde(rename = "GPUMemoryMB", skip_serializing_if = "Option::is_none")]
    pub gpu_memory_mb: Option<u32>,
    /// The number of restarts.
    pub restarts: u32,
    /// The number of kills for lack of memory.
    #[serde(rename = "OOMKills")]
    pub oom_kills: u32,
}

/// The usage of one task in some allocations, in a few figures.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "PascalCase")]
pub struct UsageSummary {
    /// Its group.
    pub task_group: Name,
    /// The task.
    pub task: Name,
    /// The number of allocations.
    pub allocations: u32,
    /// The time that they were measured for, added up.
    pub seconds: u64,
    /// The mean in MHz.
    #[serde(rename = "CPUMean")]
    pub cpu_mean: f64,
    /// The 95th percentile of the steps of the busiest allocation.
    #[serde(rename = "CPUP95")]
    pub cpu_p95: u32,
    /// The highest reading.
    #[serde(rename = "CPUPeak")]
    pub cpu_peak: u32,
    /// The most memory in MiB.
    #[serde(rename = "MemoryPeakMB")]
    pub memory_peak_mb: f64,
    /// The mean utilisation of GPUs in percent.
    #[serde(rename = "GPUMean")]
    pub gpu_mean: Option<f64>,
    /// The number of kills for lack of memory.
    #[serde(rename = "OOMKills")]
    pub oom_kills: u32,
    /// The highest limit in MiB at which one was killed; 0 if none was.
    #[serde(rename = "KilledAtMB")]
    pub killed_at_mb: u64,
}

impl UsageSummary {
    /// Sums up one series.
    #[must_use]
    pub fn of(series: &UsageSeries) -> Self {
        let points = || series.points.iter();
        let measured = || points().filter(|point| point.readings > 0);
        let readings: u32 = points().map(|point| point.readings).sum();
        let mean = |of: fn(&UsagePoint) -> u32| {
            let sum: f64 = measured().map(|point| f64::from(of(point)) * f64::from(point.readings)).sum();
            // The sum of nothing is minus zero.
            sum.abs() / f64::from(readings.max(1))
        };
        let mut loads: Vec<u32> = measured().map(|point| point.cpu).collect();
        loads.sort_unstable();
        let oom_kills = points().map(|point| point.oom_kills).sum();

        Self {
            task_group: series.task_group.as_str().into(),
            task: series.task.as_str().into(),
            allocations: 1,
            seconds: u64::from(readings) * u64::from(USAGE_INTERVAL),
            cpu_mean: mean(|point| point.cpu),
            cpu_p95: loads.get(loads.len() * 95 / 100).copied().unwrap_or(0),
            cpu_peak: points().map(|point| point.cpu_peak).max().unwrap_or(0),
            memory_peak_mb: points().map(|point| point.memory_mb).fold(0.0, f64::max),
            gpu_mean: points().any(|point| point.gpu.is_some()).then(|| mean(|point| point.gpu.unwrap_or(0))),
            oom_kills,
            killed_at_mb: if oom_kills > 0 { series.memory_limit_mb } else { 0 },
        }
    }

    /// Adds a summary to that of the same task in a list, or as a new one.
    pub fn add_to(self, all: &mut Vec<Self>) {
        let Some(sum) =
            all.iter_mut().find(|sum| (&sum.task_group, &sum.task) == (&self.task_group, &self.task))
        else {
            return all.push(self);
        };

        let weight = self.seconds as f64 / (sum.seconds + self.seconds).max(1) as f64;
        let blend = |old: f64, new: f64| old + (new - old) * weight;
        sum.cpu_mean = blend(sum.cpu_mean, self.cpu_mean);
        sum.gpu_mean = sum
            .gpu_mean
            .zip(self.gpu_mean)
            .map(|(old, new)| blend(old, new))
            .or(sum.gpu_mean)
            .or(self.gpu_mean);
        sum.allocations += self.allocations;
        sum.seconds += self.seconds;
        sum.cpu_p95 = sum.cpu_p95.max(self.cpu_p95);
        sum.cpu_peak = sum.cpu_peak.max(self.cpu_peak);
        sum.memory_peak_mb = sum.memory_peak_mb.max(self.memory_peak_mb);
        sum.oom_kills += self.oom_kills;
        sum.killed_at_mb = sum.killed_at_mb.max(self.killed_at_mb);
    }

    /// The `cpu` to reserve: a fifth above the 95th percentile, since a task may use more while its node has it to spare.
    #[must_use]
    pub fn suggested_cpu(&self) -> Option<u64> {
        (self.seconds > 0).then(|| (u64::from(self.cpu_p95) * 6 / 5).next_multiple_of(10).max(20))
    }

    /// The `memory` to reserve: a quarter above the peak. A task that was killed never showed its peak, and gets half as much again.
    #[must_use]
    #[expect(clippy::cast_possible_truncation, clippy::cast_sign_loss, reason = "whole MiB of a size")]
    pub fn suggested_memory_mb(&self) -> Option<u64> {
        let wanted = ((self.memory_peak_mb * 1.25).ceil() as u64).max(self.killed_at_mb * 3 / 2);
        (wanted > 0).then(|| wanted.next_multiple_of(16))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn series(loads: &[u32], memory_mb: f64, oom_kills: u32) -> UsageSummary {
        let point = |&cpu: &u32| UsagePoint {
            readings: 6,
            cpu,
            cpu_peak: cpu,
            memory_mb,
            oom_kills,
            ..UsagePoint::default()
        };
        let points = loads.iter().map(point).collect();
        UsageSummary::of(&UsageSeries { memory_limit_mb: 256, points, ..UsageSeries::default() })
    }

    #[test]
    fn the_mean_of_no_readings_has_no_sign() {
        assert_eq!(series(&[], 0.0, 0).cpu_mean.to_string(), "0");
    }

    #[test]
    fn a_rare_burst_of_cpu_is_left_out_and_the_busiest_instance_decides() {
        let mut all = Vec::new();
        series(&[[100; 99].as_slice(), &[3_000]].concat(), 100.0, 0).add_to(&mut all);
        series(&[200; 100], 50.0, 0).add_to(&mut all);

        let [sum] = &all[..] else { panic!("{all:?}") };
        assert_eq!((sum.allocations, sum.seconds, sum.cpu_peak, sum.cpu_mean), (2, 12_000, 3_000, 164.5));
        assert_eq!((sum.suggested_cpu(), sum.suggested_memory_mb()), (Some(240), Some(128)));
    }

    #[test]
    fn a_killed_task_gets_more_than_its_limit_and_no_data_gets_nothing() {
        assert_eq!(series(&[1], 20.0, 1).suggested_memory_mb(), Some(384));
        let empty = series(&[], 0.0, 0);
        assert_eq!((empty.suggested_cpu(), empty.suggested_memory_mb()), (None, None));
    }
}
