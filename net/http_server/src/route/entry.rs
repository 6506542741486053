//! One endpoint.
//!
//! Purpose: everything that is known of an endpoint before its handler runs.
//! Limits: a record; what it means is carried out in `api`.

use super::Handler;
use crate::Query;
use crate::authorize::{Capability, Scope};

/// The methods that an endpoint accepts.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Method {
    /// GET.
    Get,
    /// PUT and POST, which are the same nearly everywhere.
    Write,
    /// PUT only.
    Put,
    /// POST only.
    Post,
    /// DELETE.
    Delete,
    /// GET and the two writes.
    GetOrWrite,
    /// Any method that no other route of the same path takes.
    Any,
}

impl Method {
    /// Tells whether a request's method is one of these.
    #[must_use]
    pub fn takes(self, method: &http::Method) -> bool {
        let write = *method == http::Method::PUT || *method == http::Method::POST;
        match self {
            Method::Get => *method == http::Method::GET,
            Method::Write => write,
            Method::Put => *method == http::Method::PUT,
            Method::Post => *method == http::Method::POST,
            Method::Delete => *method == http::Method::DELETE,
            Method::GetOrWrite => write || *method == http::Method::GET,
            Method::Any => true,
        }
    }
}

/// The agents that can answer a request.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Reach {
    /// Each agent for itself, client agents included.
    Agent,
    /// Each server for itself, also without a leader; a client agent asks one.
    Server,
    /// Any server of the wanted region, from its state and as fresh as the query wants it.
    Region,
    /// The leader of the wanted region.
    Leader,
    /// The leader of the region that decides about what all regions share.
    AuthoritativeRegion,
}

/// The way in which a list is reduced to the entries that the caller may see.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Filter {
    /// The answer is no list, or the check of the scope is enough.
    None,
    /// Entry by entry; the handler's reply must be made from [`Filtered`](crate::Filtered).
    Entries,
}

/// One endpoint.
pub struct Route<B: ?Sized> {
    /// Its methods.
    pub method: Method,
    /// Its path: literal segments, `:name` for one segment, `*name` for one or more.
    pub path: &'static str,
    /// Capabilities of which any one is enough.
    pub capability: &'static [Capability],
    /// The scope in which they are checked.
    pub scope: Scope,
    /// The filtering of its list.
    pub filter: Filter,
    /// The agents that can answer.
    pub reach: Reach,
    /// The function that answers.
    pub handler: Handler<B>,
}

/// Paths that any agent answers, though they are about a node or a region: another region's are answered there.
const OF_A_REGION: [&str; 5] = ["/v1/client/", "/v1/allocation/", "/v1/job/", "/v1/status/", "/v1/validate/"];

/// Paths about the agent that is asked, unless `node_id` or `server_id` names another, which may be in another region.
const OF_A_NAMED_AGENT: [&str; 3] = ["/v1/agent/monitor", "/v1/agent/host", "/v1/agent/pprof/"];

impl<B: ?Sized> Route<B> {
    /// Tells whether a request that names another region is answered there.
    #[must_use]
    pub(crate) fn minds_region(&self, query: &Query) -> bool {
        let is_below = |starts: &[&str]| starts.iter().any(|start| self.path.starts_with(start));
        let names_agent = || ["node_id", "server_id"].iter().any(|name| !query.raw.text(name).is_empty());
        !matches!(self.reach, Reach::Agent | Reach::Server)
            || is_below(&OF_A_REGION)
            || (is_below(&OF_A_NAMED_AGENT) && names_agent())
    }

    /// An endpoint of the whole cluster, whose answer is not filtered.
    pub fn of_cluster(
        method: Method,
        path: &'static str,
        capability: &'static [Capability],
        reach: Reach,
        handler: Handler<B>,
    ) -> Self {
        Self { method, path, capability, scope: Scope::Cluster, filter: Filter::None, reach, handler }
    }

    /// Builds the route by which any agent answers methods that a path does not support, for any caller.
    pub fn refusing(path: &'static str, handler: Handler<B>) -> Self {
        Self { scope: Scope::Open, ..Self::of_cluster(Method::Any, path, &[], Reach::Agent, handler) }
    }
}

impl<B: ?Sized> std::fmt::Debug for Route<B> {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("Route")
            .field("method", &self.method)
            .field("path", &self.path)
            .field("capability", &self.capability)
            .field("scope", &self.scope)
            .field("filter", &self.filter)
            .field("reach", &self.reach)
            .finish_non_exhaustive()
    }
}
