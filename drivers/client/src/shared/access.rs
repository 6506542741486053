//! A task's access to Vault and Consul: its tokens, and what was read with them.
//!
//! It lasts until the task is dead. Neither a restart of the task nor one of the agent costs a login or a credential.

use std::collections::BTreeMap;
use std::sync::Arc;

use integrations::{Lease, MemoryUsage, Reservation, Vault, VaultServer};
use model::{AllocId, Secret, Task};
use parking_lot::Mutex;
use render::{Need, NeedValue};
use serde::{Deserialize, Serialize};
use tokio::sync::Notify;

use super::watchers::Watchers;
use crate::background::Background;
use crate::clock;
use crate::state_db::StateDb;

/// The access of one task.
pub(crate) struct Access {
    /// The task's allocation.
    pub(crate) alloc: AllocId,
    /// The watchers of the data that its templates read.
    pub(crate) watchers: Watchers,
    /// The memory of what it has read from Consul and Vault.
    pub(crate) response_memory: MemoryUsage,
    /// Notified when Vault denies a request: the token may have been revoked.
    pub(crate) denied: Notify,
    /// The last rendered lists of services that have the task's own allocation in them.
    pub(crate) own_services: tokio::sync::Mutex<BTreeMap<Need, NeedValue>>,
    /// The background task that renews the Vault token.
    pub(crate) renewer: Mutex<Option<Background>>,
    /// None once the task is dead, so that a late answer is not recorded.
    tokens: Mutex<Option<Tokens>>,
    db: StateDb,
    key: String,
}

/// The part of an [`Access`] that the next agent takes over.
#[derive(Default, Serialize, Deserialize)]
#[serde(default)]
pub(crate) struct Tokens {
    pub(crate) vault: Option<VaultToken>,
    /// The token before, which the task may use until it expires.
    pub(crate) replaced: Option<VaultToken>,
    /// Whether the task has yet to be told of its Vault token.
    pub(crate) vault_changed: bool,
    pub(crate) consul: Option<Secret>,
    /// Credentials that a second request would not return again, by their query.
    pub(crate) issued: BTreeMap<String, Issued>,
}

/// A token of Vault.
#[derive(Clone, Serialize, Deserialize)]
pub(crate) struct VaultToken {
    pub(crate) token: Secret,
    pub(crate) namespace: String,
    pub(crate) lease: Lease,
}

/// A response of Vault with its schedule.
#[derive(Clone, Serialize, Deserialize)]
pub(crate) struct Issued {
    pub(crate) response: Arc<serde_json::Value>,
    /// Covers the response, unless an earlier agent received it.
    #[serde(skip)]
    pub(crate) memory: Option<Arc<Reservation>>,
    pub(crate) lease: Lease,
}

impl Access {
    /// The access of a task, with what an earlier agent has recorded.
    pub(crate) fn load(db: &StateDb, alloc: AllocId, task: &str) -> Arc<Self> {
        let key = format!("{alloc}/{task}");
        Arc::new(Self {
            alloc,
            watchers: Watchers::default(),
            response_memory: MemoryUsage::default(),
            denied: Notify::new(),
            own_services: tokio::sync::Mutex::default(),
            renewer: Mutex::default(),
            tokens: Mutex::new(Some(db.tokens(&key).unwrap_or_default())),
            db: db.clone(),
            key,
        })
    }

    /// Looks something up in the tokens.
    pub(crate) fn get<T>(&self, read: impl FnOnce(&Tokens) -> Option<T>) -> Option<T> {
        self.tokens.lock().as_ref().and_then(read)
    }

    /// Changes the tokens and records them.
    pub(crate) fn update(&self, change: impl FnOnce(&mut Tokens)) {
        if let Some(tokens) = &mut *self.tokens.lock() {
            change(tokens);
            self.db.put_tokens(&self.key, Some(tokens));
        }
    }

    /// Whether the task has yet to be told of its Vault token.
    pub(crate) fn has_new_token(&self) -> bool {
        self.tokens.lock().as_ref().is_some_and(|tokens| tokens.vault_changed)
    }

    /// The same for the caller that tells it.
    pub(crate) fn take_new_token(&self) -> bool {
        let is_new = self.has_new_token();
        if is_new {
            self.update(|tokens| tokens.vault_changed = false);
        }
        is_new
    }

    pub(crate) fn vault_token(&self) -> Option<VaultToken> {
        self.get(|tokens| tokens.vault.clone())
    }

    /// Whether the Vault token has run its course, and logins are being tried to replace it.
    pub(crate) fn awaits_login(&self) -> bool {
        let now = clock::now();
        self.vault_token().is_some_and(|held| held.lease.due <= now && held.lease.renewal(now).is_none())
            && self.renewer.lock().is_some()
    }

    /// Vault with the task's current token.
    pub(crate) fn vault<'a>(&self, server: &'a VaultServer) -> Option<Vault<'a>> {
        self.vault_token().map(|held| server.session(&held.namespace, held.token))
    }

    /// The variables by which the task finds its tokens.
    pub(crate) fn environment(&self, task: &Task) -> Vec<(String, String)> {
        let mut env = Vec::new();
        if let Some(held) = self.vault_token().filter(|_| task.vault.as_ref().is_some_and(|vault| vault.env))
        {
            env.push(("VAULT_TOKEN".to_owned(), held.token.reveal().to_owned()));
            env.push(("VAULT_NAMESPACE".to_owned(), held.namespace));
        }
        if let Some(token) = self.get(|tokens| tokens.consul.clone()) {
            env.extend(
                ["CONSUL_HTTP_TOKEN", "CONSUL_TOKEN"]
                    .map(|name| (name.to_owned(), token.reveal().to_owned())),
            );
        }
        env
    }

    /// Replaces the tokens in a message by the names of their variables.
    pub(crate) fn redact(&self, mut message: String) -> String {
        let tokens = [
            (self.vault_token().map(|held| held.token), "${VAULT_TOKEN}"),
            (self.get(|tokens| tokens.consul.clone()), "${CONSUL_HTTP_TOKEN}"),
        ];
        for (token, name) in tokens {
            if let Some(token) = token.filter(|token| !token.reveal().is_empty()) {
                message = message.replace(token.reveal(), name);
            }
        }
        message
    }

    /// Stops renewing and watching. The tokens stay recorded.
    pub(crate) fn stop(&self) {
        *self.renewer.lock() = None;
        self.watchers.close();
    }

    /// Stops, forgets the tokens, and returns them.
    pub(crate) fn end(&self) -> Option<Tokens> {
        self.stop();
        let tokens =
            self.tokens.lock().take().filter(|tokens| tokens.vault.is_some() || tokens.consul.is_some())?;
        self.db.put_tokens(&self.key, None::<&Tokens>);
        Some(tokens)
    }
}

impl std::fmt::Debug for Access {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(f, "Access({})", self.key)
    }
}
