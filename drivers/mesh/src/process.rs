//! The life of the proxy's process.

use std::path::Path;
use std::process::ExitCode;
use std::sync::Arc;
use std::{fs, io};

use sandbox::beneath::Root;
use tokio::signal::unix::{SignalKind, signal};

use crate::config::ProxyConfig;
use crate::directory::{CONFIG_FILE, READY_FILE, parse};
use crate::listen::Bound;
use crate::log::log;
use crate::proxy::Proxy;

/// The first argument that makes the program a proxy; its directory follows.
pub const SUBCOMMAND: &str = "connect-proxy";

/// Serves the directory that the arguments name, until SIGINT or SIGTERM.
#[must_use]
pub fn main() -> ExitCode {
    let dir = std::env::args_os().nth(2).unwrap_or_default();
    let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build();
    let outcome = runtime.and_then(|runtime| {
        let outcome = runtime.block_on(run(Path::new(&dir)));
        runtime.shutdown_background();
        outcome
    });

    match outcome {
        Ok(()) => ExitCode::SUCCESS,
        Err(error) => {
            log(format_args!("cannot start: {error}"));
            ExitCode::FAILURE
        }
    }
}

async fn run(dir: &Path) -> io::Result<()> {
    sandbox::open_files::raise();
    // Without root, the files can be reached only from here.
    std::env::set_current_dir(dir)?;
    let config: ProxyConfig = parse(&fs::read(CONFIG_FILE)?)?;
    let proxy = Arc::new(Proxy::open(config.service, Root::open(&config.alloc_dir)?)?);

    let listeners = config.listeners.into_iter().map(|listener| Bound::new(listener, &proxy.alloc_dir));
    let listeners = listeners.collect::<io::Result<Vec<_>>>()?;
    let (mut interrupt, mut terminate) = (signal(SignalKind::interrupt())?, signal(SignalKind::terminate())?);
    fs::write(READY_FILE, "")?;
    sandbox::user::give_up_root()?;

    for listener in listeners {
        log(format_args!("{}: {listener}", proxy.service));
        tokio::spawn(listener.serve(Arc::clone(&proxy)));
    }
    tokio::select! {
        () = proxy.follow_files() => {}
        _ = interrupt.recv() => {}
        _ = terminate.recv() => {}
    }
    Ok(())
}
