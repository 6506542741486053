//! Failures of snapshots and of changes to the group of servers, as the API answers them.

use http_api::{ApiError, ErrorKind};
use raft::MembershipError;
use server::{MembershipFailure, RestoreError, SaveError};

pub(crate) fn not_saved(error: SaveError) -> ApiError {
    let kind = match &error {
        SaveError::KeyElsewhere(_) => ErrorKind::Unavailable,
        SaveError::Write(_) | SaveError::Interrupted | SaveError::KeyFile(_) | SaveError::Keyring(_) => {
            ErrorKind::Failed
        }
    };
    ApiError::internal(error.to_string()).with_kind(kind)
}

pub(crate) fn not_restored(error: RestoreError) -> ApiError {
    let kind = match &error {
        RestoreError::Archive(_)
        | RestoreError::Cut(_)
        | RestoreError::WrongKey { .. }
        | RestoreError::KeyNeeded { .. }
        | RestoreError::KeysDamaged => ErrorKind::Invalid,
        RestoreError::Busy => ErrorKind::Conflict,
        RestoreError::TooNew(_) => ErrorKind::Unsupported,
        RestoreError::NotCommitted(_) | RestoreError::KeysNotSpread { .. } => ErrorKind::Unavailable,
        RestoreError::Refused(_) | RestoreError::Interrupted | RestoreError::Keyring(_) => ErrorKind::Failed,
    };
    let text = error.to_string();
    let answer =
        if error.is_about_the_key() { ApiError::bad_request(text) } else { ApiError::internal(text) };
    answer.with_kind(kind)
}

pub(crate) fn group_unchanged(error: MembershipFailure) -> ApiError {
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
