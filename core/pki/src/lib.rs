//! Decisions about the certificates of a region: who gets one ([`admission`]), and the steps to another authority
//! ([`rollover`]).
//!
//! Must never do: make or read a certificate, read a clock.

#![forbid(unsafe_code)]
#![warn(clippy::wildcard_enum_match_arm)]
#![warn(missing_docs)]

pub mod admission;
pub mod rollover;
