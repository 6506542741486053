//! Views of ACLs: policies, roles, tokens, and logins.

use super::view;
use crate::request::SecretText;

view! {
    /// A policy.
    AclPolicyView {
        /// Name.
        name: String,
        /// Shown to people.
        description: String,
        /// The rules, in HCL or JSON.
        rules: String,
        /// The job whose tasks have it without a token.
        #[serde(rename = "JobACL")]
        job_acl: Option<JobAclView>,
        /// Index that created it.
        create_index: u64,
        /// Index that last changed it.
        modify_index: u64,
    }
    /// The tasks that get a policy through their identity.
    JobAclView {
        /// Namespace of the job.
        namespace: String,
        /// The job.
        #[serde(rename = "JobID")]
        job_id: String,
        /// The group.
        group: String,
        /// The task.
        task: String,
    }
    /// A name, and the id that belongs to it.
    AclLink {
        /// Id.
        #[serde(rename = "ID")]
        id: String,
        /// Name.
        name: String,
    }
    /// A role.
    AclRoleView {
        /// Id.
        #[serde(rename = "ID")]
        id: String,
        /// Name.
        name: String,
        /// Shown to people.
        description: String,
        /// Its policies.
        policies: Vec<AclLink>,
        /// Index that created it.
        create_index: u64,
        /// Index that last changed it.
        modify_index: u64,
    }
    /// A way to log in.
    AclAuthMethodView {
        /// Name.
        name: String,
        /// `JWT` or `OIDC`.
        r#type: String,
        /// The scope in which its tokens are valid: local or global.
        token_locality: String,
        /// The maximum lifetime of its tokens.
        #[serde(rename = "MaxTokenTTL")]
        max_token_ttl: String,
        /// The format of its tokens' names.
        token_name_format: String,
        /// Whether a login that names no method uses it.
        default: bool,
        /// The configuration of the issuer that it trusts, in the API's form.
        config: serde_json::Value,
        /// Index that created it.
        create_index: u64,
        /// Index that last changed it.
        modify_index: u64,
    }
    /// A rule that grants rights to users who log in.
    AclBindingRuleView {
        /// Id.
        #[serde(rename = "ID")]
        id: String,
        /// Shown to people.
        description: String,
        /// The way to log in that it belongs to.
        auth_method: String,
        /// Expression about the claims of the login.
        selector: String,
        /// `role`, `policy` or `management`.
        bind_type: String,
        /// Name of the role or policy.
        bind_name: String,
        /// The creation time.
        create_time: String,
        /// The time of the last change.
        modify_time: String,
        /// Index that created it.
        create_index: u64,
        /// Index that last changed it.
        modify_index: u64,
    }
    /// The start of a login through a browser.
    OidcAuthUrl {
        /// The address at which the person logs in.
        #[serde(rename = "AuthURL")]
        auth_url: String,
    }
    /// A new one-time token.
    OneTimeTokenAnswer {
        /// Index of the write.
        index: u64,
        /// The token.
        one_time_token: OneTimeTokenView,
    }
    /// A secret that can be exchanged for a token once.
    OneTimeTokenView {
        /// The public id of that token.
        #[serde(rename = "AccessorID")]
        accessor_id: String,
        /// Index that created it.
        create_index: u64,
        /// The time at which it expires.
        expires_at: String,
        /// Index that last changed it.
        modify_index: u64,
        /// The secret.
        #[serde(rename = "OneTimeSecretID")]
        one_time_secret_id: SecretText,
    }
}

/// A token. Its `Debug` hides the secret.
#[derive(Clone, Default, PartialEq, serde::Deserialize, schemars::JsonSchema)]
#[serde(rename_all = "PascalCase", default)]
pub struct AclTokenView {
    /// Public id.
    #[serde(rename = "AccessorID")]
    pub accessor_id: String,
    /// Secret.
    #[serde(rename = "SecretID")]
    pub secret_id: String,
    /// Shown to people.
    pub name: String,
    /// `client` or `management`.
    pub r#type: String,
    /// Whether it is valid in every region.
    pub global: bool,
    /// Names of its policies.
    #[serde(deserialize_with = "crate::view::or_default")]
    pub policies: Vec<String>,
    /// Its roles.
    #[serde(deserialize_with = "crate::view::or_default")]
    pub roles: Vec<AclLink>,
    /// The creation time.
    pub create_time: String,
    /// The time at which it expires.
    #[serde(deserialize_with = "crate::view::or_default")]
    pub expiration_time: String,
    /// Index that created it.
    pub create_index: u64,
    /// Index that last changed it.
    pub modify_index: u64,
}

impl std::fmt::Debug for AclTokenView {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("AclTokenView").field("accessor_id", &self.accessor_id).finish_non_exhaustive()
    }
}

/// A token that introduces a new client.
#[derive(Clone, Default, PartialEq, serde::Serialize, serde::Deserialize, schemars::JsonSchema)]
#[serde(default)]
pub struct IntroductionView {
    /// The token.
    #[serde(rename = "JWT")]
    pub jwt: String,
}

impl std::fmt::Debug for IntroductionView {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str("IntroductionView(…)")
    }
}
