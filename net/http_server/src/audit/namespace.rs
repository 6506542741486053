//! The namespace in which a handler checked its caller's rights. A body or an object's ID may name another than the query.
//!
//! An agent that forwards a request asks for it with a header, and takes it out of the answer. Users never get it, since it
//! would tell them about objects that they may not see.
//!
//! Limits: older agents do not report it, and a WebSocket is checked only after its answer.

use std::sync::Arc;

use axum::extract::Request;
use axum::response::Response;
use http::{Extensions, HeaderValue};
use parking_lot::Mutex;
use wire::Role;
use wire::http::ListenerKind;

use crate::answer::ReplyBody;
use crate::forward::CHECKED_NAMESPACE;
use crate::{ApiError, Reply};

/// The length of the longest valid name.
const MAX_NAME: usize = 128;

/// A slot that a request shares with its handler; without one if nobody would read it.
#[derive(Clone, Debug, Default)]
pub(crate) struct CheckedNamespace(Option<Arc<Slot>>);

#[derive(Debug)]
struct Slot {
    name: Mutex<Option<String>>,
    is_asked_for: bool,
}

impl CheckedNamespace {
    /// Gives a request a slot if it is audited here or was forwarded by an agent.
    pub(crate) fn attach(request: &mut Request, is_audited: bool) -> Self {
        let peer = request.extensions().get::<ListenerKind>().and_then(ListenerKind::quic_peer);
        let is_agent = peer.is_some_and(|peer| matches!(peer.role, Role::Server | Role::Client));
        let is_asked_for = is_agent && request.headers().contains_key(CHECKED_NAMESPACE);
        if !is_audited && !is_asked_for {
            return Self::default();
        }

        let checked = Self(Some(Arc::new(Slot { name: Mutex::new(None), is_asked_for })));
        request.extensions_mut().insert(checked.clone());
        checked
    }

    pub(crate) fn of(extensions: &Extensions) -> Self {
        extensions.get::<Self>().cloned().unwrap_or_default()
    }

    /// Notes a check. Several namespaces become `*`.
    pub(crate) fn note(&self, namespace: &str) {
        let Some(slot) = self.0.as_ref().filter(|_| !namespace.is_empty()) else { return };
        let mut name = slot.name.lock();
        let differs = name.as_deref().is_some_and(|known| known != namespace);
        *name = Some(if differs { "*".to_owned() } else { namespace.chars().take(MAX_NAME).collect() });
    }

    pub(super) fn name(&self) -> Option<String> {
        self.0.as_ref()?.name.lock().clone()
    }

    /// Takes another agent's report out of its answer. It counts unless this agent has checked by itself.
    pub(crate) fn take_from(&self, outcome: &mut Result<Reply, ApiError>) {
        if let Ok(Reply { body: ReplyBody::Response(response), .. }) = outcome
            && let Some(value) = response.headers_mut().remove(CHECKED_NAMESPACE)
            && self.name().is_none()
        {
            self.note(&String::from_utf8_lossy(value.as_bytes()));
        }
    }

    /// Reports it to the agent that asked.
    pub(crate) fn report(&self, response: &mut Response) {
        if self.0.as_ref().is_some_and(|slot| slot.is_asked_for)
            && let Some(value) = self.name().and_then(|name| HeaderValue::from_bytes(name.as_bytes()).ok())
        {
            response.headers_mut().insert(CHECKED_NAMESPACE, value);
        }
    }
}

#[cfg(test)]
mod tests {
    use axum::body::Body;
    use wire::{PeerIdentity, Region};

    use super::*;

    fn asked_by(role: Role) -> CheckedNamespace {
        let peer = PeerIdentity { role, region: Region::new("eu").unwrap(), key_fingerprint: [0; 32] };
        let mut request = Request::new(Body::empty());
        request.headers_mut().insert(CHECKED_NAMESPACE, HeaderValue::from_static("1"));
        request.extensions_mut().insert(ListenerKind::Quic(Arc::new(peer)));
        CheckedNamespace::attach(&mut request, true)
    }

    #[test]
    fn the_namespace_reaches_the_forwarding_agent_but_not_the_user() {
        let (follower, leader) = (asked_by(Role::Cli), asked_by(Role::Server));
        let mut response = Response::new(Body::empty());
        leader.note("red");
        leader.report(&mut response);

        let mut outcome = Ok(Reply::new(ReplyBody::Response(Box::new(response))));
        follower.take_from(&mut outcome);
        assert_eq!(follower.name().as_deref(), Some("red"));

        let Ok(Reply { body: ReplyBody::Response(mut response), .. }) = outcome else {
            panic!("no response")
        };
        follower.report(&mut response);
        assert!(response.headers().is_empty());
    }
}
