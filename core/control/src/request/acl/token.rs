//! Tokens.

use model::{AclToken, EvalId, Nanos, RoleLink, Secret, Timestamp};
use state::State;

use super::{AclError, Lifetimes, MAX_TEXT, Problems};

/// The random parts of a new token.
#[derive(Debug, Clone)]
pub struct NewToken {
    /// Its public id.
    pub accessor: String,
    /// Its secret.
    pub secret: Secret,
    /// Whether it is known to be taken over from another cluster.
    pub is_import: bool,
}

/// Checks a token: a new one gets ids and times, a known one keeps them. One that comes with both its ids, as from another
/// cluster, is new and has them already; a management token only where the caller says that it is one of those, since a
/// deleted one must not come back by being changed.
///
/// # Errors
/// [`AclError`]: a field is wrong, or the token or a role does not exist.
pub fn admit_token(
    state: &State,
    now: Timestamp,
    lifetimes: Lifetimes,
    mut token: AclToken,
    new: NewToken,
) -> Result<AclToken, AclError> {
    let new = if is_brought(state, &token, new.is_import) {
        NewToken { accessor: token.accessor_id.clone(), secret: token.secret_id.clone(), ..new }
    } else {
        new
    };
    let known = if token.accessor_id.is_empty() || new.accessor == token.accessor_id {
        None
    } else {
        let missing = || AclError(format!("cannot find token {}", token.accessor_id));
        Some(state.acl_token(&token.accessor_id).ok_or_else(missing)?)
    };
    let mut problems = Problems::default();
    problems.add_if(token.name.len() > MAX_TEXT, || "token name too long".to_owned());
    let is_client = token.token_type == "client";
    if is_client {
        let bare = token.policies.is_empty() && token.roles.is_empty();
        problems.add_if(bare, || "client token missing policies or roles".to_owned());
    } else if token.is_management() {
        let more = !token.policies.is_empty() || !token.roles.is_empty();
        problems.add_if(more, || "management token cannot be associated with policies or roles".to_owned());
    } else {
        problems.add_if(true, || "token type must be client or management".to_owned());
    }
    match known {
        Some(known) => {
            let moved = token.global != known.global;
            problems.add_if(moved, || format!("cannot toggle global mode of {}", token.accessor_id));
            let other = token.expiration_time.is_some_and(|time| Some(time) != known.expiration_time)
                || (token.expiration_ttl != Nanos::ZERO && token.expiration_ttl != known.expiration_ttl);
            problems.add_if(other, || "cannot update expiration time".to_owned());
        }
        None => check_end(now, lifetimes, &mut token, &mut problems),
    }
    problems.finish("token")?;
    token.roles = roles(state, &token.roles)?;
    token.policies.dedup();
    Ok(match known {
        Some(known) => AclToken {
            secret_id: known.secret_id.clone(),
            create_time: known.create_time,
            expiration_time: known.expiration_time,
            expiration_ttl: known.expiration_ttl,
            ..token
        },
        None => AclToken { accessor_id: new.accessor, secret_id: new.secret, create_time: now, ..token },
    })
}

/// Whether a token that nobody knows here comes with both its ids.
fn is_brought(state: &State, token: &AclToken, is_import: bool) -> bool {
    let (accessor, secret) = (&token.accessor_id, token.secret_id.reveal());
    let ids = accessor.parse::<EvalId>().is_ok_and(|id| !id.is_none()) && secret.parse::<EvalId>().is_ok();
    ids && !secret.is_empty()
        && (is_import || !token.is_management())
        && state.acl_token(accessor).is_none()
        && state.acl_token_of_secret(secret).is_none()
}

/// Works out when a new token ends, if it does.
fn check_end(now: Timestamp, lifetimes: Lifetimes, token: &mut AclToken, problems: &mut Problems) {
    if token.expiration_ttl.0 != 0 {
        problems.add_if(token.expiration_time.is_some(), || {
            "token has an expiration TTL and an expiration time; only one may be given".to_owned()
        });
        token.expiration_time = Some(now + token.expiration_ttl);
    }
    let Some(end) = token.expiration_time else { return };
    let left = end.since(now);
    let (shortest, longest) = (lifetimes.shortest, lifetimes.longest);
    problems
        .add_if(left < shortest, || format!("expiration time cannot be less than {shortest} in the future"));
    problems
        .add_if(left > longest, || format!("expiration time cannot be more than {longest} in the future"));
}

/// Finds roles by id or name; each is kept once.
fn roles(state: &State, wanted: &[RoleLink]) -> Result<Vec<RoleLink>, AclError> {
    let mut roles = Vec::new();
    for link in wanted {
        let found =
            if link.id.is_empty() { state.acl_role_named(&link.name) } else { state.acl_role(&link.id) };
        let name = if link.id.is_empty() { &link.name } else { &link.id };
        let role = found.ok_or_else(|| AclError(format!("cannot find role {name}")))?;
        let link = RoleLink { id: role.id.clone(), name: role.name.clone() };
        if !roles.contains(&link) {
            roles.push(link);
        }
    }
    Ok(roles)
}
