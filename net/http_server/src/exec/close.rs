//! The end of a WebSocket: a refusal in its last frame, and a lingering close.

use std::time::Duration;

use axum::extract::ws::{CloseFrame, Message, WebSocket, close_code};
use futures::stream::SplitStream;
use futures::{SinkExt as _, StreamExt as _};
use http::StatusCode;
use tokio::time::timeout;

use crate::ApiError;

/// Longest reason of a close frame in bytes (RFC 6455, section 5.5).
const MAX_REASON: usize = 123;
/// The longest time that input is read after the end of a session.
const LINGER: Duration = Duration::from_secs(2);
/// A pause of the input after which no more is expected.
const PAUSE: Duration = Duration::from_millis(100);

/// Discards what a client still sends. Closing over unread input resets the connection, which may cost the client the last frames.
pub(super) async fn linger(from_client: &mut SplitStream<&mut WebSocket>) {
    let discard = async { while let Ok(Some(Ok(_))) = timeout(PAUSE, from_client.next()).await {} };
    // A client that goes on sending has had its time to read.
    let _ = timeout(LINGER, discard).await;
}

/// Ends a WebSocket with the reason why it got no session.
pub async fn refuse(mut socket: WebSocket, error: &ApiError) {
    let code = match error.status() {
        StatusCode::INTERNAL_SERVER_ERROR => close_code::ERROR,
        _ => close_code::POLICY,
    };
    let reason = shortened(error.text()).into();
    // A client that has gone or reads nothing needs no reason.
    let _ = timeout(LINGER, socket.send(Message::Close(Some(CloseFrame { code, reason })))).await;
    let _ = timeout(LINGER, socket.close()).await;
}

/// Shortens a text to fit into a close frame; an ellipsis marks the cut.
fn shortened(text: &str) -> String {
    const MORE: char = '…';
    if text.len() <= MAX_REASON {
        return text.to_owned();
    }
    let end = (0..=MAX_REASON - MORE.len_utf8()).rev().find(|end| text.is_char_boundary(*end));
    format!("{}{MORE}", &text[..end.unwrap_or(0)])
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_long_reason_is_cut_between_letters() {
        assert_eq!(shortened("no such task"), "no such task");
        assert_eq!(shortened(&"ä".repeat(100)), format!("{}…", "ä".repeat(60)));
    }
}
