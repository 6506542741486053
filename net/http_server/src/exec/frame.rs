//! The frames of a session: JSON texts, with bytes in base64.

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use serde::Deserialize;

/// A frame from a client.
#[derive(Debug, Default, PartialEq, Eq, Deserialize)]
#[serde(default)]
pub(super) struct ClientFrame {
    pub(super) stdin: Option<Stdin>,
    pub(super) tty_size: Option<TtySize>,
}

/// Input for the command.
#[derive(Debug, Default, PartialEq, Eq, Deserialize)]
#[serde(default)]
pub(super) struct Stdin {
    data: Option<String>,
    /// Whether this is the end of the input.
    pub(super) close: bool,
}

/// Size of the client's terminal.
#[derive(Debug, Default, PartialEq, Eq, Deserialize)]
#[serde(default)]
pub(super) struct TtySize {
    /// Lines.
    pub(super) height: u16,
    /// Characters of a line.
    pub(super) width: u16,
}

/// The first frame of clients that cannot send headers.
#[derive(Debug, Deserialize)]
struct Handshake {
    version: u32,
    #[serde(default)]
    auth_token: String,
}

/// A stream that a command writes.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Stream {
    Stdout,
    Stderr,
}

impl ClientFrame {
    pub(super) fn read(text: &[u8]) -> Result<Self, String> {
        serde_json::from_slice(text).map_err(|error| format!("unreadable frame: {error}"))
    }
}

impl Stdin {
    pub(super) fn bytes(&self) -> Result<Vec<u8>, String> {
        let data = self.data.as_deref().unwrap_or_default();
        STANDARD.decode(data).map_err(|error| format!("the input is not valid base64: {error}"))
    }
}

/// Reads the token out of a handshake; empty when the client has none.
pub fn handshake(text: &[u8]) -> Result<String, String> {
    let handshake: Handshake =
        serde_json::from_slice(text).map_err(|error| format!("failed to decode handshake: {error}"))?;
    match handshake.version {
        1 => Ok(handshake.auth_token),
        other => Err(format!("unexpected handshake version: {other}")),
    }
}

impl Stream {
    fn name(self) -> &'static str {
        match self {
            Stream::Stdout => "stdout",
            Stream::Stderr => "stderr",
        }
    }

    /// Builds the frame for output of the command.
    pub(super) fn data(self, bytes: &[u8]) -> String {
        format!("{{\"{}\":{{\"data\":\"{}\"}}}}", self.name(), STANDARD.encode(bytes))
    }

    /// The command will write no more.
    pub(super) fn end(self) -> String {
        format!("{{\"{}\":{{\"close\":true}}}}", self.name())
    }
}

/// The command has ended.
pub(super) fn exited(code: i32) -> String {
    match code {
        0 => r#"{"exited":true,"result":{}}"#.to_owned(),
        code => format!(r#"{{"exited":true,"result":{{"exit_code":{code}}}}}"#),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_frame_may_lack_anything_and_is_refused_when_it_is_none() {
        let frame = |text: &str| ClientFrame::read(text.as_bytes());
        assert_eq!(frame("{}").unwrap(), ClientFrame::default());
        let input = frame(r#"{"stdin":{"data":"dHlwZWQK"},"unknown":1}"#).unwrap().stdin.unwrap();
        assert_eq!((input.bytes().unwrap().as_slice(), input.close), (&b"typed\n"[..], false));
        assert!(frame(r#"{"stdin":{"close":true}}"#).unwrap().stdin.unwrap().close);
        let size = frame(r#"{"tty_size":{"height":20,"width":60}}"#).unwrap().tty_size.unwrap();
        assert_eq!((size.height, size.width), (20, 60));
        assert!(frame("ls").is_err() && frame(r#"{"tty_size":{"height":-1}}"#).is_err());
        assert!(frame(r#"{"stdin":{"data":"%"}}"#).unwrap().stdin.unwrap().bytes().is_err());
    }

    #[test]
    fn a_handshake_of_another_version_is_refused() {
        assert_eq!(handshake(br#"{"version":1,"auth_token":"a"}"#).unwrap(), "a");
        assert_eq!(handshake(br#"{"version":1}"#).unwrap(), "");
        assert!(handshake(br#"{"version":2,"auth_token":"a"}"#).unwrap_err().contains("version: 2"));
        assert!(handshake(b"{}").is_err());
    }
}
