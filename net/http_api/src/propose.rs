//! Writes in the name of a request's caller.

use std::sync::Arc;

use futures::future::BoxFuture;
use state::{Applied, Author, Command, Origin};

use crate::cluster::Cluster;
use crate::{ApiError, Call};

/// The way from a request to the log.
pub(crate) trait Propose {
    /// Describes the caller for the history.
    fn origin(&self) -> Origin;

    /// Has the region agree on a command.
    fn propose(&self, command: Command) -> BoxFuture<'_, Result<Arc<Applied>, ApiError>>;
}

impl<C: Cluster> Propose for Call<C> {
    fn origin(&self) -> Origin {
        let author = match self.authorized.access() {
            Some(access) if let Some(workload) = access.permit.workload() => Author::Workload {
                namespace: workload.namespace.as_str().into(),
                job: workload.job.as_str().into(),
            },
            Some(access) if !access.accessor.is_empty() => {
                let state = self.backend.snapshot();
                let name = state.acl_token(&access.accessor).map_or("", |token| &token.name);
                Author::Token { accessor: access.accessor.as_str().into(), name: name.into() }
            }
            _ => Author::Anonymous,
        };
        Origin { author, reverts_to: None }
    }

    fn propose(&self, command: Command) -> BoxFuture<'_, Result<Arc<Applied>, ApiError>> {
        self.backend.propose(Some(self.origin()), command)
    }
}
