//! The [`ServerLink`] of a client, as calls on its connection.
//!
//! Limits: [`PUSHES`] pushes wait for the client.

use std::sync::Arc;
use std::time::{Duration, SystemTime};

use client::{BoxFuture, DataAnswer, DataPlace, DataRequest, LinkError, Registered, ServerLink, Watched};
use futures::FutureExt as _;
use model::catalog::CatalogPush;
use model::link::{ClientMessage, LINK_VERSION, OLDEST_LINK_VERSION, ServerMessage};
use model::lookup::{Findings, LookUp};
use model::{
    AllocId, AllocUpdate, Blob, CLOCK_SKEW, CsiClaim, IdentityName, MeshCertificate, Name, Nanos, Node,
    NodeEvent, SignedIdentity, Timestamp,
};
use tokio::net::UnixListener;
use tokio::sync::mpsc;

use super::QuicLink;
use crate::server_link::call_failure::CallFailure;

/// Pushes that may wait to be looked at.
const PUSHES: usize = 64;
const CATALOG_PUSHES: usize = 4;

/// The link as a client holds it.
pub struct Link(pub Arc<QuicLink>);

impl Link {
    fn tell(&self, message: ClientMessage) -> BoxFuture<'_, Result<(), LinkError>> {
        Box::pin(async move { Ok(self.0.call(message).await.map(|_| ())?) })
    }
}

impl ServerLink for Link {
    fn connect(&self) -> BoxFuture<'_, Result<(), LinkError>> {
        Box::pin(async { Ok(self.0.connection().await.map(drop)?) })
    }

    fn register(&self, mut node: Node) -> BoxFuture<'_, Result<Registered, LinkError>> {
        Box::pin(async move {
            let carrier = self.0.connection().await?.carrier();
            node.attributes.insert(Node::TRANSPORT.into(), carrier.as_str().into());
            let introduction = self.0.introduction.get().cloned();
            let message = ClientMessage::Register {
                version: OLDEST_LINK_VERSION,
                newest: LINK_VERSION,
                node: Box::new(node),
                introduction,
            };
            let answer = self.0.call(message).await;
            if let Err(CallFailure::Unavailable(_)) = &answer {
                // The next try asks another server: this one may be cut off from the leader.
                self.0.hang_up("this server cannot register the client");
            }
            match answer? {
                ServerMessage::Registered { ping_every, grace, .. } => {
                    Ok(Registered { ping_every: ping_every.to_duration(), grace: grace.to_duration() })
                }
                ServerMessage::Outdated(epoch) => Err(LinkError::Outdated(epoch)),
                other => Err(LinkError::Unavailable(format!("unexpected answer {other:?}"))),
            }
        })
    }

    fn ping(&self) -> BoxFuture<'_, Result<Duration, LinkError>> {
        // The connection itself pings; what is left to find out is whether it is there.
        let state = self.0.state();
        let connected = state.connection.as_ref().is_some_and(|connection| !connection.is_closed());
        let lost = || LinkError::Unavailable("the connection has ended".to_owned());
        Box::pin(std::future::ready(if connected { Ok(state.ping_every) } else { Err(lost()) }))
    }

    fn update(&self, updates: Vec<AllocUpdate>) -> BoxFuture<'_, Result<(), LinkError>> {
        self.tell(ClientMessage::Update(updates))
    }

    fn data(&self, request: DataRequest) -> BoxFuture<'_, (DataAnswer, DataPlace)> {
        Box::pin(super::alloc_data::ask(self.0.api(), request))
    }

    fn events(&self, events: Vec<NodeEvent>) -> BoxFuture<'_, Result<(), LinkError>> {
        self.tell(ClientMessage::Events(events))
    }

    fn leaving(&self, back_in: Nanos) -> BoxFuture<'_, Result<(), LinkError>> {
        self.tell(ClientMessage::Leaving { back_in })
    }

    fn drain(&self, deadline: Nanos, ignore_system_jobs: bool) -> BoxFuture<'_, Result<(), LinkError>> {
        self.tell(ClientMessage::Drain { deadline, ignore_system_jobs })
    }

    fn date(&self) -> BoxFuture<'_, Option<Timestamp>> {
        Box::pin(async move {
            let date = match self.0.call(ClientMessage::Date).await {
                Ok(ServerMessage::Date(date)) => date,
                // Older servers tell it only once.
                Ok(_) | Err(_) => {
                    self.0.state().date.map(|(date, told)| date + Nanos::from(told.elapsed()))?
                }
            };
            if date.distance(SystemTime::now().into()) > CLOCK_SKEW {
                telemetry::metrics::count("nomad.client.clock_mismatch", 1);
            }
            Some(date)
        })
    }

    fn look_up(&self, look_up: LookUp) -> BoxFuture<'_, Result<Findings, LinkError>> {
        Box::pin(async move {
            match self.0.call(ClientMessage::LookUp(look_up)).await? {
                ServerMessage::Found(findings) => Ok(findings),
                other => Err(LinkError::Unavailable(format!("unexpected answer {other:?}"))),
            }
        })
    }

    fn identities(
        &self,
        alloc: AllocId,
        wanted: Vec<IdentityName>,
    ) -> BoxFuture<'_, Result<Vec<SignedIdentity>, LinkError>> {
        Box::pin(async move {
            match self.0.call(ClientMessage::Identities { alloc, wanted }).await? {
                ServerMessage::Identities(signed) => Ok(signed),
                other => Err(LinkError::Unavailable(format!("unexpected answer {other:?}"))),
            }
        })
    }

    fn claim_volume(&self, alloc: AllocId, volume: Name) -> BoxFuture<'_, Result<CsiClaim, LinkError>> {
        Box::pin(async move {
            match self.0.call(ClientMessage::ClaimVolume { alloc, volume }).await? {
                ServerMessage::Claim(claim) => Ok(claim),
                other => Err(LinkError::Unavailable(format!("unexpected answer {other:?}"))),
            }
        })
    }

    fn mesh_certificates(
        &self,
        alloc: AllocId,
        service: Name,
        public_key: Blob,
    ) -> BoxFuture<'_, Result<Vec<MeshCertificate>, LinkError>> {
        Box::pin(async move {
            match self.0.call(ClientMessage::MeshCertificates { alloc, service, public_key }).await? {
                ServerMessage::MeshCertificates(signed) => Ok(signed),
                other => Err(LinkError::Unavailable(format!("unexpected answer {other:?}"))),
            }
        })
    }

    fn watch_catalog(&self, namespaces: Vec<Name>) -> mpsc::Receiver<CatalogPush> {
        let (pushes, receiver) = mpsc::channel(CATALOG_PUSHES);
        let link = Arc::clone(&self.0);
        let watch = async move {
            if let Err(error) = link.watch_catalog(namespaces, pushes).await {
                tracing::debug!(%error, "cannot watch the catalog");
            }
        };
        tokio::spawn(watch.boxed());
        receiver
    }

    fn serve_api(&self, listener: UnixListener) -> BoxFuture<'static, ()> {
        let api = self.0.api();
        Box::pin(async move {
            if let Some(api) = api {
                api.serve_task(listener).await;
            }
        })
    }

    fn watch(&self) -> mpsc::Receiver<Watched> {
        let (pushes, receiver) = mpsc::channel(PUSHES);
        let link = Arc::clone(&self.0);
        let watch = async move {
            if let Err(error) = link.watch(pushes).await {
                tracing::debug!(%error, "cannot watch allocations");
            }
        };
        tokio::spawn(watch.boxed());
        receiver
    }
}
