//! Quotas, and what allocations take of each.
//!
//! What is used is counted along, so that the scheduler need not walk over allocations; what variables and volumes take
//! is added up when somebody asks, since they are few.

use std::collections::BTreeMap;
use std::sync::Arc;

use imbl::OrdMap;
use model::{Alloc, ClientStatus, JobKey, JobKind, Name, Quota, QuotaUse};

use crate::{State, Table};

impl State {
    /// The quota of that name.
    #[must_use]
    pub fn quota(&self, name: &str) -> Option<&Arc<Quota>> {
        self.quotas.get(name)
    }

    /// Every quota, by name.
    pub fn quotas(&self) -> impl Iterator<Item = &Arc<Quota>> {
        self.quotas.values()
    }

    /// The quota that a namespace is held to.
    #[must_use]
    pub fn quota_of(&self, namespace: &str) -> Option<&Arc<Quota>> {
        if self.quotas.is_empty() {
            return None;
        }
        self.quota(&self.namespace(namespace)?.quota)
    }

    /// Returns the total usage of a quota by allocations.
    #[must_use]
    pub fn quota_use(&self, name: &str) -> QuotaUse {
        self.quota_uses.get(name).cloned().unwrap_or_default()
    }

    /// The namespaces that are held to a quota, by name.
    pub fn namespaces_of_quota<'a>(&'a self, name: &'a str) -> impl Iterator<Item = &'a str> + 'a {
        self.namespaces().filter(move |one| one.quota == name).map(|one| one.name.as_str())
    }

    /// Bytes that the variables of a quota's namespaces take, as they are stored.
    #[must_use]
    pub fn quota_variables(&self, name: &str) -> u64 {
        let variables =
            self.namespaces_of_quota(name).flat_map(|namespace| self.variables_below(namespace, ""));
        variables.map(|variable| variable.items.data.0.len() as u64).sum()
    }

    /// Bytes that the dynamic volumes of a quota's namespaces have.
    #[must_use]
    pub fn quota_volumes(&self, name: &str) -> u64 {
        let held = |namespace: &str| self.namespace(namespace).is_some_and(|known| known.quota == name);
        let volumes = self.volumes().filter(|volume| held(&volume.namespace));
        volumes.map(|volume| volume.size()).sum()
    }

    pub(crate) fn put_quota(&mut self, quota: Quota) {
        let name = Name::from(quota.spec.name.as_str());
        let is_new = self.quotas.insert(Name::clone(&name), Arc::new(quota)).is_none();
        self.indexes.set(Table::Quotas, self.index);
        if is_new {
            self.recount_quota(&name);
        }
    }

    pub(crate) fn remove_quota(&mut self, name: &str) {
        self.quotas.remove(name);
        self.quota_uses.remove(name);
        self.indexes.set(Table::Quotas, self.index);
    }

    /// Follows an allocation that was stored, replaced or forgotten.
    pub(crate) fn follow_quota(&mut self, old: Option<&Alloc>, new: Option<&Alloc>) {
        if self.quotas.is_empty() {
            return;
        }
        let old = old.filter(|alloc| counts_for_quota(alloc));
        let new = new.filter(|alloc| counts_for_quota(alloc));
        if let (Some(old), Some(new)) = (old, new)
            && Arc::ptr_eq(&old.job, &new.job)
        {
            return;
        }
        let Some(one) = old.or(new) else { return };
        let Some(quota) = self.quota_of(&one.job.namespace) else { return };
        let name = Name::from(quota.spec.name.as_str());
        let mut used = self.quota_use(&name);
        old.into_iter().for_each(|alloc| used.remove(&taken(alloc)));
        new.into_iter().for_each(|alloc| used.add(&taken(alloc)));
        self.quota_uses.insert(name, used);

        // An update in place can hand an allocation to a job of another type.
        let [old, new] = [old, new].map(|alloc| alloc.filter(|alloc| alloc.job.kind() == JobKind::Service));
        if let Some(one) = old.or(new) {
            let key = self.key_of(&one.job);
            let mut used = self.service_quota_uses.remove(&key).unwrap_or_default();
            old.into_iter().for_each(|alloc| used.remove(&taken(alloc)));
            new.into_iter().for_each(|alloc| used.add(&taken(alloc)));
            if used != QuotaUse::default() {
                self.service_quota_uses.insert(key, used);
            }
        }
    }

    /// Returns what the allocations of a service take of its quota.
    #[must_use]
    pub fn service_quota_use(&self, key: &JobKey) -> QuotaUse {
        self.service_quota_uses.get(key).cloned().unwrap_or_default()
    }

    /// Computes that for all services with a quota by counting allocations one by one.
    pub(crate) fn counted_service_quota_uses(&self) -> OrdMap<JobKey, QuotaUse> {
        let mut uses = BTreeMap::<JobKey, QuotaUse>::new();
        for alloc in self.allocs().filter(|alloc| counts_for_quota(alloc)) {
            if alloc.job.kind() == JobKind::Service && self.quota_of(&alloc.job.namespace).is_some() {
                uses.entry(self.key_of(&alloc.job)).or_default().add(&taken(alloc));
            }
        }
        uses.into_iter().filter(|(_, used)| *used != QuotaUse::default()).collect()
    }

    /// Counts anew what is used of a quota, when its namespaces are others.
    pub(crate) fn recount_quota(&mut self, name: &str) {
        if self.quota(name).is_some() {
            let used = self.counted_quota_use(name);
            self.quota_uses.insert(Name::from(name), used);
            self.service_quota_uses = self.counted_service_quota_uses();
        }
    }

    /// Computes the usage of a quota by counting allocations one by one.
    pub(crate) fn counted_quota_use(&self, name: &str) -> QuotaUse {
        let mut used = QuotaUse::default();
        let held: Vec<&str> = self.namespaces_of_quota(name).collect();
        if !held.is_empty() {
            let live = self.allocs().filter(|alloc| counts_for_quota(alloc));
            let mine = live.filter(|alloc| held.contains(&alloc.job.namespace.as_str()));
            mine.for_each(|alloc| used.add(&taken(alloc)));
        }
        used
    }
}

/// An allocation counts until its tasks have ended. One that was stopped on a disconnected node may never be heard of again.
#[must_use]
pub fn counts_for_quota(alloc: &Alloc) -> bool {
    let is_abandoned = alloc.desired.is_terminal() && alloc.client == ClientStatus::Unknown;
    !alloc.client_terminal() && !is_abandoned
}

/// Returns an allocation's quota usage; zero if its group is not in its version of the job.
fn taken(alloc: &Alloc) -> QuotaUse {
    alloc.task_group().map(QuotaUse::of).unwrap_or_default()
}
