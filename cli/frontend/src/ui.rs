//! The only code that prints.
//!
//! Purpose: results and notices to stdout, warnings and errors to stderr, questions, and a block that is redrawn in
//! place on a terminal. With JSON output, text for people never reaches stdout.
//! Limits: a reader that has gone away is no error; any other failed write is kept for [`Ui::write_error`]. After either,
//! [`Ui::is_closed`] tells endless commands to stop.

use std::io::{BufRead, BufReader, ErrorKind, IsTerminal, Read, Write};
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, OnceLock};

use indicatif::{ProgressBar, ProgressDrawTarget, ProgressStyle};
use parking_lot::Mutex;
use serde_json::{Value, json};
use tokio::sync::mpsc;

use crate::CommandError;
use crate::format::{escape_all_but_colours, ordered_json};

/// Longest answer to a question in bytes.
const MAX_ANSWER: u64 = 4096;

type Sink = Mutex<Box<dyn Write + Send>>;

/// The format of a command's output.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum OutputMode {
    /// Text for people.
    #[default]
    Text,
    /// JSON on stdout and on stderr.
    Json,
    /// JSON on stdout and text on stderr, as with Nomad's `-json`.
    JsonStdout,
}

/// Input and output of a command.
pub struct Ui {
    out: Sink,
    err: Sink,
    input: Arc<Mutex<Box<dyn BufRead + Send>>>,
    terminal: bool,
    input_terminal: bool,
    has_input: bool,
    mode: Mutex<OutputMode>,
    closed: AtomicBool,
    write_error: OnceLock<std::io::Error>,
}

/// The captured output of a command.
#[derive(Clone, Debug, Default)]
pub struct Captured {
    out: Arc<Mutex<Vec<u8>>>,
    err: Arc<Mutex<Vec<u8>>>,
}

impl Ui {
    /// The standard streams of this process.
    #[must_use]
    pub fn standard() -> Ui {
        let [out, err] = os::terminal::outputs().map(Mutex::new);
        Ui {
            out,
            err,
            input: Arc::new(Mutex::new(Box::new(BufReader::new(std::io::stdin())))),
            terminal: std::io::stdout().is_terminal(),
            input_terminal: std::io::stdin().is_terminal(),
            has_input: os::terminal::has_input(),
            mode: Mutex::default(),
            closed: AtomicBool::new(false),
            write_error: OnceLock::new(),
        }
    }

    /// Streams in memory, without a terminal.
    #[must_use]
    pub fn captured(input: &str) -> (Ui, Captured) {
        let captured = Captured::default();
        let ui = Ui {
            out: Mutex::new(Box::new(Shared(captured.out.clone()))),
            err: Mutex::new(Box::new(Shared(captured.err.clone()))),
            input: Arc::new(Mutex::new(Box::new(std::io::Cursor::new(input.as_bytes().to_vec())))),
            terminal: false,
            input_terminal: false,
            has_input: true,
            mode: Mutex::default(),
            closed: AtomicBool::new(false),
            write_error: OnceLock::new(),
        };
        (ui, captured)
    }

    /// Sets the format of all further output.
    pub fn set_mode(&self, mode: OutputMode) {
        *self.mode.lock() = mode;
    }

    /// Tells whether stdout is reserved for JSON.
    #[must_use]
    pub fn is_json(&self) -> bool {
        *self.mode.lock() != OutputMode::Text
    }

    /// Prints the result of a command: the text for people, or the document for scripts.
    pub fn report(&self, text: &str, document: &Value) {
        self.print(text);
        self.document(document);
    }

    /// Prints a line for people to stdout. Does nothing with JSON output.
    pub fn print(&self, text: &str) {
        if self.is_json() {
            return;
        }
        // What goes to a file or a pipe may be a value that a script needs unchanged.
        if self.terminal { self.print_data(&escape_all_but_colours(text)) } else { self.print_data(text) }
    }

    /// Prints the one document of a command. Does nothing without JSON output.
    pub fn document(&self, document: &Value) {
        if self.is_json() {
            self.print_data(&ordered_json(document));
        }
    }

    /// Prints one line of a stream of documents. Does nothing without JSON output.
    pub fn event(&self, event: &Value) {
        if self.is_json() {
            self.print_data(&event.to_string());
        }
    }

    /// Prints data that is already formatted for scripts, whatever the mode.
    pub fn print_data(&self, data: &str) {
        self.write_line(&self.out, data);
    }

    /// Prints a warning to stderr.
    pub fn warn(&self, text: &str) {
        if !self.has_json_stderr() {
            self.write_line(&self.err, escape_all_but_colours(text));
        } else if !text.trim().is_empty() {
            self.write_line(&self.err, json!({ "warning": text.trim() }));
        }
    }

    /// Prints an error and its hints to stderr.
    pub fn error(&self, error: &CommandError) {
        if self.has_json_stderr() {
            return self.write_line(&self.err, error.to_json());
        }

        if !error.message.is_empty() {
            self.warn(&error.message);
        }
        for hint in &error.hints {
            self.warn(hint);
        }
    }

    /// Prints an error that people learn of from the text on stdout. Does nothing unless stderr is JSON.
    pub fn error_for_scripts(&self, error: &CommandError) {
        if self.has_json_stderr() {
            self.error(error);
        }
    }

    /// Passes bytes on to stdout as they are.
    pub fn raw_out(&self, bytes: &[u8]) {
        self.write(&self.out, bytes);
    }

    /// Passes bytes on to stderr as they are.
    pub fn raw_err(&self, bytes: &[u8]) {
        self.write(&self.err, bytes);
    }

    /// Tells whether nobody reads the output any more.
    #[must_use]
    pub fn is_closed(&self) -> bool {
        self.closed.load(Ordering::Relaxed)
    }

    /// Returns the first error by which output was lost, such as a full disk.
    #[must_use]
    pub fn write_error(&self) -> Option<&std::io::Error> {
        self.write_error.get()
    }

    /// Tells whether stdout is a terminal.
    #[must_use]
    pub fn is_terminal(&self) -> bool {
        self.terminal
    }

    /// Tells whether stdin is a terminal.
    #[must_use]
    pub fn input_is_terminal(&self) -> bool {
        self.input_terminal
    }

    /// Tells whether stdin is a file or a pipe: neither a terminal nor `/dev/null`.
    #[must_use]
    pub fn has_input(&self) -> bool {
        self.has_input
    }

    /// Asks a question and returns the answer; empty at the end of the input.
    pub fn ask(&self, question: &str) -> String {
        if self.has_json_stderr() && !self.input_terminal {
            self.write_line(&self.err, json!({ "question": question.trim() }));
        } else {
            let sink = if self.is_json() { &self.err } else { &self.out };
            self.write(sink, format!("{} ", escape_all_but_colours(question)).as_bytes());
        }

        let mut answer = String::new();
        let mut input = self.input.lock();
        // An answer that cannot be read counts as none.
        let _ = input.by_ref().take(MAX_ANSWER).read_line(&mut answer);
        answer.trim().to_owned()
    }

    /// Asks for consent; anything but a clear yes, the end of the input among it, is a no.
    pub fn confirm(&self, question: &str) -> bool {
        matches!(self.ask(&format!("{question} [y/N]")).as_str(), "y" | "Y" | "yes")
    }

    /// Reads stdin to its end, at most `limit` bytes.
    pub fn read_input(&self, limit: u64) -> std::io::Result<Vec<u8>> {
        let mut bytes = Vec::new();
        let mut input = self.input.lock();
        input.by_ref().take(limit + 1).read_to_end(&mut bytes)?;
        if bytes.len() as u64 > limit {
            return Err(std::io::Error::other(format!("more than {limit} bytes")));
        }
        Ok(bytes)
    }

    /// Reads stdin piece by piece as it comes, until its end; at most one piece waits.
    ///
    /// A read of a terminal cannot be taken back, so a thread of its own waits for it and ends with the process.
    pub fn stream_input(&self) -> mpsc::Receiver<Vec<u8>> {
        let (sender, pieces) = mpsc::channel(1);
        let input = Arc::clone(&self.input);
        std::thread::spawn(move || {
            let mut input = input.lock();
            while let Ok(piece) = input.fill_buf().map(<[u8]>::to_vec) {
                input.consume(piece.len());
                if piece.is_empty() || sender.blocking_send(piece).is_err() {
                    return;
                }
            }
        });
        pieces
    }

    /// Starts a block that is redrawn in place; without a terminal it shows nothing.
    #[must_use]
    pub fn live(&self) -> Live {
        let is_shown = self.terminal && !self.is_json();
        let target = if is_shown { ProgressDrawTarget::stdout() } else { ProgressDrawTarget::hidden() };
        let bar = ProgressBar::with_draw_target(None, target);
        let style = ProgressStyle::with_template("{spinner} {msg}").expect("the template is constant");
        bar.set_style(style.tick_chars("|/-\\ "));
        Live { bar }
    }

    fn has_json_stderr(&self) -> bool {
        *self.mode.lock() == OutputMode::Json
    }

    fn write_line(&self, sink: &Sink, line: impl std::fmt::Display) {
        self.write(sink, format!("{line}\n").as_bytes());
    }

    fn write(&self, sink: &Sink, bytes: &[u8]) {
        let mut sink = sink.lock();
        let Err(error) = sink.write_all(bytes).and_then(|()| sink.flush()) else { return };

        self.closed.store(true, Ordering::Relaxed);
        let has_hung_up = self.terminal && os::terminal::is_hangup(&error);
        if error.kind() != ErrorKind::BrokenPipe && !has_hung_up {
            self.write_error.get_or_init(|| error);
        }
    }
}

impl std::fmt::Debug for Ui {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("Ui").field("terminal", &self.terminal).finish_non_exhaustive()
    }
}

/// A block that is redrawn in place.
#[derive(Debug)]
pub struct Live {
    bar: ProgressBar,
}

impl Live {
    /// Shows a text instead of the one before.
    pub fn set(&self, text: &str) {
        self.bar.set_message(escape_all_but_colours(text));
        self.bar.tick();
    }

    /// Removes the block.
    pub fn clear(&self) {
        self.bar.finish_and_clear();
    }
}

impl Captured {
    /// Returns what went to stdout.
    #[must_use]
    pub fn stdout(&self) -> String {
        text(&self.out)
    }

    /// Returns what went to stderr.
    #[must_use]
    pub fn stderr(&self) -> String {
        text(&self.err)
    }
}

fn text(bytes: &Mutex<Vec<u8>>) -> String {
    String::from_utf8_lossy(&bytes.lock()).into_owned()
}

struct Shared(Arc<Mutex<Vec<u8>>>);

impl Write for Shared {
    fn write(&mut self, bytes: &[u8]) -> std::io::Result<usize> {
        self.0.lock().extend_from_slice(bytes);
        Ok(bytes.len())
    }

    fn flush(&mut self) -> std::io::Result<()> {
        Ok(())
    }
}
