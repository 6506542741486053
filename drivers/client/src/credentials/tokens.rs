//! The life of a task's Vault and Consul tokens: login, renewal, a new login, revocation.
//!
//! The task hears of a new Vault token from whoever follows its templates, once they are rendered with it.

use std::sync::Arc;
use std::time::Duration;

use conditions::{ConditionKind, Conditions};
use integrations::{Backoff, Lease, RemoteError, VaultServer, chance};
use model::{CONSUL_IDENTITY, Task};
use serde_json::Value;
use text::with_causes;
use tokio::time::{Instant, sleep, sleep_until};

use super::identities::{CredentialError, write_tokens};
use super::login::Login;
use crate::alloc_dir::secrets_of;
use crate::background::Background;
use crate::clock;
use crate::notes::Notes;
use crate::setup_error::SetupError;
use crate::shared::Shared;
use crate::shared::access::{Access, VaultToken};
use crate::task::AllocContext;

/// The period in which a denied request does not count against a new token: a standby may not have seen it yet.
const GRACE: Duration = Duration::from_secs(5);
/// Shortest time between two checks of a token that are caused by denied requests.
const CHECK_EVERY: Duration = Duration::from_secs(30);
/// Pause after a new login of a running task was refused.
const RELOGIN: Duration = Duration::from_secs(15);
/// The timeout for Vault to renew or revoke a token.
const TIMEOUT: Duration = Duration::from_secs(5);

/// Gets the tokens that a task lacks, and writes their files. Waits for Vault and Consul.
pub(crate) async fn fetch(
    shared: &Arc<Shared>,
    context: &Arc<AllocContext>,
    notes: &Notes,
) -> Result<(), SetupError> {
    let Some(task) = context.task(notes.task()) else { return Ok(()) };
    let access = context.access(&shared.db, &task.name);
    let login = Login::new(shared, context, notes);
    let failed = |error: CredentialError| error.into_setup(shared, context);
    if let Some(consul) = shared.config.consul.as_ref().filter(|_| task.has_identity(CONSUL_IDENTITY))
        && access.get(|tokens| tokens.consul.clone()).is_none()
    {
        let token = login.consul(consul).await.map_err(failed)?;
        access.update(|tokens| tokens.consul = Some(token));
    }
    if let Some(block) = &task.vault
        && needs_login(shared, &access).await
    {
        *access.renewer.lock() = None;
        replace(&access, login.vault(block).await.map_err(failed)?);
    }
    access.take_new_token();
    write_files(&login, task, &access, access.vault_token()).await.map_err(failed)?;
    resume(shared, context, notes, true);
    Ok(())
}

/// Whether a task has no Vault token to start with. During an outage it keeps one that has not expired.
async fn needs_login(shared: &Shared, access: &Access) -> bool {
    let (Some(server), Some(held)) = (&shared.vault, access.vault_token()) else { return true };
    held.lease.expires <= clock::now() || server.session(&held.namespace, held.token).rejects_token().await
}

/// Has the task's Vault token kept valid, unless that happens already. `is_checked` is false for the token of an earlier agent.
pub(crate) fn resume(shared: &Arc<Shared>, context: &Arc<AllocContext>, notes: &Notes, is_checked: bool) {
    let block = context.task(notes.task()).and_then(|task| task.vault.as_ref());
    if block.is_some_and(|block| !block.allow_token_expiration) {
        let access = context.access(&shared.db, notes.task());
        let work = keep_valid(
            Arc::clone(shared),
            Arc::clone(context),
            notes.clone(),
            Arc::clone(&access),
            is_checked,
        );
        access.renewer.lock().get_or_insert_with(|| Background::spawn(work));
    }
}

async fn keep_valid(
    shared: Arc<Shared>,
    context: Arc<AllocContext>,
    notes: Notes,
    access: Arc<Access>,
    is_checked: bool,
) {
    let Some(task) = context.task(notes.task()) else { return };
    let (Some(server), Some(block)) = (&shared.vault, &task.vault) else { return };
    if !is_checked && needs_login(&shared, &access).await {
        reschedule(&access, ended());
    }

    let login = Login::new(&shared, &context, &notes);
    let mut next_check = Instant::now();
    loop {
        next_check = next_check.max(Instant::now() + GRACE);
        renew(&shared.conditions, server, &access, &mut next_check).await;
        let mut told = String::new();
        let token = loop {
            let problem = match login.vault(block).await {
                Ok(token) => break token,
                Err(error) => with_causes(&error),
            };
            if problem != told {
                notes.hook("Vault", format!("Waiting for a Vault token: {problem}")).await;
                told = problem;
            }
            sleep(RELOGIN.mul_f64(1.0 + chance())).await;
        };
        if let Err(error) = write_files(&login, task, &access, Some(token.clone())).await {
            notes.hook("Vault", with_causes(&error)).await;
        }
        replace(&access, token);
        // The log says why if it cannot be recorded; only a restart of the agent would then lose it.
        let _ = shared.db.synced().await;
    }
}

/// Renews the token until it has to be replaced.
async fn renew(conditions: &Conditions, server: &VaultServer, access: &Access, next_check: &mut Instant) {
    let mut backoff = Backoff::default();
    let reporter = conditions.reporter(ConditionKind::Credentials, "vault-tokens");
    while let Some(VaultToken { token, namespace, lease }) = access.vault_token() {
        let denied = async {
            sleep_until(*next_check).await;
            access.denied.notified().await;
        };
        let is_due = tokio::select! {
            () = clock::sleep_until(lease.due) => true,
            () = denied => false,
        };
        if !is_due {
            *next_check = Instant::now() + CHECK_EVERY;
        }

        let now = clock::now();
        let vault = server.session(&namespace, token).within(TIMEOUT);
        let Some(increment) = lease.renewal(now) else {
            if is_due {
                return;
            }
            if vault.rejects_token().await {
                return reschedule(access, ended());
            }
            continue;
        };
        let lease = match vault.renew_self(increment).await {
            Ok(response) => {
                backoff.reset();
                reporter.succeeded();
                lease.renewed(now, &response["auth"], chance())
            }
            Err(outage @ (RemoteError::Unavailable(_) | RemoteError::TooLarge(_))) => {
                reporter.failed(format!("the Vault tokens of tasks cannot be renewed: {outage}"));
                lease.postponed(clock::now(), backoff.failed(&outage))
            }
            Err(RemoteError::Refused { .. }) => ended(),
        };
        reschedule(access, lease);
    }
}

/// The lease of a rejected token. A task that restarts before the next login must not start with it.
fn ended() -> Lease {
    let now = clock::now();
    Lease { due: now, expires: now, increment: None }
}

fn reschedule(access: &Access, lease: Lease) {
    access.update(|tokens| tokens.vault.iter_mut().for_each(|held| held.lease = lease));
}

/// Switches to a new token. Leases end with the token that they were issued to, so their secrets are read again.
fn replace(access: &Access, token: VaultToken) {
    access.watchers.restart_vault(|| {
        access.update(|tokens| {
            tokens.replaced = tokens.vault.replace(token);
            tokens.vault_changed = true;
            tokens.issued.retain(|_, issued| Lease::grant_in(&issued.response).is_none());
        });
    });
}

async fn write_files(
    login: &Login<'_>,
    task: &Task,
    access: &Access,
    vault: Option<VaultToken>,
) -> Result<(), CredentialError> {
    let vault = vault.filter(|_| task.vault.as_ref().is_some_and(|block| !block.disable_file));
    let tokens = [
        ("vault_token", vault.map(|held| held.token)),
        ("consul_token", access.get(|tokens| tokens.consul.clone())),
    ];
    let secrets = secrets_of(&task.name);
    let files = tokens.into_iter().filter_map(|(file, token)| Some((secrets.join(file), token?))).collect();
    write_tokens(login.shared, login.context, task, files).await
}

/// Ends the access of a dead task. Returns the revocation of its Vault token, if it has one: that is tried once,
/// and queued if Vault is out. A Consul token is always queued for its logout.
pub(crate) fn release(
    shared: &Arc<Shared>,
    context: &AllocContext,
    task: &str,
) -> Option<impl Future<Output = ()> + use<>> {
    let spec = context.task(task)?;
    // The task may have ended while no agent ran.
    let logs_in = spec.vault.is_some() || spec.has_identity(CONSUL_IDENTITY);
    let recorded = || logs_in.then(|| Access::load(&shared.db, context.id, task));
    let tokens = context.credentials.take_access(task).or_else(recorded)?.end()?;
    if let Some(token) = tokens.consul {
        shared.consul.tokens.retire(&shared.db, token);
    }
    let (current, shared, alloc) = (tokens.vault?, Arc::clone(shared), context.id);
    let replaced = tokens.replaced.filter(|held| held.lease.expires > clock::now());
    Some(async move {
        let Some(server) = &shared.vault else { return };
        for held in std::iter::once(current).chain(replaced) {
            if let Err(error) = revoke(server, &held).await {
                tracing::warn!(%alloc, %error, "the Vault token of a dead task will be revoked later");
                shared.vault_revocations.update(&shared.db, |queue| queue.push_back(held));
            }
        }
    })
}

/// Revokes a token. Fails only if another attempt may help.
pub(super) async fn revoke(server: &VaultServer, held: &VaultToken) -> Result<(), RemoteError> {
    let vault = server.session(&held.namespace, held.token.clone()).within(TIMEOUT);
    match vault.request("POST", "auth/token/revoke-self", &Value::Null).await {
        Err(outage @ RemoteError::Unavailable(_)) => Err(outage),
        // It is refused for batch tokens, and for those that are gone already.
        Ok(_) | Err(RemoteError::Refused { .. } | RemoteError::TooLarge(_)) => Ok(()),
    }
}

#[cfg(test)]
mod tests {
    use connector::fixture::{Mock, Security, response};
    use integrations::VaultSettings;
    use model::Secret;

    use super::*;
    use crate::state_db::StateDb;

    #[tokio::test]
    async fn a_rejected_token_is_given_up_even_if_it_is_not_renewable() {
        let mock = Mock::server(Security::Plain, |_| response(403, r#"{"errors":["permission denied"]}"#));
        let address = format!("http://{}", mock.address);
        let server = VaultServer::new(VaultSettings { address, ..VaultSettings::default() });
        let access = Access::load(&StateDb::none(), testkit::alloc_id("web", 1), "web");
        let lease = Lease::fixed(clock::now(), 3_600, 0.0);
        let token = VaultToken { token: Secret::default(), namespace: String::new(), lease };
        access.update(|tokens| tokens.vault = Some(token));

        access.denied.notify_one();
        let (conditions, mut next_check) = (Conditions::default(), Instant::now());
        let renewing = renew(&conditions, &server, &access, &mut next_check);
        tokio::time::timeout(Duration::from_mins(1), renewing).await.unwrap();
        assert!(access.vault_token().unwrap().lease.expires <= clock::now());
    }
}
