//! Streams of events that end when the agent does: their readers get what is there, and then the end of the answer.
//!
//! Limits: other answers that go on, such as a file or a log, are cut off, since half of them must not look whole. A reader that
//! takes nothing is waited for only as long as the agent says.

use std::time::Duration;

use axum::body::Body;
use axum::response::Response;
use futures::StreamExt as _;
use futures::future::BoxFuture;
use tokio::sync::watch;

use crate::ApiError;

/// The path of the stream of events.
pub const EVENT_STREAM: &str = "/v1/event/stream";
/// The silence after which a stream has sent all that it has. It also pauses while it encodes.
const QUIET: Duration = Duration::from_millis(100);

/// Breaks a body off once `revoked` completes, so that its reader does not take a part for the whole.
#[must_use = "the body is sent only through the returned one"]
pub fn abort_when(body: Body, revoked: BoxFuture<'static, ()>) -> Body {
    let mut pieces = body.into_data_stream().take_until(revoked);
    Body::from_stream(futures::stream::poll_fn(move |context| {
        let piece = std::task::ready!(pieces.poll_next_unpin(context));
        let denied = || pieces.take_result().map(|()| Err(axum::Error::new(ApiError::permission_denied())));
        std::task::Poll::Ready(piece.or_else(denied))
    }))
}

/// Stops a route's body once `revoked` completes. Events and pages are whole at any point, so they simply end.
pub(crate) fn until_revoked(path: &str, body: Body, revoked: BoxFuture<'static, ()>) -> Body {
    if path == EVENT_STREAM || path.starts_with("/v1/ui/") {
        Body::from_stream(body.into_data_stream().take_until(revoked))
    } else {
        abort_when(body, revoked)
    }
}

/// The answers that end with the agent.
#[derive(Debug, Default)]
pub(crate) struct Streams {
    /// Whether the agent stops; each of the answers listens.
    stops: watch::Sender<bool>,
}

impl Streams {
    /// Has the body of an answer end when the agent stops.
    pub(crate) fn ends(&self, response: Response) -> Response {
        response.map(|body| {
            let start = (body.into_data_stream(), self.stops.subscribe());
            let rest = futures::stream::unfold(start, |(mut pieces, mut stops)| async move {
                let drained = async {
                    // Nobody who could tell is left, which is an end, too.
                    let _ = stops.wait_for(|stops| *stops).await;
                    tokio::time::sleep(QUIET).await;
                };
                let piece = tokio::select! {
                    biased;
                    piece = pieces.next() => piece?,
                    () = drained => return None,
                };
                Some((piece, (pieces, stops)))
            });
            Body::from_stream(rest.fuse())
        })
    }

    /// Ends them all, and waits until they have ended, up to `limit`.
    pub(crate) async fn end(&self, limit: Duration) {
        self.stops.send_replace(true);
        let _ = tokio::time::timeout(limit, self.stops.closed()).await;
    }
}

#[cfg(test)]
mod tests {
    use std::convert::Infallible;

    use bytes::Bytes;
    use futures::stream;

    use super::*;

    #[tokio::test(start_paused = true)]
    async fn a_stream_sends_what_it_has_and_ends_with_the_agent() {
        let streams = Streams::default();
        let lines =
            stream::iter(["{}\n", "{\"Index\":7}\n"]).map(|line| Ok::<_, Infallible>(Bytes::from(line)));
        let open = streams.ends(Response::new(Body::from_stream(lines.chain(stream::pending()))));
        let read = tokio::spawn(axum::body::to_bytes(open.into_body(), 100));
        streams.end(Duration::from_secs(1)).await;
        assert_eq!(read.await.unwrap().unwrap(), "{}\n{\"Index\":7}\n");

        let late =
            streams.ends(Response::new(Body::from_stream(stream::pending::<Result<Bytes, Infallible>>())));
        assert_eq!(axum::body::to_bytes(late.into_body(), 100).await.unwrap(), "", "the agent stops already");
    }

    #[tokio::test(start_paused = true)]
    async fn a_reader_that_takes_nothing_holds_up_no_agent() {
        let streams = Streams::default();
        let open =
            streams.ends(Response::new(Body::from_stream(stream::pending::<Result<Bytes, Infallible>>())));
        let start = tokio::time::Instant::now();
        streams.end(Duration::from_millis(300)).await;
        assert_eq!(start.elapsed(), Duration::from_millis(300));
        drop(open);
    }

    #[tokio::test]
    async fn a_log_that_is_cut_short_does_not_look_whole() {
        let read = |path: &str, revoked: BoxFuture<'static, ()>| {
            axum::body::to_bytes(until_revoked(path, Body::from("line"), revoked), 100)
        };
        let logs = "/v1/client/fs/logs/:id";
        assert_eq!(read(logs, Box::pin(std::future::pending())).await.unwrap(), "line");
        read(logs, Box::pin(async {})).await.unwrap_err();
        assert_eq!(read(EVENT_STREAM, Box::pin(async {})).await.unwrap(), "");
    }
}
