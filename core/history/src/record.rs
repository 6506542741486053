//! Records, as they are stored. Their names are a format: add to them, and rename none.

use std::fmt;
use std::str::FromStr;

use model::{Alloc, AllocId, Job, JobKey, Name, NodeId, Timestamp};
use serde::{Deserialize, Serialize};
use state::Author;

use crate::redact::without_url_credentials;

/// One thing that happened, perhaps repeatedly.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Record {
    /// Its place; that of the last time if it repeated.
    pub position: Position,
    /// The time at which it last happened.
    pub time: Timestamp,
    /// The number of earlier times.
    #[serde(default, skip_serializing_if = "is_default")]
    pub repeats: u32,
    /// The first of those.
    #[serde(default, skip_serializing_if = "is_default")]
    pub first_time: Option<Timestamp>,
    /// The object that it happened to, which decides who may read it.
    pub subject: Subject,
    /// The kind of event.
    pub action: Action,
    /// The event in words that follow the subject.
    pub message: String,
    /// The sender of the request; none for what the cluster did by itself.
    #[serde(default, skip_serializing_if = "is_default")]
    pub author: Option<Author>,
    /// The allocations that it is about.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub allocs: Vec<AllocRef>,
    /// The job that took their room. It is not in the message, since not every reader may know it.
    #[serde(default, skip_serializing_if = "is_default")]
    pub preempted_by: Option<JobKey>,
}

impl Record {
    /// The most allocations that one record names.
    pub const MAX_ALLOCS: usize = 500;

    /// A record that has no place and time yet.
    #[must_use]
    pub fn new(subject: Subject, action: Action, message: impl AsRef<str>) -> Self {
        /// Messages quote drivers and users.
        const MAX_MESSAGE: usize = 1_000;
        let mut message = without_url_credentials(message.as_ref());
        message.truncate(message.floor_char_boundary(MAX_MESSAGE));

        Self {
            position: Position::default(),
            time: Timestamp::NEVER,
            repeats: 0,
            first_time: None,
            subject,
            action,
            message,
            author: None,
            allocs: Vec::new(),
            preempted_by: None,
        }
    }

    /// The time at which it first happened.
    #[must_use]
    pub fn began(&self) -> Timestamp {
        self.first_time.unwrap_or(self.time)
    }
}

fn is_default<T: Default + PartialEq>(value: &T) -> bool {
    *value == T::default()
}

/// The place of a record, the same on every server: the index of its entry, and its number among that entry's records.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub struct Position(pub u64, pub u32);

impl Position {
    /// After every record.
    pub const END: Self = Self(u64::MAX, u32::MAX);
}

impl fmt::Display for Position {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}.{}", self.0, self.1)
    }
}

impl FromStr for Position {
    type Err = std::num::ParseIntError;

    fn from_str(text: &str) -> Result<Self, Self::Err> {
        let (index, number) = text.split_once('.').unwrap_or((text, ""));
        Ok(Self(index.parse()?, number.parse()?))
    }
}

/// The object of a record.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub struct Subject {
    /// Its kind.
    pub kind: SubjectKind,
    /// Its namespace, if it has one.
    #[serde(default, skip_serializing_if = "is_default")]
    pub namespace: Option<Name>,
    /// Its name or path. A launched or dispatched job goes by that of its parent.
    pub name: Name,
    /// The id of such a child.
    #[serde(default, skip_serializing_if = "is_default")]
    pub child: Option<Name>,
    /// The id of a node.
    #[serde(default, skip_serializing_if = "is_default")]
    pub node: NodeId,
}

impl Subject {
    /// An object outside of namespaces.
    #[must_use]
    pub fn new(kind: SubjectKind, name: impl Into<Name>) -> Self {
        Self { kind, namespace: None, name: name.into(), child: None, node: NodeId::NONE }
    }

    /// An object in a namespace.
    #[must_use]
    pub fn within(kind: SubjectKind, namespace: impl Into<Name>, name: impl Into<Name>) -> Self {
        Self { namespace: Some(namespace.into()), ..Self::new(kind, name) }
    }

    pub(crate) fn job(job: &Job) -> Self {
        let is_child = !job.parent_id.is_empty();
        let name = if is_child { &job.parent_id } else { &job.id };
        let child = is_child.then(|| job.id.as_str().into());
        Self { child, ..Self::within(SubjectKind::Job, job.namespace.as_str(), name.as_str()) }
    }

    /// The name of the very object: a child's own.
    #[must_use]
    pub fn own_name(&self) -> &Name {
        self.child.as_ref().unwrap_or(&self.name)
    }
}

/// An allocation, as far as it can be told after it was collected.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub struct AllocRef {
    /// Its id.
    pub id: AllocId,
    /// Its node.
    pub node: NodeId,
    /// The name of that.
    pub node_name: Name,
    /// The allocation that it replaces.
    #[serde(default, skip_serializing_if = "is_default")]
    pub previous: AllocId,
}

impl From<&Alloc> for AllocRef {
    fn from(alloc: &Alloc) -> Self {
        Self {
            id: alloc.id,
            node: alloc.node,
            node_name: Name::clone(&alloc.node_name),
            previous: alloc.previous,
        }
    }
}

/// Declares an enum of words that later versions may add to.
macro_rules! open_words {
    ($(#[doc = $doc:literal])* $name:ident { $($variant:ident = $word:literal,)* }) => {
        $(#[doc = $doc])*
        #[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
        pub enum $name {
            $(#[doc = concat!("`", $word, "`")] #[serde(rename = $word)] $variant,)*
            /// One of a later version.
            #[serde(other, rename = "other")]
            Other,
        }

        impl $name {
            /// The word in the API.
            #[must_use]
            pub const fn as_str(self) -> &'static str {
                match self { $(Self::$variant => $word,)* Self::Other => "other" }
            }
        }
    };
}

open_words! {
    /// The kinds of objects that have a history.
    SubjectKind {
        Job = "job",
        Node = "node",
        Variable = "variable",
        Namespace = "namespace",
        Intention = "intention",
        HostVolume = "host volume",
        CsiVolume = "CSI volume",
        NodePool = "node pool",
        Quota = "quota",
        Settings = "settings",
        AclToken = "ACL token",
        AclPolicy = "ACL policy",
        AclRole = "ACL role",
        AuthMethod = "auth method",
        BindingRule = "binding rule",
        RootKey = "root key",
        Snapshot = "snapshot",
        Rebalance = "rebalance",
    }
}

open_words! {
    /// The kinds of events.
    Action {
        JobRun = "job-run",
        JobScaled = "job-scaled",
        JobReverted = "job-reverted",
        JobStopped = "job-stopped",
        JobStarted = "job-started",
        JobPurged = "job-purged",
        JobLaunched = "job-launched",
        JobSkipped = "job-skipped",
        JobSucceeded = "job-succeeded",
        JobFailed = "job-failed",
        JobBlocked = "job-blocked",
        RestartChanged = "restart-changed",
        RestartFailed = "restart-failed",
        RebalanceChanged = "rebalance-changed",
        RebalanceFailed = "rebalance-failed",
        DeploymentChanged = "deployment-changed",
        DeploymentFailed = "deployment-failed",
        AllocPlaced = "alloc-placed",
        AllocStopRequested = "alloc-stop-requested",
        AllocStopped = "alloc-stopped",
        AllocReplaced = "alloc-replaced",
        AllocMigrated = "alloc-migrated",
        AllocRebalanced = "alloc-rebalanced",
        AllocPreempted = "alloc-preempted",
        AllocLost = "alloc-lost",
        AllocCompleted = "alloc-completed",
        AllocFailed = "alloc-failed",
        DiskEmpty = "disk-empty",
        TaskRestarted = "task-restarted",
        TaskFailed = "task-failed",
        CheckFailed = "check-failed",
        CheckPassed = "check-passed",
        NodeReady = "node-ready",
        NodeDisconnected = "node-disconnected",
        NodeDown = "node-down",
        NodeDraining = "node-draining",
        NodeChanged = "node-changed",
        Written = "written",
        Deleted = "deleted",
    }
}

/// The weight of an event.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum Severity {
    /// A step of everyday work. Only the history of a single job, node or allocation has these.
    Routine,
    /// A change.
    Notice,
    /// Something went wrong.
    Problem,
}

impl Severity {
    /// The word in the API.
    #[must_use]
    pub const fn as_str(self) -> &'static str {
        match self {
            Self::Routine => "routine",
            Self::Notice => "notice",
            Self::Problem => "problem",
        }
    }
}

impl Action {
    /// Its weight.
    #[must_use]
    pub const fn severity(self) -> Severity {
        match self {
            Self::AllocPlaced
            | Self::AllocStopped
            | Self::AllocReplaced
            | Self::AllocMigrated
            | Self::AllocRebalanced
            | Self::AllocCompleted
            | Self::CheckPassed => Severity::Routine,
            Self::JobFailed
            | Self::JobBlocked
            | Self::RestartFailed
            | Self::RebalanceFailed
            | Self::DeploymentFailed
            | Self::AllocPreempted
            | Self::AllocLost
            | Self::AllocFailed
            | Self::DiskEmpty
            | Self::TaskFailed
            | Self::CheckFailed
            | Self::NodeDown => Severity::Problem,
            _ => Severity::Notice,
        }
    }
}
