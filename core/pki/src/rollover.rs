//! Key rollover: how the agents of a region get new certificates, and how the region moves to another authority.
//!
//! ```text
//!              begin                     renew                      finish
//!  settled (A) ─────▶ introduced (A, B) ─────▶ replacing (B, A) ─────▶ settled (B)
//!                     A signs, all learn       B signs, all get        A is trusted
//!                     to trust B as well       new certificates        no more
//! ```
//! A step is taken once every member has followed the one before, so that two agents trust each other at any time. By itself a
//! certificate is replaced after two thirds of its life.
//! Limits: knows names and times, no certificates or keys.

use std::collections::BTreeSet;

use primitives::{Nanos, Timestamp};

/// Days for which the region's authority signs at most.
pub const MOST_DAYS: u32 = 365;
const DAY: Nanos = Nanos::from_mins(24 * 60);
/// Members that are named at most where some have not followed.
const NAMED: usize = 10;

/// The stage of a region's rollover to another authority.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default, serde::Serialize, serde::Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum Stage {
    /// There is one authority.
    #[default]
    Settled,
    /// The next one is trusted and signs nothing yet.
    Introduced,
    /// The next one signs, and the one before is trusted still.
    Replacing,
}

/// The authorities of a region, by names that differ.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Authorities {
    /// The current stage.
    pub stage: Stage,
    /// The one that signs.
    pub signs: String,
    /// The one that is trusted besides.
    pub other: Option<String>,
}

/// A certificate as its holder shows it.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Holding {
    /// The authority that signed it.
    pub signed_by: String,
    /// The start of its validity.
    pub begins: Timestamp,
    /// The end of its validity.
    pub ends: Timestamp,
    /// The authorities that its holder trusts, as far as they are known.
    pub trusts: BTreeSet<String>,
}

/// The update that an agent needs.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Lack {
    /// The authorities that count now.
    Trust,
    /// A new certificate, with them.
    Certificate,
}

impl Holding {
    /// Whether two thirds of its life are over, or it has not begun because a wrong clock has dated it.
    #[must_use]
    pub fn is_due(&self, now: Timestamp) -> bool {
        let life = self.ends.since(self.begins).0;
        now < self.begins || now.since(self.begins).0 >= life - life / 3
    }
}

impl Authorities {
    /// Returns the trusted authorities.
    #[must_use]
    pub fn trusted(&self) -> BTreeSet<String> {
        self.other.iter().chain([&self.signs]).cloned().collect()
    }

    /// Returns the update that an agent needs to follow the rollover; none for an agent that was forgotten.
    #[must_use]
    pub fn lack(&self, holding: &Holding, is_member: bool, now: Timestamp) -> Option<Lack> {
        if !is_member {
            return None;
        }
        if holding.signed_by != self.signs || holding.is_due(now) {
            return Some(Lack::Certificate);
        }
        (holding.trusts != self.trusted()).then_some(Lack::Trust)
    }

    /// Takes a step; `next` is the name of the authority that a beginning introduces.
    #[must_use]
    pub fn after(&self, step: Step, next: &str) -> Self {
        let (stage, signs, other) = match step {
            Step::Begin => (Stage::Introduced, self.signs.clone(), Some(next.to_owned())),
            Step::Renew => (
                Stage::Replacing,
                self.other.clone().unwrap_or_else(|| self.signs.clone()),
                Some(self.signs.clone()),
            ),
            Step::Finish => (Stage::Settled, self.signs.clone(), None),
        };
        Self { stage, signs, other }
    }
}

/// Days for which a certificate is signed: it must not outlive the authority.
#[must_use]
pub fn days(authority_ends: Timestamp, now: Timestamp) -> u32 {
    let left = authority_ends.since(now).0 / DAY.0;
    u32::try_from(left).unwrap_or(0).clamp(1, MOST_DAYS)
}

/// A step on the way to another authority.
#[derive(Debug, Clone, Copy, PartialEq, Eq, serde::Serialize, serde::Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum Step {
    /// Has everybody trust the next authority as well.
    Begin,
    /// Has it sign, and gives everybody a new certificate.
    Renew,
    /// Has nobody trust the one before any more.
    Finish,
}

/// The reason for refusing a step.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum StepError {
    /// Another one is due.
    #[error("the region is {stage:?}: the next step is {due:?}, and not {step:?}")]
    OutOfTurn {
        /// The current stage.
        stage: Stage,
        /// The step that is due.
        due: Step,
        /// The requested step.
        step: Step,
    },
    /// Somebody would be locked out.
    #[error(
        "{count} members have not followed yet: {names}. Start them or wait until they are back, or take out those that are gone \
         (nomadctl operator raft remove-peer, nomadctl node purge)"
    )]
    Behind {
        /// The number of members that have not followed.
        count: usize,
        /// Some of them, with the reason.
        names: String,
    },
}

impl Stage {
    /// The step that leads on from here.
    #[must_use]
    pub const fn due(self) -> Step {
        match self {
            Self::Settled => Step::Begin,
            Self::Introduced => Step::Renew,
            Self::Replacing => Step::Finish,
        }
    }
}

/// Whether a step may be taken while these members have not followed; `regardless` leaves them behind. A beginning waits for
/// nobody: it takes nothing away.
///
/// # Errors
/// It is not the next one, or somebody would be locked out.
pub fn permit(stage: Stage, step: Step, behind: &[String], regardless: bool) -> Result<(), StepError> {
    if stage.due() != step {
        return Err(StepError::OutOfTurn { stage, due: stage.due(), step });
    }
    if behind.is_empty() || regardless || step == Step::Begin {
        return Ok(());
    }
    let more = if behind.len() > NAMED { ", …" } else { "" };
    let names = behind.iter().take(NAMED).cloned().collect::<Vec<_>>().join(", ") + more;
    Err(StepError::Behind { count: behind.len(), names })
}
