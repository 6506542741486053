//! The parts of a quota that are kept for services.

use std::collections::BTreeMap;

use model::{JobKey, Name, QuotaUse};

/// A part of a quota that is kept for a service.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct KeptQuota {
    /// The name of the quota.
    pub quota: Name,
    pub(crate) job: JobKey,
    /// The group and index of the instance that will start again. None for the part that any of the job's groups may use.
    pub(crate) instance: Option<(Name, u32)>,
    pub(crate) amounts: QuotaUse,
    /// Whether the instance cannot start without more than that. Two such would keep each other out, so neither binds the other.
    pub(crate) will_grow: bool,
}

impl KeptQuota {
    /// Returns a key that tells it from all other parts.
    #[must_use]
    pub const fn order(&self) -> (&JobKey, Option<&(Name, u32)>) {
        (&self.job, self.instance.as_ref())
    }
}

/// What is kept for a job's own instances.
#[derive(Debug, Clone, Default)]
pub(super) struct OwnParts {
    pub(super) by_instance: BTreeMap<(Name, u32), KeptQuota>,
    /// The sums of the parts whose instances keep their size, and of those that will grow.
    pub(super) steady: QuotaUse,
    pub(super) growing: QuotaUse,
}

impl OwnParts {
    pub(super) fn insert(&mut self, instance: (Name, u32), kept: KeptQuota) {
        self.sum_of(&kept).add(&kept.amounts);
        self.by_instance.insert(instance, kept);
    }

    pub(super) fn remove(&mut self, instance: &(Name, u32)) -> Option<QuotaUse> {
        let kept = self.by_instance.remove(instance)?;
        self.sum_of(&kept).remove(&kept.amounts);
        Some(kept.amounts)
    }

    const fn sum_of(&mut self, kept: &KeptQuota) -> &mut QuotaUse {
        if kept.will_grow { &mut self.growing } else { &mut self.steady }
    }

    /// Returns the sum of those that bind an allocation whose `own` part that is.
    pub(super) fn binding(&self, own: Option<&KeptQuota>) -> QuotaUse {
        let mut sum = self.steady.clone();
        if own.is_none_or(|own| !own.will_grow) {
            sum.add(&self.growing);
            own.into_iter().for_each(|own| sum.remove(&own.amounts));
        }
        sum
    }
}
