//! Documents about who may do what: policies, roles, tokens, and how people log in.
//!
//! Limits: what the rules of a policy mean is decided by the crate `acl`.

mod auth_method;
mod binding_rule;
mod policy;
mod token;

pub use auth_method::{AclAuthMethod, AclAuthMethodDraft};
pub use binding_rule::{AclBindingRule, AclBindingRuleDraft};
pub use policy::{
    AclPolicy, AclPolicyDraft, AclRole, AclRoleDraft, JobAcl, JobAclDraft, PolicyLink, PolicyLinkDraft,
};
pub use token::{AclToken, AclTokenDraft, OneTimeToken, RoleLink, RoleLinkDraft};
