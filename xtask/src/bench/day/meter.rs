//! The measurement of a step.

use std::time::Instant;

use anyhow::{Context, Result};

use crate::bench::probe::Probe;
use crate::bench::server::Server;
use crate::bench::{process, wait};

/// The relation of a step to the size of the cluster.
#[derive(Clone, Copy)]
pub(super) enum Work {
    /// The same at every size.
    Fixed,
    /// The same at every size, and too short for the kernel's count of CPU time.
    Page,
    /// More on a larger cluster.
    Growing,
    /// Occupies the cluster with so many allocations.
    Filling(u32),
}

/// The cost of a step to the server.
pub(super) struct Cost {
    pub(super) name: &'static str,
    pub(super) work: Work,
    pub(super) seconds: f64,
    pub(super) cpu_seconds: f64,
    pub(super) slowest_write_ms: f64,
    pub(super) added_megabytes: f64,
}

/// Measures steps on one server.
pub(super) struct Meter<'a> {
    server: &'a Server,
    probe: Probe,
    costs: Vec<Cost>,
}

impl<'a> Meter<'a> {
    pub(super) fn start(server: &'a Server) -> Self {
        Self { server, probe: Probe::start(vec![server.http]), costs: Vec::new() }
    }

    /// Runs a step, waits for the work that it has caused, and prints its cost.
    pub(super) fn step(
        &mut self,
        name: &'static str,
        work: Work,
        run: impl FnOnce() -> Result<()>,
    ) -> Result<()> {
        let memory_before = self.server.megabytes()?;
        let cpu_before = process::cpu_seconds(self.server.pid())?;
        let started = Instant::now();
        run().context(name)?;
        let seconds = started.elapsed().as_secs_f64();
        wait::settle(self.server)?;

        let cpu_seconds = process::cpu_seconds(self.server.pid())? - cpu_before;
        let memory = self.server.megabytes()?;
        let writes = self.probe.take();
        let slowest_write_ms = writes.slowest_ms;
        println!(
            "{name:40} {seconds:8.3} s  CPU {cpu_seconds:7.2} s  slowest write {slowest_write_ms:6.0} ms  {memory:5.0} MB"
        );
        if let Some(error) = writes.failures.first() {
            println!("  {} of {} writes FAILED: {error:#}", writes.failures.len(), writes.count);
        }

        let added_megabytes = memory - memory_before;
        self.costs.push(Cost { name, work, seconds, cpu_seconds, slowest_write_ms, added_megabytes });
        Ok(())
    }

    pub(super) fn finish(self) -> Vec<Cost> {
        self.costs
    }
}
