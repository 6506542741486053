//! The console's events that end a process.

use std::io;

use futures::stream::{Stream, StreamExt as _, poll_fn, select_all};
use tokio::signal::windows::{ctrl_break, ctrl_c, ctrl_close};

use crate::FatalSignal;

/// Has a thread wait for such an event and call `handler`, whose argument ends the process.
pub fn on_fatal(handler: impl Fn(&dyn Fn()) + Send + 'static) -> io::Result<()> {
    let mut events = catch_fatal()?;
    std::thread::Builder::new().name("signals".to_owned()).spawn(move || -> io::Result<()> {
        if let Some(event) = tokio::runtime::Builder::new_current_thread().build()?.block_on(events.next()) {
            handler(&|| std::process::exit(event.exit_code()));
        }
        Ok(())
    })?;
    Ok(())
}

/// Catches these events, and yields them.
pub fn catch_fatal() -> io::Result<impl Stream<Item = FatalSignal> + Unpin> {
    let (mut closed, mut interrupted, mut broken) = (ctrl_close()?, ctrl_c()?, ctrl_break()?);
    Ok(select_all([
        poll_fn(move |task| closed.poll_recv(task)).map(|()| FatalSignal::Hangup).boxed(),
        poll_fn(move |task| interrupted.poll_recv(task)).map(|()| FatalSignal::Interrupt).boxed(),
        poll_fn(move |task| broken.poll_recv(task)).map(|()| FatalSignal::Terminate).boxed(),
    ]))
}
