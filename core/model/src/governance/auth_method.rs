//! Auth methods: logins with a token of another issuer.

use primitives::{Nanos, Timestamp};

use crate::{AuthMethodConfig, document};

document! {
    /// A way to log in.
    AclAuthMethod / AclAuthMethodDraft {
        /// The maximum lifetime of its tokens.
        max_token_ttl: Nanos = "MaxTokenTTL" val show,
        /// Its name.
        name: String = "Name" val show,
        /// `JWT` or `OIDC`.
        method_type: String = "Type" val show,
        /// `local` or `global`: where its tokens are valid.
        token_locality: String = "TokenLocality" val show,
        /// The format of its tokens' names.
        token_name_format: String = "TokenNameFormat" val show,
        /// Whether a login that names no method uses it.
        default: bool = "Default" val show,
        /// The issuers that it trusts.
        config: Option<AuthMethodConfig> = "Config" ptr show,
        /// Hash of its content, by which regions compare it.
        hash: String = "Hash" val show,
        /// The creation time.
        create_time: Timestamp = "CreateTime" val show,
        /// The time of the last change.
        modify_time: Timestamp = "ModifyTime" val show,
        /// Index that created it.
        create_index: u64 = "CreateIndex" val show,
        /// Index that last changed it.
        modify_index: u64 = "ModifyIndex" val show,
    }
}
