//! A session that another agent attends.

use axum::extract::ws::{CloseFrame, Message, WebSocket};
use axum::response::Response;
use futures::{SinkExt as _, StreamExt as _};
use http_body_util::{BodyExt as _, Limited};
use hyper_util::rt::TokioIo;
use tokio_tungstenite::WebSocketStream;
use tokio_tungstenite::tungstenite::Message as FarMessage;
use tokio_tungstenite::tungstenite::protocol::{Role, WebSocketConfig};

use super::MAX_MESSAGE;
use super::close::linger;
use crate::ApiError;

/// Longest text of a refusal that is passed on, in bytes.
const MAX_REFUSAL: usize = 4 << 10;

/// Copies messages between a client and the agent whose answer this is, until one of them ends.
///
/// # Errors
/// The other agent refused, or its answer is no WebSocket. The socket is then still open.
pub async fn relay(socket: &mut WebSocket, mut response: Response) -> Result<(), ApiError> {
    if response.status() != http::StatusCode::SWITCHING_PROTOCOLS {
        let status = response.status();
        let body = Limited::new(response.into_body(), MAX_REFUSAL).collect().await;
        let text = body.map(|body| String::from_utf8_lossy(&body.to_bytes()).into_owned());
        return Err(ApiError::new(status, text.unwrap_or_default()));
    }
    let far = match hyper::upgrade::on(&mut response).await {
        Ok(upgraded) => TokioIo::new(upgraded),
        Err(error) => return Err(ApiError::internal(format!("rpc error: {error}"))),
    };
    let config = WebSocketConfig::default().max_message_size(Some(MAX_MESSAGE));
    let far = WebSocketStream::from_raw_socket(far, Role::Client, Some(config)).await;
    let (mut near_out, mut near_in) = socket.split();
    let (mut far_out, mut far_in) = far.split();
    let up = async {
        while let Some(Ok(message)) = near_in.next().await {
            let message = match message {
                Message::Text(text) => FarMessage::text(text.as_str()),
                Message::Binary(bytes) => FarMessage::Binary(bytes),
                Message::Ping(_) | Message::Pong(_) => continue,
                Message::Close(_) => return,
            };
            // The command may have ended, and its output and exit code are still to be passed on. `down` ends with the other agent.
            let _ = far_out.send(message).await;
        }
    };
    let down = async {
        while let Some(Ok(message)) = far_in.next().await {
            let message = match message {
                FarMessage::Text(text) => Message::text(text.as_str()),
                FarMessage::Binary(bytes) => Message::Binary(bytes),
                // Passed on, since it finds out whether the client is there.
                FarMessage::Ping(bytes) => Message::Ping(bytes),
                FarMessage::Pong(_) | FarMessage::Frame(_) => continue,
                FarMessage::Close(frame) => Message::Close(frame.map(|frame| CloseFrame {
                    code: frame.code.into(),
                    reason: frame.reason.as_str().into(),
                })),
            };
            if near_out.send(message).await.is_err() {
                return;
            }
        }
    };
    tokio::select! { () = up => {}, () = down => {} }
    drop((far_out, far_in));
    linger(&mut near_in).await;
    Ok(())
}
