//! Exponential backoff with jitter.

use std::time::Duration;

use super::RemoteError;

/// Longest pause during an outage, so that its end is noticed soon.
const MAX_OUTAGE_PAUSE: Duration = Duration::from_secs(15);
/// Shortest pause, whatever is configured.
const MIN_PAUSE: Duration = Duration::from_millis(100);

/// The policy for retrying failed requests.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct RetryPolicy {
    /// Retries of a request that is refused; 0 means no limit.
    pub attempts: u32,
    /// The first pause; each further one is twice as long.
    pub backoff: Duration,
    /// The longest pause; 0 means no limit.
    pub max_backoff: Duration,
}

impl Default for RetryPolicy {
    fn default() -> Self {
        Self { attempts: 12, backoff: Duration::from_millis(250), max_backoff: Duration::from_mins(1) }
    }
}

/// A run of failures.
#[derive(Default)]
pub struct Backoff {
    policy: RetryPolicy,
    outages: u32,
    refusals: u32,
}

impl Backoff {
    pub const fn new(policy: RetryPolicy) -> Self {
        Self { policy, outages: 0, refusals: 0 }
    }

    /// Counts a failure, and returns the pause before the next attempt.
    pub fn failed(&mut self, error: &RemoteError) -> Duration {
        let longest = if self.policy.max_backoff.is_zero() {
            Duration::from_hours(24)
        } else {
            self.policy.max_backoff
        };
        let (count, longest) = match error {
            RemoteError::Unavailable(_) => (&mut self.outages, longest.min(MAX_OUTAGE_PAUSE)),
            RemoteError::Refused { .. } | RemoteError::TooLarge(_) => (&mut self.refusals, longest),
        };
        let pause = self.policy.backoff.saturating_mul(2_u32.saturating_pow(*count));
        *count = count.saturating_add(1);
        pause.min(longest).mul_f64(0.9 + 0.2 * chance()).max(MIN_PAUSE)
    }

    /// Whether the last retry was refused. Outages use up none.
    pub const fn is_exhausted(&self) -> bool {
        self.policy.attempts > 0 && self.refusals > self.policy.attempts
    }

    /// Ends the run.
    pub const fn reset(&mut self) {
        *self = Self::new(self.policy);
    }
}

/// A random number from 0 to 1.
pub fn chance() -> f64 {
    f64::from(uuid::Uuid::new_v4().as_fields().0) / f64::from(u32::MAX)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_refusals_use_up_attempts() {
        let mut backoff = Backoff::default();
        for _ in 0..100 {
            assert!(backoff.failed(&RemoteError::Unavailable(String::new())) < Duration::from_secs(17));
        }
        for seconds in [0.25, 0.5, 1.0, 2.0, 4.0, 8.0, 16.0, 32.0, 60.0, 60.0, 60.0, 60.0, 60.0] {
            assert!(!backoff.is_exhausted());
            let pause = backoff.failed(&RemoteError::not_found("")).as_secs_f64();
            assert!((0.89..1.11).contains(&(pause / seconds)), "{pause} for {seconds}");
        }
        assert!(backoff.is_exhausted());
    }
}
