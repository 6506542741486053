//! The service behind both gateways: it notes complete requests, and answers as their case says.

use std::collections::HashMap;
use std::io;
use std::sync::Arc;

use http::{Request, Response};
use hyper::body::Incoming;
use hyper_util::rt::{TokioExecutor, TokioIo};
use hyper_util::server::conn::auto;
use parking_lot::Mutex;
use tokio::net::TcpListener;

use super::case::{Body, Case};
use super::{Seen, note_body, note_headers};

#[derive(Clone)]
pub(super) struct Service {
    pub(super) port: u16,
    /// By the header `X-Case`.
    cases: Arc<Mutex<HashMap<String, (Case, Seen)>>>,
}

impl Service {
    pub(super) async fn start() -> Self {
        let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let service = Self { port: listener.local_addr().unwrap().port(), cases: Arc::default() };
        let serving = service.clone();
        tokio::spawn(async move {
            while let Ok((stream, _)) = listener.accept().await {
                stream.set_nodelay(true).unwrap();
                let serving = serving.clone();
                let answer = hyper::service::service_fn(move |request| serving.clone().answer(request));
                let builder = auto::Builder::new(TokioExecutor::new());
                tokio::spawn(
                    builder.serve_connection_with_upgrades(TokioIo::new(stream), answer).into_owned(),
                );
            }
        });
        service
    }

    pub(super) fn expect(&self, id: &str, case: &Case) {
        self.cases.lock().insert(id.to_owned(), (case.clone(), Seen::new()));
    }

    pub(super) fn seen(&self, id: &str) -> Seen {
        self.cases.lock()[id].1.clone()
    }

    pub(super) fn requests(&self) -> u64 {
        self.cases.lock().values().filter(|(_, seen)| !seen.is_empty()).count() as u64
    }

    async fn answer(self, mut request: Request<Incoming>) -> io::Result<Response<Body>> {
        let upgrade = hyper::upgrade::on(&mut request);
        tokio::spawn(async {
            let (mut reader, mut writer) = tokio::io::split(TokioIo::new(upgrade.await.ok()?));
            tokio::io::copy(&mut reader, &mut writer).await.ok()
        });

        let (head, body) = request.into_parts();
        let mut seen =
            Seen::from([("request".to_owned(), format!("{} {} {:?}", head.method, head.uri, head.version))]);
        note_headers(&mut seen, "request", &head.headers);
        if !note_body(&mut seen, "request", body).await {
            return Err(io::ErrorKind::UnexpectedEof.into());
        }

        let mut cases = self.cases.lock();
        let (case, noted) = cases.get_mut(head.headers["x-case"].to_str().unwrap()).unwrap();
        *noted = seen;
        let mut response = Response::builder().status(case.status).body(case.response.body()).unwrap();
        response.headers_mut().clone_from(&case.response.headers);
        Ok(response)
    }
}
