//! The choice of the context that a command uses.
//!
//! A context's token goes to that context's address only.

use api::Address;

use super::{ContextError, Contexts, SavedContext};
use crate::{Environment, PROGRAM};

/// The name that selects no context.
pub const NONE: &str = "none";

/// Returns the saved settings that apply, given `-context` and the address from `-address` or `NOMAD_ADDR`.
pub(crate) fn select(
    flag: Option<&str>,
    address: Option<&Address>,
    env: &Environment,
    warn: impl Fn(&str),
) -> Result<Option<SavedContext>, ContextError> {
    let found = find(flag, env);
    let Some(address) = address else { return Ok(found?.map(|(_, saved)| saved)) };

    match found {
        Ok(Some((_, saved))) if saved.is_for(address) => Ok(Some(saved)),
        // Naming both is the way to reach another server of the same cluster.
        Ok(Some((name, saved))) if flag.is_some() => {
            warn(&format!(
                "Warning: -address or NOMAD_ADDR overrides context {name:?}: using {address}, without the context's token"
            ));
            Ok(Some(SavedContext { token: None, tls_skip_verify: false, ..saved }))
        }
        Ok(_) => Ok(None),
        Err(error) if flag.is_some() => Err(error),
        Err(error) => {
            warn(&format!("Warning: using no context: {}", text::with_causes(&error)));
            Ok(None)
        }
    }
}

/// Returns a notice if a context sends commands elsewhere than to the local cluster at `address`.
#[must_use]
pub fn notice_for(env: &Environment, address: &str) -> Option<String> {
    let (name, saved) = find(None, env).ok()??;
    let is_elsewhere = env.get("NOMAD_ADDR").is_none() && !saved.is_for(&Address::parse(address).ok()?);

    is_elsewhere.then(|| {
        format!(
            "Other {PROGRAM} commands go to context {name:?} ({}). For this cluster: export NOMAD_ADDR={address}",
            saved.address
        )
    })
}

/// Looks up the context of the flag, or else of `NOMAD_CONTEXT`, or else the current one.
fn find(flag: Option<&str>, env: &Environment) -> Result<Option<(String, SavedContext)>, ContextError> {
    let name = flag.or(env.get("NOMAD_CONTEXT"));
    if name == Some(NONE) {
        return Ok(None);
    }

    let contexts = Contexts::load(env)?;
    let Some(name) = name.or(contexts.current.as_deref()) else { return Ok(None) };
    Ok(Some((name.to_owned(), contexts.get(name)?.clone())))
}
