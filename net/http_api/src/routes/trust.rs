//! `/v1/tls/…`: the authority of the region, and how a new host gets its first certificate. Not part of Nomad's API.

use std::sync::Arc;
use std::time::Duration;

use api::request::{HostCertificateRequest, JoinTokenRequest, RolloverRequest, SecretText};
use api::view::{AuthorityView, HostCertificateView, JoinTokenSocket, JoinTokenView, RolloverView};
use http::StatusCode;
use pki::admission::{Inviter, may_invite};
use pki::rollover::{Stage, Step};
use trust::redeem::{Redeemed, Redemption};
use wire::Role;
use wire::ca::Presented;
use wire::http::ListenerKind;

use super::lifetime;
use crate::answer::ReplyBody;
use crate::authorize::{Capability, Scope};
use crate::cluster::Cluster;
use crate::route::{Method, Reach, handler};
use crate::{ApiError, Call, Json, Membership, Renewal, Reply, Rollover, Route};

/// Longest time that a token may be valid.
const MAX_TTL: Duration = Duration::from_secs(24 * 3600);
/// The default lifetime of a token.
const DEFAULT_TTL: Duration = Duration::from_secs(15 * 60);

/// The media type of bodies that only agents send, whose fields are not public.
const BETWEEN_AGENTS: &str = "application/json";
const PEM: &str = "application/x-pem-file";

const NOT_INVITING: &str = "a join token takes a management token of ACLs; without one, only root on the server itself gets it: \
                            run 'nomadctl tls token' there";

/// The endpoints of new hosts.
pub(super) fn routes<C: Cluster>() -> Vec<Route<C>> {
    let route = Route::<C>::of_cluster;
    let open = |method, path, handler| Route {
        scope: Scope::Open,
        ..route(method, path, &[], Reach::Agent, handler)
    };
    vec![
        route(
            Method::Get,
            "/v1/tls/authority",
            &[Capability::OperatorRead],
            Reach::Agent,
            handler(authority::<C>),
        ),
        route(
            Method::Get,
            "/v1/tls/rollover",
            &[Capability::OperatorRead],
            Reach::Leader,
            handler(rollover::<C>),
        ),
        route(
            Method::Write,
            "/v1/tls/rollover",
            &[Capability::OperatorWrite],
            Reach::Leader,
            handler(roll_over::<C>).takes::<RolloverRequest>(),
        ),
        // Only servers are heard.
        open(Method::Write, "/v1/tls/membership", handler(membership::<C>).consumes(BETWEEN_AGENTS)),
        // The certificate of the connection is the permission.
        open(Method::Write, "/v1/tls/renewal", handler(renewal::<C>).consumes(BETWEEN_AGENTS).produces(PEM)),
        open(Method::Get, "/v1/tls/token", handler(place::<C>)),
        // A token of ACLs is not the only way.
        open(Method::Write, "/v1/tls/token", handler(token::<C>).takes::<JoinTokenRequest>()),
        // The token is the permission.
        open(
            Method::Write,
            "/v1/tls/certificate",
            handler(certificate::<C>).takes::<HostCertificateRequest>(),
        ),
    ]
}

/// `GET /v1/tls/authority`
async fn authority<C: Cluster>(call: Call<C>) -> Result<Json<AuthorityView>, ApiError> {
    let found = call.backend.region_authority()?;
    Json::new(&AuthorityView { region: found.region, ca: found.certificate })
}

/// `GET /v1/tls/rollover`
async fn rollover<C: Cluster>(call: Call<C>) -> Result<Json<RolloverView>, ApiError> {
    Json::new(&rollover_view(call.backend.rollover().await?))
}

/// `PUT /v1/tls/rollover`
async fn roll_over<C: Cluster>(mut call: Call<C>) -> Result<Json<RolloverView>, ApiError> {
    let request: RolloverRequest = call.take().await?;
    let step = match request.step.as_str() {
        "begin" => Step::Begin,
        "renew" => Step::Renew,
        "finish" => Step::Finish,
        _ => return Err(ApiError::bad_request("Step must be begin, renew or finish")),
    };
    Json::new(&rollover_view(call.backend.roll_over(step, request.regardless).await?))
}

fn rollover_view(rollover: Rollover) -> RolloverView {
    let Rollover { stage, authority, other, members, behind_count, behind } = rollover;
    let stage = match stage {
        Stage::Settled => "settled",
        Stage::Introduced => "introduced",
        Stage::Replacing => "replacing",
    };
    RolloverView { stage: stage.to_owned(), authority, other, members, behind_count, behind }
}

/// `PUT /v1/tls/membership`: what a server of the region gives a member over the connection between the two.
async fn membership<C: Cluster>(mut call: Call<C>) -> Result<Reply, ApiError> {
    let caller = call.authorized.caller();
    let is_ours = |peer: &wire::PeerIdentity| {
        peer.role == Role::Server && peer.region.as_str().eq_ignore_ascii_case(call.backend.region())
    };
    if !(caller.is_agent() && caller.via.quic_peer().is_some_and(is_ours)) {
        return Err(ApiError::permission_denied());
    }
    let membership: Membership = call.take().await?;
    call.backend.hold(&membership)?;
    Ok(Reply::empty())
}

/// `PUT /v1/tls/renewal`: an agent gets the certificate of its connection signed anew, as PEM.
async fn renewal<C: Cluster>(mut call: Call<C>) -> Result<Reply, ApiError> {
    let peer = call.authorized.caller().via.quic_peer().cloned();
    let shown = peer.zip(call.parts.extensions.get::<Arc<Presented>>().cloned());
    let (peer, presented) = shown.ok_or_else(ApiError::permission_denied)?;
    let member: Result<Renewal, _> = serde_json::from_slice(&call.take_body().await?);
    let member = member.map_err(|error| ApiError::bad_request(error.to_string()))?;
    let certificate = call.backend.renew_certificate((&peer, &presented), &member).await?;
    Ok(Reply::new(ReplyBody::Bytes(PEM, certificate.into())))
}

/// `GET /v1/tls/token`: where this host's root gets one without a token of ACLs.
async fn place<C: Cluster>(call: Call<C>) -> Result<Json<JoinTokenSocket>, ApiError> {
    Json::new(&JoinTokenSocket { socket: call.backend.own_socket() })
}

/// `PUT /v1/tls/token`
async fn token<C: Cluster>(mut call: Call<C>) -> Result<Json<JoinTokenView>, ApiError> {
    let caller = call.authorized.caller();
    let inviter = match (&caller.token, &caller.via) {
        // The route is open, so nobody has looked at the token yet. Without ACLs there is no access.
        (Some(_), _) => {
            let permit = call.backend.authenticate(caller).await?;
            if permit.access().is_some() && permit.is_management() {
                Inviter::Management
            } else {
                Inviter::Other
            }
        }
        // The socket of a task takes nobody without a token.
        (None, ListenerKind::Unix) => Inviter::OwnSocket,
        (None, ListenerKind::Tcp { .. } | ListenerKind::Quic(_)) => Inviter::Other,
    };
    if !may_invite(inviter) {
        return Err(ApiError::new(StatusCode::FORBIDDEN, NOT_INVITING));
    }
    let request: JoinTokenRequest = call.take().await?;
    let role = match request.role.as_str() {
        "server" => Role::Server,
        "client" => Role::Client,
        _ => return Err(ApiError::bad_request("Role must be server or client")),
    };
    let valid = match lifetime::parse(&request.ttl, "TTL")? {
        None => DEFAULT_TTL,
        Some(nanos) => Duration::from_nanos(u64::try_from(nanos.0).unwrap_or(0)),
    };
    if valid.is_zero() || valid > MAX_TTL {
        return Err(ApiError::bad_request("TTL must be a positive number of nanoseconds, a day at most"));
    }
    let token = call.backend.join_token(role, valid)?;
    Json::new(&JoinTokenView { token: SecretText(token), ttl: u64::try_from(valid.as_nanos()).unwrap_or(0) })
}

/// `PUT /v1/tls/certificate`
async fn certificate<C: Cluster>(mut call: Call<C>) -> Result<Json<HostCertificateView>, ApiError> {
    let address = match &call.authorized.caller().via {
        ListenerKind::Tcp { peer, .. } => Some(peer.ip()),
        ListenerKind::Unix | ListenerKind::Quic(_) => None,
    };
    let HostCertificateRequest { token, request, proof } = call.take().await?;
    let host = Redemption { token: token.0, request, proof: proof.0, address };
    let Redeemed { certificate, ca, proof } = call.backend.certify_host(&host)?;
    Json::new(&HostCertificateView { certificate, ca, proof })
}
