//! The runtime of QUIC's tasks and timers.
//!
//! Purpose: tokio, with two savings for thousands of idle connections. Long timers expire on a [`GRID`] of the wall clock, so
//! that clients whose clocks agree ping together and their server wakes up once for many of them. And the task of a
//! connection notes that it ran ([`ConnectionTask`]), so that nobody has to lock an idle connection to learn that nothing came.
//! Limits: a timer of [`LONG`] or more expires up to [`GRID`] late, besides the delay that its connection asks for;
//! in a crowd, one that repeats a packet expires [`PATIENCE`] late.

use std::io;
use std::pin::Pin;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicU32, Ordering};
use std::task::{Context, Poll};
use std::time::{Duration, Instant, SystemTime, UNIX_EPOCH};

use quinn::{AsyncTimer, AsyncUdpSocket, Runtime, TokioRuntime};

use crate::Carrier;

/// Time between the moments at which long timers expire; it divides a second. A coarser grid saves more, but a packet of
/// consensus may wait behind all pings of one moment: 80 of them with 5,000 clients.
pub(super) const GRID: Duration = Duration::from_millis(25);
/// Timers from this length on are about silence. Shorter ones repeat lost packets or acknowledge, and are not on the grid.
const LONG: Duration = Duration::from_secs(1);
/// The longest that QUIC holds an acknowledgement back. It waits longer than that before it repeats a packet.
const ACK_DELAY: Duration = Duration::from_millis(25);
/// How much longer a connection in a crowd waits before it repeats a packet.
const PATIENCE: Duration = Duration::from_millis(500);

tokio::task_local! {
    /// The connection that is being opened, or whose task runs. quinn tells neither its socket nor its timers whom they serve.
    static CURRENT: ConnectionTask;
}

/// The task in which quinn runs a connection. Clones share it.
#[derive(Clone, Debug, Default)]
pub(crate) struct ConnectionTask(Arc<Shared>);

#[derive(Debug, Default)]
struct Shared {
    carrier: Carrier,
    has_run: AtomicBool,
    sends_singly: AtomicBool,
    delay_millis: AtomicU32,
    repeats_late: AtomicBool,
}

impl ConnectionTask {
    pub(super) fn new(carrier: Carrier) -> Self {
        Self(Arc::new(Shared { carrier, ..Shared::default() }))
    }

    pub(crate) fn carrier(&self) -> Carrier {
        self.0.carrier
    }

    /// Runs `work` on behalf of the connection. quinn spawns the task within the call that begins a handshake.
    pub(super) fn within<T>(&self, work: impl FnOnce() -> T) -> T {
        CURRENT.sync_scope(self.clone(), work)
    }

    /// Tells whether it has run since the last call, as it does for every packet.
    pub(crate) fn has_run(&self) -> bool {
        // Most have not. A load can wait for its memory together with those of other connections; a swap cannot.
        self.0.has_run.load(Ordering::Relaxed) && self.0.has_run.swap(false, Ordering::Acquire)
    }

    /// Says whether each packet has a system call of its own. At the first two that share one, which a handshake has, quinn
    /// makes room for ten and keeps it: 12 kB for as long as the connection lasts.
    pub(crate) fn send_singly(&self, singly: bool) {
        self.0.sends_singly.store(singly, Ordering::Relaxed);
    }

    /// Has its long timers expire later. quinn's interval of keep-alive packets cannot be changed once a connection is open.
    pub(crate) fn delay_long_timers(&self, delay: Duration) {
        self.0.delay_millis.store(u32::try_from(delay.as_millis()).unwrap_or(u32::MAX), Ordering::Relaxed);
    }

    /// Has it wait [`PATIENCE`] longer before it repeats a packet. quinn has no setting for that.
    pub(crate) fn repeat_late(&self) {
        self.0.repeats_late.store(true, Ordering::Relaxed);
    }

    /// Returns by how much a timer that is due after `left` is delayed because it would repeat a packet.
    fn patience(&self, left: Duration) -> Duration {
        let repeats = ACK_DELAY < left && left < LONG;
        if repeats && self.0.repeats_late.load(Ordering::Relaxed) { PATIENCE } else { Duration::ZERO }
    }

    /// Returns by how much its long timers are delayed.
    pub(crate) fn delay(&self) -> Duration {
        Duration::from_millis(u64::from(self.0.delay_millis.load(Ordering::Relaxed)))
    }
}

/// Tells whether the connection whose task runs sends its packets one by one.
pub(super) fn sends_singly() -> bool {
    CURRENT.try_with(|task| task.0.sends_singly.load(Ordering::Relaxed)).unwrap_or(false)
}

/// The runtime of every endpoint.
#[derive(Debug)]
pub(super) struct QuicRuntime;

impl Runtime for QuicRuntime {
    fn new_timer(&self, deadline: Instant) -> Pin<Box<dyn AsyncTimer>> {
        Box::pin(GridTimer(TokioRuntime.new_timer(on_grid(deadline))))
    }

    fn spawn(&self, mut future: Pin<Box<dyn Future<Output = ()> + Send>>) {
        let Ok(task) = CURRENT.try_with(ConnectionTask::clone) else { return TokioRuntime.spawn(future) };
        tokio::spawn(std::future::poll_fn(move |cx| {
            let polled = task.within(|| future.as_mut().poll(cx));
            // Afterwards: whoever sees this finds the packets counted.
            task.0.has_run.store(true, Ordering::Release);
            polled
        }));
    }

    fn wrap_udp_socket(&self, socket: std::net::UdpSocket) -> io::Result<Arc<dyn AsyncUdpSocket>> {
        if os::net::HAS_UDP_OFFLOAD {
            TokioRuntime.wrap_udp_socket(socket)
        } else {
            Ok(Arc::new(super::plain_socket::PlainSocket::new(socket)?))
        }
    }

    fn now(&self) -> Instant {
        TokioRuntime.now()
    }
}

#[derive(Debug)]
struct GridTimer(Pin<Box<dyn AsyncTimer>>);

impl AsyncTimer for GridTimer {
    fn reset(self: Pin<&mut Self>, deadline: Instant) {
        AsyncTimer::reset(self.get_mut().0.as_mut(), on_grid(deadline));
    }

    fn poll(self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<()> {
        AsyncTimer::poll(self.get_mut().0.as_mut(), cx)
    }
}

/// Returns the time at which a timer for this deadline expires.
fn on_grid(deadline: Instant) -> Instant {
    let left = deadline.saturating_duration_since(TokioRuntime.now());
    let (delay, patience) = CURRENT.try_with(|task| (task.delay(), task.patience(left))).unwrap_or_default();
    deadline
        + patience
        + slack(left, delay, || SystemTime::now().duration_since(UNIX_EPOCH).unwrap_or_default())
}

/// Returns the extra delay of a timer that is due after `left`; a long one is to be late by `delay` at least.
fn slack(left: Duration, delay: Duration, wall_clock: impl FnOnce() -> Duration) -> Duration {
    if left < LONG {
        return Duration::ZERO;
    }
    let grid = GRID.subsec_nanos();
    let past = (wall_clock() + left + delay).subsec_nanos() % grid;
    delay + Duration::from_nanos(u64::from((grid - past) % grid))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn long_timers_expire_together_and_short_ones_on_time() {
        let millis = Duration::from_millis;
        for (set_at, expires_at) in [(7_001, 8_600), (7_013, 8_600), (7_025, 8_600), (7_026, 8_625)] {
            let (set_at, left) = (millis(set_at), millis(1_575));
            assert_eq!(set_at + left + slack(left, Duration::ZERO, || set_at), millis(expires_at));
            assert_eq!(slack(millis(999), millis(1_600), || set_at), Duration::ZERO);
        }
    }

    #[test]
    fn a_connection_in_a_crowd_repeats_late_but_acknowledges_on_time() {
        let task = ConnectionTask::default();
        let delays = || [ACK_DELAY, ACK_DELAY * 2, LONG].map(|left| task.patience(left));
        assert_eq!(delays(), [Duration::ZERO; 3]);
        task.repeat_late();
        assert_eq!(delays(), [Duration::ZERO, PATIENCE, Duration::ZERO]);
    }

    #[test]
    fn a_connection_delays_its_own_long_timers_only() {
        let (task, delay) = (ConnectionTask::default(), Duration::from_millis(1_600));
        task.delay_long_timers(delay);
        let deadline = Instant::now() + Duration::from_secs(60);
        assert!((delay..delay + GRID).contains(&(task.within(|| on_grid(deadline)) - deadline)));
        assert!(on_grid(deadline) - deadline < GRID);
    }
}
