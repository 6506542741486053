//! The life of the resolver's process.

use std::io::{self, Write as _};
use std::net::{SocketAddr, TcpListener, UdpSocket};
use std::path::Path;
use std::process::ExitCode;
use std::sync::Arc;
use std::time::{Duration, Instant};

use files::DirLock;
use socket2::{Domain, Socket, Type};

use crate::directory::{LOCK_FILE, READY};
use crate::server::Server;
use crate::sources::Sources;

/// The first argument that makes the program a resolver; its directory follows.
pub const SUBCOMMAND: &str = "resolver";

/// The time without any task after which it ends.
const IDLE_LIMIT: Duration = Duration::from_secs(10);
const LOOK_EVERY: Duration = Duration::from_millis(250);
const BACKLOG: i32 = 1_024;

/// Serves the directory that the arguments name. Prints one line: that it is ready, or why it is not.
#[must_use]
pub fn main() -> ExitCode {
    sandbox::session::close_inherited();
    let dir = std::env::args_os().nth(2).unwrap_or_default();
    match run(Path::new(&dir)) {
        Ok(()) => ExitCode::SUCCESS,
        Err(error) => {
            writeln!(io::stdout(), "{error}").ok();
            ExitCode::FAILURE
        }
    }
}

fn run(dir: &Path) -> io::Result<()> {
    // It fails only if the process leads a session already.
    sandbox::session::leave_session().ok();
    sandbox::open_files::raise();
    let _lock = DirLock::acquire(dir, LOCK_FILE).map_err(io::Error::other)?;
    // Without root, the files can be reached only from here.
    std::env::set_current_dir(dir)?;

    let sources = Sources::open(Path::new("."))?;
    let address = sources.settings().listen;
    let (udp, tcp) =
        listen(address).map_err(|error| io::Error::other(format!("cannot listen on {address}: {error}")))?;
    sandbox::user::give_up_root()?;
    // The agent may be gone by now, and its tasks need the resolver all the same.
    writeln!(io::stdout(), "{READY}").ok();

    let server = Arc::new(Server::new(sources));
    tokio::runtime::Builder::new_current_thread().enable_all().build()?.block_on(async {
        tokio::spawn(Arc::clone(&server).serve_udp(tokio::net::UdpSocket::from_std(udp)?));
        tokio::spawn(Arc::clone(&server).serve_tcp(tokio::net::TcpListener::from_std(tcp)?));
        until_unneeded(&server.sources).await;
        Ok(())
    })
}

fn listen(address: SocketAddr) -> io::Result<(UdpSocket, TcpListener)> {
    let open = |kind| {
        let socket = Socket::new(Domain::for_address(address), kind, None)?;
        // The address comes and goes with the bridge.
        socket.set_freebind_v4(true)?;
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
