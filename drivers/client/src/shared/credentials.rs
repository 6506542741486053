//! The agent's store of the credentials that were issued to the tasks of an allocation.

use std::collections::{BTreeMap, HashMap};
use std::path::Path;
use std::sync::Arc;

use integrations::redaction::replace_secrets;
use model::{AllocId, Identity, Name, Task};
use parking_lot::Mutex;
use tokio::sync::Notify;
use tokio::task::JoinHandle;

use super::access::Access;
use crate::background::Background;
use crate::state_db::{IssuedIdentity, StateDb};

/// Name of the identity that every task has.
pub(crate) const DEFAULT: &str = "default";
/// Name of the socket in the task's secrets.
pub(crate) const SOCKET: &str = "api.sock";
/// Characters at which drivers split a value, such as an image or a mount, before they quote a part of it.
const SEPARATORS: [char; 7] = [':', '/', '@', ',', '=', ' ', '\n'];
/// Shorter parts are left in events: they are mostly words such as `local` or `latest`.
const SHORTEST_PART: usize = 7;
/// The parts of one value that are looked for.
const MAX_PARTS: usize = 256;

/// The identities that a task wants to see; the others are only names.
pub(crate) fn wanted(task: &Task) -> impl Iterator<Item = &Identity> {
    task.identity.iter().chain(&task.identities).filter(|identity| identity.env || identity.file)
}

/// The credentials issued to the tasks of an allocation. Clones share it.
#[derive(Clone, Debug, Default)]
pub(crate) struct TaskCredentials(Arc<Mutex<HashMap<Name, OfTask>>>);

#[derive(Debug, Default)]
struct OfTask {
    identities: Vec<IssuedIdentity>,
    secrets: Option<Arc<BTreeMap<String, String>>>,
    secrets_read: Arc<Notify>,
    /// The variables of its `env` templates that its configuration uses.
    interpolated: BTreeMap<String, String>,
    /// Its environment at its last start, without tokens and secrets.
    service_environment: Option<BTreeMap<String, String>>,
    /// Serves the API to the task.
    serving: Option<Background>,
    access: Option<Arc<Access>>,
    /// Whether the task has run since the boot, so that its setup was once complete.
    has_run: bool,
}

impl TaskCredentials {
    /// Remembers identities of a task instead of older ones of the same names; returns all that it has now.
    pub(crate) fn put_identities(&self, task: &str, new: Vec<IssuedIdentity>) -> Vec<IssuedIdentity> {
        let mut all = self.0.lock();
        let held = &mut all.entry(Name::from(task)).or_default().identities;
        held.retain(|old| new.iter().all(|new| new.signed.name != old.signed.name));
        held.extend(new);
        held.clone()
    }

    /// The identity of a task with that name.
    pub(crate) fn identity(&self, task: &str, name: &str) -> Option<IssuedIdentity> {
        self.0.lock().get(task)?.identities.iter().find(|held| *held.signed.name.identity == *name).cloned()
    }

    /// Remembers the secrets of a task, as `name.key`.
    pub(crate) fn put_secrets(&self, task: &str, secrets: BTreeMap<String, String>) {
        let mut all = self.0.lock();
        let held = all.entry(Name::from(task)).or_default();
        held.secrets = Some(Arc::new(secrets));
        held.secrets_read.notify_waiters();
    }

    /// Returns once this agent has read the secrets of a task.
    pub(crate) async fn await_secrets(&self, task: &str) {
        let read = Arc::clone(&self.0.lock().entry(Name::from(task)).or_default().secrets_read);
        // Created before the check, so that no notification is missed.
        let notified = read.notified();
        if !self.has_secrets(task) {
            notified.await;
        }
    }

    /// The secrets of a task, as `name.key`.
    pub(crate) fn secrets(&self, task: &str) -> Arc<BTreeMap<String, String>> {
        self.0.lock().get(task).and_then(|credentials| credentials.secrets.clone()).unwrap_or_default()
    }

    /// Whether this agent has read the secrets of a task. They are not recorded for the next one.
    pub(crate) fn has_secrets(&self, task: &str) -> bool {
        self.0.lock().get(task).is_some_and(|credentials| credentials.secrets.is_some())
    }

    /// Remembers the rendered variables that went into a task's configuration.
    pub(crate) fn put_interpolated(&self, task: &str, variables: BTreeMap<String, String>) {
        self.0.lock().entry(Name::from(task)).or_default().interpolated = variables;
    }

    /// Remembers the variables that the services of a task can refer to.
    pub(crate) fn put_service_environment(&self, task: &str, env: BTreeMap<String, String>) {
        self.0.lock().entry(Name::from(task)).or_default().service_environment = Some(env);
    }

    /// Returns the variables that the services of a task can refer to, once it has started.
    pub(crate) fn service_environment(&self, task: &str) -> Option<BTreeMap<String, String>> {
        self.0.lock().get(task)?.service_environment.clone()
    }

    /// Remembers that a task runs with what it was given.
    pub(crate) fn note_running(&self, task: &Name) {
        self.0.lock().entry(Name::clone(task)).or_default().has_run = true;
    }

    /// Whether a task has run since the boot.
    pub(crate) fn has_run(&self, task: &str) -> bool {
        self.0.lock().get(task).is_some_and(|credentials| credentials.has_run)
    }

    /// Remembers what serves the API to a task; whatever did so before ends.
    pub(crate) fn serve(&self, task: &str, serving: JoinHandle<()>) {
        self.0.lock().entry(Name::from(task)).or_default().serving = Some(Background(serving));
    }

    /// Ends what serves the API to a task.
    pub(crate) fn close(&self, task: &str) {
        if let Some(credentials) = self.0.lock().get_mut(task) {
            credentials.serving = None;
        }
    }

    /// Ends what serves the API to any task, and what renews tokens and secrets.
    pub(crate) fn close_all(&self) {
        for credentials in self.0.lock().values_mut() {
            credentials.serving = None;
            credentials.access.iter().for_each(|access| access.stop());
        }
    }

    /// A task's access to Vault and Consul.
    pub(crate) fn access(&self, db: &StateDb, alloc: AllocId, task: &str) -> Arc<Access> {
        let mut all = self.0.lock();
        let access = &mut all.entry(Name::from(task)).or_default().access;
        Arc::clone(access.get_or_insert_with(|| Access::load(db, alloc, task)))
    }

    /// Takes it away; a task that is started again gets a new one.
    pub(crate) fn take_access(&self, task: &str) -> Option<Arc<Access>> {
        self.0.lock().get_mut(task)?.access.take()
    }

    /// Replaces a task's tokens and the values of its secrets in a message by their references.
    pub(crate) fn redact(&self, task: &str, message: String) -> String {
        let access = self.0.lock().get(task).and_then(|credentials| credentials.access.clone());
        let message = access.iter().fold(message, |message, access| access.redact(message));
        let secrets = self.secrets(task);
        let references = secrets.iter().map(|(name, value)| (value.as_str(), format!("${{secret.{name}}}")));
        replace_secrets(message, references.collect())
    }

    /// Replaces a task's identities and interpolated variables in a message by their references. A template can encode a
    /// secret in any way, so all that it rendered counts as one.
    pub(crate) fn redact_variables(&self, task: &str, message: String) -> String {
        let all = self.0.lock();
        let Some(credentials) = all.get(task) else { return message };

        let mut references = Vec::new();
        for held in &credentials.identities {
            let name = token_variable(&held.signed.name.identity);
            references.push((held.signed.token.reveal(), format!("${{{name}}}")));
        }
        for (name, value) in &credentials.interpolated {
            references.push((value.as_str(), format!("${{{name}}}")));
            let parts =
                value.split(SEPARATORS).filter(|part| (SHORTEST_PART..value.len()).contains(&part.len()));
            references.extend(parts.take(MAX_PARTS).map(|part| (part, "<redacted>".to_owned())));
        }
        replace_secrets(message, references)
    }

    /// The variables by which a task finds its tokens; `secrets` is its directory as it sees it.
    pub(crate) fn environment(&self, task: &Task, secrets: &Path) -> BTreeMap<String, String> {
        let tokens = wanted(task).filter(|identity| identity.env).filter_map(|identity| {
            let held = self.identity(&task.name, &identity.name)?;
            Some((token_variable(&identity.name), held.signed.token.reveal().to_owned()))
        });
        let mut env: BTreeMap<String, String> = tokens.collect();
        if !env.is_empty() {
            env.insert("NOMAD_UNIX_ADDR".to_owned(), format!("unix://{}", secrets.join(SOCKET).display()));
        }
        let access = self.0.lock().get(task.name.as_str()).and_then(|credentials| credentials.access.clone());
        env.extend(access.iter().flat_map(|access| access.environment(task)));
        env
    }
}

/// Returns the name of the variable that holds an identity's token.
fn token_variable(identity: &str) -> String {
    match identity {
        DEFAULT => "NOMAD_TOKEN".to_owned(),
        name => format!("NOMAD_TOKEN_{name}"),
    }
}
