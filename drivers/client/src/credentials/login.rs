//! Logins of a task to Vault and Consul, each attempt with a newly signed identity.
//!
//! An outage is waited out in the client's queue, with an event. A refusal is retried for a few seconds, since the other
//! side may not have the newest signing key yet.

use std::collections::BTreeSet;
use std::time::Duration;

use conditions::{ConditionKind, Reporter};
use integrations::{Backoff, ConsulSettings, Lease, Pacer, RemoteError, RetryPolicy, chance};
use model::{CONSUL_IDENTITY, Secret, VAULT_IDENTITY};

use super::identities::{CredentialError, sign};
use crate::clock;
use crate::notes::Notes;
use crate::shared::Shared;
use crate::shared::access::VaultToken;
use crate::task::AllocContext;

/// Retries of a login that is refused.
const RETRIES: u32 = 4;
/// Reasons for waiting that get an event, for one login.
const MAX_EVENTS: usize = 4;
/// The timeout of a Vault login.
const TIMEOUT: Duration = Duration::from_secs(15);

/// A task that logs in.
pub(super) struct Login<'a> {
    pub(super) shared: &'a Shared,
    pub(super) context: &'a AllocContext,
    notes: &'a Notes,
    reporter: Reporter,
}

impl<'a> Login<'a> {
    pub(super) fn new(shared: &'a Shared, context: &'a AllocContext, notes: &'a Notes) -> Self {
        let reporter =
            shared.conditions.reporter(ConditionKind::Credentials, format!("{}/login", context.id));
        Self { shared, context, notes, reporter }
    }

    pub(super) async fn vault(&self, block: &model::Vault) -> Result<VaultToken, CredentialError> {
        let server = self.shared.vault.as_ref().ok_or(CredentialError::Disabled("Vault"))?;
        let namespaces = [&block.namespace, &self.context.job.vault_namespace];
        let own = namespaces.into_iter().find(|name| !name.is_empty());
        let exchange = |identity: Secret| async move {
            let settings = server.settings();
            let namespace = own.unwrap_or(&settings.namespace);
            let now = clock::now();
            let auth = server
                .session(namespace, Secret::default())
                .within(TIMEOUT)
                .login(&block.role, &identity)
                .await?;
            let token = auth["client_token"].as_str().filter(|token| !token.is_empty());
            let token =
                Secret::new(token.ok_or_else(|| RemoteError::not_found("Vault issued no token"))?.to_owned());
            Ok(VaultToken {
                token,
                namespace: namespace.clone(),
                lease: Lease::granted(now, &auth, chance()),
            })
        };
        let pacer = &self.shared.throttles.vault_logins;
        self.run("Vault", VAULT_IDENTITY, pacer, || server.outage(), exchange).await
    }

    pub(super) async fn consul(&self, settings: &ConsulSettings) -> Result<Secret, CredentialError> {
        let holder = &format!("{}/{}", self.context.id, self.notes.task());
        let exchange = |identity: Secret| async move {
            settings.login(&settings.task_auth_method, &identity, holder).await
        };
        let pacer = &self.shared.throttles.consul_logins;
        self.run("Consul", CONSUL_IDENTITY, pacer, || settings.outage(), exchange).await
    }

    async fn run<T, P, E>(
        &self,
        server: &'static str,
        identity: &str,
        pacer: &Pacer,
        probe: impl Fn() -> P,
        exchange: impl Fn(Secret) -> E,
    ) -> Result<T, CredentialError>
    where
        P: Future<Output = Option<String>>,
        E: Future<Output = Result<T, RemoteError>>,
    {
        let mut backoff = Backoff::new(RetryPolicy { attempts: RETRIES, ..RetryPolicy::default() });
        let mut told = BTreeSet::new();
        let mut waiting = |reason: String| {
            let is_new = told.len() < MAX_EVENTS && told.insert(reason.clone());
            async move {
                if is_new {
                    self.notes.hook(server, format!("Waiting for a {server} token: {reason}")).await;
                }
            }
        };
        loop {
            pacer.turn(&probe, &mut waiting).await;
            let signed = sign(self.shared, self.context, self.notes.task(), &[identity]).await?.pop();
            let signed = signed.ok_or_else(|| CredentialError::Refused(format!("{identity} is missing")))?;
            let error = match exchange(signed.signed.token).await {
                Ok(token) => {
                    self.reporter.succeeded();
                    return Ok(token);
                }
                Err(error) => error,
            };
            let pause = backoff.failed(&error);
            let report = || {
                self.reporter
                    .failed(format!("allocation {} cannot log in to {server}", self.context.id.short()))
            };
            match error {
                // An error that only this login gets must not hold up the others.
                RemoteError::Unavailable(own) => match probe().await {
                    Some(general) => pacer.report_outage(general),
                    None => {
                        report();
                        waiting(own).await;
                    }
                },
                RemoteError::Refused { .. } | RemoteError::TooLarge(_) if backoff.is_exhausted() => {
                    return Err(CredentialError::Login(server, error));
                }
                RemoteError::Refused { .. } | RemoteError::TooLarge(_) => report(),
            }
            tokio::time::sleep(pause).await;
        }
    }
}
