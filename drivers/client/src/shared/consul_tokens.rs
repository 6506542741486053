//! Consul tokens of services, and tokens that are waiting for their logout.
//!
//! Consul's tokens do not expire, so both are recorded: neither an outage nor a restart of the agent leaks one.
//! Limits: [`MAX_RETIRED`] tokens wait.

use std::collections::{BTreeMap, VecDeque};

use integrations::{ConsulSettings, RemoteError};
use model::{AllocId, IdentityName, Name, Secret};
use parking_lot::Mutex;
use serde::{Deserialize, Serialize};

use crate::ServerLink;
use crate::state_db::StateDb;

const KEY: &str = "consul";
const MAX_RETIRED: usize = 10_000;

/// The tokens.
#[derive(Debug, Default)]
pub(crate) struct ConsulTokens(Mutex<Recorded>);

#[derive(Debug, Default, Serialize, Deserialize)]
struct Recorded {
    /// By the ids of services.
    services: BTreeMap<Name, Secret>,
    retired: VecDeque<Secret>,
}

impl ConsulTokens {
    pub(crate) fn load(db: &StateDb) -> Self {
        Self(Mutex::new(db.tokens(KEY).unwrap_or_default()))
    }

    /// Consul with the token of a service, or with the agent's if the service has none.
    pub(crate) fn session(&self, agent: &ConsulSettings, service: &str) -> ConsulSettings {
        agent.with_token(self.0.lock().services.get(service).unwrap_or(&agent.token).clone())
    }

    /// The services that have a token.
    pub(crate) fn services(&self) -> Vec<Name> {
        self.0.lock().services.keys().cloned().collect()
    }

    /// Gets a token for a service that has none.
    pub(crate) async fn login(
        &self,
        link: &dyn ServerLink,
        db: &StateDb,
        agent: &ConsulSettings,
        alloc: AllocId,
        service: &Name,
        identity: &IdentityName,
    ) -> Result<(), RemoteError> {
        if self.0.lock().services.contains_key(service) {
            return Ok(());
        }
        // Results of checks wait meanwhile, so our own servers get little time.
        let signing = link.identities(alloc, vec![identity.clone()]);
        let signed = tokio::time::timeout(std::time::Duration::from_secs(2), signing).await;
        let signed = signed.ok().and_then(Result::ok).and_then(|mut signed| signed.pop());
        let signed = signed.ok_or_else(|| RemoteError::not_found("no server has signed its identity"))?;
        let token = agent.login(&agent.service_auth_method, &signed.token, service).await?;
        self.update(db, |all| drop(all.services.insert(Name::clone(service), token)));
        // The log says why if it cannot be recorded.
        let _ = db.synced().await;
        Ok(())
    }

    /// Queues the token of a service for its logout.
    pub(crate) fn retire_service(&self, db: &StateDb, service: &str) {
        let token = self.0.lock().services.remove(service);
        token.into_iter().for_each(|token| self.retire(db, token));
    }

    /// Queues a token for its logout.
    pub(crate) fn retire(&self, db: &StateDb, token: Secret) {
        self.update(db, |all| {
            all.retired.push_back(token);
            all.retired.truncate(MAX_RETIRED);
        });
    }

    /// Works off the queue.
    pub(crate) async fn log_out(&self, db: &StateDb, agent: &ConsulSettings) -> Result<(), RemoteError> {
        loop {
            let Some(token) = self.0.lock().retired.front().cloned() else { return Ok(()) };
            agent.logout(&token).await?;
            self.update(db, |all| drop(all.retired.pop_front()));
        }
    }

    fn update(&self, db: &StateDb, change: impl FnOnce(&mut Recorded)) {
        let mut all = self.0.lock();
        change(&mut all);
        db.put_tokens(KEY, Some(&*all));
    }
}
