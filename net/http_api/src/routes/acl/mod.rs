//! `/v1/acl/…`: who may do what, and how people log in.
//!
//! Limits: the documents are checked by `control::request::acl`; secrets leave only in the answer to whoever made a
//! token, manages tokens, or has it.

mod auth_methods;
mod binding_rules;
mod bootstrap;
mod document;
mod forward_region;
mod introduction;
mod login;
mod policies;
mod roles;
mod self_token;
mod tokens;

use crate::authorize::{Capability, Scope};
use crate::cluster::Cluster;
use crate::route::{Filter, Handler, Method, Reach};
use crate::{ApiError, Call, ErrorKind, Route};

/// The endpoints of ACLs.
pub(super) fn routes<C: Cluster>() -> Vec<Route<C>> {
    let groups = [
        policies::routes(),
        bootstrap::routes(),
        tokens::routes(),
        self_token::routes(),
        roles::routes(),
        auth_methods::routes(),
        binding_rules::routes(),
        login::routes(),
        introduction::routes(),
    ];
    groups.into_iter().flatten().collect()
}

/// A handler that refuses while ACLs are off.
fn enabled<C, F, Work, A>(function: F) -> Handler<C>
where
    C: Cluster,
    F: Fn(Call<C>) -> Work + Send + Sync + 'static,
    Work: Future<Output = Result<A, ApiError>> + Send + 'static,
    A: crate::route::Answer,
{
    let disabled = || ApiError::bad_request("ACL support disabled").with_kind(ErrorKind::Unsupported);
    crate::route::handler(move |call: Call<C>| {
        let work = call.backend.acl().enabled.then(|| function(call));
        async move { work.ok_or_else(disabled)?.await }
    })
}

/// Something that management tokens read.
fn managed<C: Cluster>(path: &'static str, filter: Filter, handler: Handler<C>) -> Route<C> {
    Route {
        filter,
        ..Route::of_cluster(Method::Get, path, &[Capability::Management], Reach::Region, handler)
    }
}

/// Something that management tokens change.
fn changed<C: Cluster>(method: Method, path: &'static str, handler: Handler<C>) -> Route<C> {
    Route::of_cluster(method, path, &[Capability::Management], Reach::Leader, handler)
}

/// Something that management tokens change for all regions.
fn shared<C: Cluster>(method: Method, path: &'static str, handler: Handler<C>) -> Route<C> {
    Route { reach: Reach::AuthoritativeRegion, ..changed(method, path, handler) }
}

/// Something of which every token sees what is its own.
fn own<C: Cluster>(path: &'static str, filter: Filter, handler: Handler<C>) -> Route<C> {
    let route = Route::of_cluster(Method::Get, path, &[Capability::AnyToken], Reach::Region, handler);
    Route { scope: Scope::Open, filter, ..route }
}

/// Something that needs no token.
fn open<C: Cluster>(method: Method, path: &'static str, reach: Reach, handler: Handler<C>) -> Route<C> {
    Route { scope: Scope::Open, ..Route::of_cluster(method, path, &[], reach, handler) }
}
