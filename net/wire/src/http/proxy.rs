//! Passing a request on.
//!
//! Purpose: the one mechanism behind leader and region forwarding and requests to clients behind NAT.
//! Limits: copies bodies and upgraded streams as they come, 8 KiB at a time; adds nothing, so the caller sets
//! forwarding headers first. A request for an upgrade that brings no stream of its own leaves the far one to the
//! caller, who takes it out of the response.

use axum::body::Body;
use axum::extract::Request;
use axum::response::Response;
use http::{StatusCode, header};
use hyper::upgrade::OnUpgrade;
use hyper_util::rt::TokioIo;
use tokio::io::{self, AsyncRead, AsyncWrite, AsyncWriteExt as _};

use super::headers::strip_hop;
use super::{CarriesHttp, ExchangeError, request};
use crate::Connection;

/// Sends the request to the peer and returns its response, streaming in both directions.
pub async fn proxy<P: CarriesHttp>(
    connection: &Connection<P>,
    mut incoming: Request,
) -> Result<Response, ExchangeError> {
    let upgrades = incoming.headers().contains_key(header::UPGRADE);
    let has_stream = incoming.extensions().get::<OnUpgrade>().is_some();
    let upgrade = (upgrades && has_stream).then(|| hyper::upgrade::on(&mut incoming));
    if !upgrades {
        strip_hop(incoming.headers_mut());
    }
    let mut response = request(connection, incoming).await?;
    match upgrade {
        Some(near) if response.status() == StatusCode::SWITCHING_PROTOCOLS => {
            let far = hyper::upgrade::on(&mut response);
            // Ends when either side closes its stream, at the latest with the connection.
            tokio::spawn(async move {
                if let (Ok(near), Ok(far)) = tokio::join!(near, far) {
                    let copied = splice(TokioIo::new(near), TokioIo::new(far)).await;
                    tracing::debug!(?copied, "a passed-on stream has ended");
                }
            });
        }
        None if response.status() == StatusCode::SWITCHING_PROTOCOLS => {}
        _ => strip_hop(response.headers_mut()),
    }
    Ok(response.map(Body::new))
}

/// Copies both ways. The far end may stop reading while its last output is still under way, so input that it no longer takes
/// is discarded and ends nothing.
async fn splice(near: impl AsyncRead + AsyncWrite, far: impl AsyncRead + AsyncWrite) -> io::Result<()> {
    let (mut from_near, mut to_near) = io::split(near);
    let (mut from_far, mut to_far) = io::split(far);
    let up = async {
        let copied = io::copy(&mut from_near, &mut to_far).await;
        // This fails only if the far end has stopped reading already.
        let _ = to_far.shutdown().await;
        if copied.is_err() {
            io::copy(&mut from_near, &mut io::sink()).await?;
        }
        Ok::<_, io::Error>(())
    };
    let down = async {
        io::copy(&mut from_far, &mut to_near).await?;
        to_near.shutdown().await
    };
    tokio::try_join!(up, down).map(drop)
}

#[cfg(test)]
mod tests {
    use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _, duplex};

    use super::splice;

    #[tokio::test]
    async fn late_input_does_not_cost_the_rest_of_the_output() {
        let (mut caller, near) = duplex(8);
        let (mut command, far) = duplex(100);
        command.write_all(&[7; 100]).await.unwrap();
        drop(command);
        let spliced = tokio::spawn(splice(near, far));

        caller.write_all(&[0; 64]).await.unwrap();
        let mut output = Vec::new();
        caller.read_to_end(&mut output).await.unwrap();
        assert_eq!(output, [7; 100]);
        drop(caller);
        spliced.await.unwrap().unwrap();
    }
}
