//! Capabilities and user of a task.

use driver::StartError;
use sandbox::isolate::{CapabilityChange, CapabilitySet, Rights};
use sandbox::spawn::Identity;
use text::with_causes;

use super::ExecOptions;
use super::config::Config;
use crate::process::{DeniedIds, check_user};

/// The user of a task whose job names none.
pub(super) const DEFAULT_USER: &str = "nobody";

/// Returns what a task may do: the default without what it drops, and what it asks for and may have.
///
/// Most of what root has from the start others have only if their job asks for it by name: a task of `nobody` that could
/// change any file's owner would be root by another name.
///
/// # Errors
/// [`StartError::Fatal`] naming what the agent does not allow, or does not have itself.
pub(super) fn of(config: &Config, allowed: CapabilitySet) -> Result<Rights, StartError> {
    let all = config.cap_add == CapabilitySet::ALL;
    let refused = config.cap_add.without(allowed);
    if !all && !refused.is_empty() {
        let text = format!("driver does not allow the following capabilities: {refused}");
        return Err(StartError::Fatal(text));
    }
    let change = CapabilityChange { add: config.cap_add, drop: config.cap_drop };
    // `all` means all that is allowed.
    let added = change.apply(CapabilitySet::EMPTY).intersection(allowed);
    let held = CapabilitySet::held();
    let absent = added.without(held);
    if !all && !absent.is_empty() {
        let text = format!("the agent itself does not have the capabilities {absent}");
        return Err(StartError::Fatal(text));
    }
    let most = change.apply(CapabilitySet::of_tasks()).intersection(allowed).intersection(held);
    let ambient =
        added.union(CapabilitySet::SETPCAP).union(CapabilitySet::NET_BIND_SERVICE).intersection(most);

    // Linux lets a process look into another of its user, as through `/proc/PID/root`, only if it has all of that one's
    // capabilities. So a task always keeps one, and `setpcap` grants nothing under `no_new_privs`. A private group id would
    // not do: `execve` resets the saved one, and a different real one makes every program run as if it were set-group-id.
    Ok(Rights { most, ambient: if ambient.is_empty() { CapabilitySet::SETPCAP } else { ambient } })
}

/// Returns who a task runs as.
///
/// # Errors
/// [`StartError::Fatal`] for a user that this host does not allow; [`StartError::Recoverable`] for one that it does not have yet.
pub(super) fn identity(options: &ExecOptions, user: Option<&str>) -> Result<Identity, StartError> {
    let settings = &options.settings;
    let denied = DeniedIds { uids: &settings.denied_host_uids, gids: &settings.denied_host_gids };
    let user = user.filter(|user| !user.is_empty()).unwrap_or(DEFAULT_USER);
    let identity = check_user(&denied, Some(user))?;
    for name in &options.denied_users {
        // By id as well: 0 is root by another name.
        let same = match sandbox::user::lookup(name) {
            Ok(denied) => denied.uid == identity.uid,
            Err(sandbox::user::UserError::NotFound(_)) => false,
            Err(error) => return Err(StartError::Recoverable(with_causes(&error))),
        };
        if same || name == user {
            return Err(StartError::Fatal(format!("running as user {user:?} is disallowed")));
        }
    }
    Ok(identity)
}
