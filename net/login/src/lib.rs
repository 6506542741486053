//! Checks the tokens of other issuers, with which people and programs log in.
//!
//! ```text
//! JWT   token ─▶ keys (PEM, key set, discovery) ─▶ signature ─▶ issuer, audience, times ─▶ claims
//! OIDC  auth URL ─▶ browser ─▶ code ─▶ issuer's token endpoint ─▶ JWT as above ─▶ claims
//! ```
//! Limits: says who somebody is, and never what they may do. Answers of issuers have at most [`MAX_ANSWER`] bytes and
//! take at most ten seconds; at most [`MAX_PENDING`] logins through a browser are open at a time.
#![forbid(unsafe_code)]

mod claims;
mod error;
mod es512;
mod fetch;
mod keys;
mod oidc;
mod verify;

pub use claims::{Claims, claims_of};
pub use error::LoginError;
pub use fetch::MAX_ANSWER;
pub use oidc::{Callback, MAX_PENDING, Pending};
pub use verify::verify_jwt;
