//! Authorization of requests.
//!
//! Purpose: every route names a capability and a scope; the framework checks them before the handler runs and
//! hands it an [`Authorized`], which only this module can make. Lists leave as [`Filtered`], likewise.
//! Limits: what the rules of policies mean is the business of the crate `acl`.

mod access;
mod authorized;
mod caller;
mod capability;
mod permit;
mod revalidate;

pub use access::Access;
pub use authorized::{Authorized, Filtered, Visible};
pub use caller::{Caller, TOKEN_HEADER, Token};
pub use capability::{Capability, Scope};
pub use permit::{Management, On, Permit};

pub(crate) use authorized::authorize;
pub(crate) use permit::Nothing;
