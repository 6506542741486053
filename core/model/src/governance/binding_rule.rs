//! Binding rules: the policies and roles that a login gets.

use primitives::Timestamp;

use crate::document;

document! {
    /// Gives a policy, a role or everything to whom its selector fits.
    AclBindingRule / AclBindingRuleDraft {
        /// Its id.
        id: String = "ID" val show,
        /// Shown to people.
        description: String = "Description" val show,
        /// The way to log in that it belongs to.
        auth_method: String = "AuthMethod" val show,
        /// Expression about the claims of the login; an empty one fits everybody.
        selector: String = "Selector" val show,
        /// `role`, `policy` or `management`.
        bind_type: String = "BindType" val show,
        /// Name of the role or policy, in which `${value.…}` stands for claims.
        bind_name: String = "BindName" val show,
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
