//! The reader of a page: what they may see, and where they are.

use std::borrow::Cow;

use history::{Source, Viewer};
use model::{Alloc, Job, Node, TaskEvent, Timestamp};
use serde_json::Value;
use state::State;

use crate::JobIndex;

/// Something that a reader may or may not do.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Right<'a> {
    /// See the names of jobs of a namespace.
    ListJobs(&'a str),
    /// See jobs of a namespace with all that belongs to them.
    ReadJob(&'a str),
    /// Any other capability, by its name in policies, in a namespace.
    Capability(&'static str, &'a str),
    /// Know that a namespace exists.
    SeeNamespace(&'a str),
    /// A capability on variables, with namespace and path.
    Variable(&'static str, &'a str, &'a str),
    /// Follow the logs of agents.
    ReadAgents,
    /// Run what-if queries.
    Simulate,
    /// See storage plugins.
    ReadPlugins,
    /// See quotas.
    ReadQuotas,
    /// Everything, as a management token may.
    Manage,
    /// See nodes and servers.
    ReadNodes,
    /// Drain nodes.
    WriteNodes,
}

/// The reader's sign-in state.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub enum Account {
    /// Everybody may do everything: there are no tokens.
    Open,
    /// Without a token.
    Anonymous,
    /// With the token that has this accessor, which only the page of the token is told.
    Token(String),
}

/// Something that a filter expression can be about.
#[derive(Clone, Copy, Debug)]
pub enum Record<'a> {
    /// A job.
    Job(&'a Job),
    /// A client.
    Node(&'a Node),
    /// An allocation.
    Alloc(&'a Alloc),
}

/// A filter expression of the API: tells whether a record matches, or why it cannot be evaluated.
pub type Expression<'a> = &'a dyn Fn(Record<'_>) -> Result<bool, String>;

/// The viewer of a page, with their region and namespace.
#[derive(Clone, Copy)]
pub struct Reader<'a> {
    /// Tells what they may do.
    pub may: &'a dyn Fn(Right<'_>) -> bool,
    /// Their sign-in state.
    pub account: &'a Account,
    /// The region that answers.
    pub region: &'a str,
    /// All regions.
    pub regions: &'a [String],
    /// The lasting failures of servers, each with the server's name.
    pub server_conditions: &'a [(String, model::AgentCondition)],
    /// The `ui` block of the agent's configuration, as the API shows it.
    pub settings: &'a Value,
    /// The namespace that lists are about; `*` for all.
    pub namespace: &'a str,
    /// The text that they typed into a list's filter, if it is an expression.
    pub expression: Option<Expression<'a>>,
    /// The index of the snapshot's jobs, if one is kept.
    pub jobs: Option<&'a JobIndex>,
    /// The history with their rights to it, unless the server keeps none.
    pub history: Option<(&'a dyn Source, Viewer<'a>)>,
    /// The present.
    pub now: Timestamp,
    /// Says what a task event is, and what happened.
    pub words: fn(&TaskEvent) -> (String, String),
}

impl Reader<'_> {
    /// Tells whether they may do something.
    #[must_use]
    pub fn may(&self, right: Right<'_>) -> bool {
        (self.may)(right)
    }

    /// The index of jobs that is kept, or else a new one.
    pub(crate) fn job_index(&self, state: &State) -> Cow<'_, JobIndex> {
        if let Some(kept) = self.jobs {
            return Cow::Borrowed(kept);
        }
        let mut index = JobIndex::default();
        index.update(state, self.now);
        Cow::Owned(index)
    }

    /// Tells whether they have a capability in a namespace.
    pub(crate) fn can(&self, capability: &'static str, namespace: &str) -> bool {
        self.may(Right::Capability(capability, namespace))
    }

    /// Tells whether they may change a job: with `submit-job`, or with the narrower capability for that change.
    pub(crate) fn may_change(&self, capability: &'static str, namespace: &str) -> bool {
        self.can("submit-job", namespace) || self.can(capability, namespace)
    }

    pub(crate) fn may_read_logs(&self, namespace: &str) -> bool {
        self.can("read-logs", namespace) || self.can("read-fs", namespace)
    }

    /// Tells whether they have a capability in any namespace that lists show.
    pub(crate) fn can_somewhere(&self, state: &State, capability: &'static str) -> bool {
        state.namespaces().any(|one| self.shows(&one.name) && self.can(capability, &one.name))
    }

    /// Tells whether lists show what belongs to the jobs of a namespace.
    pub(crate) fn shows_jobs(&self, namespace: &str) -> bool {
        self.shows(namespace) && self.may(Right::ReadJob(namespace))
    }

    /// Tells whether lists need a column for the namespace.
    pub(crate) fn spans_namespaces(&self, state: &State) -> bool {
        self.namespace == "*" && state.namespaces().nth(1).is_some()
    }

    /// The namespace in which new things are created: the chosen one, or else one in which they may, `default` first.
    pub(crate) fn home<'s>(&'s self, state: &'s State, may_create: impl Fn(&str) -> bool) -> &'s str {
        if self.namespace != "*" {
            return self.namespace;
        }
        let names = state.namespaces().map(|namespace| namespace.name.as_str());
        std::iter::once("default").chain(names).find(|name| may_create(name)).unwrap_or("default")
    }

    /// Tells whether lists show a namespace.
    #[must_use]
    pub fn shows(&self, namespace: &str) -> bool {
        self.namespace == "*" || self.namespace == namespace
    }
}

impl std::fmt::Debug for Reader<'_> {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        let (account, namespace) = (self.account, self.namespace);
        f.debug_struct("Reader")
            .field("account", account)
            .field("namespace", &namespace)
            .finish_non_exhaustive()
    }
}
