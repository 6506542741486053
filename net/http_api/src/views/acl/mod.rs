//! ACL documents whose answers differ from what is stored. Stubs have no field for a secret, so no filter can see one.

mod auth_method;
mod policy;
mod token;

pub(crate) use auth_method::{AclAuthMethodDetails, AclAuthMethodStub, AclBindingRuleStub, REDACTED};
pub(crate) use policy::{AclPolicyDetails, AclPolicyStub};
pub(crate) use token::{AclTokenDetails, AclTokenStub};
