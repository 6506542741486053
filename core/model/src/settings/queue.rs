//! The settings of the queue: holds and fair shares.

use std::collections::BTreeMap;
use std::ops::RangeInclusive;
use std::sync::LazyLock;

use crate::{Nanos, document};

const DAY: Nanos = Nanos::from_mins(24 * 60);
const DURATIONS: RangeInclusive<Nanos> = Nanos::from_secs(1)..=Nanos::from_mins(365 * 24 * 60);
const WEIGHTS: RangeInclusive<f64> = 0.001..=1_000_000.0;
/// Most namespaces with a weight of their own.
const MAX_WEIGHTS: usize = 10_000;

document! {
    /// The rules by which waiting jobs get room.
    QueueConfig / QueueConfigDraft {
        /// Holds room for the job at the head of the queue.
        holds: bool = "HoldsEnabled" ptr show,
        /// The time after which a hold expires.
        hold_limit: Nanos = "HoldLimit" ptr show,
        /// Orders jobs of one priority by their namespace's use of the cluster.
        fair_share: bool = "FairShareEnabled" ptr show,
        /// The time after which past use counts half.
        half_life: Nanos = "FairShareHalfLife" ptr show,
        /// The weights of namespaces; 1 for those that are not listed.
        weights: BTreeMap<String, f64> = "FairShareWeights" ptr show,
    }
}

/// The reason for refusing settings of the queue.
#[derive(Debug, Clone, PartialEq, thiserror::Error)]
pub enum QueueConfigError {
    /// A duration is out of range.
    #[error("the {0} must be between one second and one year; got {1}")]
    Duration(&'static str, Nanos),
    /// A weight is out of range.
    #[error("the weight of namespace {0:?} must be between 0.001 and 1000000; got {1}")]
    Weight(String, f64),
    /// There are too many weights.
    #[error("at most {MAX_WEIGHTS} namespaces may have a weight")]
    TooManyWeights,
}

impl QueueConfig {
    /// The settings of a cluster that an earlier release began, until its operator changes them.
    #[must_use]
    pub fn upgraded() -> &'static Self {
        static UPGRADED: LazyLock<QueueConfig> =
            LazyLock::new(|| QueueConfig { hold_limit: DAY, half_life: DAY, ..QueueConfig::default() });
        &UPGRADED
    }

    /// The settings of a new cluster.
    #[must_use]
    pub fn initial() -> Self {
        Self { holds: true, ..Self::upgraded().clone() }
    }

    /// Returns the weight of a namespace.
    #[must_use]
    pub fn weight(&self, namespace: &str) -> f64 {
        self.weights.get(namespace).copied().unwrap_or(1.0)
    }

    /// Returns these settings with those that `draft` names replaced.
    ///
    /// # Errors
    /// A value is out of range.
    pub fn changed(&self, draft: QueueConfigDraft) -> Result<Self, QueueConfigError> {
        let (holds, hold_limit, fair_share, half_life) =
            (draft.holds, draft.hold_limit, draft.fair_share, draft.half_life);
        let changed = Self {
            holds: holds.unwrap_or(self.holds),
            hold_limit: hold_limit.unwrap_or(self.hold_limit),
            fair_share: fair_share.unwrap_or(self.fair_share),
            half_life: half_life.unwrap_or(self.half_life),
            weights: if draft.weights.is_some() { draft.resolve().weights } else { self.weights.clone() },
        };
        changed.check()?;
        Ok(changed)
    }

    /// Checks that every value is in its range.
    ///
    /// # Errors
    /// The first that is not.
    pub fn check(&self) -> Result<(), QueueConfigError> {
        for (name, duration) in
            [("hold limit", self.hold_limit), ("half-life of fair shares", self.half_life)]
        {
            if !DURATIONS.contains(&duration) {
                return Err(QueueConfigError::Duration(name, duration));
            }
        }
        if self.weights.len() > MAX_WEIGHTS {
            return Err(QueueConfigError::TooManyWeights);
        }
        match self.weights.iter().find(|(_, weight)| !WEIGHTS.contains(weight)) {
            Some((namespace, weight)) => Err(QueueConfigError::Weight(namespace.clone(), *weight)),
            None => Ok(()),
        }
    }
}
