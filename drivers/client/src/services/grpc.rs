//! Checks of gRPC services.

use std::time::Duration;

use ::grpc::{Channel, Code, Status, health};
use connector::{ConnectError, Connector, Endpoint, Stream, Tls};

/// The check's own timeout ends the call sooner.
const LONGEST: Duration = Duration::from_secs(3600);

/// Asks `host:port` whether a service works; an empty name means the whole server.
///
/// # Errors
/// There is no connection. Otherwise the result is nothing when the service works, or why it does not.
pub(super) async fn ask(
    connector: &Connector,
    address: &str,
    service: &str,
    tls: Option<&Tls>,
) -> Result<Option<String>, Status> {
    let stream = connect(connector, address, tls).await;
    let stream =
        stream.map_err(|error| Status::new(Code::Unavailable, format!("cannot connect: {error}")))?;
    let scheme = if tls.is_some() { "https" } else { "http" };
    let channel = Channel::over(stream, &format!("{scheme}://{address}")).await?;
    Ok(match health::check(&channel, service, LONGEST).await {
        Ok(health::SERVING) => None,
        Ok(0) => Some("the service does not know".to_owned()),
        Ok(status) => Some(format!("the service says {status}, not SERVING")),
        Err(Status { code, message, .. }) => Some(format!("status {}: {message}", code as u8)),
    })
}

async fn connect(
    connector: &Connector,
    address: &str,
    tls: Option<&Tls>,
) -> Result<Box<dyn Stream>, ConnectError> {
    let tls = match tls {
        Some(tls) => Some(connector.load_tls(tls).await?.for_http2()),
        None => None,
    };
    connector.connect(&Endpoint::Tcp(address.to_owned()), tls.as_ref()).await
}

#[cfg(test)]
mod tests {
    use hyper::body::Bytes;
    use hyper::{HeaderMap, Response};
    use tokio::net::TcpListener;

    use super::*;

    /// A server that answers one call with these bytes and this status; returns what it was asked.
    async fn answering(
        answer: &'static [u8],
        status: &'static str,
    ) -> (String, tokio::task::JoinHandle<Vec<u8>>) {
        let listener = TcpListener::bind("127.0.0.1:0").await.expect("listener");
        let address = listener.local_addr().expect("address").to_string();
        let asked = tokio::spawn(async move {
            let (stream, _) = listener.accept().await.expect("connection");
            let mut connection = h2::server::handshake(stream).await.expect("handshake");
            let (request, mut respond) = connection.accept().await.expect("request").expect("request");
            let serve = async move {
                assert_eq!(request.uri().path(), "/grpc.health.v1.Health/Check");
                let asked = request.into_body().data().await.expect("data").expect("data").to_vec();
                let mut body = respond.send_response(Response::new(()), false).expect("answer");
                body.send_data(Bytes::from_static(answer), false).expect("data");
                let trailers = HeaderMap::from_iter([(
                    hyper::header::HeaderName::from_static("grpc-status"),
                    hyper::header::HeaderValue::from_static(status),
                )]);
                body.send_trailers(trailers).expect("trailers");
                asked
            };
            let (asked, _) =
                tokio::join!(serve, async { while let Some(Ok(_)) = connection.accept().await {} });
            asked
        });
        (address, asked)
    }

    #[tokio::test]
    async fn a_service_works_when_it_says_that_it_is_serving() {
        let (address, asked) = answering(&[0, 0, 0, 0, 2, 0x08, 1], "0").await;
        assert_eq!(ask(&Connector::default(), &address, "db", None).await.expect("answer"), None);
        assert_eq!(asked.await.expect("server"), [0, 0, 0, 0, 4, 0x0a, 2, b'd', b'b']);
        let (address, _asked) = answering(&[0, 0, 0, 0, 2, 0x08, 2], "0").await;
        let why = ask(&Connector::default(), &address, "", None).await.expect("answer");
        assert_eq!(why.as_deref(), Some("the service says 2, not SERVING"));
        let (address, _asked) = answering(&[], "5").await;
        assert_eq!(
            ask(&Connector::default(), &address, "no", None).await.expect("answer").as_deref(),
            Some("status 5: ")
        );
    }
}
