//! Calls to a plugin through the client that runs it.
//!
//! Limits: a client answers within [`CALL_LIMIT`]; a user's request is retried for [`PATIENCE`].

use std::time::Duration;

use control::csi::controllers;
use model::document::GoMap;
use model::lookup::Items;
use model::{
    ControllerCall, ControllerCapability, CsiError, CsiNodePlugin, CsiOperation, CsiRequest, CsiResponse,
    CsiVolume, NodeId, csi_backoff,
};
use tokio::time::{Instant, timeout};

use crate::cluster::Cluster;
use crate::routes::ask_node;
use crate::{ApiError, ErrorKind};

/// Longer than a client waits for its plugin.
const CALL_LIMIT: Duration = Duration::from_secs(150);
/// The time for which a user's request is retried.
pub(crate) const PATIENCE: Duration = Duration::from_secs(60);

/// The plugin of a volume, with the secrets to pass to it.
pub(crate) struct Plugin<'a, C> {
    pub(crate) backend: &'a C,
    pub(crate) volume: &'a CsiVolume,
    pub(crate) secrets: GoMap,
}

impl<'a, C: Cluster> Plugin<'a, C> {
    /// The plugin of a registered volume, with the secrets that are stored for it.
    pub(crate) fn of(backend: &'a C, volume: &'a CsiVolume) -> Result<Self, CsiError> {
        let state = backend.snapshot();
        let sealed = state.csi().details(volume).secrets.as_ref();
        let secrets = sealed.map(|sealed| backend.unseal_items(&volume.secrets_key(), sealed)).transpose();
        let unreadable = |error: ApiError| {
            CsiError::transient(format!("cannot read the volume's secrets: {}", error.text()))
        };
        Ok(Self { backend, volume, secrets: secrets.map_err(unreadable)?.unwrap_or_default() })
    }

    /// The controller that gets the calls, and its node.
    pub(crate) fn controller(&self) -> Result<(NodeId, CsiNodePlugin), CsiError> {
        let (state, id) = (self.backend.snapshot(), &self.volume.plugin_id);
        let first = controllers(&state, id).next().map(|(node, controller)| (node, controller.clone()));
        first.ok_or_else(|| CsiError::transient(format!("CSI plugin {id} has no controller that is healthy")))
    }

    /// Checks that a controller runs and has a capability; `doing` names it for the user.
    pub(crate) fn require(&self, capability: ControllerCapability, doing: &str) -> Result<(), ApiError> {
        if self.controller()?.1.controller_can(capability) {
            return Ok(());
        }
        let text = format!("CSI plugin {} does not support {doing}", self.volume.plugin_id);
        Err(ApiError::internal(text).with_kind(ErrorKind::Unsupported))
    }

    /// Calls the controller once.
    pub(crate) async fn try_call(&self, call: ControllerCall) -> Result<CsiResponse, CsiError> {
        self.try_on(self.controller()?.0, CsiOperation::Controller(Box::new(call))).await
    }

    /// Calls the controller, and retries while that may help.
    pub(crate) async fn call(&self, call: ControllerCall) -> Result<CsiResponse, CsiError> {
        retry(|| self.try_call(call.clone())).await
    }

    /// Sends one request to a node.
    pub(crate) async fn try_on(
        &self,
        node: NodeId,
        operation: CsiOperation,
    ) -> Result<CsiResponse, CsiError> {
        let request =
            CsiRequest { volume: self.volume.clone(), secrets: Items(self.secrets.clone()), operation };
        let body = serde_json::to_string(&request).map_err(|error| CsiError::rejected(error.to_string()))?;
        let unreachable = |why: &str| CsiError::transient(format!("cannot reach node {node}: {why}"));
        let answer = timeout(CALL_LIMIT, ask_node(self.backend, node, "csi", body)).await;
        answer
            .map_err(|_| unreachable("the request timed out"))?
            .map_err(|error| unreachable(error.text()))?
    }

    /// Sends a request to a node, and retries while that may help.
    pub(crate) async fn on(&self, node: NodeId, operation: CsiOperation) -> Result<CsiResponse, CsiError> {
        retry(|| self.try_on(node, operation.clone())).await
    }
}

async fn retry<F>(attempt: impl Fn() -> F) -> Result<CsiResponse, CsiError>
where
    F: Future<Output = Result<CsiResponse, CsiError>>,
{
    let (started, mut attempts) = (Instant::now(), 0);
    loop {
        attempts += 1;
        match attempt().await {
            Err(error) if !error.is_final(attempts) && started.elapsed() < PATIENCE => {}
            outcome => return outcome,
        }
        tokio::time::sleep(csi_backoff(attempts)).await;
    }
}
