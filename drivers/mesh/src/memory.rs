//! Staying within the task's memory.
//!
//! A connection takes between 10 kB and megabytes, much of it in the kernel, so no fixed number of them is right. Instead the proxy
//! reads what its cgroup uses, and gives up one [`Use`] after the other as that nears the limit: newcomers first.

use std::sync::Arc;
use std::time::{Duration, Instant};

use dataplane::{Work, log};
use parking_lot::Mutex;
use sandbox::own_memory::{OwnMemory, release_free};

const MEASURE_EVERY: Duration = Duration::from_millis(1);
const RELEASE_EVERY: Duration = Duration::from_millis(100);
/// What a connection takes by the end of its handshake, or of its first request.
const CONNECTION_BYTES: u64 = 24 << 10;
/// What a request takes if its answer is long and nobody reads it.
const REQUEST_BYTES: u64 = 256 << 10;
/// After one or two of these, a request's memory shows in the measurement.
const PERIOD: Duration = Duration::from_millis(100);
/// The time for which a request waits for the reservations of others.
const MAX_WAIT: Duration = Duration::from_secs(10);
const WAIT_PAUSE: Duration = Duration::from_millis(20);

/// A use of memory, with the percentage of the limit up to which it is allowed.
#[derive(Clone, Copy, Debug)]
pub(crate) enum Use {
    /// A socket whose buffer the kernel may enlarge to megabytes.
    LargeBuffer = 25,
    Connection = 55,
    /// A connection to an upstream or an exposed path. Accepted calls and health checks depend on these.
    OwnConnection = 62,
    /// A visitor's first request, or one beside another.
    NewRequest = 65,
    /// Keeping bytes for a receiver that is slow.
    Backlog = 78,
    /// The next request of a visitor who has been served.
    NextRequest = 85,
    Reading = 92,
}

pub(crate) struct Memory {
    /// `None` without a limit.
    group: Option<OwnMemory>,
    work: Work,
    started: Instant,
    ledger: Mutex<Ledger>,
}

struct Ledger {
    used: u64,
    measured_at: Instant,
    released_at: Instant,
    /// The connections that are being set up.
    connections: u64,
    downloads: u64,
    in_reserve: u64,
    period: u128,
    /// The open requests of this period, and of the one before.
    requests: [u64; 2],
}

/// Memory that is promised, but may not show in the measurement yet.
pub(crate) struct Reservation {
    memory: Arc<Memory>,
    purpose: Purpose,
}

enum Purpose {
    Connection,
    Request {
        period: u128,
    },
    /// A request in the memory that is kept from newcomers. So near the limit, it counts until it ends.
    RequestInReserve,
    Download,
}

impl Memory {
    pub(crate) fn new(work: Work) -> Self {
        let now = Instant::now();
        let ledger = Ledger {
            used: 0,
            measured_at: now,
            released_at: now,
            connections: 0,
            downloads: 0,
            in_reserve: 0,
            period: 0,
            requests: [0; 2],
        };
        Self { group: OwnMemory::open(), work, started: now, ledger: Mutex::new(ledger) }
    }

    pub(crate) fn allows(&self, wanted: Use) -> bool {
        self.left_for(wanted, &mut self.ledger.lock()) > 0
    }

    pub(crate) fn reserve_connection(self: &Arc<Self>, wanted: Use) -> Option<Reservation> {
        let mut ledger = self.ledger.lock();
        (self.left_for(wanted, &mut ledger) > ledger.connections * CONNECTION_BYTES).then(|| {
            ledger.connections += 1;
            Reservation { memory: Arc::clone(self), purpose: Purpose::Connection }
        })
    }

    /// Promises a long answer its backlog, however late that builds up.
    pub(crate) fn reserve_download(self: &Arc<Self>) -> Option<Reservation> {
        let mut ledger = self.ledger.lock();
        (self.left_for(Use::Backlog, &mut ledger) > ledger.downloads * REQUEST_BYTES).then(|| {
            ledger.downloads += 1;
            Reservation { memory: Arc::clone(self), purpose: Purpose::Download }
        })
    }

    /// Waits while only the reservations of other requests are in the way.
    pub(crate) async fn reserve_request(self: &Arc<Self>, wanted: Use) -> Option<Reservation> {
        let began = Instant::now();
        loop {
            {
                let mut ledger = self.ledger.lock();
                ledger.advance(self.started.elapsed().as_millis() / PERIOD.as_millis());
                let promised = (ledger.requests.iter().sum::<u64>() + ledger.in_reserve) * REQUEST_BYTES;
                if self.left_for(Use::NewRequest, &mut ledger) > promised {
                    ledger.requests[0] += 1;
                    return Some(Reservation {
                        memory: Arc::clone(self),
                        purpose: Purpose::Request { period: ledger.period },
                    });
                }
                let left = self.left_for(wanted, &mut ledger);
                if left > promised {
                    ledger.in_reserve += 1;
                    return Some(Reservation {
                        memory: Arc::clone(self),
                        purpose: Purpose::RequestInReserve,
                    });
                }
                if left == 0 || began.elapsed() > MAX_WAIT {
                    return None;
                }
            }
            tokio::time::sleep(WAIT_PAUSE).await;
        }
    }

    /// Counts and logs what was done for lack of memory.
    pub(crate) fn report(&self, action: &str) {
        self.work.counts().overloaded += 1;
        let (open, limit) = (self.work.open(), self.group.as_ref().map_or(0, OwnMemory::limit) >> 20);
        log(format_args!(
            "{action}: {limit} MB are too few for more than these {open} connections; raise the memory of sidecar_task"
        ));
    }

    fn left_for(&self, wanted: Use, ledger: &mut Ledger) -> u64 {
        let Some(group) = &self.group else { return u64::MAX };
        let share = |wanted: Use| group.limit() / 100 * wanted as u64;
        if ledger.measured_at.elapsed() >= MEASURE_EVERY {
            if ledger.used > share(Use::Connection) * 9 / 10 && ledger.released_at.elapsed() >= RELEASE_EVERY
            {
                release_free();
                ledger.released_at = Instant::now();
            }
            ledger.used = group.used().unwrap_or(0);
            if ledger.used > share(Use::LargeBuffer) {
                ledger.used = ledger.used.saturating_sub(group.cached().unwrap_or(0));
            }
            ledger.measured_at = Instant::now();
        }
        share(wanted).saturating_sub(ledger.used)
    }
}

impl Ledger {
    fn advance(&mut self, period: u128) {
        match period - std::mem::replace(&mut self.period, period) {
            0 => {}
            1 => self.requests = [0, self.requests[0]],
            _ => self.requests = [0, 0],
        }
    }
}

impl Drop for Reservation {
    fn drop(&mut self) {
        let mut ledger = self.memory.ledger.lock();
        match self.purpose {
            Purpose::Connection => ledger.connections -= 1,
            Purpose::RequestInReserve => ledger.in_reserve -= 1,
            Purpose::Download => ledger.downloads -= 1,
            Purpose::Request { period } => match ledger.period - period {
                0 => ledger.requests[0] -= 1,
                1 => ledger.requests[1] -= 1,
                _ => {}
            },
        }
    }
}
