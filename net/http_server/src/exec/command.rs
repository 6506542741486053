//! A running command, as its session sees it.

use std::pin::Pin;

use futures::future::BoxFuture;
use tokio::io::{AsyncRead, AsyncWrite};

/// The stream that feeds a command's input.
pub type CommandInput = Pin<Box<dyn AsyncWrite + Send>>;
/// A stream that carries a command's output.
pub type CommandOutput = Pin<Box<dyn AsyncRead + Send>>;

/// A command that runs in a task. Dropping `exit` kills it.
pub struct TaskCommand {
    /// Its standard input; dropping it is the end of the input.
    pub input: CommandInput,
    /// Its standard output, or everything that it writes to its terminal.
    pub output: CommandOutput,
    /// Its standard error; none with a terminal.
    pub errors: Option<CommandOutput>,
    /// Sets the size of its terminal: lines, then characters of a line.
    pub resize: Box<dyn Fn(u16, u16) + Send + Sync>,
    /// Its exit code, as a shell gives it.
    pub exit: BoxFuture<'static, Result<i32, String>>,
}
