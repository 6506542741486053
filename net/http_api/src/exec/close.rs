//! Refusals: a WebSocket that was accepted is told by its last frame.

use axum::extract::ws::{CloseFrame, Message, WebSocket, close_code};
use futures::SinkExt as _;
use http::StatusCode;

use crate::ApiError;

/// Longest reason of a close frame in bytes (RFC 6455, section 5.5).
const MAX_REASON: usize = 123;

/// Ends a WebSocket with the reason why it got no session.
pub(crate) async fn refuse(mut socket: WebSocket, error: &ApiError) {
    let code = match error.status() {
        StatusCode::INTERNAL_SERVER_ERROR => close_code::ERROR,
        _ => close_code::POLICY,
    };
    let reason = shortened(error.text()).into();
    // A client that has gone needs no reason.
    let _ = socket.send(Message::Close(Some(CloseFrame { code, reason }))).await;
    let _ = socket.close().await;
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
