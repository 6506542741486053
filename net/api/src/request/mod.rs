//! The bodies of requests, which this client writes and the agent reads.
//!
//! One that carries a document, such as a job, is generic over it: this crate does not know their fields.
