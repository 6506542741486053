//! Bad networks on demand.
//!
//! Purpose: `nomadctl dev partition` and its like: an endpoint that was opened with [`Faults`] loses or delays the packets
//! that it sends, while everything else is the code of production.
//! Limits: looks at what is sent, so a partition has to be told to both sides; at most [`LATE`] packets are under way late,
//! further ones are lost.

use std::collections::BTreeSet;
use std::io;
use std::net::SocketAddr;
use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::time::Duration;

use parking_lot::RwLock;
use quinn::AsyncUdpSocket;
use quinn::udp::Transmit;

/// Packets under way late.
const LATE: usize = 16_384;

/// The network faults injected into one endpoint; none at first. Clones share them.
#[derive(Clone, Debug, Default)]
pub struct Faults(Arc<RwLock<Wrong>>);

#[derive(Clone, Debug, Default)]
struct Wrong {
    silent: bool,
    cut: BTreeSet<SocketAddr>,
    delay: Duration,
    largest_packet: Option<usize>,
}

impl Faults {
    fn change(&self, change: impl FnOnce(&mut Wrong)) {
        change(&mut self.0.write());
    }

    /// Loses everything from now on, as a machine without power does.
    pub fn silence(&self) {
        self.change(|wrong| wrong.silent = true);
    }

    /// Loses what is sent to these addresses.
    pub fn cut(&self, addresses: impl IntoIterator<Item = SocketAddr>) {
        self.change(|wrong| wrong.cut.extend(addresses));
    }

    /// Loses packets of more than this many bytes.
    pub fn limit_packets(&self, bytes: usize) {
        self.change(|wrong| wrong.largest_packet = Some(bytes));
    }

    /// Sends everything later by this much.
    pub fn delay(&self, by: Duration) {
        self.change(|wrong| wrong.delay = by);
    }

    /// Makes the network good again.
    pub fn heal(&self) {
        self.change(|wrong| *wrong = Wrong::default());
    }

    /// Returns the delay of a packet; `None` if it is lost.
    fn fate(&self, transmit: &Transmit<'_>) -> Option<Duration> {
        let wrong = self.0.read();
        let size = transmit.segment_size.unwrap_or(transmit.contents.len());
        let fits = wrong.largest_packet.is_none_or(|largest| size <= largest);
        (fits && !wrong.silent && !wrong.cut.contains(&transmit.destination)).then_some(wrong.delay)
    }
}

/// Sends the packets of one socket as its [`Faults`] allow.
#[derive(Debug)]
pub(super) struct FaultySender {
    socket: Arc<dyn AsyncUdpSocket>,
    faults: Faults,
    late: Arc<AtomicUsize>,
}

impl FaultySender {
    pub(super) fn new(socket: Arc<dyn AsyncUdpSocket>, faults: Faults) -> FaultySender {
        FaultySender { socket, faults, late: Arc::default() }
    }

    pub(super) fn try_send(&self, transmit: &Transmit<'_>) -> io::Result<()> {
        match self.faults.fate(transmit) {
            None => Ok(()),
            Some(Duration::ZERO) => self.socket.try_send(transmit),
            Some(delay) => {
                self.send_late(transmit, delay);
                Ok(())
            }
        }
    }

    fn send_late(&self, transmit: &Transmit<'_>, delay: Duration) {
        if self.late.fetch_add(1, Ordering::Relaxed) >= LATE {
            self.late.fetch_sub(1, Ordering::Relaxed);
            return;
        }
        let (socket, late) = (self.socket.clone(), self.late.clone());
        let (destination, ecn, src_ip) = (transmit.destination, transmit.ecn, transmit.src_ip);
        let (contents, segment_size) = (transmit.contents.to_vec(), transmit.segment_size);
        tokio::spawn(async move {
            tokio::time::sleep(delay).await;
            let transmit = Transmit { destination, ecn, contents: &contents, segment_size, src_ip };
            // A full buffer loses it, as a slow network may.
            let _ = socket.try_send(&transmit);
            late.fetch_sub(1, Ordering::Relaxed);
        });
    }
}
