//! Failures of the agent and its server, as the API answers them.

use http_api::{ApiError, ErrorKind};
use raft::MembershipError;
use server::{KeyError, MembershipFailure, RestoreError, SaveError};

/// Refuses what an agent of this role or configuration cannot do.
pub(crate) fn unsupported(text: &str) -> ApiError {
    ApiError::internal(text).with_kind(ErrorKind::Unsupported)
}

/// Refuses what may succeed later.
pub(crate) fn unavailable(text: impl Into<String>) -> ApiError {
    ApiError::internal(text).with_kind(ErrorKind::Unavailable)
}

pub(crate) fn restore_error(error: RestoreError) -> ApiError {
    let kind = match error {
        RestoreError::Archive(..)
        | RestoreError::OtherRegion(..)
        | RestoreError::WrongKey { .. }
        | RestoreError::KeyNeeded { .. }
        | RestoreError::KeysDamaged => ErrorKind::Invalid,
        RestoreError::Busy => ErrorKind::Conflict,
        RestoreError::TooNew(..) => ErrorKind::Unsupported,
        RestoreError::KeysNotSpread { .. } => ErrorKind::Unavailable,
        RestoreError::Cut(..)
        | RestoreError::Refused(..)
        | RestoreError::NotCommitted(..)
        | RestoreError::Interrupted
        | RestoreError::Keyring(..) => ErrorKind::Failed,
    };
    let text = error.to_string();
    let refusal =
        if error.is_about_the_key() { ApiError::bad_request(text) } else { ApiError::internal(text) };
    refusal.with_kind(kind)
}

pub(crate) fn key_error(error: KeyError) -> ApiError {
    let kind = match error {
        KeyError::NoKey | KeyError::NotSpread { .. } => ErrorKind::Unavailable,
        KeyError::Keyring(..)
        | KeyError::Damaged(..)
        | KeyError::NotCommitted(..)
        | KeyError::Refused(..) => ErrorKind::Failed,
    };
    ApiError::internal(wire::with_causes(&error)).with_kind(kind)
}

pub(crate) fn save_error(error: SaveError) -> ApiError {
    let kind = match &error {
        SaveError::KeyElsewhere(_) => ErrorKind::Unavailable,
        SaveError::Write(_) | SaveError::Interrupted | SaveError::KeyFile(_) | SaveError::Keyring(_) => {
            ErrorKind::Failed
        }
    };
    ApiError::internal(error.to_string()).with_kind(kind)
}

pub(crate) fn membership_error(error: MembershipFailure) -> ApiError {
    let kind = match &error {
        MembershipFailure::Unknown(_) => ErrorKind::NotFound,
        MembershipFailure::Leads(_) | MembershipFailure::Alive(_) => ErrorKind::Conflict,
        MembershipFailure::NoQuorum(_)
        | MembershipFailure::Refused(MembershipError::NotLeader { .. } | MembershipError::Unavailable) => {
            ErrorKind::Unavailable
        }
        MembershipFailure::NoHandOver(_)
        | MembershipFailure::NotJoined(_)
        | MembershipFailure::Refused(_) => ErrorKind::Failed,
    };
    ApiError::internal(error.to_string()).with_kind(kind)
}
