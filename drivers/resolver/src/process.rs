//! The life of the resolver's process.

use std::io;
use std::net::{SocketAddr, TcpListener, UdpSocket};
use std::path::Path;
use std::process::ExitCode;
use std::sync::Arc;
use std::time::{Duration, Instant};

use dataplane::Process;
use files::DirLock;
use socket2::{Domain, Socket, Type};

use crate::directory::LOCK_FILE;
use crate::server::Server;
use crate::sources::Sources;

/// The first argument that makes the program a resolver; its directory follows.
pub const SUBCOMMAND: &str = "resolver";

/// The time without any task after which it ends.
const IDLE_LIMIT: Duration = Duration::from_secs(10);
const LOOK_EVERY: Duration = Duration::from_millis(250);
/// Short, since its successor cannot listen meanwhile.
const DRAIN_TIME: Duration = Duration::from_secs(1);
const BACKLOG: i32 = 1_024;

/// Serves the directory that the arguments name.
pub fn main() -> ExitCode {
    sandbox::session::close_inherited();
    // It fails only if the process leads a session already.
    sandbox::session::leave_session().ok();
    dataplane::main(run)
}

async fn run(process: Process) -> io::Result<()> {
    let here = Path::new(".");
    let _lock = DirLock::acquire(here, LOCK_FILE).map_err(io::Error::other)?;
    let sources = Sources::open(here)?;
    let address = sources.settings().listen;
    let (udp, tcp) =
        listen(address).map_err(|error| io::Error::other(format!("cannot listen on {address}: {error}")))?;

    let server = Arc::new(Server::new(sources, process.work.clone()));
    process.work.listen(Arc::clone(&server).serve_udp(tokio::net::UdpSocket::from_std(udp)?));
    process.work.listen(Arc::clone(&server).serve_tcp(tokio::net::TcpListener::from_std(tcp)?));
    process.serve(until_unneeded(&server.sources), DRAIN_TIME).await
}

fn listen(address: SocketAddr) -> io::Result<(UdpSocket, TcpListener)> {
    let open = |kind| {
        let socket = Socket::new(Domain::for_address(address), kind, None)?;
        // The address comes and goes with the bridge.
        os::net::allow_absent_address(&socket)?;
        socket.set_reuse_address(kind == Type::STREAM)?;
        socket.set_nonblocking(true)?;
        socket.bind(&address.into())?;
        io::Result::Ok(socket)
    };

    let tcp = open(Type::STREAM)?;
    tcp.listen(BACKLOG)?;
    Ok((open(Type::DGRAM)?.into(), tcp.into()))
}

async fn until_unneeded(sources: &Sources) {
    let mut last_needed = Instant::now();
    while !sources.are_withdrawn() && last_needed.elapsed() < IDLE_LIMIT {
        if sources.settings().is_needed {
            last_needed = Instant::now();
        }
        tokio::time::sleep(LOOK_EVERY).await;
    }
}
