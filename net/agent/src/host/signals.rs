//! Waiting for the user or the system to end the agent.

use tokio::signal::unix::{Signal, SignalKind, signal};

/// The signal that asked the agent to stop.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum StopSignal {
    /// Ctrl-C.
    Interrupt,
    /// A service manager.
    Terminate,
}

/// Waits for the first interrupt or request to terminate.
pub(crate) async fn stop_requested() -> StopSignal {
    let (Ok(mut interrupt), Ok(mut terminate)) =
        (signal(SignalKind::interrupt()), signal(SignalKind::terminate()))
    else {
        // Without handlers the default action ends the process.
        return std::future::pending().await;
    };
    tokio::select! {
        _ = interrupt.recv() => StopSignal::Interrupt,
        _ = terminate.recv() => StopSignal::Terminate,
    }
}

/// Waits until the terminal is closed. Under `nohup` that is never.
pub(crate) async fn terminal_closed() {
    if os::signals::is_ignored(SignalKind::hangup().as_raw_value()) {
        std::future::pending().await
    } else {
        Hangups::catch().next().await
    }
}

/// The signals that ask to read the configuration again. One that comes while nobody waits is kept.
#[derive(Debug)]
pub(crate) struct Hangups(Option<Signal>);

impl Hangups {
    /// From now on SIGHUP does not end the process.
    #[must_use]
    pub(crate) fn catch() -> Self {
        Self(signal(SignalKind::hangup()).ok())
    }

    /// Waits for the next signal; several that came meanwhile count as one.
    pub(crate) async fn next(&mut self) {
        match &mut self.0 {
            Some(signals) => {
                signals.recv().await;
            }
            None => std::future::pending().await,
        }
    }
}
