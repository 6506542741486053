//! Errors of writes, as the API answers them: with Nomad's status, and a kind that says what really happened.

use control::csi::ChangeError;
use control::request::{LaunchError, RequestError, RestartError, ScaleError};
use http::StatusCode;
use state::ApplyError;

use crate::{ApiError, ErrorKind};

/// Says why a request was refused before it reached the log.
pub(crate) fn refused(error: RequestError) -> ApiError {
    ApiError::new(request_status(&error), error.to_string()).with_kind(request_kind(&error))
}

/// Says why a committed command changed nothing.
pub(super) fn not_applied(error: &ApplyError) -> ApiError {
    ApiError::internal(error.to_string()).with_kind(apply_kind(error))
}

fn request_status(error: &RequestError) -> StatusCode {
    match error {
        RequestError::JobNotFound(_)
        | RequestError::NodeNotFound(_)
        | RequestError::AllocNotFound(_)
        | RequestError::DeploymentNotFound(_) => StatusCode::NOT_FOUND,
        RequestError::EvalPriority
        | RequestError::NoJobId
        | RequestError::Volume(_)
        | RequestError::Scale(_)
        | RequestError::OwnStop(_)
        | RequestError::Restart(_)
        | RequestError::BrokenCanary(_)
        | RequestError::ChildChanged { .. } => StatusCode::BAD_REQUEST,
        RequestError::PermissionDenied
        | RequestError::RegistrationRejected
        | RequestError::HostNamespace { .. }
        | RequestError::OutdatedState(..)
        | RequestError::NodeSecret(_) => StatusCode::FORBIDDEN,
        RequestError::DeploymentTerminal { .. }
        | RequestError::OtherRegion { .. }
        | RequestError::NoNamespace { .. }
        | RequestError::NoNodePool { .. }
        | RequestError::InvalidJob(_)
        | RequestError::JobModifyIndex { .. }
        | RequestError::ParentJob { .. }
        | RequestError::PriorVersion { .. }
        | RequestError::RevertToCurrent
        | RequestError::VersionNotFound { .. }
        | RequestError::Launch(_)
        | RequestError::TooManyUpdates { .. } => StatusCode::INTERNAL_SERVER_ERROR,
    }
}

fn request_kind(error: &RequestError) -> ErrorKind {
    match error {
        RequestError::JobNotFound(..)
        | RequestError::NodeNotFound(..)
        | RequestError::AllocNotFound(..)
        | RequestError::DeploymentNotFound(..)
        | RequestError::NoNamespace { .. }
        | RequestError::NoNodePool { .. }
        | RequestError::VersionNotFound { .. } => ErrorKind::NotFound,
        RequestError::EvalPriority
        | RequestError::NoJobId
        | RequestError::ChildChanged { .. }
        | RequestError::OtherRegion { .. }
        | RequestError::InvalidJob(..)
        | RequestError::ParentJob { .. }
        | RequestError::RevertToCurrent
        | RequestError::TooManyUpdates { .. } => ErrorKind::Invalid,
        RequestError::BrokenCanary(..)
        | RequestError::OwnStop(..)
        | RequestError::DeploymentTerminal { .. }
        | RequestError::JobModifyIndex { .. }
        | RequestError::PriorVersion { .. } => ErrorKind::Conflict,
        RequestError::PermissionDenied
        | RequestError::RegistrationRejected
        | RequestError::HostNamespace { .. }
        | RequestError::OutdatedState(..)
        | RequestError::NodeSecret(..) => ErrorKind::PermissionDenied,
        RequestError::Launch(error) => launch_kind(error),
        RequestError::Scale(error) => scale_kind(error),
        RequestError::Restart(error) => restart_kind(error),
        RequestError::Volume(error) => volume_kind(error),
    }
}

fn launch_kind(error: &LaunchError) -> ErrorKind {
    match error {
        LaunchError::NoParameterizedJob => ErrorKind::NotFound,
        LaunchError::NotTracked(..) | LaunchError::Stopped(..) => ErrorKind::Conflict,
        LaunchError::TooOften(..) => ErrorKind::Unavailable,
        LaunchError::NotPeriodic
        | LaunchError::NotDispatched
        | LaunchError::NotParameterized(..)
        | LaunchError::PayloadTooLong { .. }
        | LaunchError::PayloadRequired
        | LaunchError::PayloadForbidden
        | LaunchError::MetaMissing(..)
        | LaunchError::MetaUnknown(..)
        | LaunchError::IdPrefix(..)
        | LaunchError::Priority { .. } => ErrorKind::Invalid,
    }
}

fn scale_kind(error: &ScaleError) -> ErrorKind {
    match error {
        ScaleError::UnknownGroup(..) => ErrorKind::NotFound,
        ScaleError::ActiveDeployment(..)
        | ScaleError::NoneLeftUp { .. }
        | ScaleError::RetriesFailure { .. } => ErrorKind::Conflict,
        ScaleError::NoGroup
        | ScaleError::CountWithError
        | ScaleError::NegativeCount
        | ScaleError::OnEachNode(..)
        | ScaleError::TooMany { .. }
        | ScaleError::BelowMinimum { .. }
        | ScaleError::AboveMaximum { .. } => ErrorKind::Invalid,
    }
}

fn restart_kind(error: &RestartError) -> ErrorKind {
    match error {
        RestartError::UnknownGroup(..) => ErrorKind::NotFound,
        RestartError::NothingRuns | RestartError::CannotWait(..) => ErrorKind::Conflict,
        RestartError::OldClient(..) => ErrorKind::Unsupported,
    }
}

fn volume_kind(error: &ChangeError) -> ErrorKind {
    match error {
        ChangeError::InUse(..) => ErrorKind::Conflict,
        ChangeError::Fixed(..) | ChangeError::Shrinks(..) | ChangeError::Canaries { .. } => {
            ErrorKind::Invalid
        }
    }
}

fn apply_kind(error: &ApplyError) -> ErrorKind {
    match error {
        ApplyError::JobNotFound(..)
        | ApplyError::VersionNotFound(..)
        | ApplyError::NoVersionToTag { .. }
        | ApplyError::TagNotFound { .. }
        | ApplyError::ServiceNotFound(..)
        | ApplyError::NoRestartInProgress(..)
        | ApplyError::NoRebalanceInProgress
        | ApplyError::NodeNotFound(..)
        | ApplyError::AllocNotFound(..)
        | ApplyError::DeploymentNotFound(..)
        | ApplyError::NamespaceNotFound(..)
        | ApplyError::RootKeyNotFound(..)
        | ApplyError::NodePoolNotFound(..)
        | ApplyError::AclTokensNotFound(..)
        | ApplyError::OneTimeTokenNotFound
        | ApplyError::AclRoleNotFound
        | ApplyError::AclAuthMethodNotFound(..)
        | ApplyError::AclBindingRuleNotFound
        | ApplyError::QuotaNotFound(..)
        | ApplyError::IntentionNotFound
        | ApplyError::VolumeNotFound(..)
        | ApplyError::VolumeClaimNotFound(..) => ErrorKind::NotFound,
        ApplyError::JobModifyIndex { .. }
        | ApplyError::LaunchedAlready(..)
        | ApplyError::DispatchedAlready(..)
        | ApplyError::TagTaken { .. }
        | ApplyError::RestartInProgress(..)
        | ApplyError::RebalanceInProgress
        | ApplyError::NodeDraining(..)
        | ApplyError::BrokerEnabled
        | ApplyError::PlansOvertaken
        | ApplyError::DeploymentTerminal(..)
        | ApplyError::CanariesUnhealthy(..)
        | ApplyError::NamespaceInUse(..)
        | ApplyError::NamespaceHasVariables(..)
        | ApplyError::NamespaceHasVolumes(..)
        | ApplyError::NamespaceHasCsiVolumes(..)
        | ApplyError::VariableConflict(..)
        | ApplyError::VariableLocked(..)
        | ApplyError::RootKeyActive(..)
        | ApplyError::RootKeyInUse(..)
        | ApplyError::NodePoolInUse(..)
        | ApplyError::AclBootstrapped { .. }
        | ApplyError::AclRoleNameTaken(..)
        | ApplyError::IntentionExists
        | ApplyError::TooManyIntentions
        | ApplyError::QuotaInUse { .. }
        | ApplyError::QuotaExceeded { .. }
        | ApplyError::VolumeNameTaken { .. }
        | ApplyError::VolumeInUse { .. }
        | ApplyError::CsiVolumeExists(..)
        | ApplyError::VolumePublished { .. }
        | ApplyError::NotAdoptable(..) => ErrorKind::Conflict,
        ApplyError::DependencyCycle(..)
        | ApplyError::RestoreTooLarge
        | ApplyError::RestoreDamaged(..)
        | ApplyError::BuiltIn(..) => ErrorKind::Invalid,
        ApplyError::NodeSecret(..) => ErrorKind::PermissionDenied,
        ApplyError::RestoreIncomplete { .. } => ErrorKind::Failed,
    }
}
