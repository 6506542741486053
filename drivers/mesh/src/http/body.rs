//! The bodies that pass through.

use std::pin::Pin;
use std::sync::Arc;
use std::task::{Context, Poll, ready};
use std::time::Duration;

use bytes::Bytes;
use http::header::EXPECT;
use http::{Request, StatusCode, Version};
use hyper::body::{Body, Frame, Incoming, SizeHint};
use parking_lot::Mutex;
use tokio::sync::Notify;
use tokio::time::timeout;

/// The wait for a service that ignores `Expect: 100-continue`.
const CONTINUE_TIMEOUT: Duration = Duration::from_secs(1);

type NextFrame = Poll<Option<hyper::Result<Frame<Bytes>>>>;

/// A request's body. Clones share it, so that it outlasts an attempt that could not connect.
#[derive(Clone)]
pub(super) struct SharedBody(Arc<Mutex<Upload>>);

struct Upload {
    body: Incoming,
    /// Delays the first read, at which hyper tells the visitor to continue.
    invitation: Option<Pin<Box<dyn Future<Output = ()> + Send>>>,
    is_broken: bool,
}

impl SharedBody {
    /// Wraps the body of a request that is ready to be sent.
    pub(super) fn wrap(request: Request<Incoming>) -> Request<Self> {
        let mut request = request
            .map(|body| Self(Arc::new(Mutex::new(Upload { body, invitation: None, is_broken: false }))));
        let expects = request
            .headers()
            .get(EXPECT)
            .is_some_and(|value| value.as_bytes().eq_ignore_ascii_case(b"100-continue"));
        // hyper shows no interim answers of HTTP/2.
        if expects && request.version() == Version::HTTP_11 {
            let invite = Arc::new(Notify::new());
            let awaited = Arc::clone(&invite);
            hyper::ext::on_informational(&mut request, move |interim| {
                if interim.status() == StatusCode::CONTINUE {
                    invite.notify_one();
                }
            });
            request.body().0.lock().invitation = Some(Box::pin(async move {
                timeout(CONTINUE_TIMEOUT, awaited.notified()).await.ok();
            }));
        }
        request
    }

    /// Whether the visitor has abandoned or garbled it.
    pub(super) fn is_broken(&self) -> bool {
        self.0.lock().is_broken
    }
}

impl Body for SharedBody {
    type Data = Bytes;
    type Error = hyper::Error;

    fn poll_frame(self: Pin<&mut Self>, cx: &mut Context<'_>) -> NextFrame {
        let mut upload = self.0.lock();
        if let Some(invitation) = &mut upload.invitation {
            ready!(invitation.as_mut().poll(cx));
            upload.invitation = None;
        }
        let frame = Pin::new(&mut upload.body).poll_frame(cx);
        upload.is_broken |= matches!(frame, Poll::Ready(Some(Err(_))));
        frame
    }

    fn is_end_stream(&self) -> bool {
        self.0.lock().body.is_end_stream()
    }

    fn size_hint(&self) -> SizeHint {
        self.0.lock().body.size_hint()
    }
}

/// A response's body, with what has to last until its end.
pub(super) struct Holding<T> {
    pub(super) body: Incoming,
    pub(super) _held: T,
}

impl<T: Unpin> Body for Holding<T> {
    type Data = Bytes;
    type Error = hyper::Error;

    fn poll_frame(mut self: Pin<&mut Self>, cx: &mut Context<'_>) -> NextFrame {
        Pin::new(&mut self.body).poll_frame(cx)
    }

    fn is_end_stream(&self) -> bool {
        self.body.is_end_stream()
    }

    fn size_hint(&self) -> SizeHint {
        self.body.size_hint()
    }
}
