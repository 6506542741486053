//! Quick recovery from network outages, by connection migration.
//!
//! A peer that filled its congestion window during an outage sends nothing until its next probe, which may be as far off as
//! the outage was long. On a new path it starts afresh, so a silent connection moves to another port.

use std::time::Duration;

use super::Endpoint;
use crate::{Connection, Http};

/// Time without an answer to any ping that counts as an outage.
const OUTAGE: Duration = Duration::from_secs(4);

impl Endpoint {
    /// Changes the port once in each outage, until the connection ends. For endpoints that only dial.
    pub async fn migrate_on_outages(&self, connection: &Connection<Http>) {
        let mut frames = connection.signs_of_life();
        let mut has_moved = false;

        while tokio::time::timeout(OUTAGE, connection.closed()).await.is_err() {
            let earlier_frames = std::mem::replace(&mut frames, connection.signs_of_life());
            if frames != earlier_frames {
                has_moved = false;
            } else if !has_moved {
                has_moved = self.rebind().is_ok();
            }
        }
    }
}
