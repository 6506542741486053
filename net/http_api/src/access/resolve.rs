//! Rights of a request's token: the one place where tokens become permits.
//!
//! ```text
//! no token ─▶ the policy "anonymous"          secret ─▶ the token's policies, and those of its roles
//! identity of a task (a JWT) ─▶ its own things, and the policies that name its job
//! ```
//! Limits: knows nothing of requests; a token that is unknown, deleted or expired is refused, and never taken for none.

use std::sync::{Arc, LazyLock};
use std::time::Duration;

use acl::{Rules, Workload};
use control::identity::permit_of;
use model::{AclToken, Nanos, Timestamp};
use state::watch::WatchKey;
use state::{State, Table};

use crate::ApiError;
use crate::authorize::{Access, Caller, Management, Permit, Token};
use crate::cluster::Cluster;

/// Name of the policy of those who carry no token.
pub(crate) const ANONYMOUS: &str = "anonymous";
/// A permit is looked at again this often at least, so that no clock that jumps keeps a token alive.
const LOOK_AGAIN: Duration = Duration::from_secs(60);
/// The same for a workload identity, which ends with its allocation. Watching allocations would wake it far more often.
const IDENTITY_RECHECK: Duration = Duration::from_secs(1);

/// The permit of every request while ACLs are off.
static WITHOUT_ACLS: LazyLock<Arc<dyn Permit>> = LazyLock::new(|| Arc::new(Management) as Arc<dyn Permit>);

/// Settings of ACLs.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct AclSettings {
    /// Whether tokens are asked for at all.
    pub enabled: bool,
    /// Shortest time that a token may be valid, if it ends.
    pub shortest: Nanos,
    /// Longest time that a token may be valid, if it ends.
    pub longest: Nanos,
}

impl Default for AclSettings {
    fn default() -> Self {
        Self { enabled: false, shortest: Nanos::from_mins(1), longest: Nanos::from_mins(24 * 60) }
    }
}

/// The identity of a task, whose signature was checked.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Identity {
    /// The task.
    pub workload: Workload,
    /// The time at which it expires.
    pub ends: Option<Timestamp>,
}

/// Finds out what the token of a request is worth; 403 if nothing.
fn resolve<C: Cluster + ?Sized>(
    cluster: &C,
    state: &State,
    token: Option<&Token>,
) -> Result<Access, ApiError> {
    let Some(token) = token else {
        let rules = state.acl_policy(ANONYMOUS).map(|stored| &*stored.rules);
        return Ok(Access { permit: acl::Permit::of(rules), accessor: String::new(), ends: None });
    };
    let now = cluster.now();
    if token.is_identity() {
        let identity = cluster.identify(state, token.secret()).ok_or_else(ApiError::permission_denied)?;
        let expired = identity.ends.is_some_and(|ends| ends <= now);
        return if expired { Err(ApiError::permission_denied()) } else { Ok(of_workload(state, identity)) };
    }
    let found = state.acl_token_of_secret(token.secret()).filter(|found| !found.is_expired(now));
    found.map(|found| of_token(state, found)).ok_or_else(ApiError::permission_denied)
}

fn of_token(state: &State, token: &AclToken) -> Access {
    let permit = if token.is_management() {
        acl::Permit::management()
    } else {
        acl::Permit::of(policies_of(state, token).iter().map(|rules| &**rules))
    };
    Access { permit, accessor: token.accessor_id.clone(), ends: token.expiration_time }
}

fn of_workload(state: &State, identity: Identity) -> Access {
    let permit = permit_of(state, identity.workload);
    Access { permit, accessor: String::new(), ends: identity.ends }
}

/// Names of the policies of a token: its own, and those of its roles. Each once.
pub(crate) fn policy_names(state: &State, token: &AclToken) -> Vec<String> {
    let roles = token.roles.iter().filter_map(|link| state.acl_role(&link.id));
    let of_roles = roles.flat_map(|role| role.policies.iter().map(|link| link.name.clone()));
    let mut names: Vec<String> = token.policies.iter().cloned().chain(of_roles).collect();
    names.sort();
    names.dedup();
    names
}

fn policies_of(state: &State, token: &AclToken) -> Vec<Arc<Rules>> {
    let names = policy_names(state, token);
    names.iter().filter_map(|name| state.acl_policy(name)).map(|stored| Arc::clone(&stored.rules)).collect()
}

/// Finds out what a caller may do, for [`Backend::authenticate`](crate::Backend::authenticate) of a server.
///
/// # Errors
/// 403 for a token that is worth nothing.
pub fn authenticate<C: Cluster + ?Sized>(cluster: &C, caller: &Caller) -> Result<Arc<dyn Permit>, ApiError> {
    if !cluster.acl().enabled {
        return Ok(Arc::clone(&*WITHOUT_ACLS));
    }
    Ok(Arc::new(resolve(cluster, &cluster.snapshot(), caller.token.as_ref())?))
}

/// Whether a caller has other rights in `other` than in the newest state.
pub fn differs_in<C: Cluster + ?Sized>(cluster: &C, other: &State, caller: &Caller) -> bool {
    let access = |state: &State| resolve(cluster, state, caller.token.as_ref()).ok();
    cluster.acl().enabled && access(other) != access(&cluster.snapshot())
}

/// Completes when a caller may do something else than `permit` says, or nothing any more, for
/// [`Backend::revoked`](crate::Backend::revoked) of a server.
pub async fn revoked<C: Cluster + ?Sized>(cluster: &C, caller: &Caller, permit: &dyn Permit) {
    let topics = [Table::AclTokens, Table::AclPolicies, Table::AclRoles].map(WatchKey::Table);
    let Some(before) = permit.access() else { return std::future::pending().await };
    let interval = if before.permit.workload().is_some() { IDENTITY_RECHECK } else { LOOK_AGAIN };
    loop {
        let state = cluster.snapshot();
        if resolve(cluster, &state, caller.token.as_ref()).as_ref() != Ok(before) {
            return;
        }
        let left = before.ends.map_or(interval, |ends| ends.since(cluster.now()).to_duration());
        tokio::select! {
            () = cluster.changed(&state, &topics) => {}
            () = tokio::time::sleep(left.min(interval)) => {}
        }
    }
}
