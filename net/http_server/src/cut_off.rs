//! The end of reads that last longer than their server's contact with a leader.

use std::time::Duration;

use crate::Backend;
use crate::query::Consistency;

/// The interval between checks. It is longer than an election, which should end no read.
const INTERVAL: Duration = Duration::from_secs(4);

/// Completes once this server has had no leader at two checks in a row; never for a stale read, which needs none.
pub async fn cut_off<B: Backend + ?Sized>(backend: &B, consistency: Consistency) {
    if consistency == Consistency::Stale {
        return std::future::pending().await;
    }
    let mut misses = 0;
    while misses < 2 {
        tokio::time::sleep(INTERVAL).await;
        misses = if backend.contact().known_leader { 0 } else { misses + 1 };
    }
}
