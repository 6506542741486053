//! This process's console and standard streams.

use std::io::{self, IsTerminal, Write};
use std::time::Duration;

use winapi_util::{HandleRef, console, file};

use crate::TerminalSize;

/// The input modes that handle Ctrl-C, collect lines and echo them.
const COOKED_INPUT: u32 = 0x1 | 0x2 | 0x4;
const VIRTUAL_TERMINAL_INPUT: u32 = 0x200;
const VIRTUAL_TERMINAL_OUTPUT: u32 = 0x1 | 0x4;
/// The console reports a new size only among its input events, which reading text discards.
const RESIZE_POLL: Duration = Duration::from_millis(250);

/// A console that passes keys on as they are typed, until this is dropped.
#[derive(Debug)]
pub struct RawMode(u32);

impl RawMode {
    /// Fails unless standard input is a console.
    pub fn enter() -> io::Result<Self> {
        let before = console::mode(HandleRef::stdin())?;
        console::set_mode(HandleRef::stdin(), (before & !COOKED_INPUT) | VIRTUAL_TERMINAL_INPUT)?;
        Ok(Self(before))
    }
}

impl Drop for RawMode {
    fn drop(&mut self) {
        // The console may be gone.
        let _ = console::set_mode(HandleRef::stdin(), self.0);
    }
}

/// Returns the size of the console's window.
#[must_use]
pub fn size() -> Option<TerminalSize> {
    let screen = [HandleRef::stdout(), HandleRef::stderr()]
        .iter()
        .find_map(|stream| console::screen_buffer_info(stream).ok())?;
    let window = screen.window_rect();
    Some(TerminalSize {
        rows: window.bottom.abs_diff(window.top) + 1,
        columns: window.right.abs_diff(window.left) + 1,
    })
}

/// The changes of that size.
#[derive(Debug)]
pub struct Resizes(TerminalSize);

impl Resizes {
    /// Returns none without a console.
    #[must_use]
    pub fn watch() -> Option<Self> {
        size().map(Self)
    }

    /// Waits for the next one.
    pub async fn changed(&mut self) -> Option<()> {
        while size()? == self.0 {
            tokio::time::sleep(RESIZE_POLL).await;
        }
        self.0 = size()?;
        Some(())
    }
}

/// Whether standard input is a pipe or a file, rather than a console or nothing.
#[must_use]
pub fn has_input() -> bool {
    file::typ(HandleRef::stdin()).is_ok_and(|input| input.is_pipe() || input.is_disk())
}

/// Always false: a closed console ends its processes.
#[must_use]
pub const fn is_hangup(_error: &io::Error) -> bool {
    false
}

/// Returns standard output and standard error, unbuffered, and has a console interpret colours.
#[must_use]
pub fn outputs() -> [Box<dyn Write + Send>; 2] {
    for stream in [HandleRef::stdout(), HandleRef::stderr()] {
        // A pipe or a file has no mode.
        let _ = console::mode(&stream)
            .and_then(|mode| console::set_mode(&stream, mode | VIRTUAL_TERMINAL_OUTPUT));
    }
    [Box::new(Output::new(io::stdout())), Box::new(Output::new(io::stderr()))]
}

/// A stream that takes any bytes, although a console refuses all but text.
struct Output<W> {
    stream: W,
    is_console: bool,
    /// The start of a character that the next write completes.
    pending: Vec<u8>,
}

impl<W: IsTerminal> Output<W> {
    fn new(stream: W) -> Self {
        Self { is_console: stream.is_terminal(), stream, pending: Vec::new() }
    }
}

impl<W: Write> Write for Output<W> {
    fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        if self.is_console {
            self.pending.extend(bytes);
            let unfinished = self.pending.utf8_chunks().last().map_or(0, |chunk| chunk.invalid().len());
            let whole = self.pending.drain(..self.pending.len() - unfinished);
            self.stream.write_all(String::from_utf8_lossy(whole.as_slice()).as_bytes())?;
        } else {
            self.stream.write_all(bytes)?;
        }
        self.stream.flush()?;
        Ok(bytes.len())
    }

    fn flush(&mut self) -> io::Result<()> {
        Ok(())
    }
}
