//! The schedule of a token or secret: when it is renewed, and when it is replaced.
//!
//! Time and chance (0 to 1) are inputs. Times are those of the wall clock, so a schedule survives a restart or a suspend.

use std::time::Duration;

use primitives::{Nanos, Timestamp};
use serde::{Deserialize, Serialize};
use serde_json::Value;

/// Nothing is renewed or replaced more often.
const SHORTEST: Duration = Duration::from_millis(500);
/// Longer lifetimes count as this, in seconds; it also stands for "never".
const LONGEST: u64 = 50 * 365 * 24 * 3600;

/// The schedule of one token or secret.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Lease {
    /// The time at which it must be renewed or replaced.
    pub due: Timestamp,
    /// The time at which it stops working.
    pub expires: Timestamp,
    /// The seconds that a renewal asks for; none if it is replaced instead.
    pub increment: Option<u64>,
}

impl Lease {
    fn new(now: Timestamp, seconds: u64, share: f64, increment: Option<u64>) -> Self {
        let life = Duration::from_secs(seconds.min(LONGEST));
        Self {
            due: now + Nanos::from(life.mul_f64(share).max(SHORTEST)),
            expires: now + Nanos::from(life),
            increment,
        }
    }

    /// Something that is replaced after 85 to 95 % of its life.
    pub fn fixed(since: Timestamp, seconds: u64, chance: f64) -> Self {
        Self::new(since, seconds, 0.85 + 0.1 * chance, None)
    }

    /// A token or lease by its `lease_duration` and `renewable`. It is renewed after about two thirds.
    pub fn granted(now: Timestamp, grant: &Value, chance: f64) -> Self {
        match duration(grant) {
            0 => Self::fixed(now, LONGEST, chance),
            seconds if grant["renewable"] == true => {
                Self::new(now, seconds, 0.6 + 0.1 * chance, Some(seconds))
            }
            seconds => Self::fixed(now, seconds, chance),
        }
    }

    /// The schedule after a renewal. Less than was asked for means that the maximum is near: it is replaced while there
    /// is still time to hand its successor to the task.
    pub fn renewed(&self, now: Timestamp, grant: &Value, chance: f64) -> Self {
        let (asked, seconds) = (self.increment.unwrap_or(u64::MAX), duration(grant));
        if grant["renewable"] == true && seconds >= asked - asked / 20 {
            Self { increment: self.increment, ..Self::granted(now, grant, chance) }
        } else {
            Self::new(now, seconds, 0.2 + 0.1 * chance, None)
        }
    }

    /// The schedule of a response; `default` is the life of one that states none. None for a static role whose
    /// password is being rotated.
    pub fn of_secret(now: Timestamp, response: &Value, default: Duration, chance: f64) -> Option<Self> {
        if let Some(grant) = Self::grant_in(response) {
            return Some(Self::granted(now, grant, chance));
        }
        let data = &response["data"];
        let beside = |key: &str, number: &str| data.get(key).and(data[number].as_u64());
        if let Some(ttl) = beside("rotation_period", "ttl").or(beside("rotation_schedule", "ttl")) {
            return (ttl > 0).then(|| Self::new(now, ttl.saturating_add(1), 1.0, None));
        }
        let left = |end: u64| end.saturating_sub(Nanos(now.0).to_duration().as_secs());
        let lives = [
            beside("certificate", "expiration").map(left),
            beside("secret_id", "secret_id_ttl"),
            Some(duration(response)),
        ];
        let life = lives.into_iter().flatten().find(|seconds| *seconds > 0);
        Some(Self::fixed(now, life.unwrap_or(default.as_secs()), chance))
    }

    /// The part of a response that describes a token or a lease, if Vault has issued one.
    pub fn grant_in(response: &Value) -> Option<&Value> {
        let is_leased = response["lease_id"].as_str().is_some_and(|id| !id.is_empty());
        response.get("auth").filter(|auth| auth.is_object()).or(is_leased.then_some(response))
    }

    /// Schedules another renewal after one that did not reach Vault: after `pause`, or sooner if the time runs out.
    pub fn postponed(&self, now: Timestamp, pause: Duration) -> Self {
        let pause = pause.min(self.expires.since(now).to_duration() / 2).max(SHORTEST);
        Self { due: now + Nanos::from(pause), ..*self }
    }

    /// The seconds to ask for, if it can still be renewed.
    pub fn renewal(&self, now: Timestamp) -> Option<u64> {
        self.increment.filter(|_| now < self.expires)
    }
}

fn duration(grant: &Value) -> u64 {
    grant["lease_duration"].as_u64().unwrap_or(0)
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    const NOW: Timestamp = Timestamp(1_000 * 1_000_000_000);

    /// Seconds until it is due, and whether it is renewed then.
    fn next(lease: Lease) -> (i64, bool) {
        ((lease.due.since(NOW).0 + 500_000_000) / 1_000_000_000, lease.increment.is_some())
    }

    #[test]
    fn each_kind_of_secret_is_read_again_in_its_own_time() {
        for (response, earliest, latest, renews) in [
            (json!({ "lease_id": "a", "lease_duration": 100, "renewable": true }), 60, 70, true),
            (json!({ "lease_id": "a", "lease_duration": 100 }), 85, 95, false),
            (json!({ "auth": { "lease_duration": 100, "renewable": true } }), 60, 70, true),
            (json!({ "lease_id": "", "lease_duration": 0, "auth": null }), 255, 285, false),
            (json!({ "lease_duration": 2_764_800 }), 2_350_080, 2_626_560, false),
            (json!({ "data": { "certificate": "c", "expiration": 1_200 } }), 170, 190, false),
            (json!({ "data": { "rotation_period": 60, "ttl": 7 } }), 8, 8, false),
            (json!({ "data": { "secret_id": "s", "secret_id_ttl": 20 } }), 17, 19, false),
            (json!({ "lease_duration": u64::MAX }), 1_340_280_000, 1_497_960_000, false),
        ] {
            let at = |chance| next(Lease::of_secret(NOW, &response, Duration::from_mins(5), chance).unwrap());
            assert_eq!([at(0.0), at(1.0)], [(earliest, renews), (latest, renews)], "{response}");
        }
        let rotating = json!({ "data": { "rotation_period": 60, "ttl": 0 } });
        assert_eq!(Lease::of_secret(NOW, &rotating, Duration::ZERO, 0.0), None);
    }

    #[test]
    fn a_shortened_renewal_is_the_last() {
        let grant = |seconds: u64| json!({ "lease_duration": seconds, "renewable": true });
        let lease = Lease::granted(NOW, &grant(100), 0.0);
        let after = [100, 99, 30, 0].map(|seconds| next(lease.renewed(NOW, &grant(seconds), 0.0)));
        assert_eq!(after, [(60, true), (59, true), (6, false), (1, false)]);
        assert_eq!(next(lease.postponed(NOW, Duration::from_hours(1))), (50, true));
        assert_eq!((lease.renewal(NOW), lease.renewal(lease.expires)), (Some(100), None));
    }
}
