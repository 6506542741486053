//! Records of variables, ACLs, settings and other objects: their names, and that they were written or deleted.

use model::Name;
use state::apply::{
    AclCommand, CsiCommand, IntentionCommand, KeyringCommand, QuotaCommand, VariableCommand, VolumeCommand,
};
use state::{Applied, Command, Reply, State};

use super::Records;
use crate::SubjectKind::{
    AclPolicy, AclRole, AclToken, AuthMethod, BindingRule, CsiVolume, HostVolume, Intention, Namespace,
    NodePool, Quota, RootKey, Settings, Snapshot, Variable,
};
use crate::{Action, Subject};

impl Records<'_> {
    pub(super) fn of_objects(&mut self, deleted: Vec<Subject>) {
        // A failed compare-and-set is no error.
        if self.applied.reply == Ok(Reply::Set(false)) {
            return;
        }

        for (subject, message) in written(self.command(), self.applied) {
            self.add_requested(subject, Action::Written, message);
        }
        for subject in deleted {
            self.add_requested(subject, Action::Deleted, "deleted");
        }
    }
}

fn written(command: &Command, applied: &Applied) -> Vec<(Subject, &'static str)> {
    let subject = match command {
        Command::Acl(command) => {
            return written_acls(command).into_iter().map(|subject| (subject, "written")).collect();
        }
        Command::Csi(CsiCommand::Upsert(all)) => {
            let volumes = all.iter().map(|upsert| &upsert.volume);
            return volumes
                .map(|volume| (Subject::within(CsiVolume, &*volume.namespace, &*volume.id), "written"))
                .collect();
        }
        Command::Intention(IntentionCommand::Put { intention, .. }) => {
            let message = if intention.action == model::IntentionAction::Allow {
                "set to allow"
            } else {
                "set to deny"
            };
            return vec![(intention_subject(&intention.source, &intention.destination), message)];
        }
        Command::RestoreCommit { .. } => return vec![(Subject::new(Snapshot, "cluster"), "restored")],
        Command::Keyring(command) => match **command {
            KeyringCommand::Add { id, .. } => return vec![(Subject::new(RootKey, id.short()), "created")],
            _ => return Vec::new(),
        },
        Command::Variables(command) => match &**command {
            VariableCommand::Write { key, .. } => Subject::within(Variable, &*key.namespace, &*key.path),
            VariableCommand::Acquire { key, keep_items, .. } if !*keep_items || created_variable(applied) => {
                Subject::within(Variable, &*key.namespace, &*key.path)
            }
            VariableCommand::Acquire { .. }
            | VariableCommand::Delete { .. }
            | VariableCommand::Renew { .. }
            | VariableCommand::Release { .. }
            | VariableCommand::Expire { .. }
            | VariableCommand::Reseal(_) => return Vec::new(),
        },
        Command::UpsertNamespace(namespace) => Subject::within(Namespace, &*namespace.name, &*namespace.name),
        Command::UpsertNodePool(pool) => Subject::new(NodePool, &*pool.name),
        Command::Quota(QuotaCommand::Upsert(quota)) => Subject::new(Quota, &*quota.spec.name),
        Command::Volume(VolumeCommand::Upsert(volume)) => {
            Subject::within(HostVolume, &*volume.namespace, &*volume.name)
        }
        Command::SetSchedulerConfig { .. } => Subject::new(Settings, "scheduler"),
        Command::SetAutopilotConfig { .. } => Subject::new(Settings, "autopilot"),
        _ => return Vec::new(),
    };
    vec![(subject, "written")]
}

fn created_variable(applied: &Applied) -> bool {
    matches!(&applied.reply, Ok(Reply::Variable(variable)) if variable.create_index == applied.index)
}

fn written_acls(command: &AclCommand) -> Vec<Subject> {
    match command {
        AclCommand::Bootstrap { token, .. } => vec![token_subject(token)],
        AclCommand::UpsertTokens(tokens) => tokens.iter().map(token_subject).collect(),
        AclCommand::UpsertPolicies(all) => {
            all.iter().map(|policy| Subject::new(AclPolicy, &*policy.name)).collect()
        }
        AclCommand::UpsertRoles(all) => all.iter().map(|role| Subject::new(AclRole, &*role.name)).collect(),
        AclCommand::UpsertAuthMethods(all) => {
            all.iter().map(|method| Subject::new(AuthMethod, &*method.name)).collect()
        }
        AclCommand::UpsertBindingRules(all) => {
            all.iter().map(|rule| Subject::new(BindingRule, &*rule.id)).collect()
        }
        _ => Vec::new(),
    }
}

/// Names the objects that a command is about to delete.
pub(super) fn deleted(state: &State, command: &Command) -> Vec<Subject> {
    Vec::from_iter(match command {
        Command::Acl(command) => return deleted_acls(state, command),
        Command::Variables(command) => match &**command {
            VariableCommand::Delete { key, .. } => {
                state.variable(key).map(|_| Subject::within(Variable, &*key.namespace, &*key.path))
            }
            _ => None,
        },
        Command::Keyring(command) => match **command {
            KeyringCommand::Remove { id, .. } => Some(Subject::new(RootKey, id.short())),
            _ => None,
        },
        Command::DeleteNamespace(name) => Some(Subject::within(Namespace, &**name, &**name)),
        Command::DeleteNodePool(name) => Some(Subject::new(NodePool, &**name)),
        Command::Quota(QuotaCommand::Delete(name)) => Some(Subject::new(Quota, &**name)),
        Command::Intention(IntentionCommand::Delete { source, destination }) => {
            Some(intention_subject(source, destination))
        }
        Command::Volume(VolumeCommand::Delete { id, .. }) => {
            state.volume(id).map(|volume| Subject::within(HostVolume, &*volume.namespace, &*volume.name))
        }
        Command::Csi(CsiCommand::Deregister { namespace, id } | CsiCommand::Deleted((namespace, id))) => {
            Some(Subject::within(CsiVolume, &**namespace, &**id))
        }
        _ => None,
    })
}

fn deleted_acls(state: &State, command: &AclCommand) -> Vec<Subject> {
    let by_name = |kind, names: &[Name]| names.iter().map(|name| Subject::new(kind, &**name)).collect();
    match command {
        AclCommand::DeleteTokens(ids) => {
            ids.iter().filter_map(|id| Some(token_subject(state.acl_token(id)?))).collect()
        }
        AclCommand::DeleteRoles(ids) => {
            ids.iter().filter_map(|id| Some(Subject::new(AclRole, &*state.acl_role(id)?.name))).collect()
        }
        AclCommand::DeletePolicies(names) => by_name(AclPolicy, names),
        AclCommand::DeleteAuthMethods(names) => by_name(AuthMethod, names),
        AclCommand::DeleteBindingRules(ids) => by_name(BindingRule, ids),
        _ => Vec::new(),
    }
}

fn token_subject(token: &model::AclToken) -> Subject {
    let accessor = token.accessor_id.get(..8).unwrap_or_default();
    Subject::new(AclToken, format!("{} ({accessor})", token.name).trim_start())
}

fn intention_subject(source: &model::ServiceKey, destination: &model::ServiceKey) -> Subject {
    Subject::within(Intention, &*destination.namespace, format!("{source} to {destination}"))
}
