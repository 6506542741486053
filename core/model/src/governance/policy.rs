//! Policies, and the roles that bundle them.

use crate::document;

document! {
    /// Rules under a name.
    AclPolicy / AclPolicyDraft {
        /// Its name.
        name: String = "Name" val show,
        /// Shown to people.
        description: String = "Description" val show,
        /// The rules, in HCL or JSON.
        rules: String = "Rules" val show,
        /// The job whose tasks have it without a token.
        job_acl: Option<JobAcl> = "JobACL" ptr show,
        /// Hash of its content, by which regions compare it.
        hash: String = "Hash" val show,
        /// Index that created it.
        create_index: u64 = "CreateIndex" val show,
        /// Index that last changed it.
        modify_index: u64 = "ModifyIndex" val show,
    }
}

document! {
    /// The tasks that get a policy through their workload identity.
    JobAcl / JobAclDraft {
        /// Namespace of the job.
        namespace: String = "Namespace" val show,
        /// The job.
        job: String = "JobID" val show,
        /// Only this group; empty for all.
        group: String = "Group" val show,
        /// Only this task; empty for all.
        task: String = "Task" val show,
    }
}

document! {
    /// Policies under one name.
    AclRole / AclRoleDraft {
        /// Its id.
        id: String = "ID" val show,
        /// Its name.
        name: String = "Name" val show,
        /// Shown to people.
        description: String = "Description" val show,
        /// Its policies.
        policies: Vec<PolicyLink> = "Policies" val show,
        /// Hash of its content, by which regions compare it.
        hash: String = "Hash" val show,
        /// Index that created it.
        create_index: u64 = "CreateIndex" val show,
        /// Index that last changed it.
        modify_index: u64 = "ModifyIndex" val show,
    }
}

document! {
    /// The name of a policy.
    PolicyLink / PolicyLinkDraft {
        /// The name.
        name: String = "Name" val show,
    }
}
