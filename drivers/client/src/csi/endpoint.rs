//! Calls to the socket of a plugin, and the meaning of their status codes.
//!
//! Each call has its own connection, so a restarted plugin needs no special care.

use std::path::PathBuf;
use std::time::Duration;

use grpc::{Channel, Code, Status};
use model::{CsiError, CsiErrorKind};
use prost::Message;

/// The timeout of a plugin call that concerns a volume.
pub(super) const CALL_TIMEOUT: Duration = Duration::from_secs(120);
/// Characters of a plugin's error message that are kept.
const MAX_MESSAGE: usize = 1_000;

/// A plugin's socket.
#[derive(Clone)]
pub(super) struct Endpoint {
    pub socket: PathBuf,
    pub timeout: Duration,
    /// Texts to remove from error messages: plugins echo their requests.
    pub secrets: Vec<String>,
}

impl Endpoint {
    /// Calls a method such as `Node/NodeGetInfo`.
    pub(super) async fn call<R: Message + Default>(
        &self,
        method: &str,
        request: &impl Message,
    ) -> Result<R, CsiError> {
        let call = async {
            Channel::unix(&self.socket)
                .await?
                .unary(&format!("/csi.v1.{method}"), request, self.timeout)
                .await
        };
        call.await.map_err(|status| self.error(method, &status))
    }

    /// Makes a message of the plugin fit to be shown.
    pub(super) fn redact(&self, message: &str) -> String {
        let mut hidden = vec![false; message.len()];
        for secret in &self.secrets {
            message
                .match_indices(secret.as_str())
                .for_each(|(at, _)| hidden[at..at + secret.len()].fill(true));
        }
        let mut shown = String::new();
        for (at, character) in message.char_indices().take(MAX_MESSAGE) {
            if !hidden[at] {
                shown.push(character);
            } else if at == 0 || !hidden[at - 1] {
                shown.push_str("[REDACTED]");
            }
        }
        shown
    }

    fn error(&self, method: &str, status: &Status) -> CsiError {
        let kind = match status.code {
            Code::Aborted
            | Code::Unavailable
            | Code::DeadlineExceeded
            | Code::Cancelled
            | Code::FailedPrecondition => CsiErrorKind::Transient,
            Code::Internal | Code::Unknown => CsiErrorKind::Internal,
            Code::NotFound => CsiErrorKind::NotFound,
            Code::Unimplemented => CsiErrorKind::Unimplemented,
            Code::AlreadyExists
            | Code::ResourceExhausted
            | Code::OutOfRange
            | Code::InvalidArgument
            | Code::Unauthenticated
            | Code::PermissionDenied
            | Code::DataLoss => CsiErrorKind::Rejected,
        };
        let name = method.rsplit('/').next().unwrap_or(method);
        CsiError { kind, message: format!("{name}: {:?}: {}", status.code, self.redact(&status.message)) }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn overlapping_secrets_are_hidden_entirely() {
        let secrets = ["admin", "admin123", ""].map(str::to_owned).into();
        let endpoint = Endpoint { socket: PathBuf::new(), timeout: CALL_TIMEOUT, secrets };
        assert_eq!(endpoint.redact("admin:admin123 is wrong"), "[REDACTED]:[REDACTED] is wrong");
    }
}
