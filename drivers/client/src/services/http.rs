//! One request of an HTTP check.

use connector::{ConnectError, Connector, Endpoint, Tls};
use http_body_util::{BodyExt, Full};
use hyper::body::{Bytes, Incoming};
use hyper::header::LOCATION;
use hyper::{Request, StatusCode};

/// An HTTP response.
pub(super) struct HttpAnswer {
    pub(super) status: StatusCode,
    /// The target of a redirect.
    pub(super) location: Option<String>,
    /// The beginning of its body.
    pub(super) body: Vec<u8>,
}

/// Sends a request to `host:port`; `body_limit` says how much of the body is read for a status.
pub(super) async fn ask(
    connector: &Connector,
    address: &str,
    tls: Option<&Tls>,
    request: Request<Full<Bytes>>,
    body_limit: fn(StatusCode) -> usize,
) -> Result<HttpAnswer, ConnectError> {
    let (response, _connection) = connector.send(&Endpoint::Tcp(address.to_owned()), tls, request).await?;

    let status = response.status();
    let location =
        response.headers().get(LOCATION).and_then(|location| str::from_utf8(location.as_bytes()).ok());
    let location = location.map(str::to_owned);
    Ok(HttpAnswer { status, location, body: read(response.into_body(), body_limit(status)).await })
}

async fn read(mut body: Incoming, limit: usize) -> Vec<u8> {
    let mut bytes = Vec::new();
    while bytes.len() < limit {
        let Some(Ok(frame)) = body.frame().await else { break };
        if let Some(data) = frame.data_ref() {
            bytes.extend_from_slice(&data[..data.len().min(limit - bytes.len())]);
        }
    }
    bytes
}

#[cfg(test)]
mod tests {
    use connector::fixture::{Mock, Security, is_rerun, rerun, response};

    use super::*;

    #[tokio::test]
    async fn checks_ignore_the_proxy_of_the_agent() {
        if !is_rerun() {
            let proxy = Mock::server(Security::Plain, |_| response(502, ""));
            return rerun("checks_ignore_the_proxy", &[("HTTP_PROXY", &proxy.address)]);
        }
        let task = Mock::server(Security::Plain, |_| response(200, ""));
        // Only the resolver knows that this spelling means loopback.
        let address = task.address.replace("127.0.0.1", "127.1");
        let request = || Request::new(Full::<Bytes>::default());

        let (proxied, _) =
            Connector::global().send(&Endpoint::Tcp(address.clone()), None, request()).await.unwrap();
        assert_eq!(proxied.status(), 502);
        assert_eq!(
            ask(&crate::services::check::connector(), &address, None, request(), |_| 0).await.unwrap().status,
            200
        );
    }
}
