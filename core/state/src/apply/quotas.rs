//! Quotas: stored by request; what they limit of variables and volumes is checked when those are written.

use model::{DynamicVolume, Name, Quota, VariableKey};
use serde::{Deserialize, Serialize};

use super::{ApplyError, Change};
use crate::State;
use crate::txn::Txn;

/// Every write about quotas.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub enum QuotaCommand {
    /// Creates or changes a quota.
    Upsert(Box<Quota>),
    /// Forgets a quota to which no namespace is held.
    Delete(Name),
}

impl Txn<'_> {
    pub(super) fn change_quotas(&mut self, command: &QuotaCommand) -> Result<(), ApplyError> {
        let name = match command {
            QuotaCommand::Upsert(quota) => {
                let mut quota = Quota::clone(quota);
                let known = self.state.quota(&quota.spec.name);
                quota.spec.create_index = known.map_or(self.state.index, |known| known.spec.create_index);
                quota.spec.modify_index = self.state.index;
                let name = Name::from(quota.spec.name.as_str());
                self.state.put_quota(quota);
                name
            }
            QuotaCommand::Delete(name) => {
                if self.state.quota(name).is_none() {
                    return Err(ApplyError::QuotaNotFound(Name::clone(name)));
                }
                if let Some(namespace) = self.state.namespaces_of_quota(name).next() {
                    let namespace = Name::from(namespace);
                    return Err(ApplyError::QuotaInUse { quota: Name::clone(name), namespace });
                }
                self.state.remove_quota(name);
                Name::clone(name)
            }
        };
        self.changes.push(Change::Quota(name));
        Ok(())
    }
}

impl State {
    /// Checks that a variable of `bytes` may be written.
    pub(super) fn check_variable_quota(&self, key: &VariableKey, bytes: usize) -> Result<(), ApplyError> {
        let Some(quota) = self.quota_of(&key.namespace) else { return Ok(()) };
        let Some(limit) = quota.variables_bytes() else { return Ok(()) };
        let before = self.variable(key).map_or(0, |known| known.items.data.0.len());
        let needed = self.quota_variables(&quota.spec.name) + bytes as u64 - before as u64;
        // What is not larger than before may always be written.
        exceeds(quota, "variables", needed, limit).filter(|_| bytes > before).map_or(Ok(()), Err)
    }

    /// Checks that a dynamic volume may be stored, or made on a node.
    ///
    /// # Errors
    /// [`ApplyError::QuotaExceeded`]
    pub fn check_volume_quota(&self, volume: &DynamicVolume) -> Result<(), ApplyError> {
        let Some(quota) = self.quota_of(&volume.namespace) else { return Ok(()) };
        let Some(limit) = quota.volumes_bytes() else { return Ok(()) };
        let before = self.volume(&volume.id).map_or(0, |known| known.size());
        let needed = self.quota_volumes(&quota.spec.name).saturating_sub(before) + volume.size();
        let grows = volume.size() > before || limit == 0;
        exceeds(quota, "host volumes", needed, limit).filter(|_| grows).map_or(Ok(()), Err)
    }
}

/// The error of a limit that would be exceeded.
fn exceeds(quota: &Quota, what: &'static str, needed: u64, limit: u64) -> Option<ApplyError> {
    let quota = Name::from(quota.spec.name.as_str());
    (needed > limit || limit == 0).then_some(ApplyError::QuotaExceeded { quota, what, needed, limit })
}
