//! Sessions of the web interface: a command's output becomes updates of an emulated screen, one line of JSON each.
//!
//! Limits: at most 60 updates and 500 kB a second. A command that writes more than [`MAX_OUTPUT`] between two waits.

use std::time::Duration;

use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _, DuplexStream};
use tokio::sync::watch;
use tokio::time::{Instant, sleep_until};

use crate::{CommandOutput, TaskCommand};

const MIN_PAUSE: Duration = Duration::from_millis(16);
/// Pause after an update, in microseconds for each of its bytes and for each row that scrolled.
const PAUSE_PER_BYTE: usize = 2;
const PAUSE_PER_ROW: usize = 100;
const MAX_OUTPUT: usize = 64 << 10;

/// Puts an emulated screen between a command and its session.
pub(crate) fn emulate(command: TaskCommand) -> TaskCommand {
    let TaskCommand { input, output, errors, resize, exit } = command;
    let (updates, shown) = tokio::io::duplex(MAX_OUTPUT);
    let (size, sizes) = watch::channel((0, 0));
    // It ends with the output, or when the session drops `size`.
    let mut emulation = tokio::spawn(run(output, sizes, updates));
    let resize = move |rows, columns| {
        size.send_replace((columns, rows));
        resize(rows, columns);
    };
    let exit = async move {
        let code = exit.await;
        // The last update may still be due; a process that was left behind may hold the output open for ever.
        let _ = tokio::time::timeout(Duration::from_secs(2), &mut emulation).await;
        code
    };
    TaskCommand { input, output: Box::pin(shown), errors, resize: Box::new(resize), exit: Box::pin(exit) }
}

async fn run(mut output: CommandOutput, mut sizes: watch::Receiver<(u16, u16)>, mut updates: DuplexStream) {
    let (mut screen, mut buffer) = (web::Screen::default(), [0; 1 << 10]);
    let (mut unsent, mut changed, mut open, mut due) = (0, true, true, Instant::now());
    while open || changed {
        tokio::select! {
            biased;
            resized = sizes.changed() => {
                let Ok(()) = resized else { return };
                let (columns, rows) = *sizes.borrow();
                screen.resize(columns, rows);
                changed = true;
            }
            () = sleep_until(due), if changed => {
                let (rows, update) = (screen.backlog(), screen.update());
                let Ok(()) = updates.write_all(update.as_bytes()).await else { return };
                let pause = (update.len() * PAUSE_PER_BYTE).max(rows * PAUSE_PER_ROW);
                (unsent, changed, due) = (0, false, Instant::now() + MIN_PAUSE.max(Duration::from_micros(pause as u64)));
            }
            read = output.read(&mut buffer), if open && unsent < MAX_OUTPUT => {
                let length = read.unwrap_or(0);
                screen.feed(&buffer[..length]);
                (unsent, changed, open) = (unsent + length, true, length > 0);
                tokio::task::yield_now().await;
            }
        }
    }
}
