//! `agent`: a server or client agent, or both.

mod consul;
mod flags;
mod ignored_flags;
mod run;
mod vault;

pub(super) use self::flags::AgentArgs;

/// Replaces a value of the configuration files by that of its flag, if the flag was given.
fn overlay<T: From<F>, F: Clone>(value: &mut T, flag: Option<&F>) {
    if let Some(flag) = flag {
        *value = flag.clone().into();
    }
}
