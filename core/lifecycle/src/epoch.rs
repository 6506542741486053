//! The changes of a client's [`EpochClaim`], by which servers tell its state from an older copy.
//!
//! A blank state has no claim until the servers have accepted it. A new epoch must be on disk before any server hears of it.

use model::{EpochClaim, Nanos, Timestamp};

/// The largest step between epochs that the clock does not tell apart.
const MAX_STEP: u32 = 1_000_000;

/// Whether the current epoch has had no answer.
#[must_use]
pub fn is_unanswered(claim: EpochClaim) -> bool {
    claim.seen < claim.current
}

/// Whether the state is known to be an older copy that nobody has accepted.
#[must_use]
pub fn is_outdated(claim: EpochClaim) -> bool {
    !claim.missed.is_never()
}

/// Returns the claim with a new epoch; none while one is unanswered, since the servers may have recorded that.
#[must_use]
pub fn begin(claim: EpochClaim, now: Timestamp, random: u32) -> Option<EpochClaim> {
    // With a clock that is behind, a fixed step would give a copy the same epoch as its original.
    let step = Nanos(1 + i64::from(random % MAX_STEP));
    (!is_unanswered(claim)).then(|| EpochClaim { current: now.max(claim.seen) + step, ..claim })
}

/// Returns the claim after the servers have accepted a registration.
#[must_use]
pub fn accepted(claim: Option<EpochClaim>, now: Timestamp) -> EpochClaim {
    // A blank state has no earlier epochs to miss, whichever a restore brings back to the servers.
    let EpochClaim { current, seen, .. } = claim.unwrap_or(EpochClaim { seen: now, ..EpochClaim::default() });
    EpochClaim { current, seen: seen.max(current), missed: Timestamp::NEVER }
}

/// Returns the claim after they have refused one over the epoch `missed`.
#[must_use]
pub fn refused(claim: Option<EpochClaim>, missed: Timestamp) -> EpochClaim {
    EpochClaim { missed, ..claim.unwrap_or_default() }
}

/// Returns the claim after an operator's consent, which covers the epochs before its date and the one that the servers have named.
#[must_use]
pub fn consented(EpochClaim { current, seen, missed }: EpochClaim, date: Timestamp) -> EpochClaim {
    EpochClaim { current, seen: seen.max(missed).max(date), missed: Timestamp::NEVER }
}
