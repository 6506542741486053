//! Failures of a client's calls to its servers.

use client::LinkError;

/// An error from a call to the servers.
#[derive(Debug, Clone, thiserror::Error)]
pub enum CallFailure {
    /// A server refused: trying again is of no use.
    #[error("{0}")]
    Refused(String),
    /// No server answers now.
    #[error("{0}")]
    Unavailable(String),
    /// A server has too many others to connect, and no other one answers.
    #[error("{0}")]
    Busy(String),
}

impl CallFailure {
    /// Sums up why none of several servers could be reached.
    pub(crate) fn of_all(failures: &[Self]) -> Self {
        let mut reasons: Vec<String> = failures.iter().map(Self::to_string).collect();
        reasons.dedup();
        // "a: why" and "b: why" become "a,b: why".
        reasons.dedup_by(|later, earlier| match (about_server(earlier), about_server(later)) {
            (Some((servers, why)), Some((server, same))) if why == same => {
                *earlier = format!("{servers},{server}: {why}");
                true
            }
            _ => false,
        });
        if reasons.is_empty() {
            Self::Unavailable("no server is configured".to_owned())
        } else if failures.iter().any(|failure| matches!(failure, Self::Busy(_))) {
            Self::Busy(reasons.join("; "))
        } else {
            Self::Unavailable(reasons.join("; "))
        }
    }
}

/// Splits a reason that begins with the address of a server.
fn about_server(reason: &str) -> Option<(&str, &str)> {
    reason.split_once(": ").filter(|(address, _)| !address.contains(' '))
}

impl From<CallFailure> for LinkError {
    fn from(failure: CallFailure) -> Self {
        match failure {
            CallFailure::Refused(reason) => Self::Refused(reason),
            CallFailure::Unavailable(reason) => Self::Unavailable(reason),
            CallFailure::Busy(reason) => Self::Busy(reason),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_reason_that_several_servers_share_is_given_once() {
        let reasons =
            ["a:1: of another cluster", "b:1: of another cluster", "c:1: of another cluster", "d:1: silent"];
        let failures = reasons.map(|reason| CallFailure::Unavailable(reason.to_owned()));
        assert_eq!(
            CallFailure::of_all(&failures).to_string(),
            "a:1,b:1,c:1: of another cluster; d:1: silent"
        );
    }
}
