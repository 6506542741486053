//! Writing the lines of requests.

use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::SystemTime;

use axum::extract::Request;
use http::{StatusCode, header};
use parking_lot::Mutex;
use primitives::{EvalId, Timestamp};
use serde_json::json;
use telemetry::log::{FileSettings, LogFile};
use wire::http::ListenerKind;

use super::event::{self, Event};
use super::{AuditFilter, CheckedNamespace, Stage};
use crate::answer::ReplyBody;
use crate::authorize::Permit;
use crate::{ApiError, Reply};

/// The settings of the audit log.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct AuditSettings {
    /// The file.
    pub file: FileSettings,
    /// Carries out no request whose line cannot be written.
    pub enforced: bool,
    /// Filters for events to omit.
    pub filters: Vec<AuditFilter>,
}

/// An open audit log.
#[derive(Debug)]
pub struct Audit {
    file: Mutex<LogFile>,
    enforced: bool,
    filters: Vec<AuditFilter>,
    /// Sets the ids of this agent's lines apart from those of others.
    seed: u128,
    count: AtomicU64,
}

impl Audit {
    /// Opens the log; what is in it stays.
    ///
    /// # Errors
    /// The file cannot be written.
    pub fn open(settings: AuditSettings, seed: u128) -> std::io::Result<Audit> {
        let AuditSettings { file, enforced, filters } = settings;
        let file = Mutex::new(LogFile::open(file)?);
        Ok(Audit { file, enforced, filters, seed, count: AtomicU64::new(0) })
    }

    /// Notes what is known of a request that came in.
    pub(crate) fn note(self: &Arc<Self>, request: &Request, via: &ListenerKind) -> Recording {
        let number = self.count.fetch_add(1, Ordering::Relaxed);
        let agent = request.headers().get(header::USER_AGENT).and_then(|value| value.to_str().ok());
        let query = crate::Query::parse(request.uri().query().unwrap_or_default());
        let event = Event {
            id: EvalId::derive(&[self.seed, u128::from(number)]).to_string(),
            time: now(),
            method: request.method().to_string(),
            path: request.uri().path().to_owned(),
            endpoint: event::endpoint(request.uri()),
            namespace: query.map(|query| query.namespace).unwrap_or_default(),
            from: event::origin(via),
            agent: agent.unwrap_or_default().to_owned(),
            auth: serde_json::Value::Null,
        };
        Recording { audit: Arc::clone(self), event, namespace: CheckedNamespace::of(request.extensions()) }
    }
}

/// A request that was recorded and is being carried out.
#[derive(Debug)]
pub(crate) struct Recording {
    audit: Arc<Audit>,
    event: Event,
    namespace: CheckedNamespace,
}

impl Recording {
    /// Records that the request came in; without a permit its token is worth nothing.
    ///
    /// # Errors
    /// The line cannot be written, and has to be.
    pub(crate) fn received(mut self, permit: Option<&dyn Permit>) -> Result<Recording, ApiError> {
        self.event.auth = event::auth(permit);
        self.write(Stage::Received, None)?;
        Ok(self)
    }

    /// Records what became of the request, and hands it on.
    ///
    /// # Errors
    /// That of the request; or its line cannot be written, and has to be.
    pub(crate) fn complete(mut self, outcome: Result<Reply, ApiError>) -> Result<Reply, ApiError> {
        if let Some(namespace) = self.namespace.name() {
            self.event.namespace = namespace;
        }
        let response = match &outcome {
            Ok(reply) => json!({ "status_code": status_of(reply).as_u16() }),
            Err(error) => json!({ "status_code": error.status().as_u16(), "error": error.text() }),
        };
        self.write(Stage::Complete, Some(response))?;
        outcome
    }

    fn write(&self, stage: Stage, response: Option<serde_json::Value>) -> Result<(), ApiError> {
        let (audit, event) = (&self.audit, &self.event);
        if audit.filters.iter().any(|filter| filter.leaves_out(&event.path, stage, &event.method)) {
            return Ok(());
        }
        let line = event.line(stage, &now(), response);
        let written = audit.file.lock().write(&line);
        match written {
            Err(error) if audit.enforced => {
                tracing::error!(%error, "the audit log cannot be written: requests are refused");
                Err(ApiError::internal("the request cannot be recorded in the audit log"))
            }
            Err(error) => {
                tracing::warn!(%error, "the audit log cannot be written");
                Ok(())
            }
            Ok(()) => Ok(()),
        }
    }
}

fn status_of(reply: &Reply) -> StatusCode {
    match &reply.body {
        ReplyBody::Response(response) => response.status(),
        ReplyBody::Empty
        | ReplyBody::Json(_)
        | ReplyBody::LongList(_)
        | ReplyBody::Bytes(..)
        | ReplyBody::Stream(..) => reply.status,
    }
}

fn now() -> String {
    Timestamp::from(SystemTime::now()).to_string()
}
