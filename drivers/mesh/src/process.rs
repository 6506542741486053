//! The life of the proxy's process.

use std::process::ExitCode;
use std::sync::Arc;
use std::time::Duration;
use std::{fs, io};

use dataplane::{Process, log, parse};
use sandbox::beneath::Root;

use crate::config::ProxyConfig;
use crate::directory::CONFIG_FILE;
use crate::listen::Bound;
use crate::proxy::Proxy;

/// The first argument that makes the program a proxy; its directory follows.
pub const SUBCOMMAND: &str = "connect-proxy";

/// It ends this long before it would be killed.
const EXIT_MARGIN: Duration = Duration::from_millis(250);

/// Serves the directory that the arguments name, until SIGINT or SIGTERM.
pub fn main() -> ExitCode {
    dataplane::main(run)
}

async fn run(process: Process) -> io::Result<()> {
    let config: ProxyConfig = parse(&fs::read(CONFIG_FILE)?)?;
    let proxy = Arc::new(Proxy::open(config.service, Root::open(&config.alloc_dir)?, process.work.clone())?);
    for listener in config.listeners {
        let listener = Bound::new(listener, &proxy)?;
        log(format_args!("{}: {listener}", proxy.service));
        if listener.serves_own_group() {
            // Calls that are being finished may need their upstreams.
            tokio::spawn(listener.serve());
        } else {
            proxy.work.listen(listener.serve());
        }
    }

    tokio::spawn(async move { proxy.follow_files().await });
    process.serve(std::future::pending(), config.kill_timeout.saturating_sub(EXIT_MARGIN)).await
}
