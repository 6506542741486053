//! Signing the certificates of mesh proxies, for the clients that are connected to this server.

use control::mesh_identity::{CLOCK_TOLERANCE, LIFETIME, identities};
use model::link::ServerMessage;
use model::{AllocId, Blob, MeshCertificate, NodeId, SpiffeId};
use wire::frame::Refusal;

use crate::peers::Local;
use crate::seed::now;

/// Answers a node's request for the certificates of the proxy of `service`.
pub(crate) fn sign(
    local: &Local,
    node: NodeId,
    alloc: AllocId,
    service: &str,
    public_key: &Blob,
) -> Result<ServerMessage, Refusal> {
    let state = local.store.snapshot();
    let ids = match identities(&state, node, alloc, service) {
        Ok(ids) => ids,
        Err(error) => {
            tracing::warn!(%node, service, %error, "refused a mesh certificate");
            return Ok(ServerMessage::Refused { reason: error.to_string().into() });
        }
    };

    let issuer = local.active_key(&state).map_err(|error| Refusal::new(503, error.to_string()))?;
    let (not_before, not_after) = (now() - CLOCK_TOLERANCE, now() + LIFETIME);
    let sign = |id: SpiffeId| {
        let signed = local.keyring.sign_mesh_certificate(
            issuer,
            &id.to_string(),
            &public_key.0,
            not_before..not_after,
        );
        let certificate = signed.map_err(|error| Refusal::new(400, error.to_string()))?;
        Ok(MeshCertificate { service: id.service.name, issuer, not_before, not_after, certificate })
    };
    ids.into_iter().map(sign).collect::<Result<_, _>>().map(ServerMessage::MeshCertificates)
}
