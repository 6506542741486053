//! The parent's side: it starts a child and reads its replies. Every call blocks.

use std::borrow::Cow;
use std::io;
use std::path::PathBuf;
use std::process::{Child, ExitStatus};
use std::time::Duration;

use os::HelperLimit;
use os::helper::{self, Channel, exceeded_limit};
use serde::de::DeserializeOwned;

use super::child::SUBCOMMAND;
use super::protocol::{Request, receive, send};
use crate::format::{FormatError, environment};
use crate::limits::Limit;
use crate::template::{Inputs, RenderError, Rendered, Template};

/// Ends the wait for a child that gets no processor time, such as a stopped one.
const SOCKET_TIMEOUT: Duration = Duration::from_mins(2);

/// Renders untrusted templates in child processes. The caller bounds how many run at once.
#[derive(Clone, Debug)]
pub struct Renderer {
    program: PathBuf,
}

/// An error from rendering in a child process.
#[derive(Debug, thiserror::Error)]
pub enum ProcessError {
    /// A task's template is at fault.
    #[error(transparent)]
    Render(#[from] RenderError),
    /// A command's template is at fault.
    #[error(transparent)]
    Format(#[from] FormatError),
    /// The kernel ended the child at a limit.
    #[error(transparent)]
    Limit(#[from] Limit),
    /// The child cannot be started.
    #[error("cannot start the renderer")]
    Start(#[source] io::Error),
    /// The child neither replies nor ends.
    #[error("the renderer does not respond")]
    Connection(#[source] io::Error),
    /// Something other than a limit ended the child.
    #[error("the renderer ended unexpectedly ({0})")]
    Ended(ExitStatus),
}

impl ProcessError {
    /// Whether the host is at fault rather than the template, so that another attempt may succeed.
    #[must_use]
    pub const fn is_recoverable(&self) -> bool {
        matches!(self, Self::Start(_) | Self::Connection(_) | Self::Ended(_))
    }
}

impl Renderer {
    /// Uses a program that calls [`crate::main`] when its first argument is [`SUBCOMMAND`].
    #[must_use]
    pub const fn new(program: PathBuf) -> Self {
        Self { program }
    }

    /// Starts rendering the templates of a task, which share one set of limits.
    ///
    /// # Errors
    /// The child cannot be started, or does not take the request.
    pub fn render(&self, templates: &[Template], inputs: &Inputs) -> Result<Replies, ProcessError> {
        self.start(&Request::Render { templates: templates.into(), inputs: Cow::Borrowed(inputs) })
    }

    /// Formats a document with a template.
    ///
    /// # Errors
    /// The template is wrong or exceeds a limit, or the child fails.
    pub fn format(&self, template: &str, document: &serde_json::Value) -> Result<String, ProcessError> {
        let request = Request::Format {
            template: template.into(),
            document: Cow::Borrowed(document),
            env: environment(),
        };
        Ok(self.start(&request)?.receive::<Result<String, FormatError>>()??)
    }

    fn start(&self, request: &Request<'_>) -> Result<Replies, ProcessError> {
        let (child, socket) =
            helper::spawn(&self.program, SUBCOMMAND, SOCKET_TIMEOUT).map_err(ProcessError::Start)?;
        let mut replies = Replies { child, socket };
        send(&replies.socket, request).map_err(|error| replies.diagnose(error))?;
        Ok(replies)
    }
}

/// The replies of a child. It is killed when this is dropped, or when the thread that started it ends.
pub struct Replies {
    child: Child,
    socket: Channel,
}

impl Replies {
    /// Waits for the result of the next template.
    ///
    /// # Errors
    /// That template is wrong or exceeds a limit, or the child fails.
    pub fn next_result(&mut self) -> Result<Rendered, ProcessError> {
        Ok(self.receive::<Result<Rendered, RenderError>>()??)
    }

    fn receive<T: DeserializeOwned>(&mut self) -> Result<T, ProcessError> {
        receive(&self.socket).map_err(|error| self.diagnose(error))
    }

    /// Finds out why the socket failed. The child closes it only when it ends.
    fn diagnose(&mut self, error: io::Error) -> ProcessError {
        use io::ErrorKind::{BrokenPipe, ConnectionReset, UnexpectedEof};
        if !matches!(error.kind(), BrokenPipe | ConnectionReset | UnexpectedEof) {
            return ProcessError::Connection(error);
        }

        match self.child.wait() {
            Ok(status) => match exceeded_limit(status) {
                Some(HelperLimit::Memory) => Limit::Memory.into(),
                Some(HelperLimit::Stack) => Limit::Stack.into(),
                Some(HelperLimit::Time) => Limit::Time.into(),
                None => ProcessError::Ended(status),
            },
            Err(error) => ProcessError::Connection(error),
        }
    }
}

impl Drop for Replies {
    fn drop(&mut self) {
        // It has usually ended by itself.
        let _ = self.child.kill();
        let _ = self.child.wait();
    }
}
