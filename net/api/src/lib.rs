//! The typed HTTP client over TCP, unix socket and QUIC.
//!
//! Purpose: what the command line and the tests use to talk to an agent. [`Client::get`], [`Client::list`] and
//! [`Client::json`] call any route; requests that several callers make have methods, grouped by noun ([`Client::jobs`] …).
//! An answer is given twice, as the JSON that came and as the struct that the command line shows ([`Reply`]).
//!
//! Limits: no retries and no caching; a request is sent once. Answers are collected up to 256 MiB, streams are not
//! collected at all. The structs of [`view`] hold what is shown, not everything an agent knows.
#![forbid(unsafe_code)]

mod call;
mod client;
mod endpoint;
mod error;
mod leaderless;
mod reply;
pub mod request;
mod transport;
pub mod view;
pub mod words;

pub use call::{
    ExecError, ExecInput, ExecOutput, ExecReceiver, ExecSender, FrameReader, FrameText, JobQuery, LogOrigin,
    LogPosition, LogQuery, LogStream, Query, StreamFrame, segment,
};
pub use client::{Body, Client, ClientConfig, Request, Response};
pub use connector::Connector;
pub use endpoint::{
    AclApi, ActionRequest, AgentApi, AllocsApi, ClientApi, CsiApi, CsiSecrets, DeploymentsApi,
    DispatchRequest, EvalsApi, ExecRequest, ExplainApi, IntentionsApi, JobsApi, LockAction, MonitorQuery,
    NamespacesApi, NodePoolsApi, NodesApi, OfAgent, OperatorApi, PlanOptions, QuotasApi, RebalanceApi,
    RegisterRequest, ServicesApi, SnapshotKeys, StatusApi, StopQuery, Submission, SystemApi, VariablesApi,
    VersionDiff, VolumesApi,
};
pub use error::{ApiError, ConnectFailure};
pub use http::Method;
pub use leaderless::{LeaderlessReads, NEVER_MS};
pub use reply::{Meta, Reply};
pub use request::DrainSpec;
pub use transport::{Address, AddressError, QuicCloser, TlsFiles, TlsSetupError};
pub use wire::http::ErrorKind;
