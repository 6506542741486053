//! A separate, low-priority runtime for the simulated nodes of a dev cluster.
//!
//! Real clients have processors of their own. On the servers' runtime, thousands of simulated ones would fill the run queue
//! whenever a large job starts, and every step of the next evaluation would wait behind them.

use tokio::runtime::{Builder, Runtime};
use wire::Credentials;

use crate::server_link::simulated::{Fleet, FleetError, FleetOptions};

/// A third of a normal thread's weight: the servers go first, but heartbeats still get through on a busy host.
const NICENESS: i32 = 5;

/// The threads of a fleet. It must outlive the fleet.
#[derive(Default)]
pub(super) struct SimRuntime(Option<Runtime>);

impl SimRuntime {
    /// Starts the threads, and a fleet on them.
    pub(super) async fn start(
        &mut self,
        options: FleetOptions,
        credentials: Credentials,
    ) -> Result<Fleet, FleetError> {
        let runtime = Builder::new_multi_thread()
            .enable_all()
            .thread_name("sim-nodes")
            .on_thread_start(lower_priority)
            .build()
            .map_err(FleetError::Threads)?;

        self.0.insert(runtime).spawn(async move { Fleet::start(options, &credentials).await }).await?
    }
}

impl Drop for SimRuntime {
    fn drop(&mut self) {
        // A plain drop would block, which tokio forbids inside another runtime.
        if let Some(runtime) = self.0.take() {
            runtime.shutdown_background();
        }
    }
}

fn lower_priority() {
    os::process::lower_thread_priority(NICENESS);
}
