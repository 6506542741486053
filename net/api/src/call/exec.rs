//! Commands in tasks: frames in both directions on a WebSocket.
//!
//! Limits: a message has 1 MiB at most; nothing is queued here.

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use futures::stream::{SplitSink, SplitStream};
use futures::{SinkExt as _, StreamExt as _};
use hyper::upgrade::Upgraded;
use hyper_util::rt::TokioIo;
use serde::Deserialize;
use serde_json::{Value, json};
use tokio_tungstenite::WebSocketStream;
use tokio_tungstenite::tungstenite::Message;
use tokio_tungstenite::tungstenite::protocol::{Role, WebSocketConfig};

const MAX_MESSAGE: usize = 1 << 20;

type Socket = WebSocketStream<TokioIo<Upgraded>>;

/// A message from a client to a command.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum ExecInput {
    /// Input.
    Data(Vec<u8>),
    /// There will be no more input.
    End,
    /// The size of the terminal.
    Size {
        /// Lines.
        rows: u16,
        /// Characters of a line.
        columns: u16,
    },
    /// The client is there.
    Alive,
}

/// A message from a command.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum ExecOutput {
    /// Bytes that it wrote to its standard output or to its terminal.
    Stdout(Vec<u8>),
    /// Bytes that it wrote to its standard error.
    Stderr(Vec<u8>),
    /// It has ended, with this exit code.
    Exited(i32),
}

/// The sender of a command's input.
pub struct ExecSender(SplitSink<Socket, Message>);
/// The receiver of a command's output.
pub struct ExecReceiver(SplitStream<Socket>);

/// An error that ended a session before its command ended.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum ExecError {
    /// The agent said why.
    #[error("{0}")]
    Refused(String),
    /// The connection is gone.
    #[error("the connection has ended: {0}")]
    Broken(String),
}

#[derive(Default, Deserialize)]
#[serde(default)]
struct ExecOutputFrame {
    stdout: Piece,
    stderr: Piece,
    exited: bool,
    result: Ended,
}

#[derive(Default, Deserialize)]
#[serde(default)]
struct Piece {
    data: String,
}

#[derive(Default, Deserialize)]
#[serde(default)]
struct Ended {
    exit_code: i32,
}

/// Makes a session of a stream on which the agent has accepted a WebSocket.
pub(crate) async fn session(upgraded: Upgraded) -> (ExecSender, ExecReceiver) {
    let config = WebSocketConfig::default().max_message_size(Some(MAX_MESSAGE));
    let socket = WebSocketStream::from_raw_socket(TokioIo::new(upgraded), Role::Client, Some(config)).await;
    let (sender, receiver) = socket.split();
    (ExecSender(sender), ExecReceiver(receiver))
}

impl ExecSender {
    /// Sends one frame; waits as long as the command takes no more.
    pub async fn send(&mut self, input: ExecInput) -> Result<(), ExecError> {
        let frame: Value = match input {
            ExecInput::Data(bytes) => json!({ "stdin": { "data": STANDARD.encode(bytes) } }),
            ExecInput::End => json!({ "stdin": { "close": true } }),
            ExecInput::Size { rows, columns } => json!({ "tty_size": { "height": rows, "width": columns } }),
            ExecInput::Alive => json!({}),
        };
        let sent = self.0.send(Message::text(frame.to_string())).await;
        sent.map_err(|error| ExecError::Broken(error.to_string()))
    }
}

impl ExecReceiver {
    /// Returns what comes next; frames that say nothing are left out.
    pub async fn next(&mut self) -> Result<ExecOutput, ExecError> {
        loop {
            let message = match self.0.next().await {
                None => return Err(ExecError::Broken("the agent hung up".to_owned())),
                Some(Err(error)) => return Err(ExecError::Broken(error.to_string())),
                Some(Ok(message)) => message,
            };
            match message {
                Message::Text(text) => {
                    if let Some(output) = read(text.as_bytes())? {
                        return Ok(output);
                    }
                }
                Message::Close(frame) => {
                    let reason = frame.map_or(String::new(), |frame| frame.reason.to_string());
                    return Err(ExecError::Refused(reason));
                }
                Message::Binary(_) | Message::Ping(_) | Message::Pong(_) | Message::Frame(_) => {}
            }
        }
    }
}

fn read(text: &[u8]) -> Result<Option<ExecOutput>, ExecError> {
    let unreadable = |error: &dyn std::fmt::Display| ExecError::Broken(format!("unreadable frame: {error}"));
    let frame: ExecOutputFrame = serde_json::from_slice(text).map_err(|error| unreadable(&error))?;
    let bytes = |piece: &Piece| STANDARD.decode(&piece.data).map_err(|error| unreadable(&error));
    if frame.exited {
        return Ok(Some(ExecOutput::Exited(frame.result.exit_code)));
    }
    if !frame.stdout.data.is_empty() {
        return Ok(Some(ExecOutput::Stdout(bytes(&frame.stdout)?)));
    }
    if !frame.stderr.data.is_empty() {
        return Ok(Some(ExecOutput::Stderr(bytes(&frame.stderr)?)));
    }
    Ok(None)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn frames_say_what_a_command_wrote_and_how_it_ended() {
        let said = |text: &str| read(text.as_bytes()).unwrap();
        assert_eq!(said(r#"{"stdout":{"data":"aGkK"}}"#), Some(ExecOutput::Stdout(b"hi\n".to_vec())));
        assert_eq!(said(r#"{"stderr":{"data":"aGkK"}}"#), Some(ExecOutput::Stderr(b"hi\n".to_vec())));
        assert_eq!(said(r#"{"stdout":{"close":true}}"#), None);
        assert_eq!(said(r#"{"exited":true,"result":{}}"#), Some(ExecOutput::Exited(0)));
        assert_eq!(said(r#"{"exited":true,"result":{"exit_code":3}}"#), Some(ExecOutput::Exited(3)));
        assert!(read(b"<html>").is_err());
    }
}
