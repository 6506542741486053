//! TCP checks. On loopback, a container engine's proxy accepts every connection, whether or not its container listens.

use std::net::SocketAddr;
use std::time::Duration;

use connector::{ConnectError, Connector, Endpoint};
use driver::PortTarget;
use model::AllocId;
use text::with_causes;
use tokio::io::AsyncReadExt as _;

use super::check::Outcome;
use crate::shared::Shared;

/// The time in which a proxy closes a connection that its container has refused.
const REFUSAL_TIME: Duration = Duration::from_millis(500);

/// Returns the place to which a driver forwards an address on loopback.
pub(super) async fn target(shared: &Shared, alloc: AllocId, address: &str) -> Option<PortTarget> {
    let port = address.parse::<SocketAddr>().ok().filter(|address| address.ip().is_loopback())?.port();
    let context = shared.allocs.context(alloc)?;
    for task in &context.task_group()?.tasks {
        let driver = shared.drivers.get(&task.driver)?;
        if let Some(target) = driver.port_target(&context.task_id(&task.name), port).await {
            return Some(target);
        }
    }
    None
}

/// Checks that something listens at an address, and stays for `linger` to see whether it hangs up without a word.
pub(super) async fn probe(connector: &Connector, address: &str, linger: Option<Duration>) -> Outcome {
    let mut stream = match connector.connect(&Endpoint::Tcp(address.to_owned()), None).await {
        Ok(stream) => stream,
        Err(ConnectError::Dial(error) | ConnectError::Lookup(error)) => {
            return Outcome::failed(format!("dial tcp {address}: {error}"));
        }
        Err(error) => return Outcome::failed(with_causes(&error)),
    };

    if let Some(linger) = linger
        && let Ok(Err(_)) = tokio::time::timeout(linger.min(REFUSAL_TIME), stream.read_u8()).await
    {
        return Outcome::failed(format!("dial tcp {address}: the container has refused the connection"));
    }
    Outcome::passed("nomad: tcp ok")
}
