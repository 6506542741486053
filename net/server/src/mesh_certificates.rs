//! Signing the certificates of mesh proxies, for the clients that are connected to this server.

use control::mesh_identity::{CLOCK_TOLERANCE, LIFETIME, identities};
use model::link::ServerMessage;
use model::{AllocId, Blob, MeshCertificate, NodeId, RootKeyId, SpiffeId};
use state::State;
use wire::frame::Refusal;

use crate::peers::Local;
use crate::seed::now;

/// The rotations that a proxy may miss. Each adds about 400 bytes to a handshake.
const MAX_CROSS_SIGNED: usize = 6;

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
    let cross_signed = cross_sign(local, &state, issuer);
    let sign = |id: SpiffeId| {
        let signed = local.keyring.sign_mesh_certificate(
            issuer,
            &id.to_string(),
            &public_key.0,
            not_before..not_after,
        );
        let certificate = signed.map_err(|error| Refusal::new(400, error.to_string()))?;
        Ok(MeshCertificate {
            service: id.service.name,
            issuer,
            not_before,
            not_after,
            certificate,
            cross_signed: cross_signed.clone(),
        })
    };
    ids.into_iter().map(sign).collect::<Result<_, _>>().map(ServerMessage::MeshCertificates)
}

/// Has the keys that were active last vouch for the issuer.
fn cross_sign(local: &Local, state: &State, issuer: RootKeyId) -> Vec<Blob> {
    let mut earlier: Vec<_> =
        state.root_keys().filter(|key| key.id != issuer && key.active_index > 0).collect();
    earlier.sort_by_key(|key| key.active_index);
    let signed =
        earlier.iter().rev().filter_map(|key| local.keyring.cross_sign_mesh_root(issuer, key.id).ok());
    signed.take(MAX_CROSS_SIGNED).collect()
}
