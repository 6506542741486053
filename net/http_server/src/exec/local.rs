//! A session with a command of this agent's own client.
//!
//! ```text
//! client ── stdin, tty_size ──▶ command
//!        ◀─ stdout, stderr ───
//!        ◀─ close, exited ──── once it has ended and, without a terminal, its input has too
//! ```
//!
//! Nomad tells the end of a command without a terminal only after the client has closed the input; clients that do
//! not want to wait for their own input ask for [`Manner::Prompt`].

use std::pin::pin;
use std::time::Duration;

use axum::extract::ws::{Message, WebSocket};
use futures::{Sink, SinkExt as _, StreamExt as _};
use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _};
use tokio::sync::watch;

use super::close::linger;
use super::frame::{ClientFrame, Stream, exited};
use super::{CommandInput, CommandOutput, SIGN, TaskCommand};
use crate::ApiError;

/// Bytes of output in one frame.
const CHUNK: usize = 32 << 10;
/// The longest wait for output after the command ends: processes that it left behind hold its streams open.
const SILENCE: Duration = Duration::from_millis(500);
/// The byte that ends input at a terminal (Ctrl-D).
const END_OF_INPUT: u8 = 4;

/// The moment at which the client learns that a command has ended.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Manner {
    /// Once its input has ended, too, as Nomad does.
    AfterInput,
    /// At once.
    Prompt,
}

/// A message from a client, or the error from reading one.
type Received = Result<Message, axum::Error>;

/// Connects a client with a command until one of them ends.
///
/// # Errors
/// The client sent what is no frame, or the command's end cannot be told. The socket is then still open.
pub async fn attend(socket: &mut WebSocket, command: TaskCommand, manner: Manner) -> Result<(), ApiError> {
    let (mut to_client, mut from_client) = socket.split();
    exchange(&mut to_client, &mut from_client, command, manner).await.map_err(ApiError::internal)?;
    linger(&mut from_client).await;
    Ok(())
}

/// As [`attend`], whatever carries the frames.
pub(super) async fn exchange(
    to_client: &mut (impl Sink<Message> + Unpin),
    from_client: &mut (impl futures::Stream<Item = Received> + Unpin),
    command: TaskCommand,
    manner: Manner,
) -> Result<(), String> {
    let terminal = command.errors.is_none();
    let (input_ended, input) = watch::channel(terminal || manner == Manner::Prompt);
    let TaskCommand { input: stdin, output, errors, resize, exit } = command;
    let feed = feed(from_client, stdin, terminal, &*resize, &input_ended);
    let print = print(to_client, output, errors, exit, input);
    // The client's going away ends the command: its future is dropped with this function.
    tokio::select! { fed = feed => fed, printed = print => printed }
}

/// Passes on what the client sends, until it goes away.
async fn feed(
    from_client: &mut (impl futures::Stream<Item = Received> + Unpin),
    stdin: CommandInput,
    terminal: bool,
    resize: &(dyn Fn(u16, u16) + Send + Sync),
    ended: &watch::Sender<bool>,
) -> Result<(), String> {
    let mut stdin = Some(stdin);
    while let Some(Ok(message)) = from_client.next().await {
        let frame = match &message {
            Message::Text(text) => ClientFrame::read(text.as_bytes())?,
            Message::Binary(bytes) => ClientFrame::read(bytes)?,
            Message::Ping(_) | Message::Pong(_) => continue,
            Message::Close(_) => return Ok(()),
        };
        if let Some(size) = frame.tty_size {
            resize(size.height, size.width);
        }
        let Some(given) = frame.stdin else { continue };
        let mut bytes = given.bytes()?;
        if given.close && terminal {
            bytes.push(END_OF_INPUT);
        }
        if let Some(open) = &mut stdin
            && open.write_all(&bytes).await.is_err()
        {
            // The command reads no more, which is its business.
            stdin = None;
        }
        if given.close {
            // A terminal stays open for the output.
            stdin = stdin.filter(|_| terminal);
            ended.send_replace(true);
        }
    }
    Ok(())
}

/// Passes on what the command writes, and how it ended.
async fn print(
    to_client: &mut (impl Sink<Message> + Unpin),
    mut output: CommandOutput,
    mut errors: Option<CommandOutput>,
    exit: impl Future<Output = Result<i32, String>>,
    mut input: watch::Receiver<bool>,
) -> Result<(), String> {
    let terminal = errors.is_none();
    let (mut out, mut err) = (vec![0; CHUNK], vec![0; if terminal { 0 } else { CHUNK }]);
    let mut exit = pin!(exit);
    let (mut code, mut open) = (None, true);
    while code.is_none() || open || errors.is_some() {
        let text = tokio::select! {
            read = output.read(&mut out), if open => match read {
                Ok(0) | Err(_) => { open = false; continue }
                Ok(length) => Stream::Stdout.data(&out[..length]),
            },
            read = read(&mut errors, &mut err), if errors.is_some() => match read {
                0 => { errors = None; continue }
                length => Stream::Stderr.data(&err[..length]),
            },
            ended = &mut exit, if code.is_none() => { code = Some(ended?); continue }
            () = tokio::time::sleep(SILENCE), if code.is_some() => break,
            () = tokio::time::sleep(SIGN) => {
                if to_client.send(Message::Ping(Vec::new().into())).await.is_err() { return Ok(()) }
                continue
            }
        };
        if to_client.send(Message::text(text)).await.is_err() {
            return Ok(());
        }
    }
    while tokio::time::timeout(SIGN, input.wait_for(|ended| *ended)).await.is_err() {
        if to_client.send(Message::Ping(Vec::new().into())).await.is_err() {
            return Ok(());
        }
    }
    let last = (!terminal).then(|| Stream::Stderr.end()).into_iter();
    for text in last.chain([Stream::Stdout.end(), exited(code.unwrap_or_default())]) {
        if to_client.send(Message::text(text)).await.is_err() {
            return Ok(());
        }
    }
    Ok(())
}

async fn read(from: &mut Option<CommandOutput>, into: &mut [u8]) -> usize {
    match from {
        Some(from) => from.read(into).await.unwrap_or(0),
        None => std::future::pending().await,
    }
}
