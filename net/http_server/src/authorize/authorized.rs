//! Proof that a request was checked.
//!
//! Purpose: a handler cannot run without an [`Authorized`], and a list cannot leave without [`Filtered`].
//! Limits: both have private fields; only `authorize` and the methods of `Authorized` make them.

use std::sync::Arc;

use super::{Access, Caller, Capability, On, Permit, Scope};
use crate::audit::CheckedNamespace;
use crate::{ApiError, Meta, Query};

/// A checked request: who asks, and what else they may do.
#[derive(Clone)]
pub struct Authorized {
    caller: Caller,
    permit: Arc<dyn Permit>,
    wanted: &'static [Capability],
    /// Capabilities that the request needs besides one of the route's.
    further: Vec<Capability>,
    namespace: CheckedNamespace,
}

/// Entries that the caller may see.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Filtered<T>(Vec<T>);

/// An entry that the caller may see.
#[derive(Debug)]
pub struct Visible<T>(T);

impl Authorized {
    /// Returns who asks.
    #[must_use]
    pub fn caller(&self) -> &Caller {
        &self.caller
    }

    /// Returns what was found out about the caller's token; nothing while ACLs are off.
    #[must_use]
    pub fn access(&self) -> Option<&Access> {
        self.permit.access()
    }

    /// Returns what the caller may do.
    pub(crate) fn permit(&self) -> &Arc<dyn Permit> {
        &self.permit
    }

    /// Tells whether the caller has a capability somewhere.
    #[must_use]
    pub fn allows(&self, capability: Capability, on: On<'_>) -> bool {
        self.permit.allows(capability, on)
    }

    /// Tells whether the caller holds a management token.
    #[must_use]
    pub fn is_management(&self) -> bool {
        self.permit.is_management()
    }

    /// Checks the route's capabilities on an object that the handler has found. The audit log names its namespace.
    pub fn require(&self, on: On<'_>) -> Result<(), ApiError> {
        if let On::Namespace(namespace) | On::Variables { namespace, .. } = on {
            self.namespace.note(namespace);
        }
        if self.allows_wanted(on) { Ok(()) } else { Err(ApiError::permission_denied()) }
    }

    /// Requires a further capability, now and in every later check, so that a session ends with its loss.
    pub fn also_require(&mut self, capability: Capability, on: On<'_>) -> Result<(), ApiError> {
        self.further.push(capability);
        self.require(on)
    }

    /// Refuses a caller for whom [`Authorized::require`] would fail on every object.
    pub(crate) fn require_anywhere(&self) -> Result<(), ApiError> {
        let Some(access) = self.access() else { return Ok(()) };
        if self.wanted.iter().any(|capability| access.allows_anywhere(*capability)) {
            return Ok(());
        }

        let refusal = ApiError::permission_denied();
        // Nomad's refusals to write a variable carry an index.
        let has_index = matches!(self.wanted, [Capability::Variables(_)]);
        Err(if has_index { refusal.with_meta(Meta::default()) } else { refusal })
    }

    /// Keeps the entries on which the caller has one of the route's capabilities.
    pub fn filter<T>(&self, items: impl IntoIterator<Item = T>, on: impl Fn(&T) -> On<'_>) -> Filtered<T> {
        Filtered(items.into_iter().filter(|item| self.allows_wanted(on(item))).collect())
    }

    /// Returns an entry if the caller has one of the route's capabilities on it.
    pub fn visible<T>(&self, item: T, on: impl Fn(&T) -> On<'_>) -> Option<Visible<T>> {
        self.allows_wanted(on(&item)).then_some(Visible(item))
    }

    /// The same request with what its caller may do now.
    pub(super) fn renewed(&self, caller: Caller, permit: Arc<dyn Permit>) -> Authorized {
        Authorized {
            caller,
            permit,
            wanted: self.wanted,
            further: self.further.clone(),
            namespace: self.namespace.clone(),
        }
    }

    /// Has the handler's checks noted for the audit log.
    pub(crate) fn noting(self, namespace: CheckedNamespace) -> Authorized {
        Authorized { namespace, ..self }
    }

    /// Tells whether the caller has one of the route's capabilities there.
    #[must_use]
    pub fn allows_wanted(&self, on: On<'_>) -> bool {
        self.wanted.iter().any(|capability| self.permit.allows(*capability, on))
            && self.further.iter().all(|capability| self.permit.allows(*capability, on))
    }
}

impl std::fmt::Debug for Authorized {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("Authorized").finish_non_exhaustive()
    }
}

impl<T> AsRef<T> for Visible<T> {
    fn as_ref(&self) -> &T {
        &self.0
    }
}

impl<T> Default for Filtered<T> {
    fn default() -> Self {
        Self(Vec::new())
    }
}

impl<T> Filtered<T> {
    /// Appends an entry.
    pub fn push(&mut self, item: Visible<T>) {
        self.0.push(item.0);
    }

    /// Returns the entries.
    #[must_use]
    pub fn as_slice(&self) -> &[T] {
        &self.0
    }

    /// Turns each entry into its view; what was filtered stays filtered.
    pub fn map<U>(self, view: impl FnMut(T) -> U) -> Filtered<U> {
        Filtered(self.0.into_iter().map(view).collect())
    }

    /// Takes the entries out, to encode them.
    pub(crate) fn into_inner(self) -> Vec<T> {
        self.0
    }

    #[cfg(test)]
    pub(crate) fn again(items: Vec<T>) -> Filtered<T> {
        Filtered(items)
    }
}

/// Checks a request against its route and makes the proof.
pub(crate) fn authorize(
    caller: Caller,
    permit: Arc<dyn Permit>,
    wanted: &'static [Capability],
    scope: Scope,
    query: &Query,
) -> Result<Authorized, ApiError> {
    let authorized =
        Authorized { caller, permit, wanted, further: Vec::new(), namespace: CheckedNamespace::default() };
    match scope {
        Scope::Open | Scope::Object => {}
        Scope::Cluster => authorized.require(On::Cluster)?,
        Scope::Namespace if query.all_namespaces() => authorized.require(On::AnyNamespace)?,
        Scope::Namespace => authorized.require(On::Namespace(&query.namespace))?,
    }
    Ok(authorized)
}

#[cfg(test)]
mod tests {
    use wire::http::ListenerKind;

    use super::*;

    /// Allows `read-job` in one namespace and nothing else.
    struct Reader;

    impl Permit for Reader {
        fn allows(&self, capability: Capability, on: On<'_>) -> bool {
            capability == Capability::Namespace("read-job")
                && matches!(on, On::Namespace("web") | On::AnyNamespace)
        }
    }

    fn check(scope: Scope, query: &str) -> Result<Authorized, ApiError> {
        let caller = Caller { token: None, via: ListenerKind::Unix, forwarded: None };
        let wanted = &[Capability::Namespace("submit-job"), Capability::Namespace("read-job")];
        authorize(caller, Arc::new(Reader), wanted, scope, &Query::parse(query).unwrap())
    }

    #[test]
    fn a_scope_decides_where_the_capability_is_checked() {
        assert!(check(Scope::Namespace, "namespace=web").is_ok());
        assert!(check(Scope::Namespace, "namespace=*").is_ok());
        assert!(check(Scope::Open, "").is_ok());
        for (scope, query) in [(Scope::Namespace, ""), (Scope::Cluster, "namespace=web")] {
            assert_eq!(check(scope, query).unwrap_err(), ApiError::permission_denied());
        }
    }

    #[test]
    fn an_object_is_checked_when_the_handler_knows_it() {
        let authorized = check(Scope::Object, "").unwrap();
        assert!(authorized.require(On::Namespace("web")).is_ok());
        assert_eq!(authorized.require(On::Namespace("db")).unwrap_err().status(), 403);
        assert!(!authorized.is_management());
    }

    #[test]
    fn a_further_capability_is_part_of_every_later_check() {
        let web = On::Namespace("web");
        let reader = check(Scope::Object, "").unwrap();
        let mut session = reader.renewed(reader.caller.clone(), Arc::new(crate::authorize::Management));
        session.also_require(Capability::Namespace("alloc-node-exec"), web).unwrap();

        assert!(reader.require(web).is_ok());
        assert!(session.renewed(reader.caller, reader.permit).require(web).is_err());
    }

    #[test]
    fn a_list_keeps_what_the_caller_may_see() {
        let authorized = check(Scope::Namespace, "namespace=*").unwrap();
        let jobs = [("web", 1), ("db", 2), ("web", 3)];
        let seen = authorized.filter(jobs, |(namespace, _)| On::Namespace(namespace)).map(|(_, id)| id);
        assert_eq!(seen.as_slice(), [1, 3]);
    }
}
