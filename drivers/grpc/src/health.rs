//! The gRPC health checking protocol.

use std::time::Duration;

use crate::{Channel, Status};

/// The serving status of a service that works.
pub const SERVING: u32 = 1;

/// Returns the serving status of a service; an empty name means the whole server.
///
/// # Errors
/// The call failed, for example because the server does not know the service.
pub async fn check(channel: &Channel, service: &str, timeout: Duration) -> Result<u32, Status> {
    // Both messages have a single field with the number 1, which is how prost encodes plain values.
    channel.unary("/grpc.health.v1.Health/Check", &service.to_owned(), timeout).await
}
