//! Documents that govern the use of a cluster: namespaces, node pools, and ACL policies, roles, tokens and ways to log in.
//!
//! Limits: the meaning of a policy's rules is in the crate `acl`.

mod allow_list;
mod auth_method;
mod binding_rule;
mod namespace;
mod node_pool;
mod policy;
mod pool_algorithm;
mod token;

pub use allow_list::{AllowList, ClusterRulesError};
pub use auth_method::{AclAuthMethod, AclAuthMethodDraft};
pub use binding_rule::{AclBindingRule, AclBindingRuleDraft};
pub use namespace::{
    Namespace, NamespaceCapabilities, NamespaceCapabilitiesDraft, NamespaceDraft, NamespaceNodePool,
    NamespaceNodePoolDraft,
};
pub use node_pool::{NodePool, NodePoolDraft, NodePoolScheduler, NodePoolSchedulerDraft};
pub use policy::{
    AclPolicy, AclPolicyDraft, AclRole, AclRoleDraft, JobAcl, JobAclDraft, PolicyLink, PolicyLinkDraft,
};
pub use token::{AclToken, AclTokenDraft, OneTimeToken, RoleLink, RoleLinkDraft};
