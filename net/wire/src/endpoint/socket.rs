//! The UDP socket.
//!
//! Purpose: bind it with receive and send buffers that hold the handshakes of thousands of agents at once. What it
//! reads may pass a [`Gate`], and what it sends may meet [`Faults`].
//! Limits: asks for 16 MiB with the privileged option, then within the system's limit; a smaller buffer is no
//! error, only slower under a storm of handshakes.

use std::io::{self, IoSliceMut};
use std::net::{SocketAddr, UdpSocket};
use std::pin::Pin;
use std::sync::Arc;
use std::task::{Context, Poll};

use quinn::udp::{RecvMeta, Transmit};
use quinn::{AsyncUdpSocket, UdpPoller};
use socket2::{Domain, Protocol, Socket, Type};

use super::faults::{Faults, FaultySender};
use super::gate::Gate;
use super::runtime::sends_singly;

/// Wanted size of each kernel buffer in bytes.
const KERNEL_BUFFER: usize = 16 << 20;

/// Binds a UDP socket with large buffers.
pub(super) fn bind(addr: SocketAddr) -> io::Result<UdpSocket> {
    let socket = Socket::new(Domain::for_address(addr), Type::DGRAM, Some(Protocol::UDP))?;
    if os::net::force_receive_buffer(&socket, KERNEL_BUFFER).is_err() {
        enlarge(|bytes| socket.set_recv_buffer_size(bytes));
    }
    enlarge(|bytes| socket.set_send_buffer_size(bytes));
    if let Ok(size) = socket.recv_buffer_size()
        && size < KERNEL_BUFFER
    {
        tracing::debug!(%addr, size, "the kernel grants a small UDP receive buffer (net.core.rmem_max)");
    }
    if addr.is_ipv6() {
        // `::` includes IPv4, whatever net.ipv6.bindv6only says.
        socket.set_only_v6(false)?;
    }
    socket.bind(&addr.into())?;
    Ok(socket.into())
}

/// Sets the largest size that is granted. Linux lowers one that is too large, but macOS refuses it.
fn enlarge(set: impl Fn(usize) -> io::Result<()>) {
    const SMALLEST: usize = 256 << 10;
    let mut bytes = KERNEL_BUFFER;
    while set(bytes).is_err() && bytes > SMALLEST {
        bytes /= 2;
    }
}

/// Like [`bind`]. If the system chooses the port, it is one that is free for TCP as well.
pub(super) fn bind_for_both_carriers(addr: SocketAddr) -> io::Result<UdpSocket> {
    const ATTEMPTS: usize = 16;
    if addr.port() == 0 {
        for _ in 0..ATTEMPTS {
            let socket = bind(addr)?;
            let probe = Socket::new(Domain::for_address(addr), Type::STREAM, None)?;
            probe.set_reuse_address(true)?;
            if probe.bind(&socket.local_addr()?.into()).is_ok() {
                return Ok(socket);
            }
        }
    }
    bind(addr)
}

/// A socket that may drop packets in either direction.
#[derive(Debug)]
pub(super) struct FilteredSocket {
    socket: Arc<dyn AsyncUdpSocket>,
    faulty: Option<FaultySender>,
    gate: Option<Gate>,
}

impl FilteredSocket {
    pub(super) fn new(
        socket: Arc<dyn AsyncUdpSocket>,
        faults: Option<Faults>,
        gate: Option<Gate>,
    ) -> FilteredSocket {
        let faulty = faults.map(|faults| FaultySender::new(socket.clone(), faults));
        FilteredSocket { socket, faulty, gate }
    }
}

impl AsyncUdpSocket for FilteredSocket {
    fn create_io_poller(self: Arc<Self>) -> Pin<Box<dyn UdpPoller>> {
        self.socket.clone().create_io_poller()
    }

    fn try_send(&self, transmit: &Transmit<'_>) -> io::Result<()> {
        match &self.faulty {
            Some(faulty) => faulty.try_send(transmit),
            None => self.socket.try_send(transmit),
        }
    }

    fn poll_recv(
        &self,
        cx: &mut Context<'_>,
        bufs: &mut [IoSliceMut<'_>],
        meta: &mut [RecvMeta],
    ) -> Poll<io::Result<usize>> {
        let polled = self.socket.poll_recv(cx, bufs, meta);
        if let Some(gate) = &self.gate {
            let count = if let Poll::Ready(Ok(count)) = &polled { *count } else { 0 };
            gate.filter(bufs, meta, count);
        }
        polled
    }

    fn local_addr(&self) -> io::Result<SocketAddr> {
        self.socket.local_addr()
    }

    fn max_transmit_segments(&self) -> usize {
        if sends_singly() { 1 } else { self.socket.max_transmit_segments() }
    }

    fn max_receive_segments(&self) -> usize {
        self.socket.max_receive_segments()
    }

    fn may_fragment(&self) -> bool {
        self.socket.may_fragment()
    }
}
