//! Errors of writes, as the API answers them.

use control::request::RequestError;
use http::StatusCode;
use state::ApplyError;

use crate::ApiError;

/// Says why a request was refused before it reached the log.
pub(crate) fn refused(error: RequestError) -> ApiError {
    let text = error.to_string();
    match error {
        RequestError::JobNotFound(_)
        | RequestError::NodeNotFound(_)
        | RequestError::AllocNotFound(_)
        | RequestError::DeploymentNotFound(_) => ApiError::not_found(text),
        RequestError::EvalPriority
        | RequestError::NoJobId
        | RequestError::Volume(_)
        | RequestError::Restart(_)
        | RequestError::BrokenCanary(_)
        | RequestError::ChildChanged { .. } => ApiError::bad_request(text),
        RequestError::PermissionDenied => ApiError::permission_denied(),
        RequestError::RegistrationRejected
        | RequestError::HostNamespace { .. }
        | RequestError::NodeSecret(_) => ApiError::new(StatusCode::FORBIDDEN, text),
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
        | RequestError::Scale(_)
        | RequestError::TooManyUpdates { .. } => ApiError::internal(text),
    }
}

/// Says why a committed command changed nothing.
pub(super) fn not_applied(error: &ApplyError) -> ApiError {
    ApiError::internal(error.to_string())
}
