//! Sessions over plain HTTP, for browsers behind a proxy that passes no WebSocket on.
//!
//! ```text
//! POST …/exec              first frames ──▶   ◀── {"session":"ID"}, then frames until the command ends
//! POST …/exec&session=ID   more frames  ──▶
//! ```
//!
//! Frames are those of the WebSocket, one a line. The agent that runs the command keeps the session, so its requests may
//! enter the cluster anywhere.
//! Limits: a session ends with its first request, and takes input only with the token that opened it. One request's
//! input is queued; further ones wait.

use std::collections::HashMap;
use std::convert::Infallible;
use std::sync::Arc;

use axum::body::Body;
use axum::extract::ws::Message;
use bytes::Bytes;
use futures::{SinkExt as _, StreamExt as _, stream};
use parking_lot::Mutex;
use primitives::AllocId;
use serde_json::json;
use tokio::sync::mpsc;

use super::TaskCommand;
use super::local::{Manner, exchange};
use crate::ApiError;
use crate::authorize::Token;

/// The allocation and token that every request of a session must name.
#[derive(Clone, PartialEq, Eq)]
pub struct Owner {
    pub alloc: AllocId,
    pub token: Option<Token>,
}

type Inputs = HashMap<String, (Owner, mpsc::Sender<Bytes>)>;

/// The open sessions of an agent. Clones share them.
#[derive(Clone, Default)]
pub struct Sessions(Arc<Mutex<Inputs>>);

/// Ends a session when it is dropped.
struct Entry {
    sessions: Sessions,
    id: String,
}

impl Drop for Entry {
    fn drop(&mut self) {
        self.sessions.0.lock().remove(&self.id);
    }
}

impl Sessions {
    /// Opens a session with its first frames, and returns its output. Dropping that ends the command.
    pub fn open(&self, id: String, owner: Owner, first: Bytes, command: TaskCommand, manner: Manner) -> Body {
        let (input, mut later) = mpsc::channel::<Bytes>(1);
        let (mut to_client, output) = futures::channel::mpsc::channel::<Message>(0);
        self.0.lock().insert(id.clone(), (owner, input));
        let bodies = stream::iter([first]).chain(stream::poll_fn(move |context| later.poll_recv(context)));
        let mut from_client = bodies.flat_map(|body| stream::iter(frames(&body))).boxed();
        tokio::spawn(async move {
            let outcome = exchange(&mut to_client, &mut from_client, command, manner).await;
            if let Err(error) = outcome {
                // A client that has gone needs no reason.
                let _ = to_client.send(Message::text(json!({ "error": error }).to_string())).await;
            }
        });
        let greeting = Message::text(json!({ "session": id }).to_string());
        let entry = Entry { sessions: self.clone(), id };
        Body::from_stream(stream::iter([greeting]).chain(output).map(move |message| {
            let _kept = &entry;
            Ok::<_, Infallible>(line(&message))
        }))
    }

    /// Passes frames on to a session.
    pub async fn send(&self, id: &str, owner: &Owner, frames: Bytes) -> Result<(), ApiError> {
        let ended = || ApiError::not_found("the session has ended");
        let found = self.0.lock().get(id).cloned();
        let (_, input) = found.filter(|(opener, _)| opener == owner).ok_or_else(ended)?;
        input.send(frames).await.map_err(|_| ended())
    }
}

fn frames(body: &Bytes) -> Vec<Result<Message, axum::Error>> {
    let lines = body.split(|byte| *byte == b'\n').filter(|line| !line.is_empty());
    lines.map(|line| Ok(Message::Binary(body.slice_ref(line)))).collect()
}

/// A ping becomes an empty frame, which keeps a proxy from closing a silent session.
fn line(message: &Message) -> String {
    if let Message::Text(text) = message { format!("{}\n", text.as_str()) } else { "{}\n".to_owned() }
}

#[cfg(test)]
mod tests {
    use tokio::sync::oneshot;

    use super::*;

    /// A command at a terminal that prints what it reads, and what tells that it was killed.
    fn cat() -> (TaskCommand, oneshot::Receiver<()>) {
        let ((input, output), (alive, killed)) = (tokio::io::duplex(64), oneshot::channel::<()>());
        let exit = Box::pin(async move {
            let _alive = alive;
            std::future::pending::<Result<i32, String>>().await
        });
        let (input, output) = (Box::pin(input), Box::pin(output));
        (TaskCommand { input, output, errors: None, resize: Box::new(|_, _| {}), exit }, killed)
    }

    fn typed(base64: &str) -> Bytes {
        Bytes::from(format!("{{}}\n{{\"stdin\":{{\"data\":\"{base64}\"}}}}\n"))
    }

    fn owner(token: &str) -> Owner {
        Owner { alloc: "00000000-0000-0000-0000-000000000001".parse().unwrap(), token: Token::new(token) }
    }

    #[tokio::test(start_paused = true)]
    async fn a_session_takes_input_from_its_owner_and_ends_with_its_reader() {
        let (sessions, (command, killed)) = (Sessions::default(), cat());
        let body = sessions.open("s".to_owned(), owner("mine"), typed("YQ=="), command, Manner::Prompt);
        let mut lines = body.into_data_stream();
        assert_eq!(lines.next().await.unwrap().unwrap(), "{\"session\":\"s\"}\n");
        assert_eq!(lines.next().await.unwrap().unwrap(), "{\"stdout\":{\"data\":\"YQ==\"}}\n");
        for (id, token) in [("s", "theirs"), ("s", ""), ("other", "mine")] {
            assert_eq!(sessions.send(id, &owner(token), typed("eA==")).await.unwrap_err().status(), 404);
        }
        sessions.send("s", &owner("mine"), typed("Yg==")).await.unwrap();
        assert_eq!(lines.next().await.unwrap().unwrap(), "{\"stdout\":{\"data\":\"Yg==\"}}\n");
        assert_eq!(lines.next().await.unwrap().unwrap(), "{}\n");
        drop(lines);
        assert!(killed.await.is_err() && sessions.0.lock().is_empty());
    }

    #[tokio::test]
    async fn what_is_no_frame_ends_a_session_with_the_reason() {
        let (first, command) = (Bytes::from_static(b"ls"), cat().0);
        let body = Sessions::default().open("s".to_owned(), owner(""), first, command, Manner::Prompt);
        let all = axum::body::to_bytes(body, 1_000).await.unwrap();
        assert!(String::from_utf8_lossy(&all).contains("{\"error\":\"unreadable frame"), "{all:?}");
    }
}
